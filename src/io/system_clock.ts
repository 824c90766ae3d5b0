import type { Clock, Timer } from "../base/clock.ts";

// A client talks to real servers, so it needs real time, also if a user's test fakes the global timers. The
// modules still have the real ones if that happened before this import. In Bun they only slow the start.
const { setTimeout, clearTimeout, setImmediate, performance } = "Bun" in globalThis ? globalThis : {
  ...process.getBuiltinModule("node:timers"),
  performance: process.getBuiltinModule("node:perf_hooks").performance,
};
const readWallMs = Date.now;
const readMonotonicMs = performance.now.bind(performance);

/** Longest delay that `setTimeout` supports, in ms. Longer delays would fire at once, so they are split. */
const timerMsMax = 0x7fffffff;

/**
 * The machine's clock.
 *
 * `endOfTurn` uses the runtime's `setImmediate`, which runs after all ready sockets have been read. The
 * replies of a turn then share one fsync. A microtask would run after each single socket, and
 * `setTimeout(0)` would make each request wait for a millisecond.
 */
export class SystemClock implements Clock {
  #atEnd: (() => void)[] = [];

  wallMs(): number {
    return readWallMs();
  }

  monotonicMs(): number {
    return readMonotonicMs();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const dueMs = readMonotonicMs() + delayMs;
    let handle: ReturnType<typeof setTimeout>;
    const wait = () => {
      // The runtime rounds to whole milliseconds and may be early by a fraction of one.
      const leftMs = dueMs - readMonotonicMs();
      if (leftMs <= 0) fire();
      else handle = setTimeout(wait, Math.min(Math.ceil(leftMs), timerMsMax));
    };
    handle = setTimeout(wait, Math.min(Math.max(Math.ceil(delayMs), 0), timerMsMax));
    return { cancel: () => clearTimeout(handle) };
  }

  endOfTurn(run: () => void): void {
    this.#atEnd.push(run);
    if (this.#atEnd.length === 1) setImmediate(this.#runAtEnd);
  }

  readonly #runAtEnd = (): void => {
    const runs = this.#atEnd;
    this.#atEnd = [];
    for (const run of runs) run();
  };
}
