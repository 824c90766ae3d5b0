import { Deque } from "../base/deque.ts";

/**
 * Records when the newest answered request was sent. The server had the session at that time or later, so the
 * session lives at least for its timeout from then on.
 *
 * Of the requests in flight only one is timed. The next one is chosen when that one is answered: timing every
 * request would cost more and gain little. Counts begin again with each connection:
 * `answered <= taken <= submitted`.
 */
export class ContactTimes {
  #submitted = 0;
  #taken = 0;
  #answered = 0;
  /** The value that `#answered` will reach when the timed request is answered; Infinity if none is timed. */
  #timed = Infinity;
  #timedSentAtMs = 0;
  /** Send times of the unanswered pings. */
  readonly #pingsSentAtMs = new Deque<number>(4);
  /** Number of unanswered pings that were handed to the network. */
  #pingsTaken = 0;

  /** Number of requests that were handed to the network and have no reply yet. */
  get unanswered(): number {
    return this.#taken - this.#answered;
  }

  /** True while a request or ping that was handed to the network has no reply. */
  get awaitsReply(): boolean {
    return this.#taken > this.#answered || this.#pingsTaken > 0;
  }

  /** Records that a request was added to the send buffer. */
  onSubmitted(): void {
    this.#submitted++;
  }

  /** All submitted requests and pings were handed to the network. */
  onTaken(nowMs: number): void {
    if (this.#timed === Infinity && this.#submitted > this.#taken) {
      this.#timed = this.#taken + 1;
      this.#timedSentAtMs = nowMs;
    }
    this.#taken = this.#submitted;
    this.#pingsTaken = this.#pingsSentAtMs.length;
  }

  /** The oldest request was answered. @returns When it was sent; -Infinity if it was not timed. */
  onReply(): number {
    if (++this.#answered < this.#timed) return -Infinity;
    this.#timed = Infinity;
    return this.#timedSentAtMs;
  }

  onPing(nowMs: number): void {
    this.#pingsSentAtMs.push(nowMs);
  }

  /** @returns When the answered ping was sent; -Infinity if none was sent. */
  onPingReply(): number {
    this.#pingsTaken--;
    return this.#pingsSentAtMs.shift() ?? -Infinity;
  }

  /** Resets the counters after the connection is lost. */
  clear(): void {
    this.#submitted = 0;
    this.#taken = 0;
    this.#answered = 0;
    this.#timed = Infinity;
    this.#pingsSentAtMs.clear();
    this.#pingsTaken = 0;
  }
}
