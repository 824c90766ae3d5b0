const kept = 5;
const countMin = 3;
/** Fsyncs older than this many ms are ignored: they say nothing about the disk's current speed. */
const ageMsMax = 60_000;

/** Durations of the txn log's last few fsyncs. A mean since startup would take hours to show a change. */
export class RecentFsyncs {
  readonly #durationsMs = new Float64Array(kept);
  readonly #endsMs = new Float64Array(kept).fill(-Infinity);
  #next = 0;

  record(durationMs: number, nowMs: number): void {
    this.#durationsMs[this.#next] = durationMs;
    this.#endsMs[this.#next] = nowMs;
    this.#next = (this.#next + 1) % kept;
  }

  /** @returns The median fsync time; undefined if there were too few fsyncs in the last minute. */
  medianMs(nowMs: number): number | undefined {
    const recent = this.#durationsMs.filter((_, at) => nowMs - this.#endsMs[at] <= ageMsMax).sort();
    return recent.length < countMin ? undefined : recent[(recent.length - 1) >> 1];
  }
}
