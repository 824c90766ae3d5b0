/*
 * A snapshot file (FileSnap, SnapStream, DataTree), before compression:
 *
 *   0   magic     4   `ZKSN`
 *   4   version   4   2
 *   8   dbid      8   -1
 *   16  body          sessions, ACLs, znodes and the string "/": TreeSnapshotCursor
 *       seal      13  long Adler32 of every byte before it, string "/"
 *       digest    20  zxid long, version int, tree digest long; then a seal. Since 3.6, if digests are on. In
 *                     version 1 the digest is a string of hexadecimal digits
 *       last zxid 8   the newest zxid in the tree at the end of writing; then a seal. Since 3.9,
 *                     unless turned off
 *
 * A seal is the checksum of all bytes before it, with earlier seals. A file is valid if all its parts are
 * complete and their seals match. The last two parts may be missing, and what later versions add after them
 * is ignored.
 */

import { BadSnapshotError, OtherFormatError } from "../errors.ts";

/** `ZKSN`, version 2, dbid -1. */
export const snapshotHeader: Readonly<Uint8Array> = Uint8Array.of(
  ...[0x5a, 0x4b, 0x53, 0x4e],
  ...[0, 0, 0, 2],
  ...[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
);

/**
 * Files that people take for a snapshot or a log: what their bytes are at a position, and what to do with
 * them.
 */
const others: readonly (readonly [at: number, bytes: string, what: string])[] = [
  [257, "ustar", "it is an archive (tar): unpack it, and use the directory or a snapshot in it"],
  [0, "PK\x03\x04", "it is an archive (zip): unpack it, and use the directory or a snapshot in it"],
  [0, "\x1f\x8b", "it is compressed (gzip): unpack it"],
  [0, "ZKLG", "it is a txn log"],
  [0, "ZKSN", "it is a snapshot"],
];

/** @returns A description of the file that begins with `bytes[start, end)`, if its format is recognized. */
export function detectOtherFormat(bytes: Uint8Array, start: number, end: number): string | undefined {
  return others.find(([at, text]) => hasSignatureAt(bytes.subarray(start, end), at, text))?.[2];
}

/**
 * Checks that `bytes[start, end)` begins like a snapshot. Only the magic counts.
 * @throws {BadSnapshotError}
 */
export function checkMagic(bytes: Uint8Array, start: number, end: number): void {
  if (hasSignatureAt(bytes.subarray(start, end), 0, "ZKSN")) return;
  const other = detectOtherFormat(bytes, start, end);
  throw other === undefined
    ? new BadSnapshotError("it does not begin with ZKSN")
    : new OtherFormatError(other);
}

function hasSignatureAt(bytes: Uint8Array, at: number, text: string): boolean {
  return at + text.length <= bytes.length &&
    [...text].every((char, i) => bytes[at + i] === char.charCodeAt(0));
}

/** Size in bytes of a seal: the checksum and end marker after a part of the snapshot. */
export const sealBytes = 13;

/** Bytes of the digest part, without its seal. */
export const digestPartBytes = 20;

/** Bytes of the part with the last zxid, without its seal. */
export const lastZxidPartBytes = 8;
