/**
 * Heartbeats let a server notice a silent leader or learner long before `syncLimit`.
 *
 * Problem: with a fixed short timeout, followers would leave a leader that is only busy. Some work falls to
 * whichever server leads, such as ending a session with 100,000 ephemeral znodes. Each new leader would begin
 * that work, and lose its followers too.
 *
 * Idea: each server chooses the timeout that the others apply to it, and sends that timeout in each
 * heartbeat. The timeout is normally `silentLeaderMs`. A leader and its learners send each other five
 * heartbeats within `silentLeaderMs`.
 *
 * - Before work that is known to be long, a server sends a heartbeat that suspends its timeout. Only
 *   `syncLimit` then applies, until the server's next heartbeat.
 * - After unexpected long work, a server asks for a timeout of three times the length of that work, for two
 *   minutes. Only CPU time counts as work. So a process that was merely frozen keeps its short timeout.
 */
import { assert } from "../base/assert.ts";
import { timeouts } from "../base/timeouts.ts";

const heartbeatsPerTimeout = 5;
/** Time to handle one ephemeral or one watch event on a busy machine, ms. */
export const workMsOf = { ephemeral: 0.04, watchEvent: 0.002 } as const;
/** The heartbeat timeout is at least this many times the longest recent busy period. */
const workFactor = 3;

/** The timeout in a heartbeat that sets no limit: only `syncLimit` applies. */
export const noTimeout = 0;

export class Heartbeat {
  /** When the next heartbeat is due, monotonic ms: `dueMs = Infinity <=> timeoutMsMin = 0`. */
  dueMs: number;
  readonly #timeoutMsMin: number;
  /** The longest recent busy period, and when it is forgotten: `workMs > 0 => workUntilMs > 0`. */
  #workMs = 0;
  #workUntilMs = 0;
  #announcedMs = 0;
  #wasServing = false;

  /** @param silentLeaderMs 0 for no heartbeats. */
  constructor(silentLeaderMs: number, nowMs: number) {
    this.#timeoutMsMin = silentLeaderMs;
    this.dueMs = silentLeaderMs === 0 ? Infinity : nowMs + silentLeaderMs / heartbeatsPerTimeout;
  }

  get timeoutMs(): number {
    if (this.#announcedMs >= timeouts.health.shortWorkMs) return noTimeout;
    return Math.ceil(Math.max(this.#timeoutMsMin, workFactor * this.#workMs));
  }

  /** The process was too busy to send anything for `workMs`. */
  onBusy(workMs: number, nowMs: number): void {
    if (workMs <= this.#workMs || !this.#wasServing || this.timeoutMs === noTimeout) return;
    this.#workMs = workMs;
    this.#workUntilMs = nowMs + timeouts.health.workRememberedMs;
  }

  /**
   * A heartbeat is sent now.
   *
   * @param isServing False during an election or a synchronization. Busy periods in these phases do not
   *   lengthen the timeout, since they do not predict the work of a serving server.
   */
  onDue(nowMs: number, isServing: boolean): void {
    if (nowMs >= this.#workUntilMs) this.#workMs = 0;
    this.#announcedMs = 0;
    this.#wasServing = isServing;
    this.dueMs = nowMs + this.#timeoutMsMin / heartbeatsPerTimeout;
  }

  /**
   * Announces about `workMs` of work, which is about to begin or is in progress.
   * @returns True if that suspends the timeout, so that a heartbeat must be sent now.
   */
  announce(workMs: number): boolean {
    const before = this.timeoutMs;
    this.#announcedMs += workMs;
    return before !== this.timeoutMs;
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    assert(
      (this.dueMs === Infinity) === (this.#timeoutMsMin === 0),
      "heartbeats are due unless they are off",
    );
    assert(this.#workMs === 0 || this.#workUntilMs > 0, "a busy period is forgotten at some time");
  }
}
