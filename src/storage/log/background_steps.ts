import type { Clock } from "../../base/clock.ts";

/**
 * Longest time that a step waits for an fsync, in ms. A slower fsync is limited by the disk, not by the CPU.
 */
const waitMsMax = 2;
/** Longest time for which snapshot steps run back to back, without waiting for an fsync, in ms. */
const burstMsMax = 5;

/**
 * Fits the steps of a snapshot between the fsyncs of the txn log.
 *
 * An fsync needs a core at its start and at its end. Steps without a gap keep it waiting for many ms,
 * although each step is short. So a step waits until the sockets are read and the fsync in flight has ended.
 * On a busy server that takes long, and the snapshot must end all the same: after each wait, steps do not
 * wait for fsyncs for half as long.
 */
export class BackgroundSteps {
  readonly #clock: Clock;
  readonly #isLogBusy: () => boolean;
  #freeUntilMs = -Infinity;
  /** Ends the current wait for an fsync. */
  #endWait: (() => void) | null = null;

  constructor(clock: Clock, isLogBusy: () => boolean) {
    this.#clock = clock;
    this.#isLogBusy = isLogBusy;
  }

  /** Runs `step` soon, after the sockets were read. */
  run(step: () => void): void {
    const clock = this.#clock;
    const askedMs = clock.monotonicMs();
    if (askedMs < this.#freeUntilMs) return clock.endOfTurn(step);
    const begin = () => {
      const nowMs = clock.monotonicMs();
      this.#freeUntilMs = nowMs + Math.min((nowMs - askedMs) / 2, burstMsMax);
      step();
    };
    clock.endOfTurn(() => {
      if (!this.#isLogBusy()) return begin();
      const end = this.#endWait = () => {
        timer.cancel();
        this.#endWait = null;
        clock.endOfTurn(begin);
      };
      const timer = clock.setTimer(waitMsMax, end);
    });
  }

  /** Called when an fsync has ended and the replies that waited for it are sent. */
  onDurable(): void {
    this.#endWait?.();
  }
}
