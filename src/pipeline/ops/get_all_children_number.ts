import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { ReadOp } from "../op.ts";
import { findForRead, visitWork } from "./_read.ts";

/** getAllChildrenNumber: the number of znodes below a znode. */
export const getAllChildrenNumber: ReadOp = {
  kind: "read",
  code: OpCode.getAllChildrenNumber,
  execute(context, body, reply) {
    const ref = findForRead(context, body);
    if (ref < 0) return ref as ErrorCode;
    const count = context.tree.countDescendants(ref);
    context.chargeTimeSlice(ref === context.tree.store.root ? 0 : count * visitWork);
    reply.int(count);
    return ErrorCode.ok;
  },
};
