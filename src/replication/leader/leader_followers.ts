import { timeouts } from "../../base/timeouts.ts";
import { noTimeout } from "../../consensus/heartbeat.ts";
import { LearnerFeature } from "../../protocol/peer_features.ts";
import { PacketType } from "../../protocol/quorum_packet.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type Quorum, type ServerId, votesInAny } from "../../quorum/quorum.ts";
import type { LeaderRole } from "./leader_role.ts";
import type { LearnerLink } from "./learner_link.ts";
import type { LeaderPeerOptions } from "./leader_peer_options.ts";

/** A voter that is up to date. */
export interface Follower {
  readonly id: ServerId;
  /** True if the follower is keeping up, and enough servers support hand-overs. */
  readonly canTakeOver: boolean;
  readonly ackedZxid: Zxid;
  /** True if the follower lists itself in its own `preferredLeaders` setting. */
  readonly isPreferred: boolean;
  readonly isSick: boolean;
  /** When the follower became up to date, in monotonic ms. */
  readonly sinceMs: number;
  /** When the follower was last heard from, in monotonic ms. */
  readonly heardMs: number;
}

export interface LeaderFollowersOptions extends Pick<LeaderPeerOptions, "self" | "hub" | "mayLead"> {
  readonly role: LeaderRole;
  learners(): Iterable<LearnerLink>;
  quorums(): readonly Quorum[];
}

/** Zoon's protocol extensions on an established leader: heartbeats and hand-overs. */
export class LeaderFollowers {
  readonly #options: LeaderFollowersOptions;
  #resume: (() => void) | null = null;

  constructor(options: LeaderFollowersOptions) {
    this.#options = options;
  }

  /** Sends a heartbeat at once. @returns True if the heartbeat carries a timeout. */
  sendHeartbeat(heartbeatTimeoutMs: number): boolean {
    // A heartbeat timeout is useless if the followers that time out must then wait for one that does not.
    const quick = this.#listSyncedVoters(LearnerFeature.heartbeats);
    const hasTimeout = this.#isQuorum(quick) || this.#listSyncedVoters(null).length === quick.length;
    for (const learner of this.#options.learners()) {
      if (learner.has(LearnerFeature.heartbeats)) {
        learner.link.sendNow(PacketType.heartbeat, hasTimeout ? heartbeatTimeoutMs : noTimeout);
      }
    }
    return hasTimeout && heartbeatTimeoutMs !== noTimeout;
  }

  get all(): Follower[] {
    const { self, role, quorums, mayLead, hub: { turn } } = this.#options;
    const voters = this.#listSyncedVoters(LearnerFeature.handOver).filter(({ progress }) =>
      turn.nowMs - progress.heardMs <= progress.heartbeatTimeoutMs
    );
    const isPossible = quorums().length === 1 && this.#isQuorum(voters, self);
    const quickestMs = Math.min(...voters.map(({ progress }) => progress.ackLatencyMs(turn.nowMs)));
    return this.#listSyncedVoters(null).map((learner) => {
      const { serverId: id, isSick, heardMs } = learner.progress;
      const keepsUp = learner.progress.ackLatencyMs(turn.nowMs) <= quickestMs + timeouts.handOver.lagMs;
      return {
        id,
        canTakeOver: isPossible && voters.includes(learner) && keepsUp && mayLead(id),
        ackedZxid: role.ackedBy(id),
        isPreferred: learner.has(LearnerFeature.isPreferred),
        isSick,
        sinceMs: learner.upToDateMs,
        heardMs,
      };
    });
  }

  /**
   * @returns How long each late follower's ack has been outstanding, in ms. Followers that report being sick
   * are left out.
   */
  findLateAcks(nowMs: number): Map<ServerId, number> {
    const lags = this.#listSyncedVoters(null).filter(({ progress }) => !progress.isSick)
      .map(({ progress }) => [progress.serverId, progress.ackLagMs(nowMs)] as const);
    return new Map(lags.filter(([, ms]) => ms >= timeouts.health.lateAckMs));
  }

  /** See {@link LeaderRole.pause}. */
  pauseWrites(): void {
    this.#resume ??= this.#options.role.pause();
  }

  resumeWrites(): void {
    this.#resume?.();
    this.#resume = null;
  }

  /** True if all proposals that were sent are applied, and `follower` has acked them. */
  isDrained(follower: ServerId | null): boolean {
    const { role } = this.#options;
    const hasAll = ({ progress: { serverId }, syncedUpTo }: LearnerLink) =>
      serverId === follower && Math.max(syncedUpTo, role.ackedBy(serverId)) >= role.lastSent;
    return [...role.listUnapplied()].length === 0 &&
      (follower === null || this.#listSyncedVoters(null).some(hasAll));
  }

  /** Tells one learner, or all, which server leads next. They then disconnect. */
  announceNextLeader(leader: ServerId, to: ServerId | "all"): void {
    for (const { link, progress } of this.#takingHandOvers) {
      if (to === "all" || to === progress.serverId) link.send(PacketType.handOver, leader, null);
    }
  }

  get haveLeft(): boolean {
    return this.#takingHandOvers.length === 0;
  }

  get #takingHandOvers(): LearnerLink[] {
    return [...this.#options.learners()].filter((learner) => learner.has(LearnerFeature.handOver));
  }

  /**
   * @returns The followers that are up to date and vote; with `feature`, only the followers that support that
   *   `LearnerFeature`.
   */
  #listSyncedVoters(feature: number | null): LearnerLink[] {
    return [...this.#options.learners()].filter((learner) => {
      const { phase, isObserver, serverId } = learner.progress;
      return phase === "broadcast" && !isObserver && votesInAny(this.#options.quorums(), serverId) &&
        (feature === null || learner.has(feature));
    });
  }

  #isQuorum(followers: readonly LearnerLink[], ...others: ServerId[]): boolean {
    const servers = new Set([...followers.map(({ progress }) => progress.serverId), ...others]);
    return this.#options.quorums().every((quorum) => quorum.contains(servers));
  }
}
