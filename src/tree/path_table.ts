import { assert } from "../base/assert.ts";
import { ZnodeNumbers } from "./znode_numbers.ts";
import type { ZnodeRef } from "./znode_record.ts";

/** Gives a {@link PathTable} access to the records that it indexes. */
export interface PathRecords {
  /** @returns True if the path of the record is `view[start, start + length)`. */
  hasPath(ref: ZnodeRef, view: DataView, start: number, length: number): boolean;
}

/*
 * A hash table with linear probing, from the hash of a path to its record.
 *
 * An entry is `ref << 6 | tag`, and 0 is none. The high bits of the hash give the place where a search
 * begins. The tag is the low 6 bits of the hash: a search reads the record only where the tag matches, which
 * is one in 64 of the wrong entries. Removing an entry closes the gap.
 *
 * Capacities are 2^k and 3 * 2^(k-1). Growing and shrinking cause no pause: each insert and remove moves some
 * entries from the old table to the new one, and until all are moved, a look-up that misses in the new table
 * searches the old one too.
 */

const tagBits = 6;
const tagMask = (1 << tagBits) - 1;
/** Upper bound of record numbers. A 32-bit table entry holds a record number and 6 bits of the hash. */
export const refsMax = 2 ** (32 - tagBits);

const capacityMin = 256;
const loadMax = 0.8;
const loadMin = 0.1;
/** Load factor after growing, and after shrinking. */
const loadGrown = 0.54;
const loadShrunk = 0.4;
/** Slots of the old table migrated per change. All are migrated before the new table is full. */
const movedPerChange = 8;
/**
 * Growing makes room for at most this many times the present records: the first estimates may be far too
 * high.
 */
const expectedMax = 8192;
/** Tombstone for an entry of the old table that was moved or removed. */
const moved = 1;

export class PathTable {
  #expected = 0;
  readonly #records: PathRecords;
  /** The hash of each record, cached so that moving an entry need not read its path. */
  readonly #hashes = new ZnodeNumbers();
  #table: Int32Array = new Int32Array(capacityMin);
  /** The search for a hash begins at slot `hash * scale`, where scale is capacity / 2^32. */
  #scale = capacityMin / 2 ** 32;
  #count = 0;
  #old: Int32Array | null = null;
  #oldScale = 0;
  #oldNext = 0;
  /**
   * The value is never used: storing it keeps the compiler from optimizing away the reads in
   * {@link prefetch}.
   */
  #prefetched = 0;

  constructor(records: PathRecords) {
    this.#records = records;
  }

  /** Bytes of memory in use. */
  get totalBytes(): number {
    return this.#table.byteLength + (this.#old?.byteLength ?? 0) + this.#hashes.totalBytes;
  }

  /** @returns The record with the path `view[start, start + length)` and this hash, or 0. */
  find(hash: number, view: DataView, start: number, length: number): ZnodeRef {
    const table = this.#table;
    const tag = hash & tagMask;
    let place = ((hash >>> 0) * this.#scale) | 0;
    for (let entry = table[place]; entry !== 0; entry = table[place]) {
      if ((entry & tagMask) === tag) {
        const ref = entry >>> tagBits;
        if (this.#records.hasPath(ref, view, start, length)) return ref;
      }
      if (++place === table.length) place = 0;
    }
    return this.#old === null ? 0 : this.#findOld(this.#old, hash, view, start, length);
  }

  /**
   * Tells how many records there will be, as far as known; 0 when all are there. While a snapshot is loaded,
   * the table then grows in few large steps.
   */
  setExpectedCount(count: number): void {
    this.#expected = count;
    if (count > 0) return;
    this.#moveEntries(Infinity);
    this.#shrink();
    this.#moveEntries(Infinity);
  }

  /** Loads the slot where a search begins into the CPU cache. */
  prefetch(hash: number): void {
    this.#prefetched ^= this.#table[((hash >>> 0) * this.#scale) | 0];
  }

  /** Adds a record, which must not be in the table yet. */
  insert(hash: number, ref: ZnodeRef): void {
    if (this.#old !== null) this.#moveEntries(movedPerChange);
    if (this.#count >= this.#table.length * loadMax) {
      this.#moveEntries(Infinity);
      this.#resize(loadGrown);
    }
    this.#hashes.set(ref, hash);
    this.#put(hash, ref);
    this.#count++;
  }

  /** Removes a record, which must be in the table. */
  remove(ref: ZnodeRef): void {
    const hash = this.#hashes.of(ref);
    if (this.#old !== null) this.#moveEntries(movedPerChange);
    const table = this.#table;
    const wanted = ((ref << tagBits) | (hash & tagMask)) | 0;
    let place = ((hash >>> 0) * this.#scale) | 0;
    while (table[place] !== wanted) {
      if (table[place] === 0) {
        this.#removeOld(hash, wanted);
        this.#count--;
        return;
      }
      if (++place === table.length) place = 0;
    }
    this.#closeGap(table, place);
    this.#count--;
    if (this.#old === null) this.#shrink();
  }

  clear(): void {
    this.#table = new Int32Array(capacityMin);
    this.#scale = capacityMin / 2 ** 32;
    this.#count = 0;
    this.#old = null;
    this.#expected = 0;
    this.#hashes.clear();
  }

  #put(hash: number, ref: ZnodeRef): void {
    const table = this.#table;
    let place = ((hash >>> 0) * this.#scale) | 0;
    while (table[place] !== 0) if (++place === table.length) place = 0;
    table[place] = (ref << tagBits) | (hash & tagMask);
  }

  /** Closes the gap that a removal left, so that look-ups still reach the entries after it. */
  #closeGap(table: Int32Array, place: number): void {
    const capacity = table.length;
    let gap = place;
    let at = place;
    for (;;) {
      if (++at === capacity) at = 0;
      const entry = table[at];
      if (entry === 0) break;
      const home = ((this.#hashes.of(entry >>> tagBits) >>> 0) * this.#scale) | 0;
      // An entry stays if its home slot is after the gap. Slots wrap around at the end of the table.
      const isAfterGap = gap <= at ? home > gap && home <= at : home > gap || home <= at;
      if (isAfterGap) continue;
      table[gap] = entry;
      gap = at;
    }
    table[gap] = 0;
  }

  /** May be called only while there is no old table. */
  #shrink(): void {
    const { length } = this.#table;
    if (length > capacityMin && this.#count < length * loadMin) this.#resize(loadShrunk);
  }

  #resize(load: number): void {
    const count = Math.max(this.#count, Math.min(this.#expected, this.#count * expectedMax));
    let capacity = capacityMin;
    while (count > capacity * load) {
      capacity = (capacity & (capacity - 1)) === 0 ? capacity * 1.5 : capacity / 0.75;
    }
    this.#old = this.#table;
    this.#oldScale = this.#scale;
    this.#oldNext = 0;
    this.#table = new Int32Array(capacity);
    this.#scale = capacity / 2 ** 32;
    this.#moveEntries(capacityMin);
  }

  /** Migrates the entries in the next `places` slots of the old table. */
  #moveEntries(places: number): void {
    const old = this.#old;
    if (old === null) return;
    const end = Math.min(this.#oldNext + places, old.length);
    for (let place = this.#oldNext; place < end; place++) {
      const entry = old[place];
      if (entry === 0 || entry === moved) continue;
      const ref = entry >>> tagBits;
      this.#put(this.#hashes.of(ref), ref);
      old[place] = moved;
    }
    this.#oldNext = end;
    if (end === old.length) this.#old = null;
  }

  #findOld(old: Int32Array, hash: number, view: DataView, start: number, length: number): ZnodeRef {
    const tag = hash & tagMask;
    let place = ((hash >>> 0) * this.#oldScale) | 0;
    for (let entry = old[place]; entry !== 0; entry = old[place]) {
      if (entry !== moved && (entry & tagMask) === tag) {
        const ref = entry >>> tagBits;
        if (this.#records.hasPath(ref, view, start, length)) return ref;
      }
      if (++place === old.length) place = 0;
    }
    return 0;
  }

  #removeOld(hash: number, wanted: number): void {
    const old = this.#old;
    assert(old !== null, "a removed record was in the table");
    let place = ((hash >>> 0) * this.#oldScale) | 0;
    while (old[place] !== wanted) {
      assert(old[place] !== 0, "a removed record was in the table");
      if (++place === old.length) place = 0;
    }
    old[place] = moved;
  }
}
