import type { Network } from "../../base/network.ts";
import type { EnsembleConfig } from "../../config/server_config.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import type { ReconfigContext } from "../../pipeline/preparation.ts";
import { makeZxid, type Zxid } from "../../protocol/zxid.ts";
import {
  type EnsembleMember,
  formatMembership,
  haveSameQuorumAddresses,
  isWildcard,
  mayBeSameQuorumAddresses,
  type Membership,
  votersOf,
} from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { FollowerMembership } from "../../replication/learner/learner_peer.ts";
import type { LeaderPeer } from "../../replication/leader/leader_peer.ts";
import type { LeaderMembership } from "../../replication/leader/leader_peer_options.ts";
import type { MembershipTracker } from "../../replication/membership_tracker.ts";
import type { Proposal } from "../../replication/proposal.ts";
import type { ServerCore } from "../server_core.ts";
import type { Replica } from "./replica.ts";
import { findBestSuccessor } from "./successors.ts";

export interface ReconfigurationOptions {
  readonly self: ServerId;
  readonly core: ServerCore;
  readonly ensemble: EnsembleConfig;
  readonly members: MembershipTracker;
  readonly network: Network;
}

/**
 * Applies changes of the membership. They come from the loaded data, from other servers as text, or from a
 * txn. They go to the files beside zoo.cfg, to `/zookeeper/config` in the tree, and to the host. The server
 * gives up its role in these cases:
 *
 * - A leader has no vote any more, or its quorum port has moved. It designates the next leader.
 * - A leader with `leaderServes=no` becomes the only member. It leads again at once, and then serves clients.
 * - A follower or observer gets another leader, or gets or loses its vote.
 */
export class Reconfiguration implements LeaderMembership, FollowerMembership {
  readonly #options: ReconfigurationOptions;
  readonly #members: MembershipTracker;
  readonly #host: Replica;
  /** The configuration that came with NEWLEADER. UPTODATE commits it. */
  #leaderConfig: string | null = null;

  constructor(options: ReconfigurationOptions, host: Replica) {
    this.#options = options;
    this.#members = options.members;
    this.#host = host;
  }

  /** Takes the membership from the loaded tree, which may be newer than the one in the files. */
  loadFromTree(): void {
    const { self, core, ensemble: { dynamicFile, keptBeside } } = this.#options;
    const text = this.#members.isChangeable ? core.tree.configData() : "";
    const membership = text === "" ? null : this.#members.read(text, self);
    if (membership === null) return;
    const isSetByOperator = dynamicFile === undefined && keptBeside !== undefined;
    this.#members.remember(membership, isSetByOperator);
  }

  /** Writes the membership to `/zookeeper/config`, without a txn. Needed after the tree was loaded. */
  writeConfigZnode(): void {
    const { tree, hub, world } = this.#options.core;
    const shown = this.#members.visibleMembership(hub.role !== null && !hub.isReadOnly);
    const { version } = shown;
    const text = formatMembership(shown);
    const timeMs = world.clock.wallMs();
    tree.setConfigData(text, version, timeMs);
    hub.workers?.setConfig({ text, version, timeMs });
  }

  /**
   * Another server sent its configuration during an election.
   * @returns True if it is newer, and was taken over.
   */
  adoptIfNewer(from: ServerId, text: string): boolean {
    if (!this.#members.isChangeable) return false;
    const membership = this.#members.read(text, from);
    if (membership === null || membership.version <= this.#members.committed.version) return false;
    this.#members.commit(membership);
    this.writeConfigZnode();
    return true;
  }

  /** A leader was elected, which may be this server. */
  onElected(): void {
    this.#leaderConfig = null;
  }

  /** The disk failed to write a proposed membership. */
  onRefused(): void {
    this.writeConfigZnode();
    this.#host.onDiskFailed();
    this.#host.scheduleEnd("the new membership cannot be written to disk");
  }

  // Reconfiguration on the leader.

  /**
   * Gives the membership from zoo.cfg a version. The first leader of an ensemble that can be reconfigured
   * does so.
   */
  setFirstVersion(epoch: number): void {
    if (!this.#members.isChangeable || this.#members.lastSeen.version !== 0) return;
    this.#members.propose({ ...this.#members.committed, version: makeZxid(epoch, 0) });
  }

  /** @returns What a leader needs to check a reconfiguration; null if reconfigurations are disabled. */
  makeReconfigContext(leader: LeaderPeer): ReconfigContext | null {
    const { members, ensemble, core: { world: { logger } } } = this.#options;
    if (!members.isChangeable) return null;
    return {
      get committed() {
        return members.committed;
      },
      get lastSeen() {
        return members.lastSeen;
      },
      standaloneEnabled: ensemble.standaloneEnabled,
      multiAddress: ensemble.multiAddress,
      isSynced: (id) => leader.isSynced(id),
      onRefused: ({ refused, reason }) => logger.warn("A reconfiguration was refused", { refused, reason }),
    };
  }

  /**
   * The configuration for learners:
   *
   * - before the broadcast phase, the last proposed one, as it is committed when this leadership is
   *   established
   * - later the committed one, as a learner commits it at once. (Apache's leader always sends the last
   *   proposed one.)
   */
  configText(): string {
    return formatMembership(this.#host.isServing ? this.#members.committed : this.#members.lastSeen);
  }

  /** The leadership is established. That commits a membership that the last leader had only proposed. */
  onEstablished(): void {
    if (this.#members.isChanging) this.#commit(this.#members.lastSeen);
  }

  /** Gives up the leadership if this server has no vote any more. */
  handOverWithoutVote(): void {
    if (!votersOf(this.#members.committed).some(({ id }) => id === this.#options.self)) this.#handOver();
  }

  onReconfigProposed({ membership }: Proposal): void {
    this.#members.propose(membership!);
    this.#host.onMembershipChanged();
  }

  onReconfigCommitted(): ServerId {
    const { self, ensemble } = this.#options;
    const before = this.#members.own;
    const hadOthers = this.#members.committed.servers.length > 1;
    this.#commit(this.#members.lastSeen);
    const own = this.#members.own;
    if (own === undefined || own.observer || before === undefined) return this.#handOver();
    if (!ensemble.leaderServes && hadOthers && this.#members.committed.servers.length === 1) {
      this.#host.scheduleEnd("this server is now the only member, and must serve clients", { leader: self });
      return self;
    }
    if (haveSameQuorumAddresses(before, own)) return self;
    if (!mayBeSameQuorumAddresses(before, own)) return this.#handOver();
    void this.#stepDownIfMoved(before, own);
    return self;
  }

  /**
   * Gives up the leadership if the new host has another address. It may only be spelled differently, such as
   * `localhost`.
   */
  async #stepDownIfMoved(before: EnsembleMember, own: EnsembleMember): Promise<void> {
    const resolved = async ({ addresses }: EnsembleMember) =>
      (await Promise.all(addresses.map(({ host }) => this.#options.network.resolve?.(host) ?? [host])))
        .flat();
    const [old, next] = await Promise.all([resolved(before), resolved(own)]);
    if (old.some((address) => isWildcard(address) || next.includes(address)) || next.some(isWildcard)) return;
    if (this.#members.own !== own || this.#host.leader === null) return;
    this.#host.scheduleEnd("the reconfiguration gives this server another address");
  }

  /**
   * Designates a voter with the newest acknowledged txn as the next leader.
   *
   * @returns Its id; this server's own if there is none.
   */
  #handOver(): ServerId {
    const { self } = this.#options;
    const followers = this.#host.leader?.followers?.all ?? [];
    const newest = Math.max(...followers.map(({ ackedZxid }) => ackedZxid));
    const leader = findBestSuccessor(followers.filter(({ ackedZxid }) => ackedZxid === newest));
    if (leader === undefined) this.#host.scheduleEnd("after the reconfiguration this server cannot lead");
    else this.#host.scheduleEnd(`the reconfiguration makes server ${leader} the leader`, { leader });
    return leader ?? self;
  }

  // Reconfiguration on a follower or observer.

  onLeaderConfig(text: string): void {
    if (!this.#members.isChangeable) return;
    this.#leaderConfig = text;
    const membership = this.#members.read(text, this.#host.leaderId);
    if (membership !== null) this.#members.adopt(membership);
    this.#host.onMembershipChanged();
  }

  onUpToDate(): void {
    if (this.#leaderConfig !== null) {
      this.#commit(this.#members.read(this.#leaderConfig, this.#host.leaderId));
    }
  }

  onTreeLoaded(): void {
    this.writeConfigZnode();
  }

  /** Commits need the quorum of a proposed membership, too. */
  onProposal(entry: LoggedEntry): void {
    const membership = this.#members.readProposedMembership(entry, this.#host.leaderId);
    if (membership === null) return;
    this.#members.propose(membership);
    this.#host.onMembershipChanged();
  }

  onActivate(_zxid: Zxid, designatedLeader: ServerId, entry: LoggedEntry | null): void {
    if (entry !== null) this.onProposal(entry);
    // A non-member keeps the role that it started with (QuorumPeer.updateLearnerType).
    const before = this.#members.own;
    const wasObserver = before?.observer ?? this.#host.isObserving;
    this.#commit(this.#members.lastSeen);
    const isObserver = this.#members.own?.observer ?? (before === undefined && wasObserver);
    if (designatedLeader === this.#host.leaderId && isObserver === wasObserver) return;
    const next = designatedLeader >= 0 ? { leader: designatedLeader } : undefined;
    this.#host.scheduleEnd("a reconfiguration changed the leader or this server's voting status", next);
  }

  #commit(membership: Membership | null): void {
    if (membership !== null) this.#members.commit(membership);
    this.#host.onMembershipChanged();
  }
}
