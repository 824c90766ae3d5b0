import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { ReadOp } from "../op.ts";

/**
 * sync: returns the path, which may be null. The reply is sent when this server has applied everything that
 * was committed before the request: see Role.sync().
 */
export const sync: ReadOp = {
  kind: "read",
  code: OpCode.sync,
  execute(_context, body, reply) {
    reply.string(body.string());
    return ErrorCode.ok;
  },
};
