import type { Clock, Timer } from "../base/clock.ts";
import type { ServerAddress } from "./connection_string.ts";

/** Interval between SRV lookups while the session is connected, in ms. This is Apache's default. */
const refreshMs = 60_000;
/** Interval of lookups while the client searches for a server, in ms. */
const retryMs = 1_000;

export interface SrvServersOptions {
  readonly clock: Clock;
  /** @returns At least one server. @throws {Error} If none is found; the message says why. */
  lookUp(signal: AbortSignal): Promise<readonly ServerAddress[]>;
  onFound(servers: readonly ServerAddress[]): void;
  onFailed(problem: string): void;
}

/**
 * Follows the SRV records of `dns-srv://NAME` (DnsSrvHostProvider). A changed list is used for the next
 * attempt to connect; it never ends a connection. If a lookup fails, the last list stays in use. One lookup
 * runs at a time.
 */
export class SrvServers {
  readonly #options: SrvServersOptions;
  readonly #stopped = new AbortController();
  /** The timer for the next lookup; null while a lookup is running. */
  #timer: Timer | null = null;
  #lookedUpMs = -Infinity;
  #intervalMs = retryMs;

  /** Begins the first lookup. */
  constructor(options: SrvServersOptions) {
    this.#options = options;
    this.#lookUp();
  }

  /** Sets the lookup interval. It is shorter while disconnected, as the servers may have been replaced. */
  setServed(isServed: boolean): void {
    this.#intervalMs = isServed ? refreshMs : retryMs;
    if (this.#timer !== null) this.#schedule();
  }

  stop(): void {
    this.#stopped.abort();
    this.#timer?.cancel();
    this.#timer = null;
  }

  #schedule(): void {
    const { clock } = this.#options;
    this.#timer?.cancel();
    const delayMs = Math.max(0, this.#lookedUpMs + this.#intervalMs - clock.monotonicMs());
    this.#timer = clock.setTimer(Math.ceil(delayMs), () => this.#lookUp());
  }

  #lookUp(): void {
    const { clock, lookUp, onFound, onFailed } = this.#options;
    const { signal } = this.#stopped;
    this.#timer = null;
    const end = (report: () => void) => {
      if (signal.aborted) return;
      this.#lookedUpMs = clock.monotonicMs();
      this.#schedule();
      report();
    };
    lookUp(signal).then(
      (servers) => end(() => onFound(servers)),
      (error: Error) => end(() => onFailed(error.message)),
    );
  }
}
