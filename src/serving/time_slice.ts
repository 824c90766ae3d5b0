import type { FlowControl } from "./flow_control.ts";

/**
 * The clock is read once per this much work: bytes of requests and replies, plus {@link requestWork} per
 * request. That is about 150 small requests, or one with a large reply.
 */
const workPerClockRead = 64 * 1024;
const requestWork = 256;
/** A client is expensive if its requests take more than this many ms. In a long event-loop turn it waits. */
const muchMs = 1;

/**
 * Measures how long one client is served at a stretch. Counts work, since reading the clock for each request
 * costs too much.
 */
export class TimeSlice {
  /** True if the client's last requests were slow to handle, or it has not sent any yet. */
  isExpensive = true;
  #beganMs = 0;
  /** Work done since the clock was last read. */
  #work = 0;

  begin(nowMs: number): void {
    this.#beganMs = nowMs;
    this.#work = 0;
    this.isExpensive = false;
  }

  /** @param bytes The size of a reply, or the cost of other work as an equivalent number of bytes. */
  addCost(bytes: number): void {
    this.#work += bytes;
  }

  /** Accounts for a handled request. @returns True if the client has used up its time slice. */
  isOver(flow: FlowControl, requestBytes: number): boolean {
    this.#work += requestBytes + requestWork;
    if (this.#work <= workPerClockRead) return false;
    this.#work = 0;
    const usedMs = flow.nowMs() - this.#beganMs;
    if (usedMs > muchMs) this.isExpensive = true;
    return flow.isSliceOver(usedMs);
  }
}
