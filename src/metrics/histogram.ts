/**
 * Sums and quantiles of recorded values, in any unit. Recording is fast and allocates nothing. The results
 * are computed when they are read, which is rare.
 */

/** The content of a {@link Summary} or {@link Histogram}, which processes send each other as JSON. */
export interface SummaryShare {
  readonly count: number;
  readonly sum: number;
  /** The minimum and maximum are meaningless while `count` is 0. */
  readonly least: number;
  readonly greatest: number;
  /** Set only by a histogram. */
  readonly sumOfSquares?: number;
  /** Set only by a histogram: index and count of each bucket that is not empty, alternating. */
  readonly buckets?: readonly number[];
}

/** Count, sum, minimum and maximum of recorded values (AvgMinMaxCounter). */
export class Summary {
  count = 0;
  sum = 0;
  #least = Infinity;
  #greatest = -Infinity;

  /** @param value Ignored if negative, as in Apache. That can happen when the clock is set back. */
  record(value: number, times = 1): void {
    if (!(value >= 0)) return;
    this.count += times;
    this.sum += value * times;
    if (value < this.#least) this.#least = value;
    if (value > this.#greatest) this.#greatest = value;
  }

  /** @returns The recorded values, for another process to merge with {@link add}. */
  exportValues(): SummaryShare {
    return { count: this.count, sum: this.sum, least: this.#least, greatest: this.#greatest };
  }

  /** Adds the values that another process has recorded. */
  add({ count, sum, least, greatest }: SummaryShare): void {
    if (count === 0) return;
    this.count += count;
    this.sum += sum;
    this.#least = Math.min(this.#least, least);
    this.#greatest = Math.max(this.#greatest, greatest);
  }

  /** Mean, rounded to 4 decimals; 0 before the first value. */
  get average(): number {
    return this.count === 0 ? 0 : Math.round(this.sum / this.count * 10_000) / 10_000;
  }

  /** Smallest value, rounded down to a whole number; 0 before the first value. */
  get minimum(): number {
    return this.count === 0 ? 0 : Math.floor(this.#least);
  }

  /**
   * Greatest value, rounded up to a whole number, so that the mean never exceeds it; 0 before the first
   * value.
   */
  get maximum(): number {
    return this.count === 0 ? 0 : Math.ceil(this.#greatest);
  }

  reset(): void {
    this.count = 0;
    this.sum = 0;
    this.#least = Infinity;
    this.#greatest = -Infinity;
  }
}

/**
 * Below this, each whole number has its own bucket. Above it, each power of two has 32 buckets, so that a
 * bucket is 3 % wide.
 */
const exactEnd = 64;
const bucketsPerDoubling = 32;
const valueMax = 0x7fffffff;
const bucketCount = exactEnd + 25 * bucketsPerDoubling;

/**
 * A {@link Summary} with quantiles. They are rounded to whole numbers below 64, and up to 3 % too high above.
 * They cover all values, or only the recent ones if {@link beginPeriod} is called. Count, sum, least and
 * greatest always cover all.
 */
export class Histogram extends Summary {
  readonly #buckets: Float64Array = new Float64Array(bucketCount);
  #sumOfSquares = 0;
  /**
   * For each recent call of {@link beginPeriod}, oldest first: what was recorded before it, as in
   * {@link SummaryShare.buckets}.
   */
  #periods: (readonly number[])[] = [];

  override record(value: number, times = 1): void {
    if (!(value >= 0)) return;
    super.record(value, times);
    this.#sumOfSquares += value * value * times;
    this.#buckets[findBucket(value)] += times;
  }

  override exportValues(): SummaryShare {
    const buckets = listFilledBuckets(this.#buckets);
    return { ...super.exportValues(), sumOfSquares: this.#sumOfSquares, buckets };
  }

  override add(share: SummaryShare): void {
    super.add(share);
    const { buckets = [], sumOfSquares = 0 } = share;
    this.#sumOfSquares += sumOfSquares;
    addTo(this.#buckets, buckets, 1);
  }

  /** Begins a new period. @param periodsKept Number of ended periods that still count for quantiles. */
  beginPeriod(periodsKept: number): void {
    if (this.count === 0) return;
    const newest = this.#buckets.slice();
    for (const period of this.#periods) addTo(newest, period, -1);
    this.#periods.push(listFilledBuckets(newest));
    if (this.#periods.length > periodsKept) addTo(this.#buckets, this.#periods.shift()!, -1);
  }

  /** Number of values that the quantiles are computed from. */
  get recentCount(): number {
    return this.#buckets.reduce((sum, count) => sum + count, 0);
  }

  /** Standard deviation; 0 before the first value. */
  get deviation(): number {
    if (this.count === 0) return 0;
    const mean = this.sum / this.count;
    return Math.sqrt(Math.max(0, this.#sumOfSquares / this.count - mean * mean));
  }

  /**
   * @param fraction Such as 0.99.
   * @returns A whole number that is not exceeded by this fraction of the values; 0 if there are none.
   */
  quantile(fraction: number): number {
    // 99.9 / 100 * 1000 is a little more than 999. That rounding error must not raise the rank.
    const rank = Math.max(1, Math.ceil(fraction * this.recentCount * (1 - 1e-14)));
    let seen = 0;
    for (let bucket = 0; bucket < bucketCount; bucket++) {
      seen += this.#buckets[bucket];
      if (seen >= rank) return Math.min(computeBucketUpperBound(bucket), this.maximum);
    }
    return 0;
  }

  /**
   * Counts the values in ranges.
   *
   * @param edges Lower ends of the ranges, in rising order. A value at an edge counts in the range below it.
   * @returns The number of values in each range. The last range has no upper end.
   */
  countValuesBetween(edges: readonly number[]): number[] {
    const result = edges.map(() => 0);
    for (const [bucket, count] of this.#buckets.entries()) {
      if (count === 0) continue;
      const value = computeBucketUpperBound(bucket);
      let place = edges.length - 1;
      while (place > 0 && value <= edges[place]) place--;
      result[place] += count;
    }
    return result;
  }

  override reset(): void {
    super.reset();
    this.#sumOfSquares = 0;
    this.#buckets.fill(0);
    this.#periods = [];
  }
}

/** @returns Index and count of each bucket that is not empty, alternating. */
function listFilledBuckets(buckets: Float64Array): number[] {
  const filled: number[] = [];
  for (let bucket = 0; bucket < buckets.length; bucket++) {
    if (buckets[bucket] > 0) filled.push(bucket, buckets[bucket]);
  }
  return filled;
}

function addTo(buckets: Float64Array, filled: readonly number[], sign: 1 | -1): void {
  for (let at = 0; at + 1 < filled.length; at += 2) buckets[filled[at]] += sign * filled[at + 1];
}

function findBucket(value: number): number {
  // Rounds like Math.round(), but faster. This code runs for every request.
  const whole = value >= valueMax ? valueMax : (value + 0.5) | 0;
  if (whole < exactEnd) return whole;
  const shift = 26 - Math.clz32(whole);
  return exactEnd + (shift - 1) * bucketsPerDoubling + (whole >>> shift) - bucketsPerDoubling;
}

function computeBucketUpperBound(bucket: number): number {
  if (bucket < exactEnd) return bucket;
  const shift = Math.floor((bucket - exactEnd) / bucketsPerDoubling) + 1;
  const step = (bucket - exactEnd) % bucketsPerDoubling + bucketsPerDoubling;
  return (step + 1) * 2 ** shift - 1;
}
