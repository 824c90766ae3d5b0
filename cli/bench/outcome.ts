import { formatCount } from "../lib/kit/text/quantities.ts";
import type { CacheCheck } from "./load/caches.ts";
import { type OperationName, operationNames, tagOf } from "./load/operations.ts";
import type { LoadPlan } from "./load/plan.ts";
import { findLongestSilence, type Silence } from "./load/silences.ts";
import { joinSpans } from "./load/span.ts";
import { Tally } from "./load/tally.ts";
import { type Tick, tickMs, type WorkerEnd } from "./load/tick.ts";
import type { CpuUse } from "./machine.ts";
import { maxOf, meanOf, sumOf } from "./statistics.ts";

/** The combined measurements of all workers for one tick. */
export interface Interval {
  /** End of the interval, counted from the start of the measurement. */
  readonly atMs: number;
  readonly tally: Tally;
}

/** The measurements of all workers of a round. */
export class Outcome {
  readonly load: LoadPlan;
  /** Successes per second, and latencies, for each interval of the measurement. */
  readonly rates: number[] = [];
  readonly timeline = {
    stepMs: tickMs,
    p50Ms: [] as (number | null)[],
    p99Ms: [] as (number | null)[],
    maxMs: [] as (number | null)[],
  };
  ends: readonly WorkerEnd[] = [];
  cpu: CpuUse | null = null;
  /** By index of the server; 0 or absent if it is not known. */
  peakMemoryBytes: readonly number[] = [];
  /** With `--watches`: the times until caches had read a set, and the errors of their requests. */
  readonly refreshes = new Tally();
  /** Number of stale cache entries at the end; null if the caches were not compared with the servers. */
  stale: number | null = null;
  /** Number of caches that could not be compared, because no server answered. */
  uncheckedCaches = 0;
  /** With sites: the ids of the servers that led. Leaders that a fault brings about are left out. */
  leaders: readonly number[] = [];
  /** True if the user stopped the round before its end. */
  isStopped = false;
  /** The longest latency or wait in each interval, including the intervals after the measurement. */
  readonly #waits: { readonly atMs: number; readonly ms: number }[] = [];
  readonly #operations = new Map<OperationName, Tally>();
  /** For each interval of the measurement, the median latency of each operation that had requests. */
  readonly #mediansMs: Map<OperationName, number | null>[] = [];
  #atMs = 0;

  constructor(load: LoadPlan) {
    this.load = load;
  }

  /** Merges several rounds into one outcome. */
  static join(load: LoadPlan, rounds: readonly Outcome[]): Outcome {
    const sum = new Outcome(load);
    for (const round of rounds) {
      const { rates, timeline, ends, isStopped } = round;
      for (const [at, rate] of rates.entries()) {
        sum.rates.push(rate);
        for (const name of ["p50Ms", "p99Ms", "maxMs"] as const) sum.timeline[name].push(timeline[name][at]);
        sum.#mediansMs.push(round.#mediansMs[at]);
      }
      if (ends.length > 0) {
        sum.ends = ends.map((end, at) => sum.ends[at] ? mergeWorkerReports(sum.ends[at], end) : end);
      }
      sum.isStopped ||= isStopped;
      sum.refreshes.add(round.refreshes.serialize());
      if (round.stale !== null) sum.stale = (sum.stale ?? 0) + round.stale;
      sum.uncheckedCaches += round.uncheckedCaches;
      if (round.peakMemoryBytes.length > 0) {
        sum.peakMemoryBytes = round.peakMemoryBytes.map((bytes, at) =>
          Math.max(bytes, sum.peakMemoryBytes[at] ?? 0)
        );
      }
    }
    for (const name of new Set(rounds.flatMap(({ operations }) => operations))) {
      sum.#operations.set(name, Tally.of(rounds.flatMap((round) => round.#operations.get(name) ?? [])));
    }
    sum.leaders = rounds.flatMap(({ leaders }) => leaders);
    sum.cpu = averageCpu(rounds.flatMap(({ cpu }) => cpu ?? []));
    return sum;
  }

  /** Adds the next interval. @param ticks One tick from each worker that is still running. */
  add(ticks: readonly Tick[]): Interval {
    // Intervals after the measurement only collect the last replies.
    const isMeasuring = this.load.ops !== null || this.#atMs < this.load.durationMs;
    const tally = new Tally();
    tally.waitingMs = maxOf(ticks.map(({ waitingMs }) => waitingMs));
    const parts = Map.groupBy(ticks.flatMap(({ operations }) => operations), ({ operation }) => operation);
    const mediansMs = new Map<OperationName, number | null>();
    for (const [operation, ofWorkers] of parts) {
      if (!this.#operations.has(operation)) this.#operations.set(operation, new Tally());
      const own = new Tally();
      for (const sum of [own, tally, this.#operations.get(operation)!]) {
        for (const each of ofWorkers) sum.add(each);
      }
      mediansMs.set(operation, own.quantileMs(0.5));
    }
    for (const [operation, total] of this.#operations) {
      total.done += sumOf(ticks.map(({ corrections }) => corrections?.[tagOf[operation]] ?? 0));
    }
    const atMs = maxOf(ticks.map((tick) => tick.atMs));
    if (isMeasuring) {
      this.rates.push(Math.round(tally.done * 1000 / Math.max(atMs - this.#atMs, tickMs / 4)));
      this.timeline.p50Ms.push(tally.quantileMs(0.5));
      this.timeline.p99Ms.push(tally.quantileMs(0.99));
      this.timeline.maxMs.push(tally.maxMs);
      this.#mediansMs.push(mediansMs);
    }
    this.#atMs = atMs;
    this.#waits.push({ atMs, ms: tally.maxMs ?? 0 });
    return { atMs, tally };
  }

  /** @param checks One from each worker; null if the round was stopped before they were done. */
  addCaches(refreshes: Tally, checks: readonly CacheCheck[] | null): void {
    this.refreshes.add(refreshes.serialize());
    this.stale = checks && sumOf(checks.map(({ stale }) => stale));
    for (const { errors, unchecked } of checks ?? []) {
      for (const [name, count] of Object.entries(errors)) this.refreshes.addError(name, count);
      this.uncheckedCaches += unchecked;
    }
  }

  /** Why the check of the caches is not complete; null if it is, or if there was none. */
  get cacheProblem(): string | null {
    const { failed, errors } = this.refreshes;
    if (failed > 0) return `${formatCount(failed, "request")} of caches failed (${Object.keys(errors)})`;
    if (this.uncheckedCaches === 0) return null;
    const caches = formatCount(this.uncheckedCaches, "cache");
    return `${caches} could not be compared: the servers did not answer in time`;
  }

  /** The operations that had requests, in the order of their names. */
  get operations(): OperationName[] {
    return operationNames.filter((name) => this.#operations.has(name));
  }

  /** @returns The median latency of an operation in each interval; null where it had no reply. */
  listMediansMs(operation: OperationName): (number | null)[] {
    return this.#mediansMs.map((medians) => medians.get(operation) ?? null);
  }

  mergeTallies(of: (operation: OperationName) => boolean = () => true): Tally {
    return Tally.of(this.operations.filter(of).map((name) => this.#operations.get(name)!));
  }

  /** Length of the measurement. With `--ops` it ends with the last worker. */
  get measuredMs(): number {
    const longestMs = this.findMax((end) => end.measuredMs);
    if (this.load.ops !== null) return longestMs;
    return joinSpans(this.ends.map(({ served, measuredMs: ms }) => ({ count: sumOf(served), ms }))) ||
      longestMs;
  }

  /** Successes per second. */
  computeRate({ done }: Pick<Tally, "done">): number {
    return this.measuredMs === 0 ? 0 : done * 1000 / this.measuredMs;
  }

  /** @returns The maximum of a figure over all workers. */
  findMax(figure: (end: WorkerEnd) => number): number {
    return maxOf(this.ends.map(figure));
  }

  sum(figure: (end: WorkerEnd) => number): number {
    return sumOf(this.ends.map(figure));
  }

  /**
   * @returns The longest wait of a request in the intervals that end in this span, or else in the next one.
   */
  longestWaitMs(fromMs: number, toMs: number): number {
    const later = this.#waits.filter(({ atMs }) => atMs > fromMs);
    return maxOf(later.filter(({ atMs }, at) => at === 0 || atMs <= toMs).map(({ ms }) => ms));
  }

  /**
   * @returns The longest time in which a request waited, and no connection had a success. The limits are
   *   those of {@link findLongestSilence}.
   */
  measureLongestSilence(fromMs?: number, toMs?: number): Silence {
    const all = this.ends.map(({ silences }) => silences);
    // In a closed loop some request is always waiting.
    const waits = this.load.rate === null ? all : this.ends.map(({ waits }) => waits);
    return findLongestSilence(all, waits, fromMs, toMs);
  }

  /** The longest time without a successful write; null if the mix has no writes. */
  measureLongestWriteSilence(fromMs?: number, toMs?: number): Silence | null {
    const all = this.ends.flatMap(({ writeSilences }) => writeSilences === null ? [] : [writeSilences]);
    if (all.length === 0) return null;
    const waits = this.ends.map(({ writeWaits }) => writeWaits);
    if (this.load.rate === null) {
      // While a closed loop is stalled, its next writes wait behind the reads in flight.
      const standstill = this.measureLongestSilence(fromMs, toMs);
      waits.push([standstill.fromMs, standstill.fromMs + standstill.ms]);
    }
    return findLongestSilence(all, waits, fromMs, toMs);
  }
}

/** Merges a worker's final reports of two rounds, omitting the time between the rounds. */
function mergeWorkerReports(one: WorkerEnd, next: WorkerEnd): WorkerEnd {
  // The wait for the last replies must not overlap the next round.
  const endMs = Math.max(one.beganMs + one.measuredMs, one.silences.at(-1) ?? 0);
  const shift = (ms: number) => ms - next.beganMs + endMs;
  const measuredMs = one.measuredMs + next.measuredMs;
  return {
    ...one,
    measuredMs,
    cpuShare: (one.cpuShare * one.measuredMs + next.cpuShare * next.measuredMs) / (measuredMs || 1),
    stallMs: Math.max(one.stallMs, next.stallMs),
    silences: [...one.silences, ...next.silences.map(shift)],
    writeSilences: one.writeSilences && [...one.writeSilences, ...next.writeSilences!.map(shift)],
    waits: [...one.waits, ...next.waits.map(shift)],
    writeWaits: [...one.writeWaits, ...next.writeWaits.map(shift)],
    lastSilenceMs: Math.max(one.lastSilenceMs, next.lastSilenceMs),
    served: one.served.map((count, at) => count + next.served[at]),
    serverSamples: [...one.serverSamples, ...next.serverSamples],
    lostConnections: one.lostConnections + next.lostConnections,
    lostSessions: one.lostSessions + next.lostSessions,
    watchEvents: one.watchEvents + next.watchEvents,
    lock: one.lock && next.lock && {
      holders: Math.min(one.lock.holders, next.lock.holders),
      firstWaits: one.lock.firstWaits + next.lock.firstWaits,
    },
    problem: one.problem ?? next.problem,
  };
}

function averageCpu(rounds: readonly CpuUse[]): CpuUse | null {
  if (rounds.length === 0) return null;
  const mean = (name: "busy" | "servers" | "serversKernel" | "mainThread") =>
    meanOf(rounds.map((cpu) => cpu[name] ?? NaN));
  const servers = Number.isNaN(mean("servers")) ? null : mean("servers");
  const quotas = rounds.flatMap(({ quota }) => quota ?? []);
  const quota = quotas[0] && { ...quotas[0], throttled: meanOf(quotas.map(({ throttled }) => throttled)) };
  return {
    ...rounds[0],
    quota,
    busy: mean("busy"),
    servers,
    serversKernel: mean("serversKernel"),
    mainThread: mean("mainThread") || 0,
  };
}

/** Aggregates intervals into whole seconds, for `--ticks`. */
export class Seconds {
  readonly #tell: (second: object) => void;
  #second = 1;
  #tallies: Tally[] = [];

  constructor(tell: (second: object) => void) {
    this.#tell = tell;
  }

  add({ atMs, tally }: Interval): void {
    // Count the short final wait for replies as part of the previous second.
    if (atMs >= this.#second * 1000 + tickMs) this.end();
    this.#tallies.push(tally);
  }

  /** Reports the current second. */
  end(): void {
    if (this.#tallies.length === 0) return;
    const sum = Tally.of(this.#tallies.splice(0));
    const { done, failed: errors, maxMs } = sum;
    this.#tell({ second: this.#second++, done, errors, p99Ms: sum.quantileMs(0.99), maxMs });
  }
}
