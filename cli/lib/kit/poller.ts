/** Calls `fire` after `delayMs`. @returns A function that cancels the timer. */
export type SetTimer = (delayMs: number, fire: () => void) => () => void;

export const setRealTimer: SetTimer = (delayMs, fire) => {
  const timer = setTimeout(fire, delayMs);
  return () => clearTimeout(timer);
};

/** Repeats a poll, with a pause after each. Two polls never overlap. */
export class Poller {
  readonly #poll: () => Promise<void>;
  readonly #getPauseMs: () => number;
  readonly #setTimer: SetTimer;
  #polling: Promise<void> | undefined;
  #cancelTimer: (() => void) | undefined;
  #isStopped = true;

  constructor(poll: () => Promise<void>, getPauseMs: () => number, setTimer = setRealTimer) {
    this.#poll = poll;
    this.#getPauseMs = getPauseMs;
    this.#setTimer = setTimer;
  }

  /** Polls at once, or waits for the poll in progress. Further polls follow until {@linkcode stop}. */
  pollNow(): Promise<void> {
    this.#isStopped = false;
    this.#cancelTimer?.();
    return this.#polling ??= this.#poll().finally(() => {
      this.#polling = undefined;
      if (!this.#isStopped) this.#cancelTimer = this.#setTimer(this.#getPauseMs(), () => void this.pollNow());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
  }
}
