import type { DiskReader } from "../../base/disk.ts";
import { txnHeaderBytes, txnTimeOf } from "../../protocol/txn.ts";
import type { DatedFile } from "../file_names.ts";
import { int32At } from "../../jute/int_at.ts";
import { adler32 } from "../adler32.ts";
import { readNow, type ReadWork } from "../disk_work.ts";
import { readBytes } from "../small_files.ts";
import { logEntryContentOffset, logHeaderBytes } from "./txn_log_format.ts";

/** A log is treated as damaged if its first txn is longer than this many bytes. */
const firstTxnBytesMax = 64 * 1024 * 1024;

/**
 * Finds the log with the txns of a time, by binary search over the first txns of the files.
 *
 * @param logs Oldest first.
 * @param timeMs In ms since 1970. Leaders' clocks may differ, so a txn of that time may also be in the log
 *   before or after.
 * @returns Index of the last log that begins at that time or before; -1 if all begin later.
 * @throws {DiskError}
 */
export function findLogAt(disk: DiskReader, logs: readonly DatedFile[], timeMs: number): number {
  return readNow(disk, findLogAtInSteps(logs, timeMs));
}

/** The generator form of {@link findLogAt}. */
export function* findLogAtInSteps(logs: readonly DatedFile[], timeMs: number): ReadWork<number> {
  let low = -1;
  let high = logs.length;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if ((yield* readFirstTime(logs[middle].path)) <= timeMs) low = middle;
    else high = middle;
  }
  return low;
}

/** @returns The time of a log's first txn; Infinity for an empty or damaged log. */
function* readFirstTime(path: string): ReadWork<number> {
  const header = yield* readBytes(path, logEntryContentOffset, logHeaderBytes);
  const length = int32At(header, 8);
  if (length < txnHeaderBytes || length > firstTxnBytesMax) return Infinity;
  const txn = yield* readBytes(path, length, logHeaderBytes + logEntryContentOffset);
  return adler32(txn, 0, txn.length) === int32At(header, 4) >>> 0 ? txnTimeOf(txn, 0) : Infinity;
}
