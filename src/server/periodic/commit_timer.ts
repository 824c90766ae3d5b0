import type { Zxid } from "../../protocol/zxid.ts";

/** Less than the 1 s of a slow fsync, because a sample may begin and end one check late. */
const slowMs = 800;

/**
 * Tells whether the disks of a quorum are slow, by the time from proposal to apply. It times one txn at a
 * time, from the periodic check, so that requests pay nothing for it.
 */
export class CommitTimer {
  #newest: Zxid = -1;
  #timed: { readonly zxid: Zxid; ms: number } | undefined;
  #lastMs = 0;

  /** True from a slow commit until the next quick one. */
  get isSlow(): boolean {
    return Math.max(this.#lastMs, this.#timed?.ms ?? 0) >= slowMs;
  }

  /** The process has run for `ms` since the last call. */
  onTime(ms: number, proposed: Zxid, applied: Zxid): void {
    if (this.#timed !== undefined) {
      this.#timed.ms += ms;
      if (applied >= this.#timed.zxid) [this.#lastMs, this.#timed] = [this.#timed.ms, undefined];
    }
    // Only a txn that is new since the last call has a known start.
    const newest = Math.max(proposed, applied);
    if (newest > this.#newest) this.#timed ??= { zxid: newest, ms: 0 };
    this.#newest = newest;
  }
}
