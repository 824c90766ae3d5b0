import { limits } from "../base/limits.ts";
import { BulkWrites } from "./bulk_writes.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";

/** Maximum time for which one client is served before the server moves to the next, in ms. */
const sliceMs = 10;

/**
 * Bounds the work that clients give the server, so that no client makes the others wait:
 *
 * - the time that one client is served at a stretch: 10 ms;
 * - requests without a reply, of all clients together (`globalOutstandingLimit`);
 * - bytes of writes, to what the ensemble can replicate ({@link BulkWrites}).
 *
 * `BackPressure` makes a connection wait at these bounds.
 */
export class FlowControl {
  readonly bulk: BulkWrites;
  readonly #options: ClientHubOptions;
  /** Maximum number of pending requests in the whole server (`globalOutstandingLimit`). */
  readonly #pendingMax: number;
  #pendingCount = 0;
  /** The number of pending requests at the end of the last event-loop turn. */
  #pendingBefore = 0;
  /** Limit on each connection's pending requests while waiting connections are being resumed. */
  #share = Infinity;

  constructor(options: ClientHubOptions) {
    this.#options = options;
    this.bulk = new BulkWrites(options.budget.writeWindowBytesMax);
    this.#pendingMax = options.config.limits.outstandingRequestsMax;
  }

  /** Requests of all clients that have no reply yet. */
  get pendingCount(): number {
    return this.#pendingCount;
  }

  endTurn(): void {
    this.#pendingBefore = this.#pendingCount;
  }

  /** Reads the clock now. The hub's cached time is read only once for requests that arrive together. */
  nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  /** True if the next client must have its turn. @param usedMs How long this one was served. */
  isSliceOver(usedMs: number): boolean {
    return usedMs >= sliceMs;
  }

  /** Adjusts the number of pending requests when requests are received or answered. */
  adjustPendingCount(change: number): void {
    this.#pendingCount += change;
  }

  /**
   * True if a connection with this many pending requests must wait: the server is over its request limit, or
   * the connection has used its share.
   */
  isOverLimit(pendingCount: number): boolean {
    return pendingCount > 0 && (pendingCount >= this.#share || this.isFull);
  }

  /**
   * True if the server is over its request limit. Up to a bound, requests of this event-loop turn do not
   * count yet. With a fast disk they are all answered at the end of the turn, and pausing the sockets would
   * cost more than it saves.
   */
  get isFull(): boolean {
    if (this.#pendingCount <= this.#pendingMax) return false;
    return this.#pendingBefore > this.#pendingMax ||
      this.#pendingCount > this.#pendingMax * limits.turnRequestsFactor;
  }

  /**
   * Gives each of the connections that are about to be resumed an equal share of the request limit, until
   * {@link stopDividingRequestLimit}. Without shares the first few would use up the limit.
   */
  divideRequestLimit(connections: number): void {
    this.#share = Math.max(1, Math.floor(this.#pendingMax / connections));
  }

  stopDividingRequestLimit(): void {
    this.#share = Infinity;
  }
}
