import { writeErr } from "../lib/kit/output.ts";
import { StopRequests } from "../lib/kit/process/interruption.ts";
import { listStopSignals } from "../lib/kit/process/stop_signals.ts";
import { exitCodes } from "./decision.ts";

/** The first SIGINT, SIGTERM or SIGHUP aborts the run, which then cleans up. A later one ends the process. */
export class Interruption extends StopRequests implements Disposable {
  readonly #signals = listStopSignals();
  /** Printed if the process ends before it could clean up. */
  readonly #leftovers: (() => readonly string[])[] = [];

  constructor() {
    super();
    for (const name of this.#signals) process.on(name, this.#onSignal);
    this.abandon.addEventListener("abort", () => {
      for (const text of this.#leftovers.flatMap((messages) => messages())) writeErr(`zoon: ${text}\n`);
      process.exit(exitCodes.stopped);
    });
  }

  /** Stops the run as if a signal had arrived. */
  stop(): void {
    if (!this.signal.aborted) this.request();
  }

  /** Registers messages about what the run has not cleaned up yet, such as its znodes. */
  addLeftovers(messages: () => readonly string[]): void {
    this.#leftovers.push(messages);
  }

  /** Restores the default effect of signals. */
  [Symbol.dispose](): void {
    for (const name of this.#signals) process.off(name, this.#onSignal);
  }

  readonly #onSignal = () => this.request();
}
