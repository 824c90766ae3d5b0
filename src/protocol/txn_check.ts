import { JuteError, JuteReader } from "../jute/reader.ts";
import { OpCode } from "./op_code.ts";
import { hasNoPaths, txnHeaderBytes, txnTypeOf } from "./txn.ts";
import { checkPath, isMultiPart, readPathLength, skipAcl, skipBuffer } from "./txn_fields.ts";
import { type FieldKind, lookUpTxnType } from "./txn_types.ts";

const reader = new JuteReader();

/**
 * Checks that the txn entry `bytes[start, end)` can be decoded. A malformed entry must not get into the log:
 * the server could not start from it again.
 *
 * @returns What is wrong; null for a good entry.
 */
export function findTxnProblem(bytes: Uint8Array, start: number, end: number): string | null {
  if (end - start < txnHeaderBytes) return "it is too short for a txn";
  const type = txnTypeOf(bytes, start);
  reader.reset(bytes, start + txnHeaderBytes, end);
  try {
    if (type === OpCode.check || !skipBody(type)) return `it has unknown type ${type}`;
    return null;
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    return error.message;
  }
}

/** Skips a body. @returns False if no txn has this type. @throws {JuteError} If the body is malformed. */
function skipBody(type: number): boolean {
  const fields = lookUpTxnType(type)?.fields;
  if (fields === undefined) return false;
  for (let index = 0; index < fields.length; index++) skipField(fields[index][1]);
  return true;
}

function skipField(kind: FieldKind): void {
  switch (kind) {
    case "int":
      return reader.skip(4);
    case "long":
      return reader.skip(8);
    case "bool":
      return reader.skip(1);
    case "path":
      return reader.skip(readPathLength(reader));
    case "anyPath":
    case "data":
      return skipBuffer(reader);
    case "acl":
      return skipAcl(reader);
    case "newerInt":
      return;
    case "closedPaths":
      return skipEphemeralPaths();
    case "parts":
      return skipParts();
  }
}

function skipEphemeralPaths(): void {
  if (hasNoPaths(reader)) return;
  const count = reader.vectorCount();
  for (let index = 0; index < count; index++) {
    const length = reader.fieldLength();
    if (length <= 0) continue;
    checkPath(reader.bytes, reader.position, length);
    reader.skip(length);
  }
}

function skipParts(): void {
  const wholeEnd = reader.end;
  const count = Math.max(reader.vectorCount(), 0);
  for (let index = 0; index < count; index++) {
    const type = reader.int();
    if (!isMultiPart(type)) throw new JuteError(`a multi contains an operation of unknown type ${type}`);
    const partEnd = Math.max(reader.fieldLength(), 0) + reader.position;
    reader.end = partEnd;
    skipBody(type);
    reader.end = wholeEnd;
    reader.position = partEnd;
  }
}
