import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { WriteOp } from "../op.ts";

/**
 * closeSession: the txn lists the session's ephemerals, including pending ones. If they do not fit into one
 * txn, the rest is left out. Servers delete all ephemerals of the session anyway when they apply the txn
 * (ZOOKEEPER-4306).
 */
export const closeSession: WriteOp = {
  kind: "write",
  code: OpCode.closeSession,
  reply: "nothing",
  prepare(preparation) {
    const { path, pending, zxid, txn } = preparation;
    preparation.tree.ephemerals.announceRemoval(preparation.sessionId);
    const paths = pending.ephemeralsOf(preparation.sessionId);
    for (const text of paths) {
      path.set(text);
      const parent = pending.findParent(path);
      const znode = pending.find(path);
      if (parent === null || znode === null) continue;
      preparation.treeLimit.add(-znode.bytes);
      pending.delete(parent, znode, zxid);
    }
    if (preparation.settings.closeSessionTxn) {
      txn.vector(fitting(paths, preparation.roomBytes), (writer, path) => writer.string(path));
    }
    return ErrorCode.ok;
  },
};

/**
 * Shortens the list of ephemerals if the txn has no room for all of them. When the txn is applied, the
 * session's other ephemerals are deleted, too.
 *
 * @param roomBytes Room for the list, in bytes.
 */
function fitting(paths: readonly string[], roomBytes: number): readonly string[] {
  let bytes = 4;
  for (const [index, path] of paths.entries()) {
    // At most three bytes of UTF-8 per UTF-16 unit.
    bytes += 4 + 3 * path.length;
    if (bytes > roomBytes) return paths.slice(0, index);
  }
  return paths;
}
