import { DigestSum } from "./digest.ts";
import { grown } from "./grown.ts";
import { ZnodeNumbers } from "./znode_numbers.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

/** Most znodes that wait to be hashed. To hash them all takes less than a millisecond. */
const markedMax = 2048;
const initialWords = 8;

/**
 * The digest of a tree. A change only marks the znode, and marked znodes are hashed when the digest is read.
 * So one that was set many times in between is hashed once. To compute the digest after each txn would take
 * 13 % of the CPU time of a write.
 */
export class TreeDigest {
  readonly #store: ZnodeStore;
  readonly #sum = new DigestSum();
  /** What each znode adds to the sum; 0 while it is marked. */
  readonly #crcs = new ZnodeNumbers();
  /** A bit for each znode, set if it is marked. */
  #marks = new Int32Array(initialWords);
  /** All marked znodes. Some may have been unmarked since. */
  readonly #marked = new Int32Array(markedMax);
  #markedCount = 0;

  constructor(store: ZnodeStore) {
    this.#store = store;
  }

  /** High half, int32. */
  get high(): number {
    this.#update();
    return this.#sum.high;
  }

  /** Low half, int32. */
  get low(): number {
    this.#update();
    return this.#sum.low;
  }

  /** As a signed 64-bit value. */
  get value(): bigint {
    this.#update();
    return this.#sum.value;
  }

  /** @returns What a znode adds to the digest: a CRC32, as an int32. */
  of(ref: ZnodeRef): number {
    if (this.#isMarked(ref)) this.#count(ref);
    return this.#crcs.of(ref);
  }

  /** A znode is new, or has changed. */
  onChanged(ref: ZnodeRef): void {
    if (this.#isMarked(ref)) return;
    if (this.#markedCount === markedMax) this.#update();
    this.#subtract(ref);
    const word = ref >>> 5;
    if (word >= this.#marks.length) this.#marks = grown(this.#marks, word);
    this.#marks[word] |= 1 << (ref & 31);
    this.#marked[this.#markedCount++] = ref;
  }

  /** A znode of a snapshot is new. @param crc What it adds. */
  onLoaded(ref: ZnodeRef, crc: number): void {
    this.#crcs.set(ref, crc);
    this.#sum.add(crc);
  }

  /** A znode that the store does not have counts in the digest, too. @param crc What it adds. */
  addOmitted(crc: number): void {
    this.#sum.add(crc);
  }

  /** Must be called before a znode is removed from the store, which reuses its number. */
  onRemove(ref: ZnodeRef): void {
    this.#marks[ref >>> 5] &= ~(1 << (ref & 31));
    this.#subtract(ref);
  }

  clear(): void {
    this.#sum.set(0, 0);
    this.#crcs.clear();
    this.#marks = new Int32Array(initialWords);
    this.#markedCount = 0;
  }

  #isMarked(ref: ZnodeRef): boolean {
    return (this.#marks[ref >>> 5] & (1 << (ref & 31))) !== 0;
  }

  #subtract(ref: ZnodeRef): void {
    this.#sum.subtract(this.#crcs.of(ref));
    this.#crcs.set(ref, 0);
  }

  #update(): void {
    for (let index = 0; index < this.#markedCount; index++) {
      const ref = this.#marked[index];
      if (this.#isMarked(ref)) this.#count(ref);
    }
    this.#markedCount = 0;
  }

  #count(ref: ZnodeRef): void {
    const crc = this.#store.digestOf(ref);
    this.#marks[ref >>> 5] &= ~(1 << (ref & 31));
    this.#crcs.set(ref, crc);
    this.#sum.add(crc);
  }
}
