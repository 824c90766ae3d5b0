import type { Clock, Timer } from "../base/clock.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";

/** Longest time between two checks for due chores, in ms. */
const roundMsMax = 1000;

/** A function that is called at an interval. */
export interface Chore {
  /** Time between two calls, in ms. */
  readonly everyMs: number;
  /** @param lateMs Delay in ms. It is long if the process or the machine was suspended. */
  run(nowMs: number, lateMs: number): void;
}

/**
 * @returns The chore that makes quantiles cover the last four to five minutes, so that they show the present.
 */
export function agingChore({ summaries, histograms }: ServerMetrics): Chore {
  const all = [...summaries, ...histograms].map(([, histogram]) => histogram);
  return { everyMs: 60_000, run: () => all.forEach((histogram) => histogram.age(4)) };
}

/** Runs all chores of a server on one timer: expire sessions, delete containers, purge files. */
export class Housekeeping {
  readonly #clock: Clock;
  readonly #chores: { readonly chore: Chore; dueMs: number }[];
  #timer: Timer | null = null;

  constructor(clock: Clock, chores: readonly Chore[]) {
    this.#clock = clock;
    const nowMs = clock.monotonicMs();
    this.#chores = chores.map((chore) => ({ chore, dueMs: nowMs + chore.everyMs }));
    this.#arm(nowMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #arm(nowMs: number): void {
    const nextMs = Math.min(...this.#chores.map((entry) => entry.dueMs), nowMs + roundMsMax);
    this.#timer = this.#clock.setTimer(Math.max(1, nextMs - nowMs), () => this.#round());
  }

  #round(): void {
    if (this.#timer === null) return;
    const nowMs = this.#clock.monotonicMs();
    for (const entry of this.#chores) {
      if (entry.dueMs > nowMs) continue;
      const lateMs = nowMs - entry.dueMs;
      entry.dueMs = nowMs + entry.chore.everyMs;
      entry.chore.run(nowMs, lateMs);
    }
    // A chore may have stopped the server.
    if (this.#timer !== null) this.#arm(nowMs);
  }
}
