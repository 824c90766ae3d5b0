import type { JuteReader } from "../../jute/reader.ts";
import type { JuteWriter } from "../../jute/writer.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { emptyStat, encodeStat } from "../../protocol/stat.ts";
import type { ReadContext, ReadOp } from "../op.ts";
import { openForRead } from "./_read.ts";

/** getData: data and Stat. Sets no watch if it fails. */
export const getData: ReadOp = {
  kind: "read",
  code: OpCode.getData,
  execute: (context, body, reply) => readData(context, body, reply, true),
};

/** @param watching False: ignore the request's watch flag, as in a multiRead. */
export function readData(
  context: ReadContext,
  body: JuteReader,
  reply: JuteWriter,
  watching: boolean,
): number {
  const at = body.position;
  const ref = openForRead(context, body, watching ? "data" : null);
  if (
    (ref === ErrorCode.noNode || context.isClickHouse) && writeKeeperData(context, body, at, ref > 0, reply)
  ) {
    return ErrorCode.ok;
  }
  if (ref < 0) return ref;
  const { store, namespaces } = context.tree;
  const { reads } = namespaces.trafficOf(ref);
  const pathLength = body.dataView.getInt32(at);
  const dataAt = reply.length + 4;
  store.writeDataAndStat(ref, reply);
  // Counts as countRead() does, but takes the length of the path from the request, which is faster.
  reads.record(pathLength + reply.length - dataAt);
  return ErrorCode.ok;
}

/**
 * Answers from the znodes that the server makes up for ClickHouse.
 *
 * @param at Where the path begins in the request.
 * @param isStored The tree has a znode at that path.
 * @returns False if there is none.
 */
function writeKeeperData(
  context: ReadContext,
  { bytes, dataView }: JuteReader,
  at: number,
  isStored: boolean,
  reply: JuteWriter,
): boolean {
  const data = context.keeperZnodes.dataAt(bytes, at + 4, dataView.getInt32(at), isStored);
  if (data === null) return false;
  reply.buffer(data);
  encodeStat(reply, emptyStat);
  return true;
}
