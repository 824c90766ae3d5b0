import { backoffMs } from "../../base/backoff.ts";
import { type Random, randomBelow } from "../../base/random.ts";
import { timeouts } from "../../base/timeouts.ts";

/**
 * How long a server waits between the end of a role and the next election. Normally not at all, because every
 * millisecond is an outage. After several roles that failed at once, the delay doubles, so that servers do
 * not elect at full speed.
 */
export class ElectionBackoff {
  readonly #random: Random;
  readonly #observerMsMax: number;
  /** When this server began to serve clients; Infinity while it serves none. */
  #servingSinceMs = Infinity;
  #notBeforeMs = 0;
  /** Number of consecutive roles that ended in failure. */
  #failures = 0;
  #failedSnapshots = 0;

  /**
   * @param observerMsMax An observer waits for a random time up to this, so that a new leader does not get
   *   all of them at once.
   */
  constructor(random: Random, observerMsMax: number) {
    this.#random = random;
    this.#observerMsMax = observerMsMax;
  }

  onServing(nowMs: number): void {
    this.#servingSinceMs = nowMs;
    this.#failedSnapshots = 0;
  }

  onDiskFailed(nowMs: number, wasSnapshot = false): void {
    this.#notBeforeMs = nowMs +
      backoffMs(timeouts.retry.disk, wasSnapshot ? this.#failedSnapshots++ : 0);
  }

  /** Records the end of a role. @returns The delay before the next election, in ms. */
  onRoleEnded(nowMs: number, isObserver: boolean): number {
    this.#failures = nowMs - this.#servingSinceMs >= timeouts.retry.successMs ? 0 : this.#failures + 1;
    this.#servingSinceMs = Infinity;
    const delayMs = this.#failures <= 2 ? 0 : backoffMs(timeouts.retry.role, this.#failures - 3);
    const observerMs = isObserver ? randomBelow(this.#random, this.#observerMsMax + 1) : 0;
    return Math.max(0, this.#notBeforeMs - nowMs, delayMs, observerMs);
  }
}
