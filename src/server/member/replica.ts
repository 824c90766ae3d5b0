import type { EnsembleStatus, ServerMode } from "../../admin/status_view.ts";
import type { Timer } from "../../base/clock.ts";
import type { DiskError } from "../../base/disk.ts";
import type { EnsembleConfig } from "../../config/server_config.ts";
import type { LeaveCause } from "../../consensus/learner_protocol.ts";
import { untrustedZxid } from "../../consensus/vote.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { LeaderPeer } from "../../replication/leader/leader_peer.ts";
import type { LeaderRole } from "../../replication/leader/leader_role.ts";
import { FollowerPeer, type FollowerPeerHost } from "../../replication/learner/follower_peer.ts";
import type { LearnerRole } from "../../replication/learner/learner_role.ts";
import { MembershipKeeper } from "../../replication/membership_keeper.ts";
import type { Recovered } from "../../storage/database.ts";
import { DataReplacement } from "../data_replacement.ts";
import { MemberNetwork } from "./member_network.ts";
import type { MemberPorts } from "./member_ports.ts";
import { ReadOnlyFallback } from "./read_only_fallback.ts";
import { type DesignatedLeader, Reconfiguration, type ReconfigurationHost } from "./reconfiguration.ts";
import type { ServerCore } from "../server_core.ts";

export interface PhasesParts {
  readonly self: ServerId;
  readonly core: ServerCore;
  readonly ensemble: EnsembleConfig;
  /** Clients are served from now on. */
  onServing(mode: ServerMode): void;
  /** The data directory cannot be read: the server must stop. */
  onFatal(error: Error): void;
}

/** Between two searches for a leader: this server leads or follows, or is on its way there. */
export interface Participation<Peer> {
  /** Its `phaseName` is discovery, synchronization or broadcast. */
  readonly peer: Peer;
  /** Absent before broadcast. */
  role?: LeaderRole | LearnerRole;
  /** True from its end until the log has written everything and all of it is applied. */
  isEnding?: boolean;
  /** `peer.finish` was called. */
  isFinished?: boolean;
  /**
   * The disk has refused txns that other servers may have. Their fate is unknown here, so no client can be
   * held.
   */
  hasLostTxns?: boolean;
}

/**
 * The cycle that members and mirrors have in common:
 *
 *     looking for a leader → participation: discovery, synchronization, broadcast → its end → looking
 *
 * They find a leader in different ways, but a participation always ends in these steps:
 *
 * 1. {@link scheduleEnd} waits for the end of the event-loop turn.
 * 2. {@link leave} closes the connections.
 * 3. The log writes everything, and all of it is applied. So the tree has exactly the txns on the disk
 *    (ZOOKEEPER-2845, -4712). A member whose disk is sick does not wait, and has no vote until the log has
 *    caught up.
 * 4. {@link onEnded} goes on to the next leader.
 */
export abstract class Phases<Peer extends LeaderPeer | FollowerPeer = LeaderPeer | FollowerPeer>
  implements FollowerPeerHost, ReconfigurationHost {
  abstract readonly status: EnsembleStatus;
  abstract readonly leaderId: ServerId;
  abstract readonly leader: LeaderPeer | null;
  abstract readonly isObserving: boolean;
  /** The ports for other servers. A mirror has none. */
  abstract readonly ports: MemberPorts | null;
  designated: DesignatedLeader | undefined;
  protected readonly parts: PhasesParts;
  protected readonly core: ServerCore;
  readonly members: MembershipKeeper;
  protected readonly network: MemberNetwork;
  protected readonly reconfiguration: Reconfiguration;
  protected readonly readOnly: ReadOnlyFallback;
  protected participation: Participation<Peer> | null = null;
  protected isStopped = false;
  /** Leaders are asked for a snapshot, until one has replaced the tree. */
  wantsSnapshot = false;
  protected timer: Timer | null = null;
  readonly #replacement = new DataReplacement();
  #isEndScheduled = false;

  /** @param zooCfg Its absolute path, if changes of the membership are stored beside it. */
  constructor(parts: PhasesParts, zooCfg?: string) {
    const { self, core, ensemble } = this.parts = parts;
    this.core = core;
    const members = this.members = new MembershipKeeper({
      self,
      config: ensemble,
      zooCfg,
      disk: core.disk,
      logger: core.world.logger,
      write: (work, holdsLog, done) => core.database.writeOtherFiles(work, holdsLog, done),
      onRefused: () => this.reconfiguration.onRefused(),
    });
    this.network = new MemberNetwork(core.world, ensemble, () => members.hosts);
    this.reconfiguration = new Reconfiguration(
      { ...parts, members, network: this.network.withoutLogins },
      this,
    );
    this.readOnly = new ReadOnlyFallback(core);
  }

  /** Begins to look for a leader. */
  abstract look(): void;
  abstract onUpToDate(role: LearnerRole, epoch: number): void;
  abstract onDiskFailed(wasSnapshot?: boolean): void;
  abstract isLinked(server: ServerId): boolean;
  /** Step 2 of the end. */
  protected abstract leave(participation: Participation<Peer>, reason: string): void;
  /** True if step 3 of the end does not wait for the log. */
  protected abstract readonly goesOnWithoutDisk: boolean;
  /** Step 4 of the end. */
  protected abstract onEnded(): void;

  get isServing(): boolean {
    return this.participation?.role !== undefined;
  }

  /** Loads the data. @throws {RecoveryError | CorruptLogError | DiskError} */
  load(): Recovered {
    // The first snapshot contains /zookeeper/config: Apache's servers show what their snapshot has.
    return this.core.load(() => this.reconfiguration.showInTree());
  }

  /** Calls `done` when the server may stop. */
  finishWrites(done: () => void): void {
    done();
  }

  /** Neither looks, leads nor follows any more. */
  stop(reason: string): void {
    const peer = this.participation?.peer;
    this.participation = null;
    this.isStopped = true;
    this.timer?.cancel();
    this.readOnly.cancel();
    peer?.close(reason);
  }

  onMembershipChanged(): void {
    this.reconfiguration.showInTree();
  }

  onDurable(lastZxid: Zxid): void {
    this.core.hub.onDurable(lastZxid);
    this.onLogProgress();
  }

  /**
   * A role that is ending may have waited for this. The log is in the middle of a call, so it goes on after
   * it.
   */
  onLogProgress(): void {
    const { participation, core: { database, world } } = this;
    if (participation?.isEnding || database.hasLostTxns) world.clock.endOfTurn(() => this.#maybeFinish());
  }

  /** The disk did not take `firstZxid` and what follows. */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    const { participation, core: { hub } } = this;
    this.onDiskFailed();
    if (participation !== null) participation.hasLostTxns = true;
    hub.held.closeAll("the disk does not take writes");
    if (participation?.isEnding) participation.role?.onRefused(firstZxid, error);
    else hub.onRefused(firstZxid, error);
    if (participation !== null) this.scheduleEnd(`the disk does not take writes (${error.code})`);
    this.onLogProgress();
  }

  onFatal(error: Error): void {
    this.parts.onFatal(error);
  }

  /**
   * The data here differs from the leader's, although all txns are the same. Clients must not see it, so this
   * server connects to its leader again and takes a snapshot.
   *
   * @returns False if it keeps its data: without a leader there is no better one, and if the last snapshot
   *   did not help, another one will not either.
   */
  replaceData(): boolean {
    const peer = this.participation?.peer;
    if (!(peer instanceof FollowerPeer) || !peer.isUpToDate) return false;
    if (!this.#replacement.begin(this.core.world, { leader: this.leaderId })) return false;
    this.wantsSnapshot = true;
    this.scheduleEnd("the data here differs from the leader's, so the leader's replaces it");
    return true;
  }

  onFollowingEnded(reason: string, cause?: LeaveCause): void {
    this.wantsSnapshot ||= cause === "needs snapshot";
    this.scheduleEnd(reason);
  }

  /** Ends the participation when this event-loop turn ends: the caller is in the middle of something. */
  scheduleEnd(reason: string): void {
    if (this.#isEndScheduled || this.participation?.isEnding) return;
    this.#isEndScheduled = true;
    this.core.world.clock.endOfTurn(() => {
      this.#isEndScheduled = false;
      const { participation } = this;
      if (participation === null || participation.isEnding) return;
      participation.isEnding = true;
      this.leave(participation, reason);
      this.core.database.log.flush();
      this.#maybeFinish();
    });
  }

  #maybeFinish(): void {
    const { participation, core: { database } } = this;
    const isDue = participation === null ? database.hasLostTxns : participation.isEnding;
    if (!isDue || this.isStopped || database.log.hasFailed || database.isChanging) return;
    if (database.log.isBusy && (database.hasLostTxns || !this.goesOnWithoutDisk)) return;
    try {
      if (!participation?.isFinished) participation?.peer.finish();
      if (database.hasLostTxns) {
        this.readOnly.end();
        database.reload();
        this.reconfiguration.onTreeLoaded();
      }
    } catch (error) {
      return this.onFatal(error as Error);
    }
    if (participation !== null) {
      participation.isFinished = true;
      // A tree that was loaded again waits for its fsyncs.
      if (database.log.isBusy && !this.goesOnWithoutDisk) return;
    }
    this.participation = null;
    this.onEnded();
  }

  /** What leaders and learners need of their server. */
  protected get peerParts() {
    const { self, core, ensemble } = this.parts;
    return {
      self,
      database: core.database,
      tickMs: core.config.tickMs,
      initLimitTicks: ensemble.initLimitTicks,
      syncLimitTicks: ensemble.syncLimitTicks,
      configVersion: this.members.committed.version,
      clock: core.world.clock,
      metrics: core.metrics,
      logger: core.world.logger,
      host: core.hub,
      peer: this,
      membership: this.reconfiguration,
      trace: core.world.trace,
    };
  }

  /** What each follower, observer and mirror needs. */
  protected get learnerParts() {
    const { core } = this;
    return {
      ...this.peerParts,
      network: this.network.withLogins,
      requestNumbers: core.requestNumbers,
      makePreparation: (zxid: Zxid) => core.makePreparation(zxid),
      wantsSnapshot: this.wantsSnapshot || core.tree.lastProcessedZxid === untrustedZxid,
    };
  }
}
