/**
 * Compares the data of servers, in three ways:
 *
 * - {@link compare} is ZAB's order: the later current epoch, then the higher zxid. Elections use it.
 * - {@link hasStrictlyMoreTxns} overrides that order if one server holds every txn of the other, and also
 *   committed txns that the other lacks (`eligibility.ts`, rule 5a).
 * - {@link chooseBestData} picks the data that an operator should go on with, which may be damaged. The
 *   advice to operators (`advice.ts`) and `zoon recover-quorum` both use it, so they agree.
 */
import type { DataSummary } from "../protocol/data_summary.ts";
import { epochOf, type Zxid } from "../protocol/zxid.ts";
import { findNewestTxn, hasAllTxns, lacksCommitted } from "./history.ts";

/** The epoch and zxid by which an election ranks a server's data. A vote can be used as a `Rank`. */
export interface Rank {
  readonly peerEpoch: number;
  readonly zxid: Zxid;
}

/** ZAB's order: the later epoch, then the higher zxid. @returns A positive number if `one` ranks higher. */
export function compare(one: Rank, other: Rank): number {
  return one.peerEpoch - other.peerEpoch || one.zxid - other.zxid;
}

export function rankOf({ currentEpoch, zxid }: DataSummary): Rank {
  return { peerEpoch: currentEpoch, zxid };
}

/**
 * True if `other` holds every txn of `one`, and also committed txns that `one` lacks. Then `one` forfeits,
 * whatever its rank.
 */
export function hasStrictlyMoreTxns(other: DataSummary, one: DataSummary): boolean {
  return hasAllTxns(other, one) && lacksCommitted(one, other);
}

/**
 * @returns The data that an operator should continue with; the first in `all` if several are equally good.
 *   Undefined if `all` is empty.
 */
export function chooseBestData<Data extends DataSummary>(all: readonly Data[]): Data | undefined {
  const sorted = all.toSorted((one, other) =>
    scoreData(other) - scoreData(one) || compare(rankBeforeRepair(other), rankBeforeRepair(one)) ||
    +isRepaired(one) - +isRepaired(other)
  );
  const rivals = sorted.filter((one) => scoreData(one) === scoreData(sorted[0]));
  // Only intact data can displace a rival: the history of damaged or repaired data lists txns that it lost.
  const forfeits = (one: Data) =>
    rivals.some((other) => other.state === "whole" && !isRepaired(other) && hasStrictlyMoreTxns(other, one));
  return rivals.find((one) => !forfeits(one)) ?? sorted[0];
}

/**
 * Data with txns ranks above data without any. Next, intact data ranks above damaged data, since damage may
 * have destroyed any part of the tree.
 */
function scoreData(data: DataSummary): number {
  return (findNewestTxn(data) > 0 ? 3 : 0) + ["empty", "damaged", "whole"].indexOf(data.state);
}

/** Ranks damaged or repaired data by its newest txn, since its epoch does not show which txns survived. */
function rankBeforeRepair(data: DataSummary): Rank {
  const zxid = findNewestTxn(data);
  return data.state === "whole" && !isRepaired(data) ? rankOf(data) : { peerEpoch: epochOf(zxid), zxid };
}

function isRepaired(data: DataSummary): boolean {
  return findNewestTxn(data) !== data.zxid;
}
