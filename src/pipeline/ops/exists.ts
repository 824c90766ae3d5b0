import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { emptyStat, encodeStat } from "../../protocol/stat.ts";
import { noZnode } from "../../tree/znode_store.ts";
import type { ReadOp } from "../op.ts";
import { countRead, decodeTextAt, mayRead } from "./_read.ts";

/** exists: returns the Stat, or NONODE. Sets the watch in both cases. */
export const exists: ReadOp = {
  kind: "read",
  code: OpCode.exists,
  execute(context, body, reply) {
    const length = body.fieldLength();
    const start = body.position;
    body.skip(Math.max(length, 0));
    const watch = body.bool();
    if (length < 0) return ErrorCode.marshallingError;
    const store = context.tree.store;
    const ref = store.find(body.bytes, start, length);
    if (ref === noZnode && decodeTextAt(body, start, length).includes("\0")) return ErrorCode.badArguments;
    if (ref !== noZnode && !mayRead(context, ref, Perms.read)) return ErrorCode.noAuth;
    const error = watch ? context.watch("data", decodeTextAt(body, start, length)) : ErrorCode.ok;
    if (error !== ErrorCode.ok) return error;
    if (ref === noZnode) {
      if (context.keeperZnodes.dataAt(body.bytes, start, length, false) === null) {
        return ErrorCode.noNode;
      }
      encodeStat(reply, emptyStat);
      return ErrorCode.ok;
    }
    store.writeStat(ref, reply);
    countRead(context, ref, 0);
    return ErrorCode.ok;
  },
};
