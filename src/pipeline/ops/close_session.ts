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
    const { pending, sessionId, zxid, txn, tree: { ephemerals, store } } = preparation;
    const { closeSessionTxn } = preparation.settings;
    ephemerals.announceRemoval(sessionId);
    const countAt = txn.length;
    let count = 0;
    if (closeSessionTxn) txn.int(count);
    pending.closeSession(sessionId, zxid, (znode) => {
      preparation.countDeletion(znode);
      const isRef = typeof znode === "number";
      const pathLength = isRef ? store.pathLengthOf(znode) : znode.pathLength;
      if (!closeSessionTxn || 4 + pathLength > preparation.roomBytes) return;
      if (isRef) store.writePath(znode, txn);
      else znode.writePath(txn);
      txn.intAt(countAt, ++count);
    });
    return ErrorCode.ok;
  },
};
