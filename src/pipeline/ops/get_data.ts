import { hasPrefix } from "../../base/bytes.ts";
import type { JuteReader } from "../../jute/reader.ts";
import type { JuteWriter } from "../../jute/writer.ts";
import { Perms } from "../../protocol/acl.ts";
import { classifyOwner, decodeTtlMs, kindFolder } from "../../protocol/create_mode.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { emptyStat, encodeStat } from "../../protocol/stat.ts";
import { noZnode } from "../../tree/znode_store.ts";
import type { ReadContext, ReadOp } from "../op.ts";
import { mayRead, openForRead } from "./_read.ts";

/** getData: data and Stat. Sets no watch if it fails. */
export const getData: ReadOp = {
  kind: "read",
  code: OpCode.getData,
  execute: (context, body, reply) => readData(context, body, reply, true),
};

/** @param watching If false, the request's watch flag is ignored, as in a multiRead. */
export function readData(
  context: ReadContext,
  body: JuteReader,
  reply: JuteWriter,
  watching: boolean,
): ErrorCode {
  const at = body.position;
  const ref = openForRead(context, body, watching ? "data" : null);
  if (
    (ref === ErrorCode.noNode || context.isClickHouse) && writeVirtualData(context, body, at, ref > 0, reply)
  ) {
    return ErrorCode.ok;
  }
  if (ref < 0) return ref as ErrorCode;
  const { store, namespaces } = context.tree;
  const { reads } = namespaces.trafficOf(ref);
  const pathLength = body.dataView.getInt32(at);
  const before = reply.length;
  store.writeDataAndStat(ref, reply);
  // Counts as countRead() does, but takes the length of the path from the request, which is faster.
  reads.record(pathLength + reply.sizeFrom(before) - 4);
  return ErrorCode.ok;
}

/**
 * Answers from the virtual znodes: those for ClickHouse, and those below {@link kindFolder}.
 *
 * @param at Where the path begins in the request.
 * @param isStored The tree has a znode at that path.
 * @returns False if there is none.
 */
function writeVirtualData(
  context: ReadContext,
  { bytes, dataView }: JuteReader,
  at: number,
  isStored: boolean,
  reply: JuteWriter,
): boolean {
  const length = dataView.getInt32(at);
  const data = context.keeperZnodes.dataAt(bytes, at + 4, length, isStored) ??
    (isStored ? null : readZnodeKind(context, bytes, at + 4, length));
  if (data === null) return false;
  reply.buffer(data);
  encodeStat(reply, emptyStat);
  return true;
}

const textEncoder = new TextEncoder();
const kindPrefix = textEncoder.encode(`${kindFolder}/`);

/**
 * @returns For `/zookeeper/kind/a`, the kind of `/a`: `persistent`, `ephemeral`, `container` or `ttl 5000`.
 *   Null for other paths.
 */
function readZnodeKind(
  context: ReadContext,
  bytes: Uint8Array,
  start: number,
  length: number,
): Uint8Array | null {
  if (!hasPrefix(bytes, start, length, kindPrefix)) return null;
  const { store } = context.tree;
  const ref = store.find(bytes, start + kindFolder.length, length - kindFolder.length);
  if (ref === noZnode || !mayRead(context, ref, Perms.read)) return null;
  const owner = store.ownerOf(ref);
  const kind = classifyOwner(owner, store.ownerRules);
  return textEncoder.encode(kind === "ttl" ? `ttl ${decodeTtlMs(owner)}` : kind);
}
