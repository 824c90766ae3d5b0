/**
 * Counts votes: has a quorum agreed on a leader, and does that leader itself say that it leads?
 */
import type { Quorum, ServerId } from "../quorum/quorum.ts";
import { type HeardVote, sameVote } from "./vote.ts";

/** The latest vote of each server. Bound: one entry per voter. */
export type Tally = Map<ServerId, HeardVote>;

/**
 * True if the servers that agree with `vote` are a quorum in each of `quorums`. There is normally one. During
 * a reconfiguration there are two: one for the committed configuration, and one for the proposed
 * configuration.
 *
 * @see Apache's FastLeaderElection.getVoteTracker
 */
export function isQuorum(votes: Tally, vote: HeardVote, quorums: readonly Quorum[]): boolean {
  const agreeing = new Set<ServerId>();
  for (const [sid, other] of votes) if (sameVote(vote, other)) agreeing.add(sid);
  return quorums.every((quorum) => quorum.contains(agreeing));
}

/**
 * True if the leader itself says that it leads. Otherwise servers would elect a crashed leader again and
 * again, because its followers still vote for it until they notice (ZOOKEEPER-569).
 *
 * @see Apache's FastLeaderElection.checkLeader
 */
export function claimsLeadership(votes: Tally, leader: ServerId): boolean {
  return votes.get(leader)?.state === "LEADING";
}
