import type { Clock, Timer } from "../base/clock.ts";

/** Runs something after a fixed delay, once however often it is asked for meanwhile. */
export class Alarm {
  readonly #start: () => Timer;
  #timer: Timer | null = null;

  constructor(clock: Clock, delayMs: number, run: () => void) {
    this.#start = () =>
      clock.setTimer(delayMs, () => {
        this.#timer = null;
        run();
      });
  }

  set(): void {
    this.#timer ??= this.#start();
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
