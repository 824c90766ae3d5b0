/** Changes a tree as faulty memory would: without a txn, and without a new CRC. */
import { statAt, statPersistedBytes } from "../../../src/protocol/stat.ts";
import { openAclKey } from "../../../src/tree/acl_cache.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";

/** Flips a bit of a znode's data. Empty data gets a byte. */
export function flipValue({ store }: DataTree, path: string): void {
  const ref = store.findPath(path);
  const data = store.dataLengthOf(ref) > 0 ? store.copyDataOf(ref)! : new Uint8Array(1);
  data[0] ^= 1;
  store.setData(ref, data, 0, data.length);
}

/** Flips a bit in a field of a znode's stat. */
export function flipStat({ store }: DataTree, path: string, field: keyof typeof statAt): void {
  const ref = store.findPath(path);
  const stat = new Uint8Array(statPersistedBytes);
  store.copyStat(ref, new DataView(stat.buffer), 0);
  stat[statAt[field] + 3] ^= 4;
  store.setStat(ref, stat, 0);
}

/** Changes the tree's digest, and no znode. */
export function flipDigest(tree: DataTree): void {
  tree.onOmitted(openAclKey, 1);
}
