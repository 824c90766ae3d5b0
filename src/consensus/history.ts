/**
 * Answers the question that a server asks before it votes for another server or takes its data: does the
 * other server have the newest txn that this server knows was committed?
 *
 * Problem: ZAB assumes that a higher epoch means newer data. That is true only within one history. A restored
 * backup, an old disk image or a new start with empty disks begins another history, which may reuse the same
 * zxids for different txns. The server with the higher epoch would then erase the data of the others.
 *
 * Idea: each server keeps its history, a list with one entry for each epoch. An entry has the fingerprint (a
 * checksum) of the epoch's first txn, and the zxid of the last txn before the epoch. Fingerprints show
 * whether two servers mean the same epoch by the same number. The zxids show where each epoch ended.
 *
 * Example: this server knows that txn 5 of epoch 1 was committed. The other server is in epoch 2, but its
 * entry for epoch 2 says that epoch 1 ended with txn 3. So the other server lacks txns 4 and 5.
 *
 * An operator's decision, such as a restore, is an entry too. The operator has agreed to lose the txns of the
 * files that the decision replaced. So the server keeps its old history, and appends an entry that names the
 * newest txn of those files. The answer is then yes for each txn of those files, although the new data may
 * lack it. The answer is no for newer txns that only other servers had.
 *
 * If entries are missing, the answer depends on the reason:
 *
 * - The other server never had them, or has dropped them to keep its list short. Apache's servers have none.
 *   Then it gets the benefit of the doubt: the answer is yes, unless its zxid is too low. So the higher epoch
 *   wins, as in ZAB.
 * - The other server has lost the files of its history. Its list then begins with a _gap_ entry, in the epoch
 *   of its newest snapshot. The answer is no for each txn of an earlier epoch. That server can still lead the
 *   servers that have reached the epoch of the gap.
 */
import { assert } from "../base/assert.ts";
import type { DataSummary, History, HistoryEntry } from "../protocol/data_summary.ts";
import { counterOf, epochOf, type Zxid } from "../protocol/zxid.ts";

/**
 * A decision begins this many epochs after the newest one that is known. The old ensemble may have elected
 * more leaders since, and its clients would refuse a server with older zxids than they have seen.
 */
export const epochsAhead = 1000;

/** A history and its newest txn: all that a comparison needs to know about the other server. */
export type HistoryUpTo = Pick<DataSummary, "history" | "zxid">;

export type Answer =
  /**
   * The other server holds every txn that this server knows was committed. This server's later txns may be
   * truncated.
   */
  | "contains"
  /** A decision allows the other server's data to replace all data here. */
  | "replaces"
  /** Copying the other server's data would lose a committed txn. */
  | "lacks";

/** @returns Whether a server with the data `own` may vote for `other`, and take its data. */
export function compareHistories(own: DataSummary, other: HistoryUpTo): Answer {
  const replacesIf = (isSo: boolean) => isSo ? "replaces" : "lacks";
  const unused = findUnusedDecision({ history: own.history, zxid: own.hadAtLeast });
  if (unused !== undefined && !hasEntry(other.history, unused)) {
    // Servers restored from the same backup get different epochs if their old files differed.
    const isTwin = (entry: HistoryEntry) =>
      entry.fingerprint === unused.fingerprint && !hasEntry(own.history, entry);
    if (other.history.some(isTwin)) return "replaces";
    // A repair is not needed if the other server has every txn that was damaged here.
    if (unused.decision!.kind === "repair") return replacesIf(contains(other, own.history, unused.follows));
  }
  const decision = findDecisionAfter(own, other);
  if (decision === undefined) return contains(other, own.history, own.committed) ? "contains" : "lacks";
  const isRepair = decision === findUnusedDecision(other) && decision.decision!.kind === "repair";
  if (isRepair && own.state === "whole" && own.zxid >= decision.follows) return "lacks";
  // Unlike an election, a decision does not prove that a missing txn was never committed. So the decision
  // must cover all txns of this server, committed or not.
  return replacesIf(contains(other, own.history, asFullyCommitted(own).committed));
}

/** True if `other` lacks a txn that the server with the data `own` knows was committed. */
export function lacksCommitted(other: HistoryUpTo, own: DataSummary): boolean {
  return compareHistories(own, other) === "lacks";
}

/** True if `other` has every txn of `own`, committed or not, or a decision that covers them. */
export function hasAllTxns(other: HistoryUpTo, own: DataSummary): boolean {
  return !lacksCommitted(other, asFullyCommitted(own));
}

/** True if `other` has a decision that covers every txn of `own`. */
export function mayReplaceData(other: HistoryUpTo, own: DataSummary): boolean {
  return compareHistories(asFullyCommitted(own), other) === "replaces";
}

/** @returns The same data, as if all its txns were known to be committed. */
export function asFullyCommitted(data: DataSummary): DataSummary {
  return { ...data, committed: Math.max(data.committed, data.zxid) };
}

/**
 * @returns The range of the txns of `own` that `other` lacks: `after < zxid <= upTo`. Null if there are none.
 */
export function findLostTxns(own: DataSummary, other: HistoryUpTo): { after: Zxid; upTo: Zxid } | null {
  const upTo = own.hadAtLeast;
  if (findUnusedDecision({ history: own.history, zxid: upTo }) !== undefined) return null;
  const after = findDecisionAfter(own, other)?.decision?.from ?? lastZxidInEpoch(other, epochOf(upTo));
  return after < upTo ? { after, upTo } : null;
}

/**
 * @returns The zxid of the newest txn of this data. A repair adds no txn: until the first write after a
 *   repair, the result is the newest txn of the data that was repaired.
 */
export function findNewestTxn(data: HistoryUpTo): Zxid {
  const unused = findUnusedDecision(data);
  return unused?.decision?.kind === "repair" ? unused.follows : data.zxid;
}

/** True if `other` contains an operator's decision that `history` lacks. A later gap may hide one. */
export function lacksDecision(history: History, other: History): boolean {
  const lastEpoch = history.at(-1)?.epoch ?? 0;
  return other.some((entry) =>
    entry.isGap ? entry.epoch > lastEpoch : entry.decision && !hasEntry(history, entry)
  );
}

/**
 * True if `other` contains the txn `zxid` of `history`. The zxid alone does not identify the txn, since two
 * histories may use the same epoch numbers.
 */
function contains(other: HistoryUpTo, history: History, zxid: Zxid): boolean {
  for (const { epoch, fingerprint } of history.toReversed()) {
    const otherFingerprint = other.history.find((entry) => entry.epoch === epoch)?.fingerprint ?? null;
    if (fingerprint === null || otherFingerprint === null) continue;
    if (fingerprint !== otherFingerprint) return false;
    break;
  }
  return zxid <= lastZxidInEpoch(other, epochOf(zxid));
}

/** @returns The zxid of the newest txn in or before `epoch`, or an upper bound if that zxid is unknown. */
function lastZxidInEpoch({ history, zxid }: HistoryUpTo, epoch: number): Zxid {
  return history.find((entry) => entry.epoch > epoch)?.follows ?? zxid;
}

/** @returns The first decision of `other` that is newer than all data of `own`. */
function findDecisionAfter(own: DataSummary, other: HistoryUpTo): HistoryEntry | undefined {
  return other.history.find(({ epoch, decision }) => decision && epoch > epochOf(own.hadAtLeast));
}

/** @returns The operator's decision that produced this data, if no txn has been written since. */
function findUnusedDecision({ history, zxid }: HistoryUpTo): HistoryEntry | undefined {
  return history.find(({ decision }) => decision?.begins === zxid);
}

function hasEntry(history: History, { epoch, fingerprint }: HistoryEntry): boolean {
  return history.some((entry) => entry.epoch === epoch && entry.fingerprint === fingerprint);
}

/**
 * The limits of a history: it keeps its `oldestMax` oldest entries, its `newestMax` newest entries, and its
 * `decisionsMax` newest decisions or gaps.
 */
const oldestMax = 8;
const newestMax = 24;
const decisionsMax = 8;

/**
 * @returns `history`, merged with `added`. An added entry replaces the entry of the same epoch, unless only
 *   the old entry has a fingerprint.
 */
export function withEntries(history: History, added: History): History {
  const byEpoch = new Map(history.map((entry) => [entry.epoch, entry]));
  for (const entry of added) {
    if (entry.fingerprint !== null || (byEpoch.get(entry.epoch)?.fingerprint ?? null) === null) {
      byEpoch.set(entry.epoch, entry);
    }
  }
  const all = [...byEpoch.values()].sort((one, other) => one.epoch - other.epoch);
  const decisions = all.filter(({ decision, isGap }) => decision || isGap).slice(-decisionsMax);
  return all.filter((entry, at) =>
    at < oldestMax || at >= all.length - newestMax || decisions.includes(entry)
  );
}

/**
 * @param zxid The zxid of some data. With counter 0 it may be the beginning of an epoch, which is no txn.
 * @returns The history entries that apply to this data, and the zxid of its newest txn.
 */
export function cutHistoryAt(history: History, zxid: Zxid): HistoryUpTo {
  assert(zxid >= 0, "the zxid is not negative");
  const last = epochOf(zxid);
  // Drop epochs without txns, which may never have been established, except for the epoch of `zxid`.
  const entries = history.filter(({ epoch, fingerprint, isGap }) =>
    fingerprint === null && !isGap ? epoch === last : epoch <= last
  );
  const entry = entries.at(-1);
  const isBeginning = counterOf(zxid) === 0 && entry?.epoch === last && !entry.decision && !entry.isGap;
  return { history: entries, zxid: isBeginning ? entry.follows : zxid };
}
