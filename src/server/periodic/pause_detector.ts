import type { Clock, Timer } from "../../base/clock.ts";
import { timeouts } from "../../base/timeouts.ts";

export type Timers = Pick<Clock, "monotonicMs" | "setTimer">;

/** A period in which the process read no input. */
export interface Pause {
  readonly ms: number;
  /** Lower bounds for the busy time and the idle time within the pause. */
  readonly busyMs: number;
  readonly idleMs: number;
}

/**
 * Detects pauses of the process by timers that fire late.
 *
 * What others sent during a pause waits in the sockets, so they were not silent. Every timer that judges a
 * silence is set here. The first one to fire after a pause reports it, before it runs.
 */
export class PauseDetector implements Timers {
  readonly #clock: Timers;
  readonly #readCpuMs: () => number;
  readonly #listeners: ((pause: Pause) => void)[] = [];
  /** The monotonic time and the CPU time at the last timer. */
  #lastMs: number;
  #lastCpuMs: number;

  constructor(clock: Timers, readCpuMs: () => number) {
    this.#clock = clock;
    this.#readCpuMs = readCpuMs;
    this.#lastMs = clock.monotonicMs();
    this.#lastCpuMs = readCpuMs();
  }

  onPause(listener: (pause: Pause) => void): void {
    this.#listeners.push(listener);
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const dueMs = this.monotonicMs() + delayMs;
    return this.#clock.setTimer(delayMs, () => {
      this.#measure(dueMs);
      fire();
    });
  }

  #measure(dueMs: number): void {
    const [nowMs, cpuMs] = [this.monotonicMs(), this.#readCpuMs()];
    const [elapsedMs, usedMs] = [nowMs - this.#lastMs, cpuMs - this.#lastCpuMs];
    [this.#lastMs, this.#lastCpuMs] = [nowMs, cpuMs];
    const ms = Math.min(nowMs - dueMs, elapsedMs);
    if (ms < timeouts.health.pauseMs) return;
    const busyMs = Math.max(0, ms - Math.max(0, elapsedMs - usedMs));
    const pause = { ms, busyMs, idleMs: Math.max(0, ms - usedMs) };
    for (const listener of this.#listeners) listener(pause);
  }
}
