/** What a worker reports. All of it passes between processes as JSON. */
import type { SummaryShare } from "../../../src/metrics/histogram.ts";
import { LatencyHistogram } from "./latency_histogram.ts";
import type { LedgerShare } from "./ledger.ts";
import { type OperationName, operationNames } from "./operations.ts";
import type { SilenceTimes } from "./silences.ts";

/** Length of the interval that a tick covers. The last tick of a run may be shorter. */
export const tickMs = 200;

/** Measurements of one operation in one interval. */
export interface OperationTick {
  readonly operation: OperationName;
  /** Successful requests. */
  readonly done: number;
  /** Of successful requests, and the waits of requests that got no reply. */
  readonly latencies: SummaryShare;
  /** Count by name of the error. */
  readonly errors: Readonly<Record<string, number>>;
}

/** Measurements of a worker in one interval. */
export interface Tick {
  /** End of the interval, from the start of the measurement. */
  readonly atMs: number;
  /** Age of the oldest request without a reply at that time; 0 if there is none. */
  readonly waitingMs: number;
  readonly operations: readonly OperationTick[];
}

/** Final report of a worker. */
export interface WorkerEnd {
  /** Start of the measurement, as a time of `machineMs`. */
  readonly beganMs: number;
  readonly measuredMs: number;
  /** CPU time of all threads divided by elapsed time. Near 1 the worker itself was the bottleneck. */
  readonly cpuShare: number;
  /** Longest time in which the worker itself did not run. */
  readonly stallMs: number;
  /** Times without a success on any of its connections. */
  readonly silences: SilenceTimes;
  /** The same for writes; null if the mix has none. */
  readonly writeSilences: SilenceTimes | null;
  /** Time from the last success to the end of the measurement. */
  readonly lastSilenceMs: number;
  /** The longest time without a success, of each connection. */
  readonly silencesMs: readonly number[];
  /** Successes by index of the server. */
  readonly served: readonly number[];
  readonly lostConnections: number;
  readonly lostSessions: number;
  /** Counted only by the locks. */
  readonly watchEvents: number;
  /** The first number that no connection has used in the name of a znode. */
  readonly nextNumber: number;
  /** Null unless the plan asks for it. */
  readonly ledger: LedgerShare | null;
  /** With the warm-up. */
  readonly written: { readonly txns: number; readonly bytes: number };
  /** Why the run ended early; null if it did not. */
  readonly problem: string | null;
}

/**
 * Measurements since the last tick. An operation is given by its tag: its index among the operations' names.
 */
export class Counters {
  readonly #done = new Float64Array(operationNames.length);
  readonly #latencies = operationNames.map(() => new LatencyHistogram());
  readonly #errors = operationNames.map((): Record<string, number> => ({}));

  done(tag: number, latencyMs: number): void {
    this.#done[tag]++;
    this.#latencies[tag].record(latencyMs * 1000);
  }

  /** Records a latency without a success. */
  waited(tag: number, waitedMs: number, times = 1): void {
    this.#latencies[tag].recordTimes(waitedMs * 1000, times);
  }

  failed(tag: number, name: string, times = 1): void {
    this.#errors[tag][name] = (this.#errors[tag][name] ?? 0) + times;
  }

  /** @returns Everything since the last call. */
  take(atMs: number, waitingMs = 0): Tick {
    const operations: OperationTick[] = [];
    operationNames.forEach((operation, tag) => {
      const latencies = this.#latencies[tag];
      const errors = this.#errors[tag];
      if (latencies.count === 0 && Object.keys(errors).length === 0) return;
      operations.push({ operation, done: this.#done[tag], latencies: latencies.share(), errors });
      latencies.reset();
      this.#done[tag] = 0;
      this.#errors[tag] = {};
    });
    return { atMs, waitingMs, operations };
  }
}
