import { hasPrefix } from "../base/bytes.ts";
import { decodeText, JuteError, type JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { encodeAcl, openAcl } from "./acl.ts";
import { lookUpTxnType } from "./txn_types.ts";

const slash = 0x2f;

/** @returns True if a multi may contain a txn of this type. Apache allows the same types. */
export function isMultiPart(type: number): boolean {
  return lookUpTxnType(type)?.isPart === true;
}

export function skipBuffer(reader: JuteReader): void {
  const length = reader.fieldLength();
  if (length > 0) reader.skip(length);
}

/** The open ACL as a jute vector. Most znodes have it, so it is compared as bytes and not decoded. */
export const openAclBytes: Uint8Array = encodeOpenAcl();

function encodeOpenAcl(): Uint8Array {
  const writer = new JuteWriter(64);
  writer.vector(openAcl, encodeAcl);
  return writer.copy();
}

/** Skips the open ACL. @returns False if something else comes next. */
export function skipOpenAcl(reader: JuteReader): boolean {
  if (!hasPrefix(reader.bytes, reader.position, reader.remaining, openAclBytes)) return false;
  reader.skip(openAclBytes.length);
  return true;
}

/** Skips the jute vector of an ACL. @throws {JuteError} If the vector runs past the end of the input. */
export function skipAcl(reader: JuteReader): void {
  if (skipOpenAcl(reader)) return;
  for (let count = reader.vectorCount(); count > 0; count--) {
    reader.skip(4);
    skipBuffer(reader);
    skipBuffer(reader);
  }
}

/**
 * Reads the length of a znode's path, and leaves the reader at the path's first byte.
 *
 * @throws {JuteError} If the path is "/" or does not begin with a slash.
 */
export function readPathLength(reader: JuteReader): number {
  const length = reader.fieldLength();
  checkPath(reader.bytes, reader.position, length);
  return length;
}

/** @throws {JuteError} If the path is "/" or does not begin with a slash. */
export function checkPath(bytes: Uint8Array, start: number, length: number): void {
  if (length < 2 || bytes[start] !== slash) {
    throw new JuteError(`a txn has an invalid path "${decodeText(bytes, start, Math.max(length, 0))}"`);
  }
}

/**
 * @returns The offset of the last slash in a path. It is the length of the parent's path; 0 for a child of
 *   the root.
 */
export function findLastSlash(bytes: Uint8Array, start: number, length: number): number {
  let at = start + length - 1;
  while (bytes[at] !== slash) at--;
  return at - start;
}
