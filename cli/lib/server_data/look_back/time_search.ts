/**
 * Finds the place of a time in the txn logs.
 *
 * A leader's clock may have been wrong for a while, so the times in the logs may pass the wanted time more
 * than once. The search takes the place before the txn with the earliest time after the wanted one. Where
 * the clock jumped instead, the txn after the jump is further from that time.
 *
 * Reading all logs could take minutes. So the search reads the first txn of each log, and the rest only where
 * those show that a log may pass the time.
 */
import type { DiskReader } from "../../../../src/base/disk.ts";
import { epochOf, type Zxid } from "../../../../src/protocol/zxid.ts";
import { readNow } from "../../../../src/storage/disk_work.ts";
import type { DatedFile } from "../../../../src/storage/file_names.ts";
import { readTxnTimes } from "../../../../src/storage/log/log_times.ts";

export interface PlaceInLogs {
  /** The last txn up to the time; null if the logs begin later. */
  readonly zxid: Zxid | null;
  /** Index of the log from which to read, in order to meet all txns with a later time. */
  readonly firstLog: number;
}

/** @param logs Oldest first. @param timeMs In ms since 1970. @throws {DiskError} */
export function findPlaceInLogs(disk: DiskReader, logs: readonly DatedFile[], timeMs: number): PlaceInLogs {
  const beginnings = logs.flatMap((log, index) => {
    let firstMs: number | undefined;
    readNow(disk, readTxnTimes(log.path, (_zxid, txnMs) => (firstMs = txnMs, false)));
    return firstMs === undefined ? [] : { ...log, index, firstMs };
  });
  const last = { zxid: null as Zxid | null, timeMs: Infinity, log: 0 };
  const best = { zxid: null as Zxid | null, nextMs: Infinity };
  let firstLog: number | undefined;
  for (const [at, { path, zxid, index, firstMs }] of beginnings.entries()) {
    const next = beginnings[at + 1];
    const mayPassTime = next === undefined || (firstMs <= timeMs && timeMs < next.firstMs) ||
      next.firstMs < firstMs || epochOf(next.zxid) !== epochOf(zxid);
    const onTxn = (txn: Zxid, txnMs: number) => {
      if (txnMs > timeMs) {
        firstLog ??= last.log;
        if (txnMs < best.nextMs) [best.zxid, best.nextMs] = [last.zxid, txnMs];
      }
      last.zxid = txn;
      last.timeMs = txnMs;
      last.log = index;
      return mayPassTime;
    };
    readNow(disk, readTxnTimes(path, onTxn));
  }
  // The next txn comes now at the earliest.
  const isAtEnd = last.timeMs <= timeMs && Date.now() < best.nextMs;
  return { zxid: isAtEnd ? last.zxid : best.zxid, firstLog: firstLog ?? last.log };
}
