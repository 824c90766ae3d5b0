import type { Clock, Timer } from "../../../src/base/clock.ts";

interface PendingTimer {
  readonly dueMs: number;
  readonly fire: () => void;
}

/** Wall time minus monotonic time: late in 2023. */
const wallBaseMs = 1_700_000_000_000;

/** The clock of unit tests: time stands still and event-loop turns do not end until the test says so. */
export class ManualClock implements Clock {
  nowMs = 1_000_000;
  readonly timers = new Set<PendingTimer>();
  /** Functions to run at the end of this event-loop turn. */
  readonly turnEnds: (() => void)[] = [];
  /** Errors that timers have thrown. A real runtime would end the process. */
  readonly uncaught: unknown[] = [];

  wallMs(): number {
    return wallBaseMs + this.nowMs;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const timer = { dueMs: this.nowMs + delayMs, fire };
    this.timers.add(timer);
    return { cancel: () => this.timers.delete(timer) };
  }

  endOfTurn(run: () => void): void {
    this.turnEnds.push(run);
  }

  /** Ends the event-loop turn. @returns False if nothing waited for that. */
  endTurn(): boolean {
    const runs = this.turnEnds.splice(0);
    for (const run of runs) run();
    return runs.length > 0;
  }

  /** Moves time to the earliest timer and fires it. @returns False if none is due by `untilMs`. */
  fireNext(untilMs: number): boolean {
    let next: PendingTimer | null = null;
    for (const timer of this.timers) if (next === null || timer.dueMs < next.dueMs) next = timer;
    if (next === null || next.dueMs > untilMs) return false;
    this.timers.delete(next);
    this.nowMs = Math.max(this.nowMs, next.dueMs);
    try {
      next.fire();
    } catch (error) {
      this.uncaught.push(error);
    }
    return true;
  }

  /** Fires the timers that are set now and due by `untilMs`, without moving time. */
  fireDue(untilMs: number = this.nowMs): void {
    const due = [...this.timers].filter(({ dueMs }) => dueMs <= untilMs);
    for (const timer of due) this.timers.delete(timer);
    for (const { fire } of due) fire();
  }
}

/**
 * A clock for code that only measures: no time passes, timers never fire, and event-loop turns end at once.
 */
export const stillClock: Clock = {
  wallMs: () => wallBaseMs,
  monotonicMs: () => 0,
  setTimer: () => ({ cancel() {} }),
  endOfTurn: (run) => run(),
};
