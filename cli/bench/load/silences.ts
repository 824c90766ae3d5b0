/**
 * Measures for how long a load had no success.
 *
 * A _silence_ is the time between two successes. With `--rate`, or with few writes in the mix, most of it is
 * time in which nobody asked for anything. So each worker also records when its requests waited, and a
 * silence counts only for that time.
 */
import { machineClockMs } from "./cue.ts";

/**
 * Periods in order of time: period `n` lasted from the number at `2 n` to the one after it. Times of
 * {@link machineClockMs}.
 */
export type PeriodTimes = readonly number[];

/** Minimum length of a recorded period, and maximum number of periods. Only the longest periods are kept. */
const shortestMs = 1;
const keptMax = 8192;

/**
 * A list of time periods, with overlapping ones merged. If the list is full, the shorter ones are dropped.
 */
class Periods {
  #leastMs = shortestMs;
  #times: number[] = [];
  /** The newest period, which may still grow. */
  #fromMs = 0;
  #toMs = 0;

  /** @param toMs Must not be earlier than the end of the previous period. */
  add(fromMs: number, toMs: number): void {
    if (fromMs >= toMs) return;
    if (fromMs < this.#toMs) fromMs = Math.min(fromMs, this.#fromMs);
    else if (this.#toMs - this.#fromMs >= this.#leastMs) this.#storePeriod();
    const times = this.#times;
    while (times.length > 0 && fromMs < times[times.length - 1]) {
      times.pop();
      fromMs = Math.min(fromMs, times.pop()!);
    }
    this.#fromMs = fromMs;
    this.#toMs = Math.max(toMs, this.#toMs);
  }

  get times(): PeriodTimes {
    const newest = this.#toMs - this.#fromMs >= this.#leastMs ? [this.#fromMs, this.#toMs] : [];
    return [...this.#times, ...newest].map(machineClockMs);
  }

  #storePeriod(): void {
    const times = this.#times;
    times.push(this.#fromMs, this.#toMs);
    if (times.length <= 2 * keptMax) return;
    const lengths: number[] = [];
    for (let at = 0; at < times.length; at += 2) lengths.push(times[at + 1] - times[at]);
    // Drop the shorter half of the periods, so that this sort is rarely needed.
    const longest = [...lengths.keys()].sort((a, b) => lengths[b] - lengths[a]).slice(0, keptMax / 2);
    this.#leastMs = lengths[longest.at(-1)!];
    this.#times = longest.sort((a, b) => a - b).flatMap((place) => times.slice(2 * place, 2 * place + 2));
  }
}

/**
 * Records when a worker had no success, and when its requests waited. It keeps more than the longest
 * silence: that of the whole load is where the silences of all workers overlap.
 */
export class Silences {
  #sinceMs = 0;
  /** Start of the first request that has failed since the last success. */
  #failingSinceMs = Infinity;
  #silences = new Periods();
  #waits = new Periods();

  /** `performance.now()` at the last success. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** Starts the measurement. */
  begin(nowMs: number): void {
    this.#sinceMs = nowMs;
    this.#silences = new Periods();
    this.#waits = new Periods();
  }

  addSuccess(sentMs: number, nowMs: number): void {
    this.#waits.add(sentMs, nowMs);
    this.#failingSinceMs = Infinity;
    this.end(nowMs);
  }

  /** Records a failure. Time between failures counts as waiting: a server that refuses is not serving. */
  addFailure(sentMs: number, nowMs: number): void {
    this.#failingSinceMs = Math.min(this.#failingSinceMs, sentMs);
    this.#waits.add(this.#failingSinceMs, nowMs);
  }

  /** Ends the current period without a success. Called on a success and at the end of the measurement. */
  end(nowMs: number): void {
    this.#silences.add(this.#sinceMs, nowMs);
    this.#sinceMs = nowMs;
  }

  get times(): PeriodTimes {
    return this.#silences.times;
  }

  get waitTimes(): PeriodTimes {
    return this.#waits.times;
  }
}

/** A period without any success, counting only the time in which a request waited. */
export interface Silence {
  readonly fromMs: number;
  readonly ms: number;
}

/**
 * @param silences Of each worker. Only a period in which all were silent counts.
 * @param waits Only the time that lies in any of these counts.
 * @returns The longest silence of those that end after `fromMs`. Only its part before `toMs` counts.
 */
export function findLongestSilence(
  silences: readonly PeriodTimes[],
  waits: readonly PeriodTimes[],
  fromMs = -Infinity,
  toMs = Infinity,
): Silence {
  const shared = silences.length === 0 ? [] : silences.reduce(intersect);
  const waited = intersect(shared, mergePeriods(waits));
  let longest = { fromMs: 0, ms: 0 };
  for (let at = 0, part = 0; at < shared.length; at += 2) {
    const silence = { fromMs: waited[part], ms: 0 };
    for (; waited[part] < shared[at + 1]; part += 2) {
      silence.ms += Math.max(0, Math.min(waited[part + 1], toMs) - waited[part]);
    }
    if (silence.ms > longest.ms && shared[at + 1] > fromMs) longest = silence;
  }
  return longest;
}

/** @param groups The periods of each group, in several lists. @returns The times that two groups share. */
export function findSharedPeriods(groups: readonly (readonly PeriodTimes[])[]): PeriodTimes[] {
  const merged = groups.map(mergePeriods);
  return merged.flatMap((one, at) => merged.slice(at + 1).map((other) => intersect(one, other)));
}

function mergePeriods(all: readonly PeriodTimes[]): PeriodTimes {
  const periods = all.flatMap((times) =>
    times.flatMap((ms, at) => at % 2 === 0 ? [[ms, times[at + 1]]] : [])
  );
  const united: number[] = [];
  for (const [from, to] of periods.sort(([one], [other]) => one - other)) {
    if (united.length > 0 && from <= united.at(-1)!) united.push(Math.max(united.pop()!, to));
    else united.push(from, to);
  }
  return united;
}

function intersect(one: PeriodTimes, other: PeriodTimes): PeriodTimes {
  const shared: number[] = [];
  for (let at = 0, beside = 0; at < one.length && beside < other.length;) {
    const from = Math.max(one[at], other[beside]);
    const to = Math.min(one[at + 1], other[beside + 1]);
    if (from < to) shared.push(from, to);
    if (one[at + 1] < other[beside + 1]) at += 2;
    else beside += 2;
  }
  return shared;
}
