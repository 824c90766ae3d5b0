/**
 * The feature bits by which servers announce Zoon's extensions of the quorum protocol, each with its first
 * release. Apache's servers send none. docs/internals/wire.md says what happens without each.
 */

/** In FOLLOWERINFO and OBSERVERINFO. */
export const LearnerFeature = {
  /** 0.2: it knows BACKLOG. */
  backlog: 1,
  /** 0.2: it holds clients now, and a snapshot would disconnect them. */
  holdsClients: 2,
  /** 0.2: it knows HEARTBEAT, and leaves a leader after that leader's heartbeat timeout. */
  heartbeats: 4,
  /** 0.2: it knows HANDOVER. */
  handOver: 8,
  /** 0.2: its `preferredLeaders` names itself. */
  isPreferred: 16,
  /** 0.3: it accepts HEARTBEAT before UPTODATE. */
  earlyHeartbeats: 32,
  /** 0.4: it accepts the answer to REVALIDATE before the mark of that move is committed. */
  earlyMoves: 64,
} as const;

/** In LEADERINFO. */
export const LeaderFeature = {
  /** 0.1: it accepts ClickHouse Keeper's writes (keeper_requests.ts) from its learners. */
  keeperWrites: 1,
  /** 0.2: it knows HANDOVER, and marks each move of a session (session_move.ts), so clients can be held. */
  handOver: 2,
  /** 0.3: it knows RENEW and SICK. */
  leases: 4,
} as const;

/** @param info From LEADERINFO; absent for an Apache server. */
export function leaderHas(
  info: { readonly features: number } | null | undefined,
  feature: keyof typeof LeaderFeature,
): boolean {
  return ((info?.features ?? 0) & LeaderFeature[feature]) !== 0;
}
