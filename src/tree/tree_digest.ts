import { DigestSum } from "./digest.ts";
import { growArray } from "./grow_array.ts";
import { ZnodeNumbers } from "./znode_numbers.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

/** Maximum number of znodes that wait to be hashed. Hashing them all takes less than a millisecond. */
const staleMax = 2048;
const initialWords = 8;

/** A znode in memory has changed, although no txn has changed it. */
export class MemoryError extends Error {
  override name = "MemoryError";

  constructor(path: string) {
    super(
      `The znode ${path} has changed in memory without a txn, so this machine's memory may be faulty. ` +
        "Test the memory. The next start loads the znode from the files",
    );
  }
}

/**
 * The digest of a tree. A changed znode is only noted as stale, and is hashed when the digest is read.
 * So one that was set many times in between is hashed once. To compute the digest after each txn would take
 * 13 % of the CPU time of a write.
 */
export class TreeDigest {
  readonly #store: ZnodeStore;
  readonly #halt: (error: MemoryError) => never;
  readonly #sum = new DigestSum();
  /** Each znode's contribution to the sum; 0 while the znode is stale. */
  readonly #crcs = new ZnodeNumbers();
  /** A bit for each znode, set if it is stale. */
  #staleBits = new Int32Array(initialWords);
  /** All stale znodes. Some may have been hashed or removed since. */
  readonly #stale = new Int32Array(staleMax);
  #staleCount = 0;

  /** @param halt Called if {@link verify} fails. */
  constructor(store: ZnodeStore, halt: (error: MemoryError) => never) {
    this.#store = store;
    this.#halt = halt;
  }

  /** High half of the digest, as an int32. */
  get high(): number {
    this.#update();
    return this.#sum.high;
  }

  /** Low half of the digest, as an int32. */
  get low(): number {
    this.#update();
    return this.#sum.low;
  }

  /** The digest as a signed 64-bit value. */
  get value(): bigint {
    this.#update();
    return this.#sum.value;
  }

  /** @returns The znode's contribution to the digest: a CRC32, as an int32. */
  of(ref: ZnodeRef): number {
    if (this.#isStale(ref)) this.#hashAndAdd(ref);
    return this.#crcs.of(ref);
  }

  /**
   * Halts if the znode differs from its CRC. A snapshot or a new CRC would otherwise make the wrong bytes
   * look right. A stale znode has no CRC, and passes.
   */
  verify(ref: ZnodeRef): void {
    if (this.#isStale(ref) || this.#store.digestOf(ref) === this.#crcs.of(ref)) return;
    this.#halt(new MemoryError(this.#store.pathOf(ref)));
  }

  /** Marks a new or changed znode as stale, so that it is hashed later. */
  onChanged(ref: ZnodeRef): void {
    if (this.#isStale(ref)) return;
    if (this.#staleCount === staleMax) this.#update();
    this.#subtract(ref);
    const word = ref >>> 5;
    if (word >= this.#staleBits.length) this.#staleBits = growArray(this.#staleBits, word);
    this.#staleBits[word] |= 1 << (ref & 31);
    this.#stale[this.#staleCount++] = ref;
  }

  /** Adds a znode from a snapshot. @param crc The znode's contribution to the digest. */
  onLoaded(ref: ZnodeRef, crc: number): void {
    this.#crcs.set(ref, crc);
    this.#sum.add(crc);
  }

  /** Adds a znode that was not loaded into the store. @param crc The znode's contribution to the digest. */
  addOmitted(crc: number): void {
    this.#sum.add(crc);
  }

  /** Must be called before a znode is removed from the store, which reuses its number. */
  onRemove(ref: ZnodeRef): void {
    this.#staleBits[ref >>> 5] &= ~(1 << (ref & 31));
    this.#subtract(ref);
  }

  clear(): void {
    this.#sum.set(0, 0);
    this.#crcs.clear();
    this.#staleBits = new Int32Array(initialWords);
    this.#staleCount = 0;
  }

  #isStale(ref: ZnodeRef): boolean {
    return (this.#staleBits[ref >>> 5] & (1 << (ref & 31))) !== 0;
  }

  #subtract(ref: ZnodeRef): void {
    this.#sum.subtract(this.#crcs.of(ref));
    this.#crcs.set(ref, 0);
  }

  #update(): void {
    for (let index = 0; index < this.#staleCount; index++) {
      const ref = this.#stale[index];
      if (this.#isStale(ref)) this.#hashAndAdd(ref);
    }
    this.#staleCount = 0;
  }

  #hashAndAdd(ref: ZnodeRef): void {
    const crc = this.#store.digestOf(ref);
    this.#staleBits[ref >>> 5] &= ~(1 << (ref & 31));
    this.#crcs.set(ref, crc);
    this.#sum.add(crc);
  }
}
