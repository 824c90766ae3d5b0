/**
 * Reads the times of the txns in a log. A time comes from the clock of the leader that made the txn. That
 * clock may have been late or early for a while, so the times in the logs need not rise.
 */
import { isDiskDamage } from "../../base/disk.ts";
import { int32At } from "../../jute/int_at.ts";
import { txnHeaderBytes, txnTimeOf, txnZxidOf } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { adler32 } from "../adler32.ts";
import type { ReadWork } from "../disk_work.ts";
import { readBytes } from "../small_files.ts";
import { logEntryContentOffset, logEntryOverhead, logHeaderBytes } from "./txn_log_format.ts";

/** A txn that is longer than this many bytes is treated as damaged. */
const txnBytesMax = 64 * 1024 * 1024;
const pieceBytes = 256 * 1024;

/**
 * Passes the zxid and time of each txn to `onTxn`, up to the end of the log or to its first damage.
 *
 * @param onTxn Gets the time in ms since 1970. Returns false to end the reading.
 * @returns False if `onTxn` has ended the reading.
 * @throws {DiskError} If a read fails for a reason other than damage.
 */
export function* readTxnTimes(
  path: string,
  onTxn: (zxid: Zxid, timeMs: number) => boolean,
): ReadWork<boolean> {
  let position = logHeaderBytes;
  let entryBytes = logEntryOverhead;
  // The first txn is read alone, since many callers want no more.
  for (;;) {
    const wanted = position === logHeaderBytes ? entryBytes : Math.max(entryBytes, pieceBytes);
    const bytes = yield* readUnlessDamaged(path, wanted, position);
    if (bytes.length < entryBytes) return true;
    let at = 0;
    for (entryBytes = logEntryOverhead; at + entryBytes <= bytes.length; entryBytes = logEntryOverhead) {
      const length = int32At(bytes, at + 8);
      if (length < txnHeaderBytes || length > txnBytesMax) return true;
      entryBytes += length;
      if (at + entryBytes > bytes.length) break;
      const start = at + logEntryContentOffset;
      if (adler32(bytes, start, start + length) !== int32At(bytes, at + 4) >>> 0) return true;
      if (!onTxn(txnZxidOf(bytes, start), txnTimeOf(bytes, start))) return false;
      at += entryBytes;
    }
    position += at;
  }
}

function* readUnlessDamaged(path: string, bytesMax: number, from: number): ReadWork<Uint8Array> {
  try {
    return yield* readBytes(path, bytesMax, from);
  } catch (error) {
    if (isDiskDamage(error)) return new Uint8Array();
    throw error;
  }
}
