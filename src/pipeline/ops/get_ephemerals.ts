import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { ReadOp } from "../op.ts";

/**
 * Prefixes that select all paths: blank, or "/" between blanks. Java's trim() removes everything up to
 * U+0020.
 */
const prefixOfAll = /^[\u0000-\u0020]*\/?[\u0000-\u0020]*$/;

/** Cost of comparing one path with the prefix, as the number of reply bytes that would take as long. */
const prefixWork = 8;

/**
 * getEphemerals: paths of the session's own ephemerals that begin with a prefix. The prefix /a also selects
 * /ab.
 */
export const getEphemerals: ReadOp = {
  kind: "read",
  code: OpCode.getEphemerals,
  execute(context, body, reply) {
    const prefix = body.string();
    const everything = prefix === null || prefixOfAll.test(prefix);
    const { tree: { ephemerals, store }, sessionId } = context;
    const at = reply.length;
    let count = 0;
    reply.int(count);
    for (const ref of ephemerals.refsOf(sessionId)) {
      if (!everything && !store.pathOf(ref).startsWith(prefix)) continue;
      store.writePath(ref, reply);
      count++;
    }
    reply.intAt(at, count);
    context.chargeTimeSlice(ephemerals.refsOf(sessionId).size * prefixWork);
    return ErrorCode.ok;
  },
};
