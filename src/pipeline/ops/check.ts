import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { chooseMissingZnodeError } from "../keeper_znodes.ts";
import type { WriteOp } from "../op.ts";
import { skipPathAndFields } from "./_skim.ts";
import { nextVersion } from "./set_data.ts";

/** check: fails the multi if the znode's version is not the expected one. Not allowed outside a multi. */
export const check: WriteOp = {
  kind: "write",
  code: OpCode.check,
  reply: "nothing",
  prepare(preparation, body) {
    const { path } = preparation;
    const isNamed = path.read(body);
    const expected = body.int();
    if (!isNamed || !path.isValid) return ErrorCode.badArguments;
    const znode = preparation.pending.find(path);
    if (znode === null) return chooseMissingZnodeError(path);
    if (!preparation.access.allows(znode.acl, Perms.read, preparation.authIds)) return ErrorCode.noAuth;
    if (expected !== -1 && expected !== znode.version) return ErrorCode.badVersion;
    path.write(preparation.txn);
    // Keep the version non-negative: -1 is reserved for `createdVersion`.
    preparation.txn.int(nextVersion(znode.version) & 0x7fffffff);
    return ErrorCode.ok;
  },
  validateAndSkip: (body) => skipPathAndFields(body, "a check", 4),
};
