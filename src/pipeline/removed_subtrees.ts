import { areByteRangesEqual } from "../jute/byte_runs.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { RequestPath } from "./request_path.ts";

const slash = 0x2f;

interface Removed {
  /** Path of the subtree's root. */
  readonly path: DataView;
  readonly zxid: Zxid;
}

/**
 * Subtrees that pending txns delete as a whole. Their znodes are still in the tree. One entry stands for all
 * of them, as a removal may have thousands.
 */
export class RemovedSubtrees {
  /** The removed subtrees, in the order of their txns. */
  readonly #removed: Removed[] = [];

  get count(): number {
    return this.#removed.length;
  }

  /** Records that txn `zxid` deletes the znode at `path` and all its descendants. */
  add({ bytes, start, length }: RequestPath, zxid: Zxid): void {
    this.#removed.push({ path: new DataView(bytes.slice(start, start + length).buffer), zxid });
  }

  /** @returns True if the path `view[start, start + length)` is in a removed subtree. */
  has(view: DataView, start: number, length: number): boolean {
    for (const { path } of this.#removed) {
      const top = path.byteLength;
      if (length < top || (length > top && view.getUint8(start + top) !== slash)) continue;
      if (areByteRangesEqual(view, start, path, 0, top)) return true;
    }
    return false;
  }

  /** Forgets all but the first `count` subtrees. */
  truncate(count: number): void {
    this.#removed.length = count;
  }

  /** Forgets the subtrees removed by txns up to `zxid`, which has been applied to the tree. */
  onApplied(zxid: Zxid): void {
    while (this.#removed.length > 0 && this.#removed[0].zxid <= zxid) this.#removed.shift();
  }
}
