import { constants } from "node:os";

/**
 * A request that follows the first one within this time is the same request, in ms. timeout(1) and npm pass
 * on a signal that the whole process group has received, too.
 */
const repeatMs = 100;

/** How long a command may take to stop, in ms, before it prints why it is still running. */
const quietMs = 300;

/** Message for a command that was interrupted when only its last writes were left. */
export const interruptedTooLate = "Interrupted, but the command ran to completion";

/** The requests to stop a command: Ctrl-C, or signals. */
export class StopRequests {
  readonly #first = new AbortController();
  readonly #second = new AbortController();
  /** Aborts at the first request to stop. */
  readonly signal = this.#first.signal;
  /** Aborts at the second request to stop. */
  readonly abandon = this.#second.signal;
  #firstMs = 0;

  request(): void {
    if (this.signal.aborted) {
      if (performance.now() - this.#firstMs > repeatMs) this.#second.abort();
      return;
    }
    this.#firstMs = performance.now();
    this.#first.abort();
  }
}

/** The requests to stop a command that may have to finish its writes first. */
export class Interruption extends StopRequests {
  /** True if the command ends by itself after the first request, and must be waited for. */
  isDelayed = false;

  constructor(warn: (line: string) => void) {
    super();
    const explainDelay = () => {
      if (!this.isDelayed || this.abandon.aborted) return;
      warn(
        "Stopping after the writes in flight. Interrupt again to stop at once, which may leave znodes inaccessible",
      );
    };
    this.signal.addEventListener("abort", () => setTimeout(explainDelay, quietMs).unref());
  }

  /** Defers Ctrl-C, for writes that must not be cut off. @returns The abort signals for those writes. */
  deferInterrupt(): Pick<Interruption, "signal" | "abandon"> {
    this.isDelayed = true;
    return { signal: this.signal, abandon: this.abandon };
  }
}

/** @returns The exit code that a shell reports for a process that this signal has ended. */
export function getSignalExitCode(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}
