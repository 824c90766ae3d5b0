import { limits } from "../../base/limits.ts";
import { Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { forEachDescendant } from "../../tree/subtree.ts";
import { noZnode, type ZnodeRef } from "../../tree/znode_store.ts";
import { isReserved } from "../keeper_znodes.ts";
import type { WriteOp } from "../op.ts";
import { PendingZnode } from "../pending_znode.ts";
import type { Preparation } from "../preparation.ts";
import { skipPathAndFields } from "./_skim.ts";
import { isDeletable } from "./delete.ts";

/**
 * removeRecursive: deletes a znode and all below it, or nothing. A znode that does not exist is no error.
 *
 * The txn has a delete for each znode, children before their parents. So it needs the same permissions as
 * these deletes. It fails with NOTEMPTY if the znodes exceed the request's limit, or the count or size that
 * one txn may have. The count is checked before the permissions below the znode, so that the error does not
 * depend on the order in which the znodes are found.
 */
export const removeRecursive: WriteOp = {
  kind: "write",
  code: OpCode.removeRecursive,
  reply: "nothing",
  prepare(preparation, body) {
    const { path, pending, access, authIds, tree: { store }, txn, parts } = preparation;
    const isNamed = path.read(body);
    // The limit is unsigned. Even a limit of 0 allows deleting the znode itself.
    const countMax = Math.min(
      Math.max(body.int() >>> 0, 1),
      limits.removedZnodesMax - (preparation.inMulti ? parts.count : 0),
    );
    if (!isNamed) return ErrorCode.marshallingError;
    if (!isDeletable(path)) return ErrorCode.badArguments;
    const parent = pending.findParent(path);
    if (parent !== null && !access.allows(parent.acl, Perms.delete, authIds)) return ErrorCode.noAuth;
    const top = pending.find(path);
    if (parent === null || top === null) {
      return isReserved(path) ? ErrorCode.badArguments : preparation.writeNoChange();
    }
    const znodes = collectSubtree(preparation, top, countMax);
    if (typeof znodes === "number") return znodes;
    // Only in a multi does the reply have results, and then the descendants must have none.
    const descendantType = preparation.inMulti ? OpCode.deleteContainer : OpCode.delete;
    if (preparation.inMulti && znodes.length > 1 && preparation.hasApache34Learner) {
      return ErrorCode.unimplemented;
    }
    const error = preparation.writeParts(OpCode.delete, () => {
      for (let index = znodes.length - 1; index >= 0; index--) {
        const znode = znodes[index];
        if (typeof znode === "number") store.writePath(znode, txn);
        else znode.writePath(txn);
        if (preparation.roomBytes < 0) return ErrorCode.notEmpty;
        if (index > 0) parts.nextPart(descendantType);
      }
      return ErrorCode.ok;
    });
    if (error !== ErrorCode.ok) return error;
    for (const znode of znodes) preparation.countDeletion(znode);
    pending.deleteSubtree(parent, path, znodes, preparation.zxid);
    return ErrorCode.ok;
  },
  validateAndSkip: (body) => skipPathAndFields(body, "a removeRecursive", 4),
};

/**
 * @returns The znode and all below it, parents before their children; or an error. A znode that no pending
 *   txn changes is given by its number in the tree.
 */
function collectSubtree(
  preparation: Preparation,
  top: PendingZnode,
  countMax: number,
): (PendingZnode | ZnodeRef)[] | ErrorCode {
  const { tree: { store, acls }, path, pending, access, authIds } = preparation;
  const znodes: (PendingZnode | ZnodeRef)[] = [];
  let error = ErrorCode.ok as ErrorCode;
  const add = (znode: PendingZnode | ZnodeRef): boolean => {
    znodes.push(znode);
    const isRef = typeof znode === "number";
    if (znodes.length > countMax) error = ErrorCode.notEmpty;
    else if ((isRef ? store.numChildrenOf(znode) : znode.numChildren) > 0) {
      const acl = isRef ? acls.get(store.aclKeyOf(znode)) : znode.acl;
      if (!access.allows(acl, Perms.delete, authIds)) error = ErrorCode.noAuth;
    }
    return error !== ErrorCode.notEmpty;
  };
  add(top);
  const ref = store.find(path.bytes, path.start, path.length);
  if (ref !== noZnode) {
    forEachDescendant(store, ref, (below) => {
      const change = pending.findChange(below);
      return change === "deleted" || add(change === "same" ? below : change);
    });
  }
  if (error === ErrorCode.notEmpty) return error;
  // Add the descendants that pending txns create. Sorting by path length puts parents before children.
  const changed = [...pending.listChangedZnodes()].filter((znode) => znode.isBelow(top));
  if (changed.length > 0) {
    const known = new Set(znodes);
    changed.sort((one, other) => one.pathLength - other.pathLength).every((znode) =>
      known.has(znode) || add(znode)
    );
  }
  return error === ErrorCode.ok ? znodes : error;
}
