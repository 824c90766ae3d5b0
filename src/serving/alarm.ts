import type { Clock, Timer } from "../base/clock.ts";

/** Runs a function after a fixed delay. Further requests during the delay do not cause further runs. */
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
