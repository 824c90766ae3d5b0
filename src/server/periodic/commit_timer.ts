import { timeouts } from "../../base/timeouts.ts";
import type { Zxid } from "../../protocol/zxid.ts";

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
    return Math.max(this.#lastMs, this.#timed?.ms ?? 0) >= timeouts.health.slowCommitMs;
  }

  /** Advances the measurement by `ms`, the time that the process has run since the last call. */
  onTimeElapsed(ms: number, proposed: Zxid, applied: Zxid): void {
    if (this.#timed !== undefined) {
      this.#timed.ms += ms;
      if (applied >= this.#timed.zxid) [this.#lastMs, this.#timed] = [this.#timed.ms, undefined];
    }
    // Start timing only a txn that appeared since the last call: older txns have no known start time.
    const newest = Math.max(proposed, applied);
    if (newest > this.#newest) this.#timed ??= { zxid: newest, ms: 0 };
    this.#newest = newest;
  }
}
