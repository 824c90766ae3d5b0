import type { ReadableFile } from "../../base/disk.ts";
import { int32At } from "../../jute/int_at.ts";
import { txnHeaderBytes, txnZxidOf } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { adler32 } from "../adler32.ts";
import { FileWindow } from "../file_window.ts";
import { findWriteStart, logEntryContentOffset, logEntryEnd, logEntryOverhead } from "./txn_log_format.ts";

/**
 * The search stops after this many consecutive zero bytes, because a log has up to 64 MiB of zero padding.
 */
const zerosMax = 512 * 1024;

/** The whole entries that follow a bad entry in a log. */
export interface EntriesBehind {
  readonly count: number;
  /** File offset of the first whole entry; the end of the search if there is none. */
  readonly offset: number;
  /** Zxid of the last whole entry; -1 if there is none. */
  readonly lastZxid: Zxid;
  /** True if an entry belongs to a write that began after the bad entry: see txn_log_format.ts. */
  readonly isLaterWrite: boolean;
}

/**
 * Searches a log for whole entries behind a bad one.
 *
 * @param bad Where the bad entry begins.
 * @param from Where the search begins. That may be within the bad entry, as its length can be wrong.
 */
export function searchEntries(
  file: ReadableFile,
  bad: number,
  from: number,
  entryBytesMax: number,
): EntriesBehind {
  const window = new FileWindow();
  window.open(file, from);
  let count = 0;
  let offset = -1;
  let lastZxid: Zxid = -1;
  let isLaterWrite = false;
  while (seekNextEntry(window, entryBytesMax)) {
    const { bytes, at } = window;
    const start = at + logEntryContentOffset;
    const end = start + int32At(bytes, at + 8);
    if (count++ === 0) offset = window.offset;
    lastZxid = txnZxidOf(bytes, start);
    isLaterWrite ||= findWriteStart(bytes, end, window.offset) > bad;
    window.at = end + 1;
  }
  return { count, offset: offset < 0 ? window.offset : offset, lastZxid, isLaterWrite };
}

/** Moves to the next whole entry. @returns False if there is none. */
function seekNextEntry(window: FileWindow, entryBytesMax: number): boolean {
  for (let zeros = 0; zeros < zerosMax && window.has(logEntryOverhead + txnHeaderBytes);) {
    const { bytes, at, available } = window;
    const last = at + available - logEntryOverhead - txnHeaderBytes;
    // An entry begins with four zeros and its checksum, which is not zero.
    if (bytes[at] !== 0) {
      const zero = bytes.indexOf(0, at);
      window.at = zero < 0 || zero > last ? last + 1 : zero;
      zeros = 0;
    } else if (int32At(bytes, at) === 0 && int32At(bytes, at + 4) === 0) {
      window.at = Math.max(at + 1, findEndOfZeros(bytes, at, last) - 7);
      zeros += window.at - at;
    } else if (isEntry(window, entryBytesMax)) {
      return true;
    } else {
      window.at++;
    }
  }
  return false;
}

/** @returns The offset of the first non-zero byte from `at` on; at most `end`. */
function findEndOfZeros(bytes: Uint8Array, at: number, end: number): number {
  const words = new Int32Array(bytes.buffer, 0, bytes.length >> 2);
  let word = (at + 3) >> 2;
  while (word * 4 < end && words[word] === 0) word++;
  let next = word * 4;
  while (next < end && bytes[next] === 0) next++;
  return Math.min(next, end);
}

/** True if a whole entry begins at the window's position. */
function isEntry(window: FileWindow, entryBytesMax: number): boolean {
  if (int32At(window.bytes, window.at) !== 0) return false;
  const length = int32At(window.bytes, window.at + 8);
  if (length < txnHeaderBytes || length > entryBytesMax) return false;
  if (!window.has(length + logEntryOverhead)) return false;
  const { bytes, view, at } = window;
  const start = at + logEntryContentOffset;
  return bytes[start + length] === logEntryEnd &&
    adler32(bytes, start, start + length) === view.getUint32(at + 4);
}
