const kept = 5;
const countMin = 3;
/** Maximum age of an fsync that counts, ms. Older ones say nothing about the present. */
const ageMsMax = 60_000;

/** The last few fsyncs of the txn log. The mean since the start would show a change only after hours. */
export class RecentFsyncs {
  readonly #durationsMs = new Float64Array(kept);
  readonly #endsMs = new Float64Array(kept).fill(-Infinity);
  #next = 0;

  record(durationMs: number, nowMs: number): void {
    this.#durationsMs[this.#next] = durationMs;
    this.#endsMs[this.#next] = nowMs;
    this.#next = (this.#next + 1) % kept;
  }

  /** @returns Undefined if there were too few in the last minute. */
  medianMs(nowMs: number): number | undefined {
    const recent = this.#durationsMs.filter((_, at) => nowMs - this.#endsMs[at] <= ageMsMax).sort();
    return recent.length < countMin ? undefined : recent[(recent.length - 1) >> 1];
  }
}
