import type { Disk } from "../../base/disk.ts";
import { silentLogger } from "../../base/log.ts";
import { txnTimeOf } from "../../protocol/txn.ts";
import { CorruptLogError } from "../errors.ts";
import type { DatedFile } from "../file_names.ts";
import { LogFileReader } from "./log_file_reader.ts";

/**
 * Finds the log with the txns of a time, by binary search over the first txns of the files.
 *
 * @param logs Oldest first.
 * @param timeMs In ms since 1970. Leaders' clocks may differ, so a txn of that time may also be in the log
 *   before or after.
 * @returns Index of the last log that begins at that time or before; -1 if all begin later.
 * @throws {DiskError}
 */
export function logAt(disk: Disk, logs: readonly DatedFile[], timeMs: number): number {
  using reader = new LogFileReader({ disk, logger: silentLogger });
  let low = -1;
  let high = logs.length;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (beginsBy(reader, logs[middle].path, timeMs)) low = middle;
    else high = middle;
  }
  return low;
}

/** @returns True if the first txn of a log is not later than `timeMs`. False for an empty or damaged log. */
function beginsBy(reader: LogFileReader, path: string, timeMs: number): boolean {
  try {
    reader.open(path, true);
    return reader.next() && txnTimeOf(reader.bytes, reader.start) <= timeMs;
  } catch (error) {
    if (error instanceof CorruptLogError) return false;
    throw error;
  }
}
