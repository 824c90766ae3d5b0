import { assert } from "../base/assert.ts";
import { growArray } from "./grow_array.ts";

/*
 * An allocator for records of any size, in cells of about 500 fixed sizes.
 *
 * A page is a buffer that is cut into cells of one size. The first page of a size has 16 KB. Each further
 * one adds an eighth, up to 2048 cells or 256 KB (1 MB for cells above 4 KB). A cell above 64 KB has its
 * own page. The address of a cell is `page << 11 | cell`, which allows 2^20 pages: hundreds of gigabytes.
 *
 * Sizes are 4 bytes apart up to 256 bytes, and then 1/32 of a power of two, so that on average 1.5 % of a
 * cell is unused.
 *
 * When deletes have left too many free cells of a size (a sixteenth of those in use, and a page more), the
 * records of its emptiest page move to other pages and the page is freed. One call moves 2048 small records
 * at most.
 */

/** The address of a cell: `page << 11 | cell`; never negative. */
export type CellAddress = number;

const cellBits = 11;
const cellMask = (1 << cellBits) - 1;
const cellsPerPageMax = 1 << cellBits;
const pagesMax = 1 << (31 - cellBits);

const firstPageBytes = 16 * 1024;
const pageBytesMax = 256 * 1024;
const largePageBytes = 1024 * 1024;
const smallCellMax = 4 * 1024;
const sharedCellMax = 64 * 1024;

const exactSizeMax = 256;
const stepsPerDoubling = 32;

/** The listener that is told when a record moves. */
export interface CellMover {
  /** The record at `from` was copied to `to`. The old cell is freed after this call. */
  onMoved(from: CellAddress, to: CellAddress): void;
}

interface SizeClass {
  readonly cellBytes: number;
  readonly pages: number[];
  /** Pages with a free cell. The last one is used first. */
  readonly open: number[];
  cells: number;
  used: number;
}

export class CellPages {
  /** The buffer of each page. A page that was freed has an empty buffer. */
  readonly #bytes: Uint8Array[] = [];
  /** DataViews of the same buffers. */
  readonly #views: DataView[] = [];
  /** Size of each page's cells. */
  #cellBytes = new Int32Array(64);
  readonly #mover: CellMover;
  readonly #freeFlagAt: number;
  readonly #classes: (SizeClass | undefined)[] = [];
  readonly #freePages: number[] = [];
  #pageClass = new Int32Array(64);
  #pageCells = new Int32Array(64);
  #pageUsed = new Int32Array(64);
  /** For each page: the first cell that was never used. */
  #pageFresh = new Int32Array(64);
  /** For each page: its first free cell, plus one. Each free cell links to the next in the same way. */
  #pageFree = new Int32Array(64);
  /** Index of the page in {@link SizeClass.open} plus one, or 0. */
  #pageOpenAt = new Int32Array(64);
  #totalBytes = 0;

  /**
   * @param freeFlagAt Offset of an int32 that is {@link freeFlag} in free cells and never in records.
   */
  constructor(mover: CellMover, freeFlagAt: number) {
    this.#mover = mover;
    this.#freeFlagAt = freeFlagAt;
  }

  /** Bytes of all pages. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** The bytes of the page that contains a cell. */
  bytesAt(address: CellAddress): Uint8Array {
    return this.#bytes[address >>> cellBits];
  }

  /** A DataView of the page that contains a cell. */
  viewAt(address: CellAddress): DataView {
    return this.#views[address >>> cellBits];
  }

  /** Size of a cell, in bytes. */
  sizeAt(address: CellAddress): number {
    return this.#cellBytes[address >>> cellBits];
  }

  /** Where a cell begins in its page. */
  offsetOf(address: CellAddress): number {
    return (address & cellMask) * this.#cellBytes[address >>> cellBits];
  }

  /**
   * @returns True if a record of `wantedBytes` does not fit into a cell of `cellBytes`, or wastes more than
   *   an eighth of it.
   */
  isWrongCellSize(cellBytes: number, wantedBytes: number): boolean {
    return wantedBytes > cellBytes || wantedBytes < cellBytes - (cellBytes >>> 3);
  }

  /** @returns A cell of at least `wantedBytes`; its content is undefined. */
  allocate(wantedBytes: number): CellAddress {
    const index = findSizeClass(wantedBytes);
    if (index === ownPage) return this.#addPage(ownPage, wantedBytes, 1, wantedBytes) << cellBits;
    let sizeClass = this.#classes[index];
    if (sizeClass === undefined) {
      sizeClass = { cellBytes: sizeClassBytes(index), pages: [], open: [], cells: 0, used: 0 };
      this.#classes[index] = sizeClass;
    }
    if (sizeClass.open.length === 0) this.#growClass(index, sizeClass);
    return this.#allocateInClass(sizeClass);
  }

  /** Frees a cell. This may move other records: see {@link CellMover}. */
  free(address: CellAddress): void {
    const page = address >>> cellBits;
    const index = this.#pageClass[page];
    if (index === ownPage) return this.#dropPage(page);
    const sizeClass = this.#classes[index]!;
    const at = this.offsetOf(address);
    const view = this.#views[page];
    view.setInt32(at, this.#pageFree[page], true);
    view.setInt32(at + this.#freeFlagAt, freeFlag, true);
    this.#pageFree[page] = (address & cellMask) + 1;
    this.#pageUsed[page]--;
    sizeClass.used--;
    if (this.#pageOpenAt[page] === 0) this.#addToOpenPages(sizeClass, page);
    const free = sizeClass.cells - sizeClass.used;
    if (free >= (sizeClass.used >>> 4) + this.#countCellsInLargestPage(sizeClass)) {
      this.#shrinkClass(sizeClass);
    }
  }

  clear(): void {
    this.#bytes.length = 0;
    this.#views.length = 0;
    this.#classes.length = 0;
    this.#freePages.length = 0;
    this.#totalBytes = 0;
  }

  #allocateInClass(sizeClass: SizeClass): CellAddress {
    const page = sizeClass.open[sizeClass.open.length - 1];
    let cell = this.#pageFree[page] - 1;
    if (cell >= 0) this.#pageFree[page] = this.#views[page].getInt32(cell * sizeClass.cellBytes, true);
    else cell = this.#pageFresh[page]++;
    sizeClass.used++;
    const used = ++this.#pageUsed[page];
    if (used === this.#pageCells[page]) this.#removeFromOpenPages(sizeClass, page);
    return (page << cellBits) | cell;
  }

  #growClass(index: number, sizeClass: SizeClass): void {
    const { cellBytes } = sizeClass;
    const most = cellBytes <= smallCellMax ? pageBytesMax : largePageBytes;
    const eighth = Math.max(sizeClass.cells * cellBytes / 8, firstPageBytes);
    const wanted = 2 ** Math.floor(Math.log2(Math.min(eighth, most, cellsPerPageMax * cellBytes)));
    const pageBytes = Math.max(wanted, cellBytes);
    const cells = Math.floor(pageBytes / cellBytes);
    const page = this.#addPage(index, cellBytes, cells, pageBytes);
    sizeClass.pages.push(page);
    sizeClass.cells += cells;
    this.#addToOpenPages(sizeClass, page);
  }

  /** Frees the emptiest page, if the others have room for its records. */
  #shrinkClass(sizeClass: SizeClass): void {
    const { pages } = sizeClass;
    let emptiest = 0;
    for (let at = 1; at < pages.length; at++) {
      if (this.#pageUsed[pages[at]] < this.#pageUsed[pages[emptiest]]) emptiest = at;
    }
    const page = pages[emptiest];
    // Keep the first page even if it is empty: the next record of this size would allocate it again.
    if (pages.length === 1 && this.#bytes[page].length <= firstPageBytes) return;
    const free = sizeClass.cells - sizeClass.used;
    if (free < this.#pageCells[page]) return;

    if (this.#pageOpenAt[page] !== 0) this.#removeFromOpenPages(sizeClass, page);
    const { cellBytes } = sizeClass;
    const fresh = this.#pageFresh[page];
    for (let cell = 0; this.#pageUsed[page] > 0; cell++) {
      assert(cell < fresh, "a page's live cell count matches its contents");
      const at = cell * cellBytes;
      if (this.#views[page].getInt32(at + this.#freeFlagAt, true) === freeFlag) continue;
      const to = this.#allocateInClass(sizeClass);
      const target = this.#bytes[to >>> cellBits];
      target.set(this.#bytes[page].subarray(at, at + cellBytes), (to & cellMask) * cellBytes);
      this.#mover.onMoved((page << cellBits) | cell, to);
      this.#pageUsed[page]--;
      sizeClass.used--;
    }
    pages[emptiest] = pages[pages.length - 1];
    pages.pop();
    sizeClass.cells -= this.#pageCells[page];
    this.#dropPage(page);
  }

  #countCellsInLargestPage(sizeClass: SizeClass): number {
    return sizeClass.pages.length === 0 ? 0 : this.#pageCells[sizeClass.pages[sizeClass.pages.length - 1]];
  }

  #addToOpenPages(sizeClass: SizeClass, page: number): void {
    this.#pageOpenAt[page] = sizeClass.open.push(page);
  }

  #removeFromOpenPages(sizeClass: SizeClass, page: number): void {
    const at = this.#pageOpenAt[page] - 1;
    const last = sizeClass.open.pop()!;
    if (last !== page) {
      sizeClass.open[at] = last;
      this.#pageOpenAt[last] = at + 1;
    }
    this.#pageOpenAt[page] = 0;
  }

  #addPage(classIndex: number, cellBytes: number, cells: number, pageBytes: number): number {
    let page = this.#freePages.pop();
    if (page === undefined) {
      page = this.#bytes.length;
      assert(page < pagesMax, "a store has at most 2^20 pages");
      if (page === this.#cellBytes.length) this.#growPageTable();
    }
    const bytes = new Uint8Array(pageBytes);
    this.#bytes[page] = bytes;
    this.#views[page] = new DataView(bytes.buffer);
    this.#cellBytes[page] = cellBytes;
    this.#pageClass[page] = classIndex;
    this.#pageCells[page] = cells;
    this.#pageUsed[page] = 0;
    this.#pageFresh[page] = 0;
    this.#pageFree[page] = 0;
    this.#pageOpenAt[page] = 0;
    this.#totalBytes += bytes.length;
    return page;
  }

  #dropPage(page: number): void {
    this.#totalBytes -= this.#bytes[page].length;
    this.#bytes[page] = noBytes;
    this.#views[page] = noView;
    this.#freePages.push(page);
  }

  #growPageTable(): void {
    this.#cellBytes = growArray(this.#cellBytes);
    this.#pageClass = growArray(this.#pageClass);
    this.#pageCells = growArray(this.#pageCells);
    this.#pageUsed = growArray(this.#pageUsed);
    this.#pageFresh = growArray(this.#pageFresh);
    this.#pageFree = growArray(this.#pageFree);
    this.#pageOpenAt = growArray(this.#pageOpenAt);
  }
}

/** Marks a free cell; see the constructor of {@link CellPages}. */
const freeFlag = -0x80000000;

const ownPage = -1;
const noBytes = new Uint8Array(0);
const noView = new DataView(noBytes.buffer);

/** @returns The smallest size class whose cells hold `bytes`, or {@link ownPage}. */
function findSizeClass(bytes: number): number {
  if (bytes <= exactSizeMax) return (bytes + 3) >>> 2;
  if (bytes > sharedCellMax) return ownPage;
  // 2^log < bytes <= 2^(log + 1), and log >= 8.
  const log = 31 - Math.clz32(bytes - 1);
  const step = 2 ** log / stepsPerDoubling;
  const steps = Math.ceil((bytes - 2 ** log) / step);
  return exactSizeMax / 4 + (log - 8) * stepsPerDoubling + steps;
}

function sizeClassBytes(index: number): number {
  if (index <= exactSizeMax / 4) return index * 4;
  const steps = index - exactSizeMax / 4 - 1;
  const log = 8 + Math.floor(steps / stepsPerDoubling);
  return 2 ** log + (1 + steps % stepsPerDoubling) * 2 ** log / stepsPerDoubling;
}
