/**
 * The mark of a delete that needs several txns: a multi that checks the root of the subtree twice, and then
 * only deletes. If the delete stops halfway, the mark tells its txns from those of other clients. They may
 * check a parent, too, but not twice.
 *
 * Txn logs store the mark, so every later release must recognise it in this form.
 */
import type { Transaction } from "../../../mod.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody } from "../../../src/protocol/txn_types.ts";

/** Call it on an empty multi, and then add only deletes. */
export function addDeletionMark(multi: Transaction, root: string): void {
  multi.check(root, -1).check(root, -1);
}

export function hasDeletionMark(txn: TxnBody, root: string): boolean {
  if (txn.type !== OpCode.multi || txn.txns.length < 2) return false;
  return txn.txns.every((part, at) =>
    at < 2 ? part.type === OpCode.check && part.path === root : part.type === OpCode.delete
  );
}
