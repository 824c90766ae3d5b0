/**
 * The schedule of an open loop.
 *
 * Request i is due i / rate after the start, and the connections take turns. If its connection is down,
 * or has no room for another request in flight, the request waits for it. No other connection takes it over,
 * so the figures show how long the clients of a hanging server wait.
 *
 * A latency counts from the due time. But the bench wakes only once a millisecond, which is longer than a
 * fast server needs. So if the timer serves a connection late although it had room, its due times are shifted
 * by that lag. The shift ends when the connection has spare room again. A lag beyond `timerLagMaxMs` is a
 * stall of the bench, and counts.
 */
const timerLagMaxMs = 2;
/** A delay longer than this is not timer jitter: it means that the generator is behind schedule. */
const behindMs = 1.5;

/** The part of a schedule that belongs to one connection. */
export class Lane {
  /** Number of this lane's next request. */
  next = 0;
  lagMs = 0;
  /**
   * True if the connection was last seen at its in-flight limit. Its next delay is then the server's fault.
   */
  wasFull = false;
}

export class Schedule {
  readonly lanes: readonly Lane[];
  readonly stepMs: number;
  #startMs = 0;
  /** Total number of requests; may be Infinity. */
  #length = 0;
  /** {@link takeNextDueLane} has already handled the requests below this number. */
  #offered = 0;
  /** The lane of request 0. */
  #firstLane = 0;

  /** @param rate Requests per second over all lanes. */
  constructor(rate: number, lanes: number) {
    this.stepMs = 1000 / rate;
    this.lanes = Array.from({ length: lanes }, () => new Lane());
  }

  /**
   * Starts again with request 0. Requests that were not sent are dropped. The lanes keep their turns: a lane
   * that came too early would wait for its previous request.
   */
  restart(startMs: number, length: number): void {
    const lanes = this.lanes.length;
    this.#firstLane = (this.#firstLane + this.#offered) % lanes;
    this.#startMs = startMs;
    this.#length = length;
    this.#offered = 0;
    for (const [index, lane] of this.lanes.entries()) lane.next = (index + lanes - this.#firstLane) % lanes;
  }

  /** True if the generator is further behind schedule than timer jitter can explain. */
  isBehind(nowMs: number): boolean {
    return nowMs - this.dueMs(this.#offered) > behindMs;
  }

  /** @returns Index of a connection that has a newly due request; -1 if there is none. */
  takeNextDueLane(nowMs: number): number {
    const due = this.#countDueRequests(nowMs);
    const lanes = this.lanes.length;
    // A connection sends all its due requests at once, so visit each connection only about once.
    this.#offered += lanes * Math.max(0, Math.floor((due - this.#offered) / lanes) - 1);
    return this.#offered < due ? (this.#firstLane + this.#offered++) % lanes : -1;
  }

  /**
   * Takes the next request of a lane. Call it until it returns NaN.
   *
   * @returns The time from which its latency counts; NaN if none is due, or the connection has no room.
   */
  takeDueRequest(lane: Lane, nowMs: number, hasRoom: boolean): number {
    if (!hasRoom || lane.next >= this.#countDueRequests(nowMs)) {
      lane.wasFull = !hasRoom;
      return NaN;
    }
    const dueMs = this.dueMs(lane.next);
    if (!lane.wasFull) lane.lagMs = Math.min(timerLagMaxMs, nowMs - dueMs);
    lane.next += this.lanes.length;
    return Math.min(nowMs, dueMs + lane.lagMs);
  }

  /** True if the lane with this index has no further request. */
  hasEnded(index: number): boolean {
    return this.lanes[index].next >= this.#length;
  }

  dueMs(request: number): number {
    return request < this.#length ? this.#startMs + request * this.stepMs : Infinity;
  }

  /** @returns The number of a lane's requests that are due and not sent. */
  countOverdue(lane: Lane, nowMs: number): number {
    return Math.max(0, Math.ceil((this.#countDueRequests(nowMs) - lane.next) / this.lanes.length));
  }

  #countDueRequests(nowMs: number): number {
    return Math.min(this.#length, Math.floor((nowMs - this.#startMs) / this.stepMs) + 1);
  }
}
