/**
 * Works out why this server has won an election, for its log and for `mntr`.
 */
import type { ServerId } from "../quorum/quorum.ts";
import { compare, type Rank, rankOf } from "./data_order.ts";
import { type ElectionInput, type Heard, otherVoters } from "./election_input.ts";

export interface ElectionResult {
  readonly winner: ServerId;
  /** The voters that had voted for the winner when it won, including the winner. */
  readonly voters: readonly ServerId[];
  /** What put the winner ahead of the next best candidate; "default" if there was no other. */
  readonly decidedBy: "epoch" | "zxid" | "id" | "default";
}

/** @returns Why this server has just won. */
export function explainElectionResult(
  { membership, heard, data }: Pick<ElectionInput, "membership" | "heard" | "data">,
): ElectionResult {
  const winner = membership.self;
  const present = otherVoters(membership).filter((id) => heard.get(id)?.isCurrent);
  const voters = [winner, ...present.filter((id) => heard.get(id)!.vote.leader === winner)];
  const own = rankOf(data);
  const rivals = present.flatMap((id) => rankCandidate(heard.get(id)!) ?? []);
  const decidedBy = rivals.some((rival) => compare(rival, own) === 0)
    ? "id"
    : rivals.some(({ peerEpoch }) => peerEpoch === own.peerEpoch)
    ? "zxid"
    : rivals.length > 0
    ? "epoch"
    : "default";
  return { winner, voters: voters.sort((one, other) => one - other), decidedBy };
}

/** @returns Undefined if the voter is not a candidate, or has not shown its data. */
function rankCandidate({ vote: { data, sender }, ownVote }: Heard): Rank | undefined {
  if (sender?.isNew === false) return undefined;
  return data === undefined ? ownVote : rankOf(data);
}
