import type { JuteReader } from "../../jute/reader.ts";
import type { JuteWriter } from "../../jute/writer.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { ZnodeRef } from "../../tree/znode_store.ts";
import type { ReadContext, ReadOp } from "../op.ts";
import { countRead, openForRead } from "./_read.ts";

/** getChildren: names of the children. Sets no watch if it fails. */
export const getChildren: ReadOp = {
  kind: "read",
  code: OpCode.getChildren,
  execute: (context, body, reply) => readChildren(context, body, reply, true),
};

/** getChildren2: names of the children, and the Stat. */
export const getChildren2: ReadOp = {
  kind: "read",
  code: OpCode.getChildren2,
  execute(context, body, reply) {
    const ref = openForRead(context, body, "child");
    if (ref < 0) return ref as ErrorCode;
    writeNames(context, ref, reply);
    context.tree.store.writeStat(ref, reply);
    return ErrorCode.ok;
  },
};

/** @param watching If false, the request's watch flag is ignored, as in a multiRead. */
export function readChildren(
  context: ReadContext,
  body: JuteReader,
  reply: JuteWriter,
  watching: boolean,
): ErrorCode {
  const ref = openForRead(context, body, watching ? "child" : null);
  if (ref < 0) return ref as ErrorCode;
  writeNames(context, ref, reply);
  return ErrorCode.ok;
}

/** Writes the names of all children. */
export function writeNames(context: ReadContext, ref: ZnodeRef, reply: JuteWriter): void {
  const { store } = context.tree;
  const before = reply.length;
  store.writeChildren(ref, reply);
  // Count only the names, without the vector's count and the length fields.
  countRead(context, ref, reply.sizeFrom(before) - 4 * (store.numChildrenOf(ref) + 1));
}
