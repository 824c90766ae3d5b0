import type { Clock, Timer } from "../base/clock.ts";
import type { ConnectRequest } from "../protocol/connect.ts";
import type { Connection } from "./connection.ts";

/**
 * Clients that connect during an election. Most elections take a few ms, but a client that every server has
 * refused may pause for a second. So for a short time after a server has lost its role, connect requests wait
 * for the next one. (Apache refuses them.)
 */
export class PendingConnectRequests {
  readonly #clock: Clock;
  readonly #answer: (connection: Connection, request: ConnectRequest) => void;
  readonly #pending: [Connection, ConnectRequest][] = [];
  /** Ends the period in which connect requests are queued; null outside that period. */
  #timer: Timer | null = null;

  /** @param answer Serves or refuses a client that has waited. */
  constructor(clock: Clock, answer: (connection: Connection, request: ConnectRequest) => void) {
    this.#clock = clock;
    this.#answer = answer;
  }

  /** Starts queuing connect requests, for at most `ms` milliseconds. */
  begin(ms: number): void {
    this.#timer ??= this.#clock.setTimer(ms, () => this.end());
  }

  /** Queues a connect request. @returns False if requests are not being queued now. */
  add(connection: Connection, request: ConnectRequest): boolean {
    if (this.#timer === null) return false;
    this.#pending.push([connection, request]);
    return true;
  }

  /** Answers the clients when this event-loop turn ends: the caller may still be setting up the role. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const pending = this.#pending.splice(0);
    if (pending.length === 0) return;
    this.#clock.endOfTurn(() => {
      for (const [connection, request] of pending) {
        if (connection.isConnecting) this.#answer(connection, request);
      }
    });
  }
}
