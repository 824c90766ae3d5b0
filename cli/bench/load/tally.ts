import { Histogram, type SummaryShare } from "../../../src/metrics/histogram.ts";
import { roundToThousandths, sumOf } from "../statistics.ts";

/** The content of a {@link Tally}, which processes send each other as JSON. */
export type TallyShare = Pick<Tally, "done" | "errors" | "waitingMs"> & {
  readonly latenciesUs: SummaryShare;
};

/** Counts and latencies of a group of requests. Latency statistics are null if there are no samples. */
export class Tally {
  /** Successful requests. */
  done = 0;
  /** Latencies of successful requests, and waits of requests that got no reply. */
  readonly latenciesUs = new Histogram();
  /** Number of errors, by error name. */
  readonly errors: Record<string, number> = {};
  /** The longest wait that is not among the latencies, such as that of a request without a reply yet. */
  waitingMs = 0;

  static of(parts: readonly Tally[]): Tally {
    const sum = new Tally();
    for (const part of parts) sum.add(part.serialize());
    return sum;
  }

  /** A negative latency counts as 0: the clock was set back. */
  addLatency(ms: number, times = 1): void {
    this.latenciesUs.record(ms > 0 ? Math.floor(ms * 1000) : 0, times);
  }

  addToMax(waitingMs: number): void {
    this.waitingMs = Math.max(this.waitingMs, waitingMs);
  }

  addError(name: string, times = 1): void {
    this.errors[name] = (this.errors[name] ?? 0) + times;
  }

  add({ done, latenciesUs, errors, waitingMs }: TallyShare): void {
    this.addToMax(waitingMs);
    this.done += done;
    this.latenciesUs.add(latenciesUs);
    for (const [name, count] of Object.entries(errors)) this.addError(name, count);
  }

  serialize(): TallyShare {
    const { done, errors, waitingMs } = this;
    return { done, latenciesUs: this.latenciesUs.exportValues(), errors, waitingMs };
  }

  get failed(): number {
    return sumOf(Object.values(this.errors));
  }

  quantileMs(part: number): number | null {
    return this.#toMs(this.latenciesUs.quantile(part));
  }

  get meanMs(): number | null {
    return this.#toMs(this.latenciesUs.average);
  }

  get deviationMs(): number | null {
    return this.#toMs(this.latenciesUs.deviation);
  }

  /** The longest latency or wait. */
  get maxMs(): number | null {
    const longestMs = this.quantileMs(1);
    return this.waitingMs > (longestMs ?? 0) ? roundToThousandths(this.waitingMs) : longestMs;
  }

  #toMs(us: number): number | null {
    return this.latenciesUs.count === 0 ? null : us / 1000;
  }
}
