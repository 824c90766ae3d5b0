export interface Timer {
  /** Cancels the timer. Does nothing if it has already fired. */
  cancel(): void;
}

/** A real or simulated clock. State machines do not use it: they receive times as arguments. */
export interface Clock {
  /** Wall time in ms since 1970. It may jump, so use it only for times that are stored or logged. */
  wallMs(): number;
  /** Milliseconds since an arbitrary point. Never decreases. Use it for all deadlines and latencies. */
  monotonicMs(): number;
  /** Calls `fire` once, not before `delayMs` have passed. */
  setTimer(delayMs: number, fire: () => void): Timer;
  /**
   * Calls `run` once, at the end of this event-loop turn: after all input that is ready now has been handled.
   */
  endOfTurn(run: () => void): void;
}
