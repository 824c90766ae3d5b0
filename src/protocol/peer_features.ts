/**
 * The feature bits by which servers announce Zoon's extensions of the quorum protocol. Apache's servers
 * send none. docs/internals/wire.md says what happens without each.
 */

/** Feature bits that a learner sends in FOLLOWERINFO and OBSERVERINFO. */
export const LearnerFeature = {
  /** The learner holds back bulk writes when the leader sends BACKLOG, which says that a follower lags. */
  backlog: 1,
  /** The learner is holding clients, and a snapshot would disconnect them. */
  holdsClients: 2,
  /** The learner understands HEARTBEAT, and leaves a leader after its heartbeat timeout. */
  heartbeats: 4,
  /** The learner understands HANDOVER. */
  handOver: 8,
  /** The learner's own `preferredLeaders` setting lists the learner. */
  isPreferred: 16,
  /** The learner accepts HEARTBEAT before UPTODATE. */
  earlyHeartbeats: 32,
  /** The learner accepts the answer to REVALIDATE before the move mark is committed. */
  earlyMoves: 64,
  /** The learner understands LEADERACK, and a SYNC that names the txn to wait for. */
  leaderAcks: 128,
} as const;

/** Feature bits that a leader sends in LEADERINFO. */
export const LeaderFeature = {
  /** The leader accepts ClickHouse Keeper's writes (keeper_requests.ts) from its learners. */
  keeperWrites: 1,
  /**
   * The leader supports HANDOVER and logs session moves (session_move.ts), so its learners can
   * hold client connections through a leader change.
   */
  handOver: 2,
  /** The leader understands RENEW and SICK. */
  leases: 4,
  /** Only from a main process to its workers: the server's leader runs Apache 3.4. */
  followsApache34: 8,
} as const;

/** @param info The leader's LEADERINFO; absent for an Apache server. */
export function leaderHasFeature(
  info: { readonly features: number } | null | undefined,
  feature: keyof typeof LeaderFeature,
): boolean {
  return ((info?.features ?? 0) & LeaderFeature[feature]) !== 0;
}
