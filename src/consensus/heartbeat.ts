/**
 * Lets servers give up a peer that has fallen silent long before `syncLimit`.
 *
 * Problem: with a fixed short limit, a leader that is merely busy is deposed. If the work comes with the
 * leadership, as the end of a session with 100,000 ephemerals does, so is each of its successors.
 *
 * Idea: each server says itself how long it will be silent at most. A leader and its learners send each other
 * a BEAT five times within that limit, and each BEAT carries the promise.
 *
 * - Before work that is known to be long, a server withdraws its promise. Then `syncLimit` holds until its
 *   next BEAT.
 * - After other long work it promises less for a while. Only CPU time counts as work: a process that was
 *   frozen is as quick as before.
 */
import { timeouts } from "../base/timeouts.ts";

const beatsPerLimit = 5;
/** What each of these costs on a busy machine, ms. */
export const workMsOf = { ephemeral: 0.04, watchEvent: 0.002 } as const;
/** A server promises this multiple of its longest work, for this many ms after it. */
const workFactor = 3;

/** A BEAT with this limit promises nothing. */
export const noTimeout = 0;

export class Heartbeat {
  /** When to call {@link beat}, monotonic ms. */
  dueMs: number;
  readonly #limitMs: number;
  /** The process's CPU time at the last beat, ms. */
  #cpuMs: number;
  #workMs = 0;
  #workUntilMs = 0;
  #announcedMs = 0;
  #wasServing = false;

  /** @param limitMs `silentLeaderMs`; 0 for no beats. */
  constructor(limitMs: number, nowMs: number, cpuMs: number) {
    this.#limitMs = limitMs;
    this.#cpuMs = cpuMs;
    this.dueMs = limitMs === 0 ? Infinity : nowMs + limitMs / beatsPerLimit;
  }

  /** The longest silence that this server promises now, ms. */
  get heartbeatTimeoutMs(): number {
    if (this.#announcedMs >= timeouts.health.shortWorkMs) return noTimeout;
    return Math.ceil(Math.max(this.#limitMs, workFactor * this.#workMs));
  }

  /**
   * @param isServing False during an election or a synchronization. That work says nothing about a leader's.
   */
  beat(nowMs: number, cpuMs: number, isServing: boolean): void {
    const everyMs = this.#limitMs / beatsPerLimit;
    const workMs = Math.min(nowMs - this.dueMs, cpuMs - this.#cpuMs - everyMs);
    const wasPromised = this.#wasServing && this.heartbeatTimeoutMs !== noTimeout;
    if (nowMs >= this.#workUntilMs) this.#workMs = 0;
    if (workMs > this.#workMs && wasPromised) {
      this.#workMs = workMs;
      this.#workUntilMs = nowMs + timeouts.health.workRememberedMs;
    }
    this.#cpuMs = cpuMs;
    this.#announcedMs = 0;
    this.#wasServing = isServing;
    this.dueMs = nowMs + everyMs;
  }

  /**
   * Work of about this time follows, or is being done.
   * @returns True if the promise has to be withdrawn now.
   */
  announce(workMs: number): boolean {
    const before = this.#announcedMs;
    this.#announcedMs += workMs;
    return before < timeouts.health.shortWorkMs && this.#announcedMs >= timeouts.health.shortWorkMs;
  }
}
