/*
 * A txn log file (Apache: FileTxnLog, Util, FilePadding), all integers big-endian:
 *
 *   0    magic    4   "ZKLG"; Apache checks nothing else of the header
 *   4    version  4   2
 *   8    dbid     8   0, or the zxid of the txn before this log (see below)
 *   16   entries, back to back:
 *        0    crc    8        Adler32 of the entry's bytes, unsigned, in a long
 *        8    len    4        of the entry
 *        12   entry  len      as in protocol/txn.ts
 *        +    end    1        0x42 "B"
 *
 * The crc covers neither len nor end. After the last entry a file has only zeros: it is extended before it is
 * full, as an fsync is faster if the length stays the same.
 *
 * Any txn may be the last one of its epoch, so the zxids do not show if the end of an epoch is lost. If a log
 * begins with the first txn of an epoch, Zoon therefore writes the zxid of the txn before it into dbid.
 * Apache writes 0 there, and does not use it.
 *
 * Zoon writes all txns that arrived during an fsync at once. Each of them but the first ends in a tag of 12
 * bytes, which Apache ignores. It says where the write began, and so tells damage from a power cut, if there
 * are whole entries behind a bad one:
 *
 * | the entries behind a bad one | mean |
 * | --- | --- |
 * | all are of a write that began before it, or with it | the power failed during that write, and a disk may store any sectors of it. Nobody got an answer |
 * | one is of a later write | the bad one was durable before that. It was damaged later |
 *
 *   0    distance  4   bytes from the start of the write to that of the entry; -1 if nothing is fsynced
 *   4    -1        4
 *   8    "ZWRT"    4
 */

import { int32At } from "../../jute/int_at.ts";

/** Bytes of the file header. */
export const logHeaderBytes = 16;

/** Offset of the header field that holds the last txn before this log. */
export const zxidBeforeOffset = 8;

/** Size of an entry's framing in bytes: checksum, length and end byte. */
export const logEntryOverhead = 13;

/** Offset of an entry's content from the start of the entry. */
export const logEntryContentOffset = 12;

/** The last byte of every entry. */
export const logEntryEnd = 0x42;

/** Size in bytes of the tag that ends an entry if it is part of the same write as the previous entry. */
export const tagBytes = 12;

const tagHigh = -1;
const tagLow = 0x5a575254;

/**
 * Writes an entry's tag. No txn ends with the tag's last 8 bytes, so a tag cannot be mistaken for data.
 *
 * @param distance -1 if the log is never fsynced.
 */
export function writeTag(view: DataView, at: number, distance: number): void {
  view.setInt32(at, distance);
  view.setInt32(at + 4, tagHigh);
  view.setInt32(at + 8, tagLow);
}

/** True if there is a tag before `end`. */
export function isTagged(bytes: Uint8Array, end: number): boolean {
  return bytes[end - 1] === 0x54 && int32At(bytes, end - 4) === tagLow &&
    int32At(bytes, end - 8) === tagHigh;
}

/**
 * @returns Where the write of an entry began in the file.
 * @param offset Where the entry begins.
 * @param end Of its content in `bytes`.
 */
export function findWriteStart(bytes: Uint8Array, end: number, offset: number): number {
  if (!isTagged(bytes, end)) return offset;
  const distance = int32At(bytes, end - tagBytes);
  return distance < 0 ? 0 : offset - distance;
}

/** The magic number of a txn log: "ZKLG". */
export const logMagic = 0x5a4b4c47;

/** The header of a new log file. */
export const logHeader: Readonly<Uint8Array> = Uint8Array.of(
  ...[0x5a, 0x4b, 0x4c, 0x47],
  ...[0, 0, 0, 2],
  ...[0, 0, 0, 0, 0, 0, 0, 0],
);

/**
 * @returns The length that a log file needs for a write (FilePadding.calculateFileSizeWithPadding):
 *   - the present length, if more than 4096 bytes stay free
 *   - `preallocBytes` more, if less stay free
 *   - a multiple of `preallocBytes`, if the write does not fit
 * @param endBytes Where the write will end.
 * @param fileBytes The present length.
 * @param preallocBytes 0 or less for no padding.
 */
export function computePaddedLogBytes(endBytes: number, fileBytes: number, preallocBytes: number): number {
  if (preallocBytes <= 0 || endBytes + 4096 < fileBytes) return fileBytes;
  if (endBytes <= fileBytes) return fileBytes + preallocBytes;
  const reached = endBytes + preallocBytes;
  return reached - (reached % preallocBytes);
}
