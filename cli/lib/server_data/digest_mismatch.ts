/**
 * Reports files whose tree differs from the digest in their newest txn. Each function that loads a server's
 * files calls this: a tree that is written anew gets its own digest, and then nothing shows the mismatch.
 */
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { writeErr } from "../kit/output.ts";

export const seeMismatchSteps = 'see "A digest mismatch" in zoon help guide damage';
export const deleteNothingAdvice = `the digest may be what is wrong, so delete nothing: ${seeMismatchSteps}`;

export interface Mismatch {
  readonly seen: string;
  readonly advice: string;
}

/** Gets the mismatch of a tree that was loaded from files. */
export type OnMismatch = (mismatch: Mismatch, tree: DataTree) => void;

export function hasMismatch({ digestAudit }: DataTree): boolean {
  return digestAudit.contradiction !== null;
}

export function warnOfMismatch({ seen, advice }: Mismatch): void {
  writeErr(`zoon: warning: ${seen}; ${advice}\n`);
}

/** Reports the mismatch of a tree that was loaded from `dirs`, if it has one. */
export function reportMismatch(
  tree: DataTree,
  dirs: DataDirs,
  onMismatch: OnMismatch = warnOfMismatch,
): void {
  const { contradiction } = tree.digestAudit;
  if (contradiction === null) return;
  onMismatch({
    seen: `the data can be loaded, but differs from the digest of txn 0x${zxidToHex(contradiction.zxid)}`,
    advice: `${deleteNothingAdvice}. The files are in ${dirs.snapshots}`,
  }, tree);
}
