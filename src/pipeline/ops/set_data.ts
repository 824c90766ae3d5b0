import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { skipBuffer } from "../../protocol/txn_fields.ts";
import { chooseMissingZnodeError } from "../keeper_znodes.ts";
import type { WriteOp } from "../op.ts";
import { skipPathAndFields } from "./_skim.ts";

/**
 * setData: replaces the data, and increments the version. The quota is checked before the version, as in
 * Apache.
 */
export const setData: WriteOp = {
  kind: "write",
  code: OpCode.setData,
  reply: "stat",
  prepare(preparation, body) {
    const { path, pending, zxid, timeMs, txn } = preparation;
    const isNamed = path.read(body);
    const dataLength = body.fieldLength();
    const dataStart = body.position;
    body.skip(Math.max(dataLength, 0));
    const expected = body.int();
    if (!isNamed || path.length === 0) return ErrorCode.badArguments;
    const znode = pending.find(path);
    // The path is validated only if the znode is missing: the path of an existing znode is valid.
    if (znode === null) return path.isValid ? chooseMissingZnodeError(path) : ErrorCode.badArguments;
    if (!preparation.access.allows(znode.acl, Perms.write, preparation.authIds)) return ErrorCode.noAuth;
    if (preparation.isInvalidQuota(body.bytes, dataStart, dataLength)) return ErrorCode.badArguments;
    const growth = Math.max(dataLength, 0) - Math.max(znode.dataLength, 0);
    if (preparation.exceedsQuota(0, growth)) return ErrorCode.quotaExceeded;
    if (expected !== -1 && expected !== znode.version) return ErrorCode.badVersion;

    const version = nextVersion(znode.version);
    path.write(txn);
    txn.int(dataLength);
    txn.rawRangeWithView(body.bytes, body.dataView, dataStart, Math.max(dataLength, 0));
    txn.int(version);
    preparation.checkSize();
    if (preparation.exceedsTreeLimit(growth)) return preparation.refuseGrowth();
    pending.markChanged(znode, zxid);
    znode.version = version;
    znode.setModified(zxid, timeMs);
    pending.setData(znode, body.dataView, dataStart, dataLength);
    pending.updateDigest(znode);
    return ErrorCode.ok;
  },
  validateAndSkip(body) {
    skipPathAndFields(body, "a setData", 0);
    skipBuffer(body);
    body.skip(4);
  },
};

/**
 * @returns The version after `version`. After 2147483647 comes -2147483648. -1 is left out, since it means
 *   "any version" in a request (ZOOKEEPER-4743).
 */
export function nextVersion(version: number): number {
  return version === -2 ? 0 : (version + 1) | 0;
}
