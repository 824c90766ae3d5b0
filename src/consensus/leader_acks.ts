/**
 * Tells followers which txns are durable on the leader, so that they can commit by themselves.
 *
 * Problem: a write at a follower takes two round trips: request and proposal, then ack and COMMIT.
 *
 * Idea: a txn is committed once a quorum has it on disk, even before the leader knows that. With three
 * voters, the leader and one follower are a quorum. So after its fsync the leader sends LEADERACK, and the
 * follower commits the txn as soon as it is durable on the follower, too.
 *
 * A follower can then be ahead of its leader: `committed at the follower <= min(told, durable there)`, where
 * _told_ is the newest LEADERACK that it was sent. Until the leader has caught up, it must neither answer a
 * sync nor synchronize that follower. docs/internals/replication.md, "One round trip", lists the rules.
 */
import { assert } from "../base/assert.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { LeaderProtocolEffects } from "./leader_protocol_host.ts";
import type { LearnerProgress } from "./learner_progress.ts";

export class LeaderAcks {
  /**
   * No follower has committed a later txn by itself.
   * `highestTold = max(-1, ...told.values)`. Cached, since each sync needs it.
   */
  highestTold: Zxid = -1;
  readonly #effects: Pick<LeaderProtocolEffects, "sendLeaderAck">;
  /**
   * The newest LEADERACK sent to each follower. Keyed by server id, not by connection: a follower may
   * reconnect before its ack has reached the leader.
   */
  readonly #told = new Map<ServerId, Zxid>();

  constructor(effects: Pick<LeaderProtocolEffects, "sendLeaderAck">) {
    this.#effects = effects;
  }

  /** @param followers The followers that each form a quorum together with the leader. */
  tell(followers: readonly LearnerProgress[], zxid: Zxid): void {
    for (const follower of followers) {
      // The answer to a move must arrive before the follower applies a later txn, which may end the session.
      if (!follower.takesLeaderAcks || follower.unansweredMoves > 0) continue;
      this.#told.set(follower.serverId, zxid);
      this.highestTold = zxid;
      this.#effects.sendLeaderAck(follower, zxid);
    }
  }

  /** @returns The newest txn that a returning learner may have committed by itself; -1 for none. */
  findOwnCommit({ serverId, durableZxid }: LearnerProgress): Zxid {
    return Math.min(this.#told.get(serverId) ?? -1, durableZxid ?? Infinity);
  }

  /** Checks the formula beside the field. Only tests call it. */
  checkInvariants(): void {
    let highest = -1;
    for (const zxid of this.#told.values()) highest = Math.max(highest, zxid);
    assert(this.highestTold === highest, "no follower was told of a txn after highestTold");
  }
}
