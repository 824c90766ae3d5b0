import { assert } from "../base/assert.ts";
import { AckWindow, queuedMs } from "../base/ack_window.ts";
import { Deque } from "../base/deque.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** Acks are counted in steps of this many bytes, so that small proposals need no record each. */
const sampleBytes = 16 * 1024;
/** Interval at which the allowed backlog of a silent follower doubles, ms. */
const doublingMs = 100;
/** Time without progress after which a server counts as stopped, ms. Writes then no longer wait for it. */
export const stoppedMs = 500;

/**
 * Counts the bytes of the proposals that one follower has not acked, and decides whether bulk writes must
 * wait for that follower. _Bulk writes_ are the writes of clients that send more than a small share of bytes,
 * whether in a few large requests or in many small ones (serving/bulk_writes.ts). Other clients never wait
 * for this.
 *
 * Problem: a quorum commits without the slowest follower, so proposals pile up on that follower's link. Pings
 * and commits queue behind those proposals. The follower's clients would wait, and their sessions would
 * expire.
 *
 * So bulk writes wait for a follower that is slow. They do not wait for a follower that has stopped, because
 * one dead server would then block them:
 *
 * - Bulk writes wait while the follower's unacked bytes fill its {@link AckWindow}. That limit adapts: it is
 *   about what the follower has lately acked in 200 ms plus one round trip.
 * - If the follower makes no progress for 200 ms, some of its unacked bytes are excused: they no longer count
 *   against the window. The excused amount about doubles every 100 ms.
 * - When the follower acks again, the leader may propose only 1 byte for every 2 bytes acked, until no
 *   excused bytes are left. So the follower catches up while writes go on.
 */
export class FollowerBacklog {
  readonly #window = new AckWindow();
  /** Bytes proposed since the connection began. `window.inFlight <= sent`. */
  #sent = 0;
  #newest: Zxid = 0;
  /**
   * Samples of {@link #newest} and {@link #sent}, oldest first.
   * `sent - window.inFlight < oldest.sent`, and `newest sample.sent = sampled`.
   */
  readonly #samples = new Deque<{ readonly zxid: Zxid; readonly sent: number }>();
  /** `sampled <= sent < sampled + sampleBytes`. */
  #sampled = 0;
  /** Bytes in flight that are exempt from back-pressure: `0 <= excused <= window.inFlight`. */
  #excused = 0;
  #excusedMs = -Infinity;

  get unackedBytes(): number {
    return this.#window.inFlight;
  }

  onProposal(zxid: Zxid, bytes: number, nowMs: number): void {
    this.#window.onSent(bytes, nowMs);
    this.#newest = zxid;
    this.#sent += bytes;
    if (this.#sent - this.#sampled < sampleBytes) return;
    this.#sampled = this.#sent;
    this.#samples.push({ zxid, sent: this.#sent });
  }

  /** The follower acked everything up to `zxid`. */
  onAck(zxid: Zxid, nowMs: number): void {
    const window = this.#window;
    const before = this.#sent - window.inFlight;
    let acked = before;
    while (this.#samples.length > 0 && this.#samples.peek()!.zxid <= zxid) {
      acked = this.#samples.shift()!.sent;
    }
    if (zxid >= this.#newest) acked = this.#sent;
    window.onAcked(acked - before, nowMs);
    this.#excused = Math.min(Math.max(0, this.#excused - (acked - before) / 2), window.inFlight);
  }

  /** From now on, no write waits for the proposals that the follower lacks at present. */
  excuseAll(): void {
    this.#excused = this.#window.inFlight;
  }

  /** @param silentMs How long the follower has made no progress. */
  isFull(nowMs: number, silentMs: number): boolean {
    const { inFlight, limit } = this.#window;
    if (inFlight - this.#excused < limit) return false;
    if (silentMs < queuedMs || nowMs - this.#excusedMs < doublingMs) return true;
    this.#excusedMs = nowMs;
    this.#excused = Math.min(2 * this.#excused + limit, inFlight);
    return inFlight - this.#excused >= limit;
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    const [{ inFlight }, samples, sent] = [this.#window, this.#samples, this.#sent];
    assert(0 <= this.#excused && this.#excused <= inFlight, "only bytes in flight are excused");
    assert(inFlight <= sent, "only bytes that were sent are in flight");
    assert(this.#sampled <= sent && sent < this.#sampled + sampleBytes, "no sample is overdue");
    if (samples.length === 0) return;
    assert(sent - inFlight < samples.peek()!.sent, "an ack removes the samples that it covers");
    assert(samples.at(samples.length - 1)!.sent === this.#sampled, "samples are removed oldest first");
  }
}
