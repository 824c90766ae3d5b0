import { zxidToHex } from "../../../src/protocol/zxid.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { writeErr } from "../kit/output.ts";

/** @param tree Loaded from a server's files. @returns Undefined if it matches their newest digest. */
export function describeDigestMismatch(
  { digestAudit }: DataTree,
): { seen: string; advice: string } | undefined {
  const { contradiction } = digestAudit;
  if (contradiction === null) return undefined;
  return {
    seen: `the data can be loaded, but differs from the digest of txn 0x${zxidToHex(contradiction.zxid)}`,
    advice:
      'the digest may be what is wrong, so delete nothing: see "A digest mismatch" in zoon help guide damage',
  };
}

export function warnOfDigestMismatch(tree: DataTree): void {
  const mismatch = describeDigestMismatch(tree);
  if (mismatch !== undefined) writeErr(`zoon: warning: ${mismatch.seen}; ${mismatch.advice}\n`);
}
