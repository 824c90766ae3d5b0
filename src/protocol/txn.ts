import { int32At } from "../jute/int_at.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { decodeAcl, encodeAcl } from "./acl.ts";
import { OpCode } from "./op_code.ts";
import type { SessionId } from "./session_id.ts";
import { type FieldKind, type FieldValues, lookUpTxnType, type TxnBody } from "./txn_types.ts";
import type { Zxid } from "./zxid.ts";

export type { TxnBody } from "./txn_types.ts";

/*
 * A txn entry. The log and PROPOSAL packets hold the same bytes:
 *
 *   0   clientId  8   session that sent the request
 *   8   cxid      4   xid of the request
 *   12  zxid      8
 *   20  time      8   ms since 1970
 *   28  type      4   OpCode
 *   32  body          the fields of its type, in txn_types.ts
 *       digest    12  optional: version int (2), tree digest after the txn long
 */

export const txnHeaderBytes = 32;

/** Version of the tree digest algorithm (DigestCalculator.DIGEST_VERSION). */
export const digestVersion = 2;

/** Bytes of the optional digest after the body. */
export const txnDigestBytes = 12;

/** @returns The type of the txn entry that begins at `start`, one of {@link OpCode}. */
export function txnTypeOf(bytes: Uint8Array, start: number): number {
  return int32At(bytes, start + txnHeaderBytes - 4);
}

export function txnZxidOf(bytes: Uint8Array, start: number): Zxid {
  return int32At(bytes, start + 12) * 0x100000000 + (int32At(bytes, start + 16) >>> 0);
}

/** @returns The time of the txn entry that begins at `start`, in ms since 1970. */
export function txnTimeOf(bytes: Uint8Array, start: number): number {
  return int32At(bytes, start + 20) * 0x100000000 + (int32At(bytes, start + 24) >>> 0);
}

export interface TxnHeader {
  readonly clientId: SessionId;
  readonly cxid: number;
  readonly zxid: Zxid;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /** One of {@link OpCode}. */
  readonly type: number;
}

/** A txn has a type that no ZooKeeper writes. Loading stops, as skipping the txn would lose data. */
export class UnknownTxnError extends Error {
  override name = "UnknownTxnError";
}

export function decodeTxnHeader(reader: JuteReader): TxnHeader {
  return {
    clientId: reader.long(),
    cxid: reader.int(),
    zxid: reader.longNumber(),
    timeMs: reader.longNumber(),
    type: reader.int(),
  };
}

export function encodeTxnHeader(writer: JuteWriter, header: TxnHeader): void {
  writer.long(header.clientId);
  writer.int(header.cxid);
  writer.longNumber(header.zxid);
  writer.longNumber(header.timeMs);
  writer.int(header.type);
}

/**
 * Decodes a txn's body.
 *
 * @throws {UnknownTxnError} If the type is unknown, also inside a multi.
 * @throws {JuteError} If the bytes end too early.
 */
export function decodeTxnBody(type: number, reader: JuteReader): TxnBody {
  const fields = lookUpTxnType(type)?.fields;
  if (fields === undefined) throw new UnknownTxnError(`txn type ${type} is unknown`);
  const body: Record<string, unknown> = { type };
  for (const [name, kind] of fields) body[name] = codecs[kind].decode(reader);
  return body as unknown as TxnBody;
}

export function encodeTxnBody(writer: JuteWriter, body: TxnBody): void {
  for (const [name, kind] of lookUpTxnType(body.type)!.fields) {
    const encode = codecs[kind].encode as (writer: JuteWriter, value: unknown) => void;
    encode(writer, (body as unknown as Readonly<Record<string, unknown>>)[name]);
  }
}

type Codecs = {
  readonly [K in FieldKind]: {
    decode(reader: JuteReader): FieldValues[K];
    encode(writer: JuteWriter, value: FieldValues[K]): void;
  };
};

const path: Codecs["path"] = {
  decode: (reader) => reader.string() ?? "",
  encode: (writer, value) => writer.string(value),
};
const codecs: Codecs = {
  int: { decode: (reader) => reader.int(), encode: (writer, value) => writer.int(value) },
  long: { decode: (reader) => reader.longNumber(), encode: (writer, value) => writer.longNumber(value) },
  bool: { decode: (reader) => reader.bool(), encode: (writer, value) => writer.bool(value) },
  path,
  anyPath: path,
  data: { decode: (reader) => reader.buffer(), encode: (writer, value) => writer.buffer(value) },
  acl: {
    decode: (reader) => reader.vector(decodeAcl) ?? [],
    encode: (writer, value) => writer.vector(value, encodeAcl),
  },
  newerInt: {
    decode: (reader) => reader.remaining >= 4 ? reader.int() : -1,
    encode: (writer, value) => writer.int(value),
  },
  closedPaths: {
    decode: (reader) => hasNoPaths(reader) ? null : reader.vector((r) => r.string()),
    encode(writer, value) {
      if (value !== null) writer.vector(value, (w, each) => w.string(each));
    },
  },
  parts: { decode: decodeParts, encode: encodeParts },
};

function decodeParts(reader: JuteReader): TxnBody[] {
  const count = reader.vectorCount();
  const txns: TxnBody[] = [];
  for (let index = 0; index < count; index++) {
    const subType = reader.int();
    if (subType === OpCode.multi) throw new UnknownTxnError("a multi txn is nested in another");
    const length = reader.fieldLength();
    const end = reader.position + Math.max(length, 0);
    const outerEnd = reader.end;
    reader.end = end;
    txns.push(decodeTxnBody(subType, reader));
    reader.end = outerEnd;
    reader.position = end;
  }
  return txns;
}

function encodeParts(writer: JuteWriter, txns: readonly TxnBody[]): void {
  writer.int(txns.length);
  for (const txn of txns) {
    writer.int(txn.type);
    const at = writer.length;
    writer.int(0);
    encodeTxnBody(writer, txn);
    writer.intAt(at, writer.length - at - 4);
  }
}

/**
 * True if a closeSession txn has no list of paths, as from older servers and with
 * `closeSessionTxn.enabled=false`. Then nothing or a digest follows. A list is not mistaken for a digest: one
 * of the same first number and length has two empty paths.
 */
export function hasNoPaths(reader: JuteReader): boolean {
  if (reader.remaining < 4) return true;
  if (reader.remaining !== txnDigestBytes) return false;
  const start = reader.position;
  const version = reader.int();
  reader.position = start;
  return version === digestVersion;
}
