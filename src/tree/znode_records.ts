import { assert } from "../base/assert.ts";
import type { Random } from "../base/random.ts";
import { areByteRangesEqual, copyWords, LastView, wordCopyMax } from "../jute/byte_runs.ts";
import { type CellAddress, type CellMover, CellPages } from "./cell_pages.ts";
import { growArray } from "./grow_array.ts";
import { hashPath } from "./path_hash.ts";
import { type PathRecords, PathTable, refsMax } from "./path_table.ts";
import {
  beginGroup,
  beginRecord,
  bytesBeforeData,
  bytesOfGroup,
  computeGroupMask,
  dataLengthAt,
  dataOffsetIn,
  type Group,
  groupMaskIn,
  groupOffsetIn,
  groups,
  pathAt,
  pathLengthIn,
  pathLengthMax,
  setAclKeyIn,
  setStatIn,
  type ZnodeRef,
} from "./znode_record.ts";

const initialSlots = 256;

/**
 * Znode records (znode_record.ts) in pages of bytes, found by path or by handle.
 *
 * A handle is an index into a table of addresses, so it stays valid when its record moves: because its data
 * outgrew the cell, or because a page is emptied after deletes.
 */
export class ZnodeRecords implements CellMover, PathRecords {
  readonly #key0: number;
  readonly #key1: number;
  readonly #pages = new CellPages(this, dataLengthAt);
  readonly #table = new PathTable(this);
  /** Address of each handle's record. For a free handle: the bitwise complement of the next free handle. */
  #slots = new Int32Array(initialSlots);
  #slotsUsed = 1;
  #freeSlot = 0;
  readonly #searched = new LastView();
  readonly #sources = new LastView();
  readonly #stats = new LastView();

  /** @param random Source of the hash key. */
  constructor(random: Random) {
    this.#key0 = random.uint32() | 0;
    this.#key1 = random.uint32() | 0;
  }

  /** Bytes of memory in use. */
  get totalBytes(): number {
    return this.#pages.totalBytes + this.#table.totalBytes + this.#slots.byteLength;
  }

  /** All handles are below this number. */
  get refsEnd(): number {
    return this.#slotsUsed;
  }

  /** @param ref At least 1, and below {@link refsEnd}. @returns False if the handle is free. */
  has(ref: ZnodeRef): boolean {
    return this.#slots[ref] >= 0;
  }

  /** Announces how many records there will soon be, so that the hash table grows in a few large steps. */
  setExpectedCount(count: number): void {
    this.#table.setExpectedCount(count);
  }

  clear(): void {
    this.#pages.clear();
    this.#table.clear();
    this.#slots = new Int32Array(initialSlots);
    this.#slotsUsed = 1;
    this.#freeSlot = 0;
  }

  /**
   * The page of a record. It changes when the record moves: see {@link ensureGroup}, {@link setData} and
   * {@link remove}.
   */
  bytesOf(ref: ZnodeRef): Uint8Array {
    return this.#pages.bytesAt(this.#slots[ref]);
  }

  /** A DataView of the page that contains a record. */
  viewOf(ref: ZnodeRef): DataView {
    return this.#pages.viewAt(this.#slots[ref]);
  }

  /** Where the record begins in its page. */
  recordOffsetOf(ref: ZnodeRef): number {
    return this.#pages.offsetOf(this.#slots[ref]);
  }

  hash(path: Uint8Array, start: number, length: number): number {
    return hashPath(this.#searched.of(path), start, length, this.#key0, this.#key1);
  }

  prefetch(hash: number): void {
    this.#table.prefetch(hash);
  }

  /** @returns The record with the path `path[start, start + length)` and this hash, or 0. */
  find(hash: number, path: Uint8Array, start: number, length: number): ZnodeRef {
    return this.#table.find(hash, this.#searched.of(path), start, length);
  }

  /** @returns The record with the path `view[start, start + length)`, or 0. */
  findByView(view: DataView, start: number, length: number): ZnodeRef {
    return this.#table.find(hashPath(view, start, length, this.#key0, this.#key1), view, start, length);
  }

  /** Adds a record that has no siblings yet. The parameters are those of ZnodeStore.insert. */
  add(
    path: Uint8Array,
    pathStart: number,
    pathLength: number,
    data: Uint8Array,
    dataStart: number,
    dataLength: number,
    aclKey: number,
    stat: Uint8Array,
    statStart: number,
    hash: number,
  ): ZnodeRef {
    assert(pathLength <= pathLengthMax, "a path is shorter than 2^27 bytes");
    const statView = this.#stats.of(stat);
    const set = computeGroupMask(aclKey, statView, statStart);
    const dataAt = bytesBeforeData(pathLength, set);
    const address = this.#pages.allocate(dataAt + Math.max(dataLength, 0));
    const ref = this.#allocateHandle();
    this.#slots[ref] = address;
    const view = this.viewOf(ref);
    const at = this.recordOffsetOf(ref);
    beginRecord(view, at, pathLength, dataLength, set);
    this.#copyIn(path, pathStart, pathLength, ref, at + pathAt);
    setStatIn(view, at, statView, statStart);
    if ((set & groups.guarded) !== 0) setAclKeyIn(view, at, aclKey);
    if (dataLength > 0) this.#copyIn(data, dataStart, dataLength, ref, at + dataAt);
    this.#table.insert(hash, ref);
    return ref;
  }

  /** Removes a record. Other records may move in memory. */
  remove(ref: ZnodeRef): void {
    this.#table.remove(ref);
    const address = this.#slots[ref];
    this.#slots[ref] = ~this.#freeSlot;
    this.#freeSlot = ref;
    this.#pages.free(address);
  }

  /** Replaces a record's data; a length of -1 means null. This and other records may move in memory. */
  setData(ref: ZnodeRef, data: Uint8Array, start: number, length: number): void {
    const address = this.#slots[ref];
    let view = this.viewOf(ref);
    let at = this.recordOffsetOf(ref);
    const dataStart = dataOffsetIn(view, at) - at;
    const wanted = dataStart + Math.max(length, 0);
    const isMoving = this.#pages.isWrongCellSize(this.#pages.sizeAt(address), wanted);
    if (isMoving) {
      const from = this.bytesOf(ref);
      this.#slots[ref] = this.#pages.allocate(wanted);
      this.bytesOf(ref).set(from.subarray(at, at + dataStart), this.recordOffsetOf(ref));
      view = this.viewOf(ref);
      at = this.recordOffsetOf(ref);
    }
    view.setInt32(at + dataLengthAt, length, true);
    if (length > 0) this.#copyIn(data, start, length, ref, at + dataStart);
    if (isMoving) this.#pages.free(address);
  }

  setStat(ref: ZnodeRef, stat: Uint8Array, statStart: number): void {
    setStatIn(this.viewOf(ref), this.recordOffsetOf(ref), this.#stats.of(stat), statStart);
  }

  /**
   * Gives the record a group of fields, with their default values, if it lacks it. The record, and others,
   * may move.
   */
  ensureGroup(ref: ZnodeRef, group: Group): void {
    const view = this.viewOf(ref);
    const at = this.recordOffsetOf(ref);
    if ((groupMaskIn(view, at) & group) !== 0) return;
    const address = this.#slots[ref];
    const bytes = this.bytesOf(ref);
    const tail = groupOffsetIn(view, at, group);
    const tailEnd = dataOffsetIn(view, at) + Math.max(view.getInt32(at + dataLengthAt, true), 0);
    const wanted = tailEnd - at + bytesOfGroup(group);
    const isMoving = this.#pages.isWrongCellSize(this.#pages.sizeAt(address), wanted);
    if (isMoving) this.#slots[ref] = this.#pages.allocate(wanted);
    const newBytes = this.bytesOf(ref);
    const newAt = this.recordOffsetOf(ref);
    // Move the bytes after the group first. If the record stays in its cell, this makes room for the group.
    newBytes.set(bytes.subarray(tail, tailEnd), newAt + tail - at + bytesOfGroup(group));
    if (isMoving) newBytes.set(bytes.subarray(at, tail), newAt);
    beginGroup(this.viewOf(ref), newAt, group);
    if (isMoving) this.#pages.free(address);
  }

  hasPath(ref: ZnodeRef, path: DataView, start: number, length: number): boolean {
    const view = this.viewOf(ref);
    const at = this.recordOffsetOf(ref);
    return pathLengthIn(view, at) === length && areByteRangesEqual(view, at + pathAt, path, start, length);
  }

  /** Like {@link hasPath}, for bytes without a DataView. */
  hasPathBytes(ref: ZnodeRef, path: Uint8Array, start: number, length: number): boolean {
    return this.hasPath(ref, this.#searched.of(path), start, length);
  }

  onMoved(from: CellAddress, to: CellAddress): void {
    const view = this.#pages.viewAt(to);
    const at = this.#pages.offsetOf(to);
    const ref = this.findByView(view, at + pathAt, pathLengthIn(view, at));
    assert(this.#slots[ref] === from, "a record is found by its path");
    this.#slots[ref] = to;
  }

  #allocateHandle(): ZnodeRef {
    const free = this.#freeSlot;
    if (free !== 0) {
      this.#freeSlot = ~this.#slots[free];
      return free;
    }
    if (this.#slotsUsed === this.#slots.length) this.#slots = growArray(this.#slots);
    assert(this.#slotsUsed < refsMax, "a store has at most 2^26 znodes");
    return this.#slotsUsed++;
  }

  /** Copies a path or data to offset `at` in the record's page. */
  #copyIn(from: Uint8Array, start: number, length: number, ref: ZnodeRef, at: number): void {
    if (length <= wordCopyMax) copyWords(this.#sources.of(from), start, length, this.viewOf(ref), at);
    else this.bytesOf(ref).set(from.subarray(start, start + length), at);
  }
}
