/** Describes how a leader won its election, for its log, for `mntr`, and for the tools that parse `mntr`. */
import type { ElectionStatus } from "./status_view.ts";

const reasons: Readonly<Record<ElectionStatus["decidedBy"], string>> = {
  epoch: "it had the latest epoch",
  zxid: "the epochs were equal, and it had the highest zxid",
  id: "epochs and zxids were equal, and it had the highest id",
  default: "it knew of no other candidate",
};

/**
 * @returns A sentence such as `Server 3 won the election with the votes of 2 and 3: it had the latest epoch`.
 */
export function describeElection({ winner, voters, decidedBy }: ElectionStatus): string {
  const votes = voters.length === 1
    ? "its own vote"
    : `the votes of ${voters.slice(0, -1).join(", ")} and ${voters.at(-1)}`;
  return `Server ${winner} won the election with ${votes}: ${reasons[decidedBy]}`;
}

/**
 * @returns Metrics for `mntr`. Each value is the winner's id, because some collectors accept only numbers.
 */
export function makeElectionMetrics({ winner, voters, decidedBy }: ElectionStatus): [string, number][] {
  return [`elected_by_${decidedBy}`, ...voters.map((id) => `vote_of_${id}`)].map((name) => [name, winner]);
}

/**
 * @param figures The `mntr` of a leader, without `zk_`. @returns Undefined if it leads without an election.
 */
export function readElection(figures: ReadonlyMap<string, string>): ElectionStatus | undefined {
  const criteria = Object.keys(reasons) as ElectionStatus["decidedBy"][];
  const decidedBy = criteria.find((each) => figures.has(`elected_by_${each}`));
  const voters = [...figures.keys()].flatMap((name) => /^vote_of_(\d+)$/.exec(name)?.[1] ?? []).map(Number);
  return decidedBy && { winner: Number(figures.get(`elected_by_${decidedBy}`)), voters, decidedBy };
}
