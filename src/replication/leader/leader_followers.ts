import { timeouts } from "../../base/timeouts.ts";
import { noTimeout } from "../../consensus/heartbeat.ts";
import { LearnerFeature, PacketType } from "../../protocol/quorum_packet.ts";
import { type Quorum, type ServerId, votesInAny } from "../../quorum/quorum.ts";
import type { LeaderRole } from "./leader_role.ts";
import type { LearnerLink } from "./learner_link.ts";
import type { LeaderPeerParts } from "./leader_peer_parts.ts";

/** A follower that could lead. */
export interface Successor {
  readonly id: ServerId;
  /** Its `preferredLeaders` names itself. */
  readonly isPreferred: boolean;
  readonly isSick: boolean;
  /** Since when it is up to date, monotonic ms. */
  readonly sinceMs: number;
  /** When it was last heard, monotonic ms. */
  readonly heardMs: number;
}

export interface LeaderFollowersParts extends Pick<LeaderPeerParts, "self" | "host" | "mayLead"> {
  readonly role: LeaderRole;
  learners(): Iterable<LearnerLink>;
  quorums(): readonly Quorum[];
}

/**
 * What an established leader does with learners that know more than Apache's protocol: beats and hand-overs.
 */
export class LeaderFollowers {
  readonly #parts: LeaderFollowersParts;

  constructor(parts: LeaderFollowersParts) {
    this.#parts = parts;
  }

  /** Sends a BEAT at once. @returns True if it has promised something. */
  sendHeartbeat(heartbeatTimeoutMs: number): boolean {
    // To give this leader up early is of no use if those who would do so must wait for another follower.
    const beating = this.#voters(LearnerFeature.beats);
    const promises = this.#isQuorum(beating) || this.#voters(null).length === beating.length;
    for (const learner of this.#parts.learners()) {
      if (learner.has(LearnerFeature.beats)) {
        learner.link.sendNow(PacketType.beat, promises ? heartbeatTimeoutMs : noTimeout);
      }
    }
    return promises && heartbeatTimeoutMs !== noTimeout;
  }

  /** Followers to which the leadership can be handed over now, the best one first. */
  get successors(): Successor[] {
    const { self, role, quorums, mayLead, host: { turn } } = this.#parts;
    const voters = this.#voters(LearnerFeature.handsOver).filter(({ progress }) =>
      turn.nowMs - progress.heardMs <= progress.heartbeatTimeoutMs
    );
    if (quorums().length > 1 || !this.#isQuorum(voters, self)) return [];
    const quickestMs = Math.min(...voters.map(({ progress }) => progress.ackMs(turn.nowMs)));
    return voters.filter(({ progress }) => progress.ackMs(turn.nowMs) <= quickestMs + timeouts.handOver.lagMs)
      .map((
        learner,
      ) => ({
        id: learner.progress.serverId,
        isPreferred: learner.has(LearnerFeature.isPreferred),
        isSick: learner.isSick,
        sinceMs: learner.upToDateMs,
        heardMs: learner.progress.heardMs,
      })).filter(({ id }) => mayLead(id)).sort((one, other) =>
        Number(one.isSick) - Number(other.isSick) || Number(other.isPreferred) - Number(one.isPreferred) ||
        role.ackedBy(other.id) - role.ackedBy(one.id)
      );
  }

  /** For how long followers have owed an ack, in ms, if that is long and they do not say why themselves. */
  lateAcks(nowMs: number): Map<ServerId, number> {
    const lags = this.#voters(null).filter(({ isSick }) => !isSick)
      .map(({ progress }) => [progress.serverId, progress.ackLagMs(nowMs)] as const);
    return new Map(lags.filter(([, ms]) => ms >= timeouts.health.lateAckMs));
  }

  /** True if the followers that are not sick are a quorum without this leader. */
  get canDoWithoutLeader(): boolean {
    return this.#isQuorum(this.#voters(null).filter(({ isSick }) => !isSick));
  }

  /** Proposes a txn that changes nothing. @returns Says whether that follower has acked it since. */
  proposeNothing(follower: ServerId): () => boolean {
    const { role } = this.#parts;
    role.proposeNothing();
    const zxid = role.lastProposed;
    return () => role.ackedBy(follower) >= zxid;
  }

  /** See {@link LeaderRole.pause}. */
  pause(): () => void {
    return this.#parts.role.pause();
  }

  /** True if all proposals that were sent are applied, and that follower has them. */
  isDrained(follower: ServerId | null): boolean {
    const { role } = this.#parts;
    const hasAll = ({ progress: { serverId }, syncedUpTo }: LearnerLink) =>
      serverId === follower && Math.max(syncedUpTo, role.ackedBy(serverId)) >= role.lastSent;
    return [...role.unapplied()].length === 0 && (follower === null || this.#voters(null).some(hasAll));
  }

  /** Tells one learner, or all, which server leads next. @returns Says whether they have left since. */
  nameSuccessor(id: ServerId, to: ServerId | "all"): () => boolean {
    const told = [...this.#parts.learners()].filter((learner) =>
      learner.has(LearnerFeature.handsOver) && (to === "all" || to === learner.progress.serverId)
    );
    for (const { link } of told) link.send(PacketType.handOver, id, null);
    return () => told.every(({ link }) => link.isClosed);
  }

  /** @returns The followers that are up to date and vote; with `feature`, only those that have it. */
  #voters(feature: number | null): LearnerLink[] {
    return [...this.#parts.learners()].filter((learner) => {
      const { phase, isObserver, serverId } = learner.progress;
      return phase === "broadcast" && !isObserver && votesInAny(this.#parts.quorums(), serverId) &&
        (feature === null || learner.has(feature));
    });
  }

  #isQuorum(followers: readonly LearnerLink[], ...others: ServerId[]): boolean {
    const servers = new Set([...followers.map(({ progress }) => progress.serverId), ...others]);
    return this.#parts.quorums().every((quorum) => quorum.contains(servers));
  }
}
