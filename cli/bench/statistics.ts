/** Sums up several measurements, and says how certain a ratio of two is. */

/** The middle of several measurements, and how far they spread. */
export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/** @throws {RangeError} There are no measurements. */
export function spreadOf(measurements: readonly number[]): Spread {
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

/** @returns The greatest value, and 0 without any. Unlike `Math.max` it takes a million of them. */
export function maxOf(values: readonly number[]): number {
  return values.reduce((most, value) => Math.max(most, value), 0);
}

/** @returns The value with three decimals, as JSON has it. */
export function rounded(value: number): number {
  return Number(value.toFixed(3));
}

/** Cuts a list into at most `count` parts of nearly equal length. */
export function partsOf<T>(values: readonly T[], count: number): T[][] {
  const length = Math.min(count, values.length);
  const edge = (part: number) => Math.round(part * values.length / length);
  return Array.from({ length }, (_, part) => values.slice(edge(part), edge(part + 1)));
}

/**
 * @returns The order of the sides in a round, from 1 on. They take turns in going first, so that a drift
 *   favours none.
 */
export function inTurn<T>(sides: readonly T[], round: number): readonly T[] {
  return round % 2 === 1 ? sides : sides.toReversed();
}

function deviationOf(values: readonly number[]): number {
  const mean = meanOf(values);
  return Math.sqrt(sumOf(values.map((value) => (value - mean) ** 2)) / (values.length - 1));
}

/** A measured ratio, and the interval in which the true one lies. */
export interface Estimate {
  readonly ratio: number;
  readonly low: number;
  readonly high: number;
  /** The interval is wider by this share than the noise demands. Longer runs do not narrow that. */
  readonly allowance: number;
}

function estimate(ratio: number, logNoise: number, allowance: number): Estimate {
  const factor = Math.exp(logNoise + allowance);
  return { ratio, low: ratio / factor, high: ratio * factor, allowance };
}

/** @returns The value that Student's t exceeds, in either direction, with this probability. */
export function findStudentT(probability: number, freedom: number): number {
  // With t = √freedom · tan(angle), the density of the angle is a power of its cosine.
  const integrate = (angle: number, power = freedom - 1): number => {
    if (power < 2) return power === 0 ? angle : Math.sin(angle);
    return (Math.cos(angle) ** (power - 1) * Math.sin(angle) + (power - 1) * integrate(angle, power - 2)) /
      power;
  };
  const wanted = (1 - probability) * integrate(Math.PI / 2);
  let angle = 0;
  for (let step = Math.PI / 4; step > 1e-7; step /= 2) if (integrate(angle + step) < wanted) angle += step;
  return Math.sqrt(freedom) * Math.tan(angle);
}

/**
 * Two processes of the same program differ by a few percent, by their memory layout and compiled code. No
 * number of rounds averages that out, so each interval is wider by this share. Runs at different times differ
 * more.
 */
const pairedAllowance = 0.03;
const apartAllowance = 0.05;

/** The chance that noise alone puts any interval of a run beside the true ratio. */
const risk = 0.02;

/**
 * Estimates a ratio from those of pairs of rounds: a t interval of their logarithms. One pair tells nothing
 * about the noise, so its interval has no bounds.
 *
 * @param all The ratios of each comparison in the run. They share the risk. And among many, one may have
 *   steady ratios by luck, so each counts as at least half as noisy as their mean.
 */
export function estimateOfPairs(ratios: readonly number[], all: readonly (readonly number[])[]): Estimate {
  const { length } = ratios;
  const measureNoise = (some: readonly number[]) => deviationOf(some.map(Math.log)) || 0;
  const noise = Math.max(measureNoise(ratios), meanOf(all.map(measureNoise)) / 2);
  const width = length < 2
    ? Infinity
    : findStudentT(risk / all.length, length - 1) * noise / Math.sqrt(length);
  return estimate(geometricMeanOf(ratios), width, pairedAllowance);
}

const partCount = 5;
/** Assumed for a run that is too short to be cut into parts, or has no figures over time. */
const unknownNoise = 0.1;

/**
 * Estimates a ratio of two runs that did not take turns, from how much the fifths of each run differ.
 *
 * A machine's speed drifts, so two runs differ about as much as two of these fifths do. The usual standard
 * error, which shrinks with the number of samples, would call most equal servers different.
 *
 * @param series The figure over time, of each run.
 * @param unfairness A factor by which the machine is known to have favoured one run.
 * @param middleOf Gives the figure of a fifth.
 */
export function estimateOfRuns(
  ratio: number,
  series: readonly (readonly number[])[],
  unfairness: number,
  middleOf: (values: readonly number[]) => number,
): Estimate {
  const noises = series.map((values) => {
    const parts = partsOf(values, partCount).map(middleOf);
    return parts.length < partCount ? unknownNoise : deviationOf(parts) / meanOf(parts);
  });
  return estimate(
    ratio,
    2.2 * Math.hypot(...noises) + Math.abs(Math.log(unfairness)),
    apartAllowance,
  );
}
