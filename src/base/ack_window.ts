/** Minimum size of the window, so that an idle sender can start sending again. */
export const windowBytesMin = 128 * 1024;
/** Target queueing delay of a full window, in ms. */
export const queuedMs = 200;
/** Latency is measured only on messages smaller than this, whose transmission time is negligible. */
const probeBytesMax = 4096;
/** Highest latency that is recorded, in ms. A longer one is assumed to be a stall. */
const latencyMsMax = 1000;
/** Minimum interval between two updates of the moving average, in ms. */
const decayEveryMs = 10;

/**
 * A limit on the bytes in flight that adapts to the receiver's throughput.
 *
 * A fixed bound is too small for a fast link, and lets seconds of data queue up before a slow one. So the
 * bound is what was acknowledged lately within `queuedMs + latency`. While acks come sooner, it grows by half
 * with each round trip. It settles where the last byte waits for that time, and shrinks again while nothing
 * is sent.
 */
export class AckWindow {
  readonly #bytesMax: number;
  #inFlight = 0;
  /** Recently acknowledged bytes. Decays exponentially with the time constant `2 * (queuedMs + latency)`. */
  #recent = 0;
  #decayedMs = 0;
  /** Latency of the last probe: a small message that was sent while nothing else was in flight. */
  #latencyMs = 0;
  /** When the current probe was sent; -1 if none is in flight. */
  #probeMs = -1;

  constructor(bytesMax = Infinity) {
    this.#bytesMax = bytesMax;
  }

  /** Bytes sent and not acknowledged. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Maximum number of bytes in flight. */
  get limit(): number {
    return Math.max(windowBytesMin, Math.min(this.#recent / 2, this.#bytesMax));
  }

  onSent(bytes: number, nowMs: number): void {
    if (this.#inFlight === 0) {
      this.#decay(nowMs);
      if (bytes < probeBytesMax) this.#probeMs = nowMs;
    }
    this.#inFlight += bytes;
  }

  onAcked(bytes: number, nowMs: number): void {
    if (this.#probeMs >= 0) this.#latencyMs = Math.min(nowMs - this.#probeMs, latencyMsMax);
    this.#probeMs = -1;
    this.#decay(nowMs);
    this.#recent += bytes;
    this.#inFlight -= bytes;
  }

  /** Called for bytes in flight that will never be acknowledged. */
  onLost(bytes: number): void {
    this.#probeMs = -1;
    this.#inFlight -= bytes;
  }

  #decay(nowMs: number): void {
    if (nowMs - this.#decayedMs < decayEveryMs) return;
    this.#recent *= Math.exp((this.#decayedMs - nowMs) / (2 * (queuedMs + this.#latencyMs)));
    this.#decayedMs = nowMs;
  }
}
