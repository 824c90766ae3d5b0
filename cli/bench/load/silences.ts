import { machineMs } from "./cue.ts";

/**
 * Periods without a success, in order of time: silence `n` lasted from the number at `2 n` to the one after
 * it. Times of {@link machineMs}.
 */
export type SilenceTimes = readonly number[];

/** Shortest silence that is recorded, in ms, and the most that are recorded: the longest ones. */
const shortestMs = 1;
const keptMax = 8192;

/**
 * Records when a worker had no successful request. It keeps more than the longest silence: that of the whole
 * load is where the silences of all workers overlap. If there are too many, the shorter ones are dropped.
 */
export class Silences {
  #sinceMs = 0;
  #leastMs = shortestMs;
  #times: number[] = [];

  /** `performance.now()` at the last success. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** Starts the measurement. */
  begin(nowMs: number): void {
    this.#sinceMs = nowMs;
    this.#times = [];
  }

  /** Records a success or the end of the measurement. */
  end(nowMs: number): void {
    if (nowMs - this.#sinceMs >= this.#leastMs) this.#keep(nowMs);
    this.#sinceMs = nowMs;
  }

  get times(): SilenceTimes {
    return this.#times.map(machineMs);
  }

  #keep(nowMs: number): void {
    const times = this.#times;
    times.push(this.#sinceMs, nowMs);
    if (times.length <= 2 * keptMax) return;
    const lengths: number[] = [];
    for (let at = 0; at < times.length; at += 2) lengths.push(times[at + 1] - times[at]);
    // Drop half of them, so that this happens rarely.
    const longest = [...lengths.keys()].sort((a, b) => lengths[b] - lengths[a]).slice(0, keptMax / 2);
    this.#leastMs = lengths[longest.at(-1)!];
    this.#times = longest.sort((a, b) => a - b).flatMap((place) => times.slice(2 * place, 2 * place + 2));
  }
}

/** A period without a success. */
export interface Silence {
  readonly fromMs: number;
  readonly ms: number;
}

/**
 * @returns The longest period in which all were silent, of those that end after `fromMs`. Only its part
 *   before `toMs` counts.
 */
export function longestShared(all: readonly SilenceTimes[], fromMs = -Infinity, toMs = Infinity): Silence {
  const shared = all.length === 0 ? [] : all.reduce(overlaps);
  let longest = { fromMs: 0, ms: 0 };
  for (let at = 0; at < shared.length; at += 2) {
    const ms = Math.min(shared[at + 1], toMs) - shared[at];
    if (ms > longest.ms && shared[at + 1] > fromMs) longest = { fromMs: shared[at], ms };
  }
  return longest;
}

function overlaps(one: SilenceTimes, other: SilenceTimes): SilenceTimes {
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
