import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { ReadOp } from "../op.ts";

/**
 * whoAmI: returns scheme and user of each of the client's ids. The user is empty if the server does not know
 * the scheme.
 */
export const whoAmI: ReadOp = {
  kind: "read",
  code: OpCode.whoAmI,
  execute(context, _body, reply) {
    reply.vector(context.authIds, (writer, held) => {
      writer.string(held.scheme);
      writer.string(context.access.provider(held.scheme ?? "")?.userOf(held.id ?? "") ?? "");
    });
    return ErrorCode.ok;
  },
};
