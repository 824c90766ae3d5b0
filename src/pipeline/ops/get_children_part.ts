import { JuteError } from "../../jute/reader.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { noZnode } from "../../tree/znode_store.ts";
import type { ReadOp } from "../op.ts";
import { countRead, openForRead, visitWork } from "./_read.ts";

/**
 * getChildrenPart: some of the children, for lists that are too long for one reply.
 *
 *   request  path string, watch bool, part 4, parts 4
 *   reply    children [string], Stat
 *
 * A child belongs to the part `CRC32 of its path % parts`. So a child that exists throughout is in exactly
 * one part, even if others are created or deleted between the requests, or another server answers.
 */
export const getChildrenPart: ReadOp = {
  kind: "read",
  code: OpCode.getChildrenPart,
  execute(context, body, reply) {
    const ref = openForRead(context, body, "child");
    const part = body.int();
    const parts = body.int();
    if (part < 0 || part >= parts) throw new JuteError(`part ${part} is out of range for ${parts} parts`);
    if (ref < 0) return ref as ErrorCode;
    const { store } = context.tree;
    const at = reply.length;
    let count = 0;
    reply.int(count);
    for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
      if (store.pathCrcOf(child) % parts !== part) continue;
      store.writeName(child, reply);
      count++;
    }
    reply.intAt(at, count);
    countRead(context, ref, reply.length - at - 4 * (count + 1));
    context.chargeTimeSlice(store.numChildrenOf(ref) * visitWork);
    store.writeStat(ref, reply);
    return ErrorCode.ok;
  },
};
