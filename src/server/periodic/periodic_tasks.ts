import type { Timer } from "../../base/clock.ts";
import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import type { Timers } from "./pause_detector.ts";

/** Longest time between two checks for due tasks, in ms. */
const roundMsMax = 1000;

/** A function that is called at an interval. */
export interface PeriodicTask {
  /** Time between two calls, in ms. */
  readonly everyMs: number;
  run(nowMs: number): void;
}

/**
 * @returns The task that makes quantiles cover the last four to five minutes, so that they show the present.
 */
export function makeMetricsAgingTask({ summaries, histograms, elections }: ServerMetrics): PeriodicTask {
  const all = [...summaries, ...histograms].map(([, histogram]) => histogram).concat(elections);
  return { everyMs: 60_000, run: () => all.forEach((histogram) => histogram.beginPeriod(4)) };
}

/** Runs all tasks of a server on one timer: expire sessions, delete containers, purge files. */
export class PeriodicTasks {
  readonly #clock: Timers;
  readonly #tasks: { readonly task: PeriodicTask; dueMs: number }[];
  #timer: Timer | null = null;

  constructor(clock: Timers, tasks: readonly PeriodicTask[]) {
    this.#clock = clock;
    const nowMs = clock.monotonicMs();
    this.#tasks = tasks.map((task) => ({ task, dueMs: nowMs + task.everyMs }));
    this.#scheduleNextRun(nowMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #scheduleNextRun(nowMs: number): void {
    const nextMs = Math.min(...this.#tasks.map((entry) => entry.dueMs), nowMs + roundMsMax);
    this.#timer = this.#clock.setTimer(Math.max(1, nextMs - nowMs), () => this.#runDueTasks());
  }

  #runDueTasks(): void {
    if (this.#timer === null) return;
    const nowMs = this.#clock.monotonicMs();
    for (const entry of this.#tasks) {
      if (entry.dueMs > nowMs) continue;
      entry.dueMs = nowMs + entry.task.everyMs;
      entry.task.run(nowMs);
    }
    // A task may have stopped the server.
    if (this.#timer !== null) this.#scheduleNextRun(nowMs);
  }
}
