import { limits } from "../base/limits.ts";
import { BulkWrites } from "./bulk_writes.ts";
import type { ClientHubParts } from "./client_hub_parts.ts";
import type { ClientMemory } from "./client_memory.ts";
import type { FlowControlled, WaitQueue } from "./wait_queue.ts";

/** Longest time for which one client is served before the next has its turn, ms. */
const sliceMs = 10;

/**
 * Decides which client's requests are read next, so that no client makes the others wait and none fills the
 * memory. It bounds
 *
 * - the time that one client is served at a stretch: 10 ms;
 * - requests without a reply, of all clients together (`globalOutstandingLimit`);
 * - bytes of writes, to what the ensemble can replicate ({@link BulkWrites});
 * - the memory of requests and replies ({@link ClientMemory}).
 *
 * A connection that reaches a bound is no longer read, and joins a queue. The queue is served at the end of
 * each event-loop turn, again for 10 ms, so that new requests of other clients come first.
 */
export class FlowControl {
  readonly bulk: BulkWrites;
  readonly #parts: ClientHubParts;
  /** Requests without a reply in the whole server (`globalOutstandingLimit`). */
  readonly #pendingMax: number;
  readonly #memory: ClientMemory;
  /** Longest waiting first. */
  readonly #queue = new Set<FlowControlled>();
  /** True if a queued connection has reached no limit and only waits for its next time slice. */
  #isTimeNeeded = false;
  #pendingCount = 0;
  /** The number of pending requests at the end of the last event-loop turn. */
  #pendingBefore = 0;
  /** Pending requests that each connection may have while the queue is served. */
  #share = Infinity;

  constructor(parts: ClientHubParts, memory: ClientMemory) {
    this.#parts = parts;
    this.bulk = new BulkWrites(parts.budget.writeWindowBytesMax);
    this.#pendingMax = parts.config.limits.outstandingRequestsMax;
    this.#memory = memory;
  }

  /** Requests of all clients that have no reply yet. */
  get pendingCount(): number {
    return this.#pendingCount;
  }

  endTurn(): void {
    this.#pendingBefore = this.#pendingCount;
  }

  /** Reads the clock, which the hub otherwise does only once for requests that arrive together. */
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
   * Up to a bound, requests of this event-loop turn do not count yet. With a fast disk they are all answered
   * at the end of the turn, and pausing the sockets would cost more than it saves.
   */
  get #isFull(): boolean {
    if (this.#pendingCount <= this.#pendingMax) return false;
    return this.#pendingBefore > this.#pendingMax ||
      this.#pendingCount > this.#pendingMax * limits.turnRequestsFactor;
  }

  /**
   * True if a client must read its replies before the server reads more of its requests.
   * @param unsentBytes Bytes that it has not read.
   */
  isSlow(unsentBytes: number): boolean {
    return unsentBytes > limits.outboundBytesPause ||
      (unsentBytes > 0 && this.#memory.replies > this.#parts.budget.clientUses.replies.share / 4);
  }

  /** The connection is not read and waits for its turn. */
  queue(connection: FlowControlled): void {
    if (!this.#queue.has(connection)) this.#parts.metrics.throttleWaits.add(1);
    this.#queue.add(connection);
  }

  /** As {@link queue}, for a connection that has only used up its time slice. */
  queueForTime(connection: FlowControlled): void {
    this.queue(connection);
    this.#isTimeNeeded = true;
  }

  /** The connection is read again, or waits for its client or in another queue. */
  leaveQueue(connection: FlowControlled): void {
    this.#queue.delete(connection);
  }

  /**
   * Resumes the connections that wait, as far as the limits allow.
   *
   * @returns True if some have to go on in the next event-loop turn.
   */
  serveQueues(): boolean {
    const areRepliesLeft = this.#serveMemory(this.#memory.replyQueue);
    const areRequestsLeft = this.#serveMemory(this.#memory.requestQueue);
    return this.#serveQueue() || areRepliesLeft || areRequestsLeft;
  }

  #serveMemory(queue: WaitQueue): boolean {
    if (queue.size === 0) return false;
    const beganMs = this.nowMs();
    for (let left = queue.size; left > 0 && !this.isSliceOver(this.nowMs() - beganMs); left--) {
      if (!queue.serveNext()) return false;
    }
    return queue.size > 0;
  }

  /**
   * Resumes queued connections, longest waiting first. Each gets an equal share of the room below the request
   * limit. Without shares the first few would use up that room, and be first again the next time.
   */
  #serveQueue(): boolean {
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
