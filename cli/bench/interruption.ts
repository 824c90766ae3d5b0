import { writeErr } from "../lib/kit/output.ts";
import { listStopSignals } from "../lib/kit/process/stop_signals.ts";
import { exitCodes } from "./decision.ts";

/** The first SIGINT, SIGTERM or SIGHUP aborts the run, which then cleans up. The second ends the process. */
export class Interruption implements Disposable {
  readonly #signals = listStopSignals();
  readonly #controller = new AbortController();
  /** Printed if the process ends before it could clean up. */
  readonly #leftovers: (() => readonly string[])[] = [];

  constructor() {
    for (const name of this.#signals) process.on(name, this.#onSignal);
  }

  /** Aborted when the first process signal arrives. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Stops the run as if a signal had arrived. */
  stop(): void {
    this.#controller.abort();
  }

  /** Registers messages about what the run has not cleaned up yet, such as its znodes. */
  addLeftovers(messages: () => readonly string[]): void {
    this.#leftovers.push(messages);
  }

  /** Restores the default effect of signals. */
  [Symbol.dispose](): void {
    for (const name of this.#signals) process.off(name, this.#onSignal);
  }

  readonly #onSignal = () => {
    if (this.signal.aborted) {
      for (const text of this.#leftovers.flatMap((messages) => messages())) writeErr(`zoon: ${text}\n`);
      process.exit(exitCodes.stopped);
    }
    this.#controller.abort();
  };
}
