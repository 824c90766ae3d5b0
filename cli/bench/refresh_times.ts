/**
 * Measures how stale the caches of `--watches` get: the time from when a set was due until a watcher has read
 * it.
 *
 * The writer and the watcher may be in different workers, so each worker only records its sets and its
 * refreshes, and this file matches them by key and version. A refresh is timed from the oldest set that its
 * cache had not seen. A time stamp in the value would tell only the newest set, and so hide how long a cache
 * of a busy key was stale.
 */
import { type CacheRecords, unknownVersion } from "./load/cache_log.ts";
import { Tally } from "./load/tally.ts";

export class RefreshTimes {
  readonly #tally = new Tally();
  /** For each key: when its sets were due, by the version that they made. */
  readonly #duesMs = new Map<number, number[]>();
  /** For each key: when the sets were due that got no reply, but may have happened. */
  readonly #unansweredMs = new Map<number, number[]>();
  /** Refreshes whose set was not known yet. */
  readonly #unmatched: (readonly [key: number, version: number, readMs: number])[] = [];

  add(records: readonly CacheRecords[]): void {
    for (const { sets } of records) {
      forEachRecord(sets, (key, version, dueMs) => {
        if (version === unknownVersion) this.#unansweredMs.getOrInsert(key, []).push(dueMs);
        else this.#duesMs.getOrInsert(key, [])[version] = dueMs;
      });
    }
    for (const { refreshes } of records) {
      forEachRecord(refreshes, (key, version, readMs) => {
        const dueMs = this.#duesMs.get(key)?.[version];
        if (dueMs === undefined) this.#unmatched.push([key, version, readMs]);
        else this.#count(readMs - dueMs);
      });
    }
  }

  /** @returns The refreshes for the sets of the measurement. Those for the warm-up find no set. */
  finish(): Tally {
    for (const [key, version, readMs] of this.#unmatched.splice(0)) {
      const dueMs = this.#duesMs.get(key)?.[version] ??
        this.#unansweredMs.get(key)?.findLast((ms) => ms <= readMs);
      if (dueMs !== undefined) this.#count(readMs - dueMs);
    }
    return this.#tally;
  }

  #count(staleMs: number): void {
    this.#tally.done++;
    this.#tally.addLatency(staleMs);
  }
}

function forEachRecord(
  numbers: readonly number[],
  visit: (key: number, version: number, ms: number) => void,
) {
  for (let at = 0; at < numbers.length; at += 3) visit(numbers[at], numbers[at + 1], numbers[at + 2]);
}
