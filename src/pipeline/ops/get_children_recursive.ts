import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { decodeLimit } from "../../protocol/keeper_requests.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { noZnode } from "../../tree/znode_store.ts";
import type { ReadOp } from "../op.ts";
import { findForRead, mayRead, visitWork } from "./_read.ts";

/**
 * getChildrenRecursive: paths of the znodes below a znode, breadth first, up to the request's limit. Leaves
 * out znodes that the client may not read, and their subtrees.
 */
export const getChildrenRecursive: ReadOp = {
  kind: "read",
  code: OpCode.getChildrenRecursive,
  execute(context, body, reply) {
    const { store } = context.tree;
    const top = findForRead(context, body);
    const limit = decodeLimit(body);
    if (top < 0) return top as ErrorCode;
    const found = [top];
    for (let index = 0; index < found.length && found.length <= limit; index++) {
      let child = store.firstChildOf(found[index]);
      for (; child !== noZnode && found.length <= limit; child = store.nextSiblingOf(child)) {
        if (mayRead(context, child, Perms.read)) found.push(child);
      }
    }
    context.chargeTimeSlice(found.length * visitWork);
    reply.int(found.length - 1);
    for (let index = 1; index < found.length; index++) store.writePath(found[index], reply);
    return ErrorCode.ok;
  },
};
