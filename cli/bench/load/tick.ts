/** The reports that a worker sends. They are passed between processes as JSON. */
import type { CacheRecords } from "./cache_log.ts";
import type { LedgerShare } from "./ledger.ts";
import { type OperationName, operationNames } from "./operations.ts";
import type { ServerSamples } from "./server_latencies.ts";
import type { PeriodTimes } from "./silences.ts";
import { Tally, type TallyShare } from "./tally.ts";

/** Length of the interval that a tick covers. The last tick of a run may be shorter. */
export const tickMs = 200;

/** Measurements of a worker in one interval. */
export interface Tick {
  /** End of the interval, from the start of the measurement. */
  readonly atMs: number;
  /** Age of the oldest request without a reply at that time; 0 if there is none. */
  readonly waitingMs: number;
  /** An entry for each operation at each server. `server` is an index, and absent for other requests. */
  readonly operations:
    readonly (TallyShare & { readonly operation: OperationName; readonly server?: number })[];
  /**
   * Only in the last tick of a load that knows its span (`span.ts`). By tag: the successes that began during
   * the measurement, minus those that ended during it.
   */
  readonly corrections?: readonly number[];
  /** Only with `--watches`. */
  readonly cacheRecords?: CacheRecords;
}

/** Final report of a worker. */
export interface WorkerEnd {
  /** Start of the measurement, as a time of `machineClockMs`. */
  readonly beganMs: number;
  /** The time by which the successes are divided for the rate. */
  readonly measuredMs: number;
  /** CPU time of all threads divided by elapsed time. Near 1 the worker itself was the bottleneck. */
  readonly cpuShare: number;
  /** Longest time in which the worker itself did not run. */
  readonly stallMs: number;
  /** Periods without a success on any of this worker's connections. */
  readonly silences: PeriodTimes;
  /** Periods without a successful write; null if the mix has no writes. */
  readonly writeSilences: PeriodTimes | null;
  /** Periods in which any request of this worker waited. `writeWaits` is the same for writes. */
  readonly waits: PeriodTimes;
  readonly writeWaits: PeriodTimes;
  /**
   * With faults in an open loop: `writeWaits`, or `waits` for a load without writes, by the index of the
   * server that each connection began with.
   */
  readonly waitsByServer?: readonly PeriodTimes[];
  /** Time from the last success to the end of the measurement. */
  readonly lastSilenceMs: number;
  /** Each connection's longest time without a success. */
  readonly silencesMs: readonly number[];
  /** Successes by index of the server. */
  readonly served: readonly number[];
  readonly serverSamples: readonly ServerSamples[];
  readonly lostConnections: number;
  readonly lostSessions: number;
  /** Number of watch events. Only lock loads count them. */
  readonly watchEvents: number;
  /** Only from lock loads. */
  readonly lock?: {
    /** Connections that got the lock at least once, in the warm-up or after it. */
    readonly holders: number;
    /** Measured waits that were the first of their connection. */
    readonly firstWaits: number;
  };
  /** The first number that no connection has used in the name of a znode. */
  readonly nextNumber: number;
  /** The ledger of writes; null unless the plan asks for it. */
  readonly ledger: LedgerShare | null;
  /** What the worker added to the txn log, including the warm-up. */
  readonly written: { readonly txns: number; readonly bytes: number };
  /** Why the run ended early; null if it did not. */
  readonly problem: string | null;
}

/**
 * Measurements since the last tick. An operation is given by its tag: its index among the operations' names.
 * A server is given by its index, or not at all if the request belongs to no single server.
 */
export class Counters {
  /** A tally for each operation: first without a server, then at each server. A request is in only one. */
  readonly #tallies: Tally[];

  constructor(servers = 0) {
    this.#tallies = Array.from({ length: (servers + 1) * operationNames.length }, () => new Tally());
  }

  recordSuccess(tag: number, latencyMs: number, server?: number): void {
    const tally = this.#getTally(tag, server);
    tally.done++;
    tally.addLatency(latencyMs);
  }

  /**
   * Counts a success that began in the warm-up. Its latency counts only for the maximum: the requests in
   * flight are mostly slow ones, and those of both ends of a round would raise the percentiles.
   */
  recordWarmUpSuccess(tag: number, latencyMs: number): void {
    this.#tallies[tag].done++;
    this.#tallies[tag].addToMax(latencyMs);
  }

  /** Records a latency sample without counting a successful request. */
  recordWait(tag: number, waitedMs: number, times = 1, server?: number): void {
    this.#getTally(tag, server).addLatency(waitedMs, times);
  }

  recordFailure(tag: number, name: string, times = 1): void {
    this.#tallies[tag].addError(name, times);
  }

  /** @returns The measurements since the last call, and resets the counters. */
  drainTick(atMs: number, waitingMs = 0): Tick {
    const { length } = operationNames;
    const operations = this.#tallies.flatMap((tally, at) => {
      if (tally.latenciesUs.count + tally.done + tally.failed === 0) return [];
      this.#tallies[at] = new Tally();
      const server = Math.floor(at / length) - 1;
      return { operation: operationNames[at % length], ...server >= 0 && { server }, ...tally.serialize() };
    });
    return { atMs, waitingMs, operations };
  }

  #getTally(tag: number, server = -1): Tally {
    return this.#tallies[(server + 1) * operationNames.length + tag];
  }
}
