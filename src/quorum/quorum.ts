/** A server's number in its ensemble (`myid`). */
export type ServerId = number;

/** The voters of an ensemble, and the rule that decides which of them are a quorum. (QuorumVerifier) */
export interface Quorum {
  /** Ids of the voters in ascending order, without observers. */
  readonly voters: readonly ServerId[];

  /** @returns True if the voters in `acks` are a quorum. */
  contains(acks: ReadonlySet<ServerId>): boolean;

  /**
   * Called for every ack, so it allocates no memory.
   *
   * @param reached The zxid that each voter has acknowledged, in the order of {@link voters}.
   * @returns The highest zxid that a quorum has acknowledged.
   */
  reachedByQuorum(reached: readonly number[]): number;
}

/** @returns True if a server has a vote in at least one of these memberships. */
export function votesInAny(quorums: readonly Quorum[], server: ServerId): boolean {
  return quorums.some((quorum) => quorum.voters.includes(server));
}
