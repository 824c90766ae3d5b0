import { assert } from "../base/assert.ts";
import { Deque } from "../base/deque.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** The log entry of one txn, stored in `bytes[start, end)`. */
export interface LoggedEntry {
  readonly zxid: Zxid;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/**
 * Keeps the newest committed txns in memory, for learners that lack only a few txns
 * (ZKDatabase.committedLog). A learner that lacks older txns gets them from the log on disk, or gets a
 * snapshot.
 *
 * The oldest entries are dropped when there are more than `countMax` entries or `bytesMax` bytes. An entry
 * may share its bytes with the caller, who must not change them until this log has dropped the entry.
 */
export class CommittedLog {
  readonly #countMax: number;
  readonly #bytesMax: number;
  /** `entries.length <= countMax`. */
  readonly #entries = new Deque<LoggedEntry>();
  /** The size of all entries. `bytes <= bytesMax`, unless there is only one entry. */
  #bytes = 0;
  /** `base < min <= max`, if there are entries. */
  #base: Zxid = -1;

  /**
   * @param countMax Maximum number of entries (`commitLogCount`). Fewer are kept if their size exceeds
   *   `bytesMax`.
   */
  constructor(countMax: number, bytesMax: number) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  get length(): number {
    return this.#entries.length;
  }

  /** Zxid of the oldest entry; -1 for none. */
  get min(): Zxid {
    return this.#entries.peek()?.zxid ?? -1;
  }

  /** Zxid of the newest entry; -1 for none. */
  get max(): Zxid {
    return this.length === 0 ? -1 : this.at(this.length - 1).zxid;
  }

  /** Zxid before the oldest entry; -1 if unknown. */
  get base(): Zxid {
    return this.#base;
  }

  /** Returns the entry at `index`, where 0 is the oldest. */
  at(index: number): LoggedEntry {
    return this.#entries.at(index)!;
  }

  /** Appends a copy of the entry of txn `zxid`; see {@link appendWithoutCopy}. */
  append(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    if (!this.#isNew(zxid)) return;
    if (this.#countMax === 0) this.#base = zxid;
    else this.appendWithoutCopy({ zxid, bytes: bytes.slice(start, end), start: 0, end: end - start });
  }

  /**
   * Appends an entry without a copy, so its bytes must not change. Ignores the entry unless its zxid is
   * higher than {@link base} and than the zxid of every earlier entry.
   */
  appendWithoutCopy(entry: LoggedEntry): void {
    if (!this.#isNew(entry.zxid)) return;
    this.#bytes += entry.end - entry.start;
    this.#entries.push(entry);
    while (this.length > this.#countMax || (this.#bytes > this.#bytesMax && this.length > 1)) {
      this.#dropOldest();
    }
  }

  /** @returns The index of the first entry newer than `zxid`, or {@link length} if there is no such entry. */
  firstAfter(zxid: Zxid): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.at(middle).zxid > zxid) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Removes all entries. The next one follows `base`. */
  clear(base: Zxid): void {
    this.#base = base;
    this.#entries.clear();
    this.#bytes = 0;
  }

  #isNew(zxid: Zxid): boolean {
    return zxid > this.#base && zxid > this.max;
  }

  #dropOldest(): void {
    const { zxid, start, end } = this.#entries.shift()!;
    this.#base = zxid;
    this.#bytes -= end - start;
  }

  /** Checks the formulas beside the fields. Only tests call it. It reads only the ends of a long log. */
  checkInvariants(): void {
    const { length } = this;
    assert(length <= this.#countMax && (this.#bytes <= this.#bytesMax || length === 1), "the log is bounded");
    assert(length === 0 || (this.#base < this.min && this.min <= this.max), "the entries follow the base");
    if (length > 1) return;
    const only = this.#entries.peek();
    assert(this.#bytes === (only ? only.end - only.start : 0), "a dropped entry no longer counts");
  }
}
