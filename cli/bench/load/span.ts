/**
 * The count and the time of a rate must cover the same span.
 *
 * The plain way divides the replies that arrive during the measurement by its duration. That is off by the
 * requests in flight at both ends, which matters if a round is short and a write is slow. So a load counts
 * the requests that began during the measurement, and a span gives the time that belongs to them. Where a
 * span cannot tell that time, the load uses the plain way.
 *
 * Times count from the start of the measurement, so a request of the warm-up begins before 0.
 */
import { sumOf } from "../statistics.ts";

/** From one half of a schedule to the other, latencies may grow by this share of it: 2 % of the rate. */
const growthShare = 0.01;

/**
 * In an open loop, the requests take the time of their schedule, however high their latency is. If the
 * servers fall behind, the requests take the time that they need at the servers' pace.
 */
export class OpenLoopSpan {
  readonly #length: number;
  readonly #scheduleMs: number;
  #answered = 0;
  #lastReplyMs = 0;
  /** All replies during the schedule, and after it for as long as every connection still sends. */
  readonly #pace = { replies: 0, ms: 0, isFullLoad: true };
  /** The lowest latency in each half of the schedule. */
  readonly #lowestMs = [Infinity, Infinity];
  /** The highest latency in the first half of the schedule, or of the first request of an operation. */
  #usualMs = 0;
  /** A bit for the tag of each operation that has had a reply. */
  #seenTags = 0;

  /** @param length The number of requests in the schedule. */
  constructor(length: number, rate: number) {
    this.#length = length;
    this.#scheduleMs = this.#pace.ms = length * 1000 / rate;
  }

  /** @param isLast True if the request's connection has nothing more to send. */
  add(tag: number, dueMs: number, replyMs: number, isLast: boolean): void {
    if (replyMs < 0) return;
    this.#lastReplyMs = replyMs;
    this.#pace.isFullLoad &&= !isLast;
    if (this.#pace.isFullLoad) this.#pace.ms = Math.max(this.#pace.ms, replyMs);
    if (replyMs <= this.#pace.ms) this.#pace.replies++;
    if (dueMs < 0) return;
    this.#answered++;
    const half = dueMs < this.#scheduleMs / 2 ? 0 : 1;
    const latencyMs = replyMs - dueMs;
    this.#lowestMs[half] = Math.min(this.#lowestMs[half], latencyMs);
    if (half === 0 || (this.#seenTags & 1 << tag) === 0) this.#usualMs = Math.max(this.#usualMs, latencyMs);
    this.#seenTags |= 1 << tag;
  }

  /** @returns Undefined if only the warm-up was answered. */
  measureMs(): number | undefined {
    if (this.#answered === 0) return undefined;
    if (!this.#hasFallenBehind()) return this.#scheduleMs;
    const neededMs = this.#answered * this.#pace.ms / this.#pace.replies;
    return Math.max(this.#scheduleMs, Math.min(neededMs, this.#lastReplyMs));
  }

  /** A backlog of all connections delays even the fastest requests. One of a few delays the last reply. */
  #hasFallenBehind(): boolean {
    const growthMs = Math.max(
      this.#lowestMs[1] - this.#lowestMs[0],
      this.#lastReplyMs - this.#scheduleMs - this.#usualMs,
    );
    return this.#answered < this.#length || growthMs > growthShare * this.#scheduleMs;
  }
}

/** The requests in flight at one end of a measurement: their number, and the means of their times. */
class Edge {
  count = 0;
  replyMs = 0;
  latencyMs = 0;

  add(sentMs: number, replyMs: number): void {
    this.count++;
    this.replyMs += (replyMs - this.replyMs) / this.count;
    this.latencyMs += (replyMs - sentMs - this.latencyMs) / this.count;
  }

  /** True if chance explains the difference between the latencies of both ends. */
  resembles(other: Edge): boolean {
    const count = Math.min(this.count, other.count);
    const noiseMs = 2 * Math.max(this.latencyMs, other.latencyMs) / Math.sqrt(count);
    return Math.abs(this.latencyMs - other.latencyMs) <= noiseMs;
  }
}

/**
 * In a closed loop, each reply starts the next request. A chain of requests lasts from its last reply of the
 * warm-up to its last reply of all. The span of a server is the mean of its chains.
 */
export class ClosedLoopSpan {
  readonly #servers;
  /** True if a chain had no request that began during the measurement. */
  #hasEmptyChain = false;

  constructor(servers: number) {
    this.#servers = Array.from({ length: servers }, () => ({ count: 0, start: new Edge(), end: new Edge() }));
  }

  /** @param isLast True if no request follows this one. */
  add(connection: number, sentMs: number, replyMs: number, isLast: boolean): void {
    if (replyMs < 0) return;
    const server = this.#servers[connection % this.#servers.length];
    if (sentMs >= 0) server.count++;
    else server.start.add(sentMs, replyMs);
    if (!isLast) return;
    server.end.add(sentMs, replyMs);
    this.#hasEmptyChain ||= sentMs < 0;
  }

  /**
   * @param timedMs The duration of the measurement.
   * @returns Undefined without a warm-up, or if a request outlasted the measurement.
   */
  measureMs(timedMs: number): number | undefined {
    const busy = this.#servers.filter(({ count }) => count > 0);
    if (this.#hasEmptyChain || busy.some(({ start, end }) => start.count === 0 || end.count === 0)) {
      return undefined;
    }
    // A deep pipeline drains faster than it runs, which would raise the rate.
    if (!busy.every(({ start, end }) => start.resembles(end))) return timedMs;
    const ms = joinSpans(busy.map(({ count, start, end }) => ({ count, ms: end.replyMs - start.replyMs })));
    return ms > 0 ? ms : undefined;
  }
}

/** @returns The time that gives parallel parts of a load the sum of their rates; NaN without requests. */
export function joinSpans(parts: readonly { count: number; ms: number }[]): number {
  const busy = parts.filter(({ count }) => count > 0);
  return sumOf(busy.map(({ count }) => count)) / sumOf(busy.map(({ count, ms }) => count / ms));
}
