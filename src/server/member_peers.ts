import type { Network } from "../base/network.ts";
import type { EnsembleConfig } from "../config/server_config.ts";
import { untrustedZxid } from "../consensus/vote.ts";
import { LearnerFeature } from "../protocol/quorum_packet.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { FollowerPeer, type FollowerPeerHost } from "../replication/learner/follower_peer.ts";
import { LeaderPeer, type LeaderPeerHost } from "../replication/leader/leader_peer.ts";
import type { MembershipKeeper } from "../replication/membership_keeper.ts";
import type { MemberElection } from "./member_election.ts";
import type { MembershipChanges } from "./membership_changes.ts";
import type { Reconfiguration } from "./reconfiguration.ts";
import type { ServerCore } from "./server_core.ts";

export interface MemberPeersParts {
  readonly self: ServerId;
  readonly core: ServerCore;
  readonly ensemble: EnsembleConfig;
  readonly members: MembershipKeeper;
  readonly changes: MembershipChanges;
  /** The network to other servers. It logs in on each connection, if the configuration says so. */
  readonly network: Network;
  readonly reconfiguration: Reconfiguration;
  readonly host: LeaderPeerHost & FollowerPeerHost;
}

/** Creates a member's part in the replication after an election: leader, or follower or observer. */
export class MemberPeers {
  readonly #parts: MemberPeersParts;

  constructor(parts: MemberPeersParts) {
    this.#parts = parts;
  }

  makeLeader(): LeaderPeer {
    const { core, ensemble, members, changes } = this.#parts;
    const leader: LeaderPeer = new LeaderPeer({
      ...peerParts(this.#parts),
      quorums: members.quorums,
      localSessions: ensemble.localSessions,
      epochWaitMs: ensemble.epochWaitMs,
      concurrentSnapshotSyncsMax: ensemble.concurrentSnapshotSyncsMax,
      concurrentDiffSyncsMax: ensemble.concurrentDiffSyncsMax,
      zxidCounterMax: ensemble.zxidCounterMax,
      isMember: (id) => members.find(id) !== undefined,
      mayLead: (id) => members.mayLead(id),
      makePreparation: (zxid) => {
        const preparation = core.makePreparation(zxid);
        preparation.reconfigContext = changes.contextFor((id) => leader.isSynced(id));
        return preparation;
      },
      onEpochAccepted: (epoch) => changes.setFirstVersion(epoch),
    });
    return leader;
  }

  /**
   * @param isReplaced The data here differs from the leader's.
   */
  makeFollower(
    leader: ServerId,
    isObserver: boolean,
    isReplaced: boolean,
    { hasVouched, isAside, demand }: Pick<MemberElection, "hasVouched" | "isAside" | "demand">,
  ): FollowerPeer {
    const { self, core, ensemble, members } = this.#parts;
    return new FollowerPeer({
      ...followerParts(this.#parts),
      leader,
      isObserver,
      isLogged: !isObserver || ensemble.observerSync,
      data: demand,
      features: LearnerFeature.handsOver | (ensemble.silentLeaderMs > 0 ? LearnerFeature.beats : 0) |
        (ensemble.preferredLeaders.includes(self) ? LearnerFeature.isPreferred : 0),
      wantsSnapshot: isReplaced || isAside || core.tree.lastProcessedZxid === untrustedZxid,
      hasVouched: hasVouched && !isReplaced,
      addresses: members.find(leader)?.addresses ?? [],
      connectLimitTicks: ensemble.connectLimitTicks,
      redialMs: ensemble.leaderRedialMs,
    });
  }
}

type PeerParts<Host> = Omit<MemberPeersParts, "host"> & { readonly host: Host };

/** @returns What each follower, observer and mirror needs of its server. */
export function followerParts(parts: PeerParts<FollowerPeerHost>) {
  const { core, network } = parts;
  const makePreparation = (zxid: Zxid) => core.makePreparation(zxid);
  return { ...peerParts(parts), network, requestNumbers: core.requestNumbers, makePreparation };
}

function peerParts<Host>({ self, core, ensemble, members, reconfiguration, host }: PeerParts<Host>) {
  return {
    self,
    database: core.database,
    events: core.events,
    tickMs: core.config.tickMs,
    initLimitTicks: ensemble.initLimitTicks,
    syncLimitTicks: ensemble.syncLimitTicks,
    configVersion: members.committed.version,
    clock: core.world.clock,
    metrics: core.metrics,
    logger: core.world.logger,
    host: core.hub,
    peer: host,
    membership: reconfiguration,
    trace: core.world.trace,
  };
}
