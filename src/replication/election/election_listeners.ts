import type { Clock } from "../../base/clock.ts";
import { noAddress } from "../../base/host_names.ts";
import type { Logger } from "../../base/log.ts";
import {
  type Listener,
  ListenError,
  type Network,
  type Socket,
  type SocketEvents,
} from "../../base/network.ts";
import type { ElectionAddress } from "../../protocol/notification.ts";

const retryMs = 1000;

export interface ElectionListenersOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly log: Logger;
  /** How many times to try to open the port, once per second; 0 means no limit (`electionPortBindRetry`). */
  readonly bindAttempts: number;
  /** Called for each accepted connection. @returns The handler of the connection's events. */
  accept(socket: Socket): SocketEvents;
}

/**
 * Listens on the election port, at each address of this server. A port may be busy, and a name may have no
 * address yet, as in a container that was just started: then it tries again every second.
 */
export class ElectionListeners {
  readonly #options: ElectionListenersOptions;
  /** The listeners, by the host and port that were requested. */
  readonly #listeners = new Map<string, Listener>();
  /** Number of {@link listen} calls so far. A new call cancels the retries of the previous call. */
  #calls = 0;
  #isClosed = false;

  constructor(options: ElectionListenersOptions) {
    this.#options = options;
  }

  get ports(): readonly number[] {
    return [...this.#listeners.values()].map((listener) => listener.port);
  }

  /**
   * Listens on these addresses and no others. Ends when all are open, or some after the last attempt.
   *
   * @param addresses "" for the host means all addresses.
   * @throws {ListenError} If none could be opened. A name without an address is tried without limit.
   */
  async listen(addresses: readonly ElectionAddress[]): Promise<void> {
    const { clock, bindAttempts } = this.#options;
    const wanted = new Map(addresses.map((address) => [`${address.host} ${address.port}`, address]));
    for (const [key, listener] of this.#listeners) {
      if (wanted.has(key)) continue;
      listener.close();
      this.#listeners.delete(key);
    }
    const call = ++this.#calls;
    for (let attempt = 1;; attempt++) {
      const failure = await this.#openAll(wanted, call, attempt);
      if (failure === null || this.#isObsolete(call)) return;
      if (bindAttempts > 0 && attempt >= bindAttempts) {
        if (this.#listeners.size > 0) return;
        if (failure.code !== noAddress) {
          throw new ListenError(
            failure.code,
            `${failure.message}; gave up on the election port after attempt ${attempt}`,
            failure.address,
          );
        }
      }
      await new Promise<void>((resolve) => clock.setTimer(retryMs, resolve));
    }
  }

  /** Closes all ports permanently. */
  close(): void {
    this.#isClosed = true;
    for (const listener of this.#listeners.values()) listener.close();
    this.#listeners.clear();
  }

  /** Tries each address that is not open yet. @returns The last failure; null if there was none. */
  async #openAll(
    wanted: ReadonlyMap<string, ElectionAddress>,
    call: number,
    attempt: number,
  ): Promise<ListenError | null> {
    const { network, log, accept } = this.#options;
    let failure: ListenError | null = null;
    for (const [key, { host, port }] of wanted) {
      if (this.#isObsolete(call) || this.#listeners.has(key)) continue;
      try {
        const listener = await network.listen(host, port, accept);
        if (this.#isObsolete(call)) listener.close();
        else this.#listeners.set(key, listener);
      } catch (error) {
        if (!(error instanceof ListenError)) throw error;
        failure = error;
        log[attempt === 1 ? "warn" : "debug"]("Cannot open the election port", {
          attempt,
          reason: error.message,
        });
      }
    }
    return failure;
  }

  #isObsolete(call: number): boolean {
    return this.#isClosed || call !== this.#calls;
  }
}
