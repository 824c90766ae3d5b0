import { JuteWriter } from "../jute/writer.ts";
import type { DataTree } from "./data_tree.ts";
import { growArray } from "./grow_array.ts";
import { TreeSnapshotCursor } from "./tree_snapshot.ts";
import { noZnode, type ZnodeRef } from "./znode_store.ts";

/** Bytes of a znode in a snapshot besides path and data: two lengths, the ACL key and the stat. */
const znodeFixedBytes = 4 + 4 + 8 + 60;
/** Znodes that change before they are written are first copied into buffers of about this size. */
const savedChunkBytes = 64 * 1024;

/**
 * Writes a tree in steps, exactly as it was at {@link zxid}, while txns are applied.
 *
 * A znode that is not written yet is saved before it changes or is removed, after its ancestors. The next
 * step writes what was saved. If nobody takes the bytes while everything changes, that would be a second copy
 * of the tree. So the cursor gives up when too much is saved.
 */
export class ExactSnapshotCursor extends TreeSnapshotCursor {
  /** Size of the complete snapshot, in bytes. */
  readonly byteLength: number;
  /** A bit for each znode, set once the znode is written, or copied to be written later. */
  #taken: Int32Array<ArrayBuffer>;
  readonly #saved: JuteWriter[] = [];
  /** Bytes of the first buffer in `#saved` that are already written to the snapshot. */
  #savedPosition = 0;
  /** Remaining memory budget, in bytes, for copies of znodes that change before they are written. */
  #roomBytes: number;

  constructor(tree: DataTree, savedBytesMax = Infinity) {
    super(tree);
    this.#roomBytes = savedBytesMax;
    this.#taken = new Int32Array((tree.store.size >>> 5) + 1);
    let aclBytes = 0;
    for (const { bytes } of tree.acls.entries()) aclBytes += 8 + bytes.length;
    // A snapshot stores the root's path as "", but `approximateBytes` counts one byte. The end marker is "/".
    const znodeBytes = tree.store.approximateBytes - 1 + tree.store.size * znodeFixedBytes;
    this.byteLength = 4 + tree.sessions.size * 12 + 4 + aclBytes + znodeBytes + 5;
  }

  /** True if the snapshot cannot be completed. The cursor must be closed then. */
  get hasGivenUp(): boolean {
    return this.#roomBytes < 0;
  }

  override close(): void {
    super.close();
    this.#saved.length = 0;
  }

  override beforeChange(ref: ZnodeRef): void {
    this.#save(ref);
  }

  override beforeRemove(ref: ZnodeRef): void {
    this.#save(ref);
    super.beforeRemove(ref);
  }

  protected override writeSaved(writer: JuteWriter, enough: number): boolean {
    while (this.#saved.length > 0) {
      if (writer.length >= enough) return false;
      const chunk = this.#saved[0];
      const count = Math.min(chunk.length - this.#savedPosition, enough - writer.length);
      writer.rawRange(chunk.bytes, this.#savedPosition, count);
      this.#savedPosition += count;
      this.#roomBytes += count;
      if (this.#savedPosition < chunk.length) return false;
      this.#saved.shift();
      this.#savedPosition = 0;
    }
    return true;
  }

  protected override writeZnode(writer: JuteWriter, ref: ZnodeRef): void {
    if (this.#markHandled(ref)) super.writeZnode(writer, ref);
  }

  #save(ref: ZnodeRef): void {
    if (this.hasGivenUp || this.isNew(ref) || this.#isHandled(ref)) return;
    const { store } = this.tree;
    // Snapshot readers need parents before their children.
    const lineage: ZnodeRef[] = [];
    for (
      let at = ref;
      at !== noZnode && !this.#isHandled(at);
      at = at === store.root ? noZnode : store.parentOf(at)
    ) {
      lineage.push(at);
    }
    for (let index = lineage.length - 1; index >= 0; index--) {
      const chunk = this.#ensureSavedChunk();
      const { length } = chunk;
      this.writeZnode(chunk, lineage[index]);
      this.#roomBytes -= chunk.length - length;
    }
    if (this.hasGivenUp) this.#saved.length = 0;
  }

  #ensureSavedChunk(): JuteWriter {
    const last = this.#saved.at(-1);
    if (last !== undefined && last.length < savedChunkBytes) return last;
    const chunk = new JuteWriter(savedChunkBytes);
    this.#saved.push(chunk);
    return chunk;
  }

  #isHandled(ref: ZnodeRef): boolean {
    return (this.#taken[ref >>> 5] & (1 << (ref & 31))) !== 0;
  }

  /** Marks a znode as written or copied. @returns False if it was already marked. */
  #markHandled(ref: ZnodeRef): boolean {
    if (this.#isHandled(ref)) return false;
    const word = ref >>> 5;
    if (word >= this.#taken.length) this.#taken = growArray(this.#taken, word);
    this.#taken[word] |= 1 << (ref & 31);
    return true;
  }
}
