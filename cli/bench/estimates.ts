/**
 * Says how certain a ratio of two measurements is.
 *
 * An interval covers three things: the noise, a fixed allowance, and a trend. A server that is still warming
 * up gives the ratio a trend, and the mean so far then says little about where the ratio will end.
 */
import { geometricMeanOf, meanOf, splitEvenly, sumOf } from "./statistics.ts";

/** A measured ratio and its confidence interval. */
export interface Estimate {
  readonly ratio: number;
  readonly low: number;
  readonly high: number;
  /** Extra width of the interval beyond noise, as a fraction. Longer runs do not reduce it. */
  readonly allowance: number;
  readonly trend: Trend;
}

/** A linear fit of the logarithm of a ratio over time. */
interface Trend {
  /** The change per second of measurement. */
  readonly slope: number;
  /**
   * The largest slope that is not a trend: noise explains it, or its total effect is within the allowance.
   */
  readonly margin: number;
}

/**
 * Two processes of the same program differ by a few percent, by their memory layout and compiled code. No
 * number of rounds averages that out, so each interval is wider by this share. Runs at different times differ
 * more.
 */
const pairedAllowance = 0.03;
const apartAllowance = 0.05;

/**
 * Significance level: the accepted probability that noise causes a wrong confidence interval or a false trend
 * in a run.
 */
const risk = 0.02;
/** How long a trend is assumed to continue. */
const trendSeconds = 120;
/** Longest assumed time constant of a cold server's warm-up, in seconds of measurement. */
const coldSeconds = 30;

export function isDifferent({ low, high }: Estimate): boolean {
  return low > 1 || high < 1;
}

export function hasTrend({ trend: { slope, margin } }: Pick<Estimate, "trend">): boolean {
  return Math.abs(slope) > margin;
}

/**
 * @returns True if the variants differ, but the gap may be closing because one of them is still warming up.
 */
export function mayBeCatchingUp(estimate: Estimate): boolean {
  const { ratio, trend: { slope, margin } } = estimate;
  const gap = Math.log(ratio);
  return isDifferent(estimate) && (margin - slope * Math.sign(gap)) * coldSeconds > Math.abs(gap);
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

/** @param fitted Number of parameters estimated from these values: the degrees of freedom that are lost. */
function computeDeviation(values: readonly number[], fitted = 1): number {
  const mean = meanOf(values);
  return Math.sqrt(sumOf(values.map((value) => (value - mean) ** 2)) / (values.length - fitted));
}

/** Fits a line by least squares. @param ratios A time series with one ratio every `stepMs`. */
function fitTrend(ratios: readonly number[], stepMs: number, allowance: number): Trend {
  const { length } = ratios;
  if (length < 3) return { slope: 0, margin: Infinity };
  const logs = ratios.map(Math.log);
  const times = logs.map((_, at) => (at - (length - 1) / 2) * stepMs / 1000);
  const squares = sumOf(times.map((time) => time ** 2));
  const slope = sumOf(logs.map((log, at) => log * times[at])) / squares;
  const noise = computeDeviation(logs.map((log, at) => log - slope * times[at]), 2);
  const margin = findStudentT(risk, length - 2) * noise / Math.sqrt(squares);
  return { slope, margin: Math.max(margin, allowance / (times.at(-1)! - times[0])) };
}

/**
 * Builds the confidence interval. If the ratio has a trend, the interval also covers its extrapolated value.
 */
function estimate(ratio: number, logNoise: number, allowance: number, trend: Trend, runMs: number): Estimate {
  const factor = Math.exp(logNoise + allowance);
  // The measured ratio applies to the middle of the run.
  const reach = hasTrend({ trend }) ? Math.exp(trend.slope * (runMs / 2000 + trendSeconds)) : 1;
  const [low, high] = [ratio * Math.min(1, reach) / factor, ratio * Math.max(1, reach) * factor];
  return { ratio, low, high, allowance, trend };
}

interface PairedRun {
  /** The ratios of the rounds that were left out as warm-up. */
  readonly warmUps: readonly number[];
  /**
   * Ratios of all variants. One may look steady by chance, so its noise is taken as at least half the mean.
   */
  readonly all: readonly (readonly number[])[];
  /** Number of estimates in the run. The error probability is divided among them. */
  readonly count: number;
  readonly roundMs: number;
}

/**
 * Estimates a ratio from those of pairs of rounds: a t interval of their logarithms. One pair tells nothing
 * about the noise, so its interval has no bounds.
 */
export function estimateFromPairs(
  ratios: readonly number[],
  { warmUps, all, count, roundMs }: PairedRun,
): Estimate {
  const { length } = ratios;
  const measureNoise = (some: readonly number[]) => computeDeviation(some.map(Math.log)) || 0;
  const noise = Math.max(measureNoise(ratios), meanOf(all.map(measureNoise)) / 2);
  const width = length < 2 ? Infinity : findStudentT(risk / count, length - 1) * noise / Math.sqrt(length);
  const estimateWithTrendOf = (some: readonly number[]) =>
    estimate(
      geometricMeanOf(ratios),
      width,
      pairedAllowance,
      fitTrend(some, roundMs, pairedAllowance),
      length * roundMs,
    );
  const own = estimateWithTrendOf(ratios);
  if (!mayBeCatchingUp(own)) return own;
  // Noise can hide the slow end of a warm-up, so fit the trend again with the steeper warm-up rounds.
  const whole = estimateWithTrendOf([...warmUps, ...ratios]);
  return hasTrend(whole) ? whole : own;
}

const partCount = 5;
/** Noise assumed for a run that is too short to be cut into parts, or has no figures over time. */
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
 * @param count Number of estimates in the comparison. They share the risk.
 */
export function estimateFromRuns(
  ratio: number,
  series: readonly (readonly number[])[],
  { unfairness, middleOf, count, runMs }: {
    unfairness: number;
    middleOf(values: readonly number[]): number;
    count: number;
    runMs: number;
  },
): Estimate {
  const [a, b] = series.map((values) => splitEvenly(values, partCount).map(middleOf));
  const noises = [a, b].map((parts) =>
    parts.length < partCount ? unknownNoise : computeDeviation(parts) / meanOf(parts)
  );
  const freedom = 2 * (partCount - 1);
  const deviations = 2.2 * findStudentT(risk / count, freedom) / findStudentT(risk, freedom);
  const width = deviations * Math.hypot(...noises) + Math.abs(Math.log(unfairness));
  const isComplete = [a, b].every((parts) => parts.length === partCount && !parts.includes(0));
  const ratios = isComplete ? b.map((part, at) => part / a[at]) : [];
  return estimate(ratio, width, apartAllowance, fitTrend(ratios, runMs / partCount, apartAllowance), runMs);
}
