import { limits } from "../base/limits.ts";
import { BulkWrites } from "./bulk_writes.ts";
import type { ClientHubParts } from "./client_hub_parts.ts";

/** Longest time for which one client is served before the next has its turn, ms. */
const sliceMs = 10;

/** What flow control needs of a connection. */
export interface FlowControlled {
  /** Bytes of replies that the client has not taken. */
  readonly unsentBytes: number;
  /** Reads and answers requests again, unless the connection itself has a reason not to. */
  continueReading(): void;
}

/**
 * Decides which client's requests are read next, so that no client makes the others wait and none fills the
 * memory. It bounds
 *
 * - the time that one client is served at a stretch: 10 ms;
 * - requests without a reply, of all clients together (`globalOutstandingLimit`);
 * - bytes of writes, to what the ensemble carries ({@link BulkWrites});
 * - replies that clients do not take, of all clients together.
 *
 * A connection that reaches a bound is no longer read, and joins a queue. The queue is served at the end of
 * each event-loop turn, again for 10 ms, so that new requests of other clients come first.
 */
export class FlowControl {
  readonly bulk: BulkWrites = new BulkWrites();
  readonly #parts: ClientHubParts;
  /** Requests without a reply in the whole server (`globalOutstandingLimit`). */
  readonly #pendingMax: number;
  readonly #onOutOfMemory: (connection: FlowControlled) => void;
  /** Longest waiting first. */
  readonly #queue = new Set<FlowControlled>();
  /** Somebody in the queue waits for nothing but time. */
  #isTimeNeeded = false;
  #pendingCount = 0;
  /** As it was when the last event-loop turn ended. */
  #pendingBefore = 0;
  /** Pending requests that each connection may have while the queue is served. */
  #share = Infinity;
  readonly #slowReaders = new Set<FlowControlled>();
  #unsentBytes = 0;

  /**
   * @param onOutOfMemory Replies to slow clients fill the memory: this one holds most of it and must be
   *   closed.
   */
  constructor(parts: ClientHubParts, onOutOfMemory: (connection: FlowControlled) => void) {
    this.#parts = parts;
    this.#pendingMax = parts.config.limits.outstandingRequestsMax;
    this.#onOutOfMemory = onOutOfMemory;
  }

  /** Requests of all clients that have no reply yet. */
  get pendingCount(): number {
    return this.#pendingCount;
  }

  /** Bytes of replies that clients have not taken. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  endTurn(): void {
    this.#pendingBefore = this.#pendingCount;
  }

  /** Reads the clock, which the hub otherwise does once for all that came together. */
  nowMs(): number {
    return this.#parts.clock.monotonicMs();
  }

  /** True if the next client must have its turn. @param usedMs How long this one was served. */
  isSliceOver(usedMs: number): boolean {
    return usedMs >= sliceMs;
  }

  /** Requests were taken or answered. */
  onPending(change: number): void {
    this.#pendingCount += change;
  }

  /**
   * True if the server is over its request limit and a connection with this many pending requests has its
   * share.
   */
  isOverLimit(pendingCount: number): boolean {
    return pendingCount > 0 && (pendingCount >= this.#share || this.#isFull);
  }

  /**
   * Requests of this event-loop turn do not count yet, up to a bound: a quick disk lets all of them be
   * answered at its end, and to stop reading and start again would cost more.
   */
  get #isFull(): boolean {
    if (this.#pendingCount <= this.#pendingMax) return false;
    return this.#pendingBefore > this.#pendingMax ||
      this.#pendingCount > this.#pendingMax * limits.turnRequestsFactor;
  }

  /**
   * True if a client has to take its replies before it is read again.
   * @param unsentBytes Bytes that it has not taken.
   */
  isSlow(unsentBytes: number): boolean {
    return unsentBytes > limits.outboundBytesPause ||
      (unsentBytes > 0 && this.#unsentBytes > limits.allOutboundBytesPause);
  }

  /** The bytes that a client has not taken were `before` and are {@link FlowControlled.unsentBytes} now. */
  onUnsent(connection: FlowControlled, before: number): void {
    const { unsentBytes } = connection;
    this.#unsentBytes += unsentBytes - before;
    if (unsentBytes === 0) this.#slowReaders.delete(connection);
    else this.#slowReaders.add(connection);
    if (unsentBytes <= before || this.#unsentBytes <= limits.allOutboundBytesMax) return;
    let slowest = connection;
    for (const one of this.#slowReaders) if (one.unsentBytes > slowest.unsentBytes) slowest = one;
    this.#onOutOfMemory(slowest);
  }

  /** The connection is not read and waits for its turn. */
  queue(connection: FlowControlled): void {
    if (!this.#queue.has(connection)) this.#parts.metrics.throttleWaits.add(1);
    this.#queue.add(connection);
  }

  /** As {@link queue}, for a connection that could go on if others did not wait. */
  queueForTime(connection: FlowControlled): void {
    this.queue(connection);
    this.#isTimeNeeded = true;
  }

  /** The connection is read again, or waits for its client alone. */
  leaveQueue(connection: FlowControlled): void {
    this.#queue.delete(connection);
  }

  /**
   * Lets queued connections go on, longest waiting first, each with an equal share of the free places for
   * requests. With all of them the first few would fill the places with what they sent meanwhile, and be
   * first again the next time.
   *
   * @returns True if some have to go on in the next event-loop turn.
   */
  serveQueue(): boolean {
    if (this.#queue.size === 0 || this.#isFull) return false;
    const { clock } = this.#parts;
    const beganMs = clock.monotonicMs();
    let left = this.#queue.size;
    this.#share = Math.max(1, Math.floor(this.#pendingMax / left));
    this.#isTimeNeeded = false;
    for (const connection of this.#queue) {
      const hadRoom = !this.#isFull;
      connection.continueReading();
      if (hadRoom && this.#queue.delete(connection)) this.#queue.add(connection);
      if (--left === 0) break;
      if (clock.monotonicMs() - beganMs < sliceMs) continue;
      this.#isTimeNeeded = true;
      break;
    }
    this.#share = Infinity;
    return this.#isTimeNeeded;
  }
}
