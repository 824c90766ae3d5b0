/** Summary statistics for measurements. */

/** The median and spread of several measurements. */
export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/** @throws {RangeError} If there are no measurements. */
export function computeSpread(measurements: readonly number[]): Spread {
  if (measurements.length === 0) throw new RangeError("A spread needs at least one measurement");
  return { median: medianOf(measurements), min: Math.min(...measurements), max: Math.max(...measurements) };
}

/** @returns The value in the middle, or the mean of the two in the middle; NaN without values. */
export function medianOf(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

export function meanOf(values: readonly number[]): number {
  return sumOf(values) / values.length;
}

/**
 * The mean for figures that are compared by their ratio: the ratio of two such means is the mean of the
 * ratios.
 */
export function geometricMeanOf(values: readonly number[]): number {
  return Math.exp(meanOf(values.map(Math.log)));
}

/** @returns The greatest value; 0 if there is none. Unlike `Math.max`, it handles a million values. */
export function maxOf(values: readonly number[]): number {
  return values.reduce((most, value) => Math.max(most, value), 0);
}

/** @returns The value rounded to three decimals, as in the JSON output. */
export function roundToThousandths(value: number): number {
  return Number(value.toFixed(3));
}

/** Cuts a list into at most `count` parts of nearly equal length. */
export function splitEvenly<T>(values: readonly T[], count: number): T[][] {
  const length = Math.min(count, values.length);
  const edge = (part: number) => Math.round(part * values.length / length);
  return Array.from({ length }, (_, part) => values.slice(edge(part), edge(part + 1)));
}

/**
 * @returns The order of the sides in a round, from 1 on. They take turns in going first, so that a drift
 *   favours none.
 */
export function orderForRound<T>(sides: readonly T[], round: number): readonly T[] {
  return round % 2 === 1 ? sides : sides.toReversed();
}
