/** Compares each variant of a run with the first, and decides whether the run needs more rounds. */
import {
  type Estimate,
  estimateFromPairs,
  estimateFromRuns,
  hasTrend,
  isDifferent,
  mayBeCatchingUp,
} from "./estimates.ts";
import { type RoundFigures, roundFigures } from "./figures.ts";
import type { Condition } from "./flags.ts";
import { nameLimitedFigure, pluralizeOperations } from "./goal.ts";
import { causesFsyncs, refreshRow } from "./load/operations.ts";
import { computePauseDoubt } from "./outage.ts";
import { appendVerb, getSubject, type Named } from "./report/names.ts";
import { formatRatio } from "./report/numbers.ts";
import { countStale, listRows, type SavedResult, type SavedRun } from "./saved_run.ts";
import { chooseSiteRequests, estimateSlowestSiteSeries } from "./site_comparison.ts";
import { computeSpread, meanOf, medianOf, splitEvenly, type Spread } from "./statistics.ts";

/** How variants are compared. */
export interface Method {
  /** The figure to compare. Under `--rate` it is the median latency, as all variants have the same rate. */
  readonly figure: "opsPerSecond" | "p50Ms" | "highestRate" | "pauseMs" | "goalMs" | "slowestSiteMs";
  /** For `goalMs`: the condition of the goal that limits this figure. */
  readonly condition?: Condition;
  /**
   * Source of the variants; a plain run is a "list" with one item. Runs from "files" were not interleaved.
   */
  readonly source: "list" | "against" | "files";
  /** The value of `--fail-if-slower`. */
  readonly slowerMax?: number;
  readonly hasRoundsFlag?: boolean;
}

/** How many rounds each variant runs. */
export interface Rounds {
  readonly count: number;
  /** True if the duration of the load is divided among the rounds. */
  readonly isDivided: boolean;
  /** True if {@link chooseNextStep} may add more rounds. */
  readonly mayGrow: boolean;
}

/** The measurements of one variant. `results` has one entry per round. */
export interface Side extends SavedRun, Named {
  /** Label in the table, such as `3`. */
  readonly label: string;
  /** The result of all rounds together. Tables, charts and sentences all show these figures. */
  readonly total: SavedResult;
  /** The warm-up rounds, which are excluded from `results` and `total`. */
  readonly warmUps?: readonly SavedResult[];
  /** How long the load ran before each round's measurement. Undefined for saved runs. */
  readonly warmUpsMs?: readonly number[];
  /** The error that ended this variant's rounds. */
  readonly failure?: string;
}

/** @returns The stale cache entries in all rounds, also those of the warm-up; null if none was compared. */
export function countStaleEntries({ warmUps = [], results }: Side): number | null {
  return countStale([...warmUps, ...results]);
}

/** One figure of an operation, for the first variant (A) and another one (B). */
interface FigurePair {
  readonly a: number;
  readonly b: number;
  readonly bToA: number;
  /** Median and spread of the figure over the rounds of A (`one`) and of B (`other`). */
  readonly one: Spread;
  readonly other: Spread;
  /** A divided by B, over all pairs of rounds. Only the `--json` output includes this ratio. */
  readonly ratio: Spread;
}

/** A figure is null if a side has no samples of it. */
type OperationComparison =
  & { readonly operation: string }
  & Record<"opsPerSecond" | "p50Ms" | "p99Ms", FigurePair | null>;

/** The ratio of one figure: B divided by A. */
interface FigureEstimate extends Estimate {
  readonly figure: Method["figure"];
  /** An operation, or `all`. */
  readonly operation: string;
}

/** The estimate that is quoted in the conclusion of the report. */
export interface Verdict extends FigureEstimate {
  /**
   * Estimates for all requests and then, with `--rate` or saved runs, for each operation's median latency.
   */
  readonly estimates: readonly FigureEstimate[];
  /** True if the confidence interval of the ratio does not contain 1. */
  readonly isDifferent: boolean;
  /** B's slowdown as a fraction (0.2 is 20 % slower); negative if B is faster. */
  readonly slower: number;
  readonly text: string;
}

export interface Comparison {
  readonly comparison: readonly OperationComparison[];
  readonly verdict: Verdict;
}

/** Servers that the bench starts are cold again in its next run. */
export function adviseOnWarmUp(sides: readonly Side[]): string {
  return sides.some(({ parameters }) => parameters.ensemble !== undefined)
    ? "Measure again with a longer --warmup."
    : "Measure again when the servers are warm, or with a longer --warmup.";
}

/** A confidence interval is not printed if its bounds differ by more than this factor. */
const usefulRangeMax = 100;

/** Under `--rate`, earlier releases counted up to this much of the bench's own timer delay as latency. */
const oldTimerMs = 1;

/** True if the figure has one value for a round, and none for its operations or over time. */
function isRoundFigure(name: string): name is keyof RoundFigures {
  return roundFigures.some((figure) => figure.name === name);
}

/** @returns 0 if the result has no samples of the figure. */
export function readFigure(result: SavedResult, name: Method["figure"] | "p99Ms", operation = "all"): number {
  if (isRoundFigure(name)) return result[name] ?? 0;
  const row = operation === "all"
    ? result.all
    : listRows(result).find((each) => each.operation === operation);
  return row?.[name] ?? 0;
}

/** @returns Each later variant's comparison with the first variant; null if either lacks the figure. */
export function compare(sides: readonly Side[], method: Method): (Comparison | null)[] {
  return sides.slice(1).map((other) => comparePair([sides[0], other], method, sides));
}

/** @returns The figure of B divided by that of A, for each round in which both have it. */
function findRatios(
  rounds: readonly (readonly SavedResult[])[],
  figure: Method["figure"],
  operation: string,
) {
  const [a, b] = rounds.map((results) => results.map((each) => readFigure(each, figure, operation)));
  return b.flatMap((value, at) => value && a[at] ? value / a[at] : []);
}

function comparePair(
  sides: readonly Side[],
  { figure, source, condition }: Method,
  allSides: readonly Side[],
): Comparison | null {
  const tookTurns = source !== "files";
  const worked = (result?: SavedResult) => result !== undefined && readFigure(result, figure) > 0;
  const isPair = (round: number) =>
    sides.every(({ results }) => worked(results[round]) && !results[round].stopped);
  const [a, b] = sides.map(({ results }) =>
    results.filter((result, round) => tookTurns ? isPair(round) : worked(result))
  );
  if (a.length === 0 || b.length === 0) return null;
  const read = (operation: string, name: Parameters<typeof readFigure>[1]) => {
    const [totals, one, other] = [sides.map(({ total }) => total), a, b].map((results) =>
      results.map((result) => readFigure(result, name, operation))
    );
    if ([totals, one, other].flat().includes(0)) return null;
    const ratios = tookTurns ? one.map((value, at) => value / other[at]) : [medianOf(one) / medianOf(other)];
    const spreads = { one: computeSpread(one), other: computeSpread(other), ratio: computeSpread(ratios) };
    return { ratios, figure: { a: totals[0], b: totals[1], bToA: totals[1] / totals[0], ...spreads } };
  };
  const names = Object.keys(sides[0].parameters.mix);
  const refreshes = sides.every(({ total }) => total.refreshes?.count) ? [refreshRow] : [];
  const comparison = [...names, ...names.length > 1 ? ["all"] : [], ...refreshes].map((operation) => ({
    operation,
    opsPerSecond: read(operation, "opsPerSecond")?.figure ?? null,
    p50Ms: read(operation, "p50Ms")?.figure ?? null,
    p99Ms: read(operation, "p99Ms")?.figure ?? null,
  }));

  // Saved runs, and `--against` runs with a single round, are compared segment by segment.
  const hasParts = !tookTurns || (a.length === 1 && source === "against" && figure !== "highestRate");
  const { mix, rate } = sides[0].parameters;
  // Saved runs are also compared by operation: one may be clearly slower while the total rate is uncertain.
  const rows = [...names.toSorted((one, other) => mix[other] - mix[one]), ...refreshes];
  const operations = rows.length > 1 && (figure === "p50Ms" || (figure === "opsPerSecond" && !tookTurns))
    ? rows
    : [];
  const wanted = [
    { figure, operation: "all" },
    ...operations.map((operation) => ({ figure: "p50Ms" as const, operation })),
  ];
  const judgedCount = figure === "p50Ms" ? operations.length || 1 : wanted.length;
  const count = (allSides.length - 1) * judgedCount;
  const roundMs = meanOf([...a, ...b].map(({ measuredMs }) => measuredMs));
  const estimates = wanted.flatMap(({ figure, operation }): FigureEstimate[] => {
    const values = read(operation, figure);
    if (values === null) return [];
    const isLatency = figure === "p50Ms";
    const { a: before, b: after, bToA: ratio } = values.figure;
    const series = [a, b].map((side) => side.flatMap((result) => readSeries(result, figure, operation)));
    const { low, high, ...rest } = hasParts
      ? estimateFromRuns(ratio, series, {
        unfairness: computeCpuBias(a, b),
        middleOf: isDurationFigure(figure) ? medianOf : meanOf,
        count,
        runMs: roundMs * a.length,
      })
      : estimateFromPairs(values.ratios.map((aToB) => 1 / aToB), {
        warmUps: findRatios(sides.map(({ warmUps = [] }) => warmUps), figure, operation),
        all: allSides.slice(1).map(({ results }) =>
          findRatios([allSides[0].results, results], figure, operation)
        ),
        count,
        roundMs,
      });
    const sureShare = ([result]: SavedResult[], ms: number) =>
      !isLatency || rate === null || result.excludesTimer ? 1 : Math.max(0.01, 1 - oldTimerMs / ms);
    const pauseDoubt = (rounds: SavedResult[]) => figure === "pauseMs" ? computePauseDoubt(rounds) : 1;
    // The ratio of the totals differs slightly from the mean ratio of the rounds, so the bounds must cover
    // it.
    const bounds = {
      low: Math.min(low, ratio) * sureShare(b, after) / pauseDoubt(a),
      high: Math.max(high, ratio) / sureShare(a, before) * pauseDoubt(b),
    };
    return [{ ...rest, ratio, ...bounds, figure, operation }];
  });
  if (estimates.length === 0) return null;
  const shown = chooseHeadlineEstimate(selectDecisiveEstimates(estimates));
  const requests = pluralizeOperations(shown.operation === "all" ? names : [shown.operation]);
  const describe = isDifferent(shown) ? describeDifference : describeTie;
  const siteRequests = chooseSiteRequests(sides[0].parameters).plural;
  const basis = {
    opsPerSecond: "",
    p50Ms: `the median latency of ${requests}`,
    highestRate: "the highest rate",
    pauseMs: "the slowest request",
    goalMs: condition ? `the ${nameLimitedFigure(condition)}` : "",
    slowestSiteMs: `the median latency of ${siteRequests} in the slowest site`,
  }[shown.figure];
  const text = describe(shown, sides, { requests, basis });
  const slower = toSlowdown(shown.ratio, shown.figure);
  return { comparison, verdict: { ...shown, isDifferent: isDifferent(shown), slower, text, estimates } };
}

/**
 * Chooses the estimates that decide a verdict. The first one that it returns is the main one.
 *
 * - The median of all requests is that of the most frequent operation, and hides slow writes among reads.
 *   So it does not count if each operation has its own.
 * - If a trend leaves the main estimate open, the others are not final either.
 * - In a closed loop, a faster server gets more requests, which may then take longer. So a latency does not
 *   count if the rate has certainly changed the other way.
 * - Faster writes also leave more connections to wait for reads. So in a closed loop the latency of a read
 *   does not count if that of the writes has changed the other way.
 */
function selectDecisiveEstimates(estimates: readonly FigureEstimate[]): FigureEstimate[] {
  const [main, ...others] = estimates.slice(estimates[0].figure === "p50Ms" && estimates.length > 1 ? 1 : 0);
  if (hasTrend(main) && !isDifferent(main)) return [main];
  if (main.figure !== "opsPerSecond") return [main, ...others];
  const write = others.find(({ operation }) => causesFsyncs(operation));
  const isSideEffect = ({ operation, ratio }: FigureEstimate) => {
    const slower = Math.sign(ratio - 1);
    return (isDifferent(main) && slower * Math.log(main.ratio) > 0) ||
      (!causesFsyncs(operation) && slower * Math.log(write?.ratio ?? 1) < -main.allowance);
  };
  return [main, ...others.filter((each) => !isSideEffect(each))];
}

/** The requests that a verdict is about, and its figure in words; "" for the rate. */
interface Wording {
  readonly requests: string;
  readonly basis: string;
}

/** Describes a difference. The variant with the larger figure is named first, so the ratio exceeds 1. */
function describeDifference(
  { ratio, low, high, figure }: FigureEstimate,
  sides: readonly Side[],
  { requests, basis }: Wording,
) {
  const sorted = ratio > 1 ? sides.toReversed() : sides;
  const [more, less] = [sorted[0], getSubject(sorted[1])];
  const [factor, from, to] = ratio > 1 ? [ratio, low, high] : [1 / ratio, 1 / high, 1 / low];
  // A narrow interval needs a second decimal.
  const format = (value: number) => formatRatio(value, factor < 2 && to / from < 1.15 ? 1 : factor);
  const range = to / from > usefulRangeMax ? `at least ${format(from)}` : `${format(from)} to ${format(to)}`;
  const times = `${format(factor)} times (${range})`;
  switch (figure) {
    case "opsPerSecond":
      return `${appendVerb(more, "do", "does")} ${times} as many ${requests} as ${less}.`;
    case "highestRate":
      return `${appendVerb(more, "meet")} the goal at ${times} the rate of ${less}.`;
    case "pauseMs":
      return `With ${sorted[0].name}, the slowest request takes ${times} as long as with ${sorted[1].name}.`;
    default:
      return `${appendVerb(more, "are", "is")} ${times} slower than ${less}, by ${basis}.`;
  }
}

function describeTie(
  estimate: FigureEstimate,
  sides: readonly Side[],
  { basis }: Wording,
): string {
  const [a, b] = sides.map(getSubject);
  const { low, high, figure, trend } = estimate;
  if (hasTrend(estimate)) {
    const [cold, other] = (trend.slope > 0) === isDurationFigure(figure) ? [a, b] : [b, a];
    return `No verdict: ${cold} kept gaining on ${other} during the run, as a cold server does. ` +
      adviseOnWarmUp(sides);
  }
  if (high === Infinity) return `One round cannot tell ${b} from ${a}.`;
  const [slower, faster] = isDurationFigure(figure) ? [high, 1 / low] : [1 / low, high];
  const range = `${formatRatio(slower)} times slower and ${formatRatio(faster)} times faster`;
  const between = high / low > usefulRangeMax ? "" : `: between ${range}`;
  return `The bench cannot tell ${b} from ${a}${basis && ` by ${basis}`}${between}.`;
}

/** @returns The rate or the median latency over time; nothing for most figures of a whole round. */
function readSeries(result: SavedResult, figure: Method["figure"], operation = "all"): number[] {
  if (figure === "slowestSiteMs") return estimateSlowestSiteSeries(result);
  if (figure !== "p50Ms") return isRoundFigure(figure) ? [] : result.ratesPerSecond;
  if (operation === "all") return result.timeline?.p50Ms.filter((ms) => ms !== null) ?? [];
  return result.operations.find((each) => each.operation === operation)?.mediansMs ?? [];
}

/** @returns The lower and upper bound of B's slowdown. */
function computeSlowdownBounds({ low, high, figure }: FigureEstimate): number[] {
  return (isDurationFigure(figure) ? [low, high] : [high, low]).map((ratio) => toSlowdown(ratio, figure));
}

/**
 * @returns A certain difference of the rate. Else the latency that proves the largest slowdown, else the
 *   largest speed-up. Without a certain difference: the rate, or the latency that is closest to one.
 */
function chooseHeadlineEstimate(estimates: readonly FigureEstimate[]): FigureEstimate {
  const [main] = estimates;
  if (main.figure !== "p50Ms" && (isDifferent(main) || !estimates.some(isDifferent))) return main;
  const latencies = estimates.filter(({ figure }) => figure === "p50Ms");
  const slowest = latencies.reduce((one, other) => other.low > one.low ? other : one);
  const fastest = latencies.reduce((one, other) => other.high < one.high ? other : one);
  return slowest.low > 1 || slowest.low * fastest.high >= 1 ? slowest : fastest;
}

/**
 * @returns If other work on the machine limited a side: the ratio of the CPU that was left to each side.
 *   Else 1.
 */
function computeCpuBias(...sides: (readonly SavedResult[])[]): number {
  if (!sides.flat().some(({ cpu }) => cpu?.othersWereLimit)) return 1;
  // Runs saved by earlier releases have no CPU figures.
  const left = ({ cpu }: SavedResult) => cpu ? Math.max(0.05, 1 - cpu.others / cpu.cores) : 1;
  const [one, other] = sides.map((side) => medianOf(side.map(left)));
  return one / other;
}

/** @returns True if a lower value of the figure is better. */
function isDurationFigure(figure: Method["figure"]): boolean {
  return figure.endsWith("Ms");
}

function toSlowdown(ratio: number, figure: Method["figure"]): number {
  return isDurationFigure(figure) ? ratio - 1 : 1 - ratio;
}

/** @returns Whether B is slower than A by more than `share`; null if the interval is too wide to tell. */
export function isSlowerBy({ estimates }: Verdict, share: number): boolean | null {
  const judged = selectDecisiveEstimates(estimates);
  if (judged.some((each) => computeSlowdownBounds(each)[0] > share)) return true;
  // A rare operation has a wide confidence interval, which alone must not prevent a PASS.
  const slowdowns = [
    computeSlowdownBounds(judged[0])[1],
    ...judged.map(({ ratio, figure }) => toSlowdown(ratio, figure)),
  ];
  return slowdowns.some((slowdown) => slowdown > share) ? null : false;
}

/**
 * @returns True if the noise is small, and B is so near the limit that no longer run can tell on which side
 *   it is.
 */
export function isTooCloseToLimit({ ratio, low, high, allowance, figure }: Verdict, share: number): boolean {
  const limit = isDurationFigure(figure) ? 1 + share : 1 - share;
  return Math.abs(Math.log(ratio / limit)) < allowance && Math.log(high / low) < 4 * allowance;
}

/** @returns True if more rounds would not improve the verdict. */
function isSettled(verdict: Verdict, slowerMax?: number): boolean {
  const { ratio, low, high } = verdict.isDifferent ? verdict : selectDecisiveEstimates(verdict.estimates)[0];
  // The interval is within 12 % of the ratio, or is narrow compared with a large difference.
  const isPrecise = Math.log(high / low) / 2 <= Math.max(0.12, Math.abs(Math.log(ratio)) / 4);
  return isPrecise && !mayBeCatchingUp(verdict) &&
    (slowerMax === undefined || isSlowerBy(verdict, slowerMax) !== null ||
      isTooCloseToLimit(verdict, slowerMax));
}

/** @returns A variant's speed in each third of its run; empty if the figure has no time series. */
function measureSpeedByThirds({ total }: Side, figure: Method["figure"]): number[] {
  return splitEvenly(readSeries(total, figure), 3).map((part) =>
    isDurationFigure(figure) ? 1 / medianOf(part) : meanOf(part)
  );
}

/** @returns True if a variant kept getting faster until the end of its run, as a fresh JVM does. */
export function isSpeedingUp(side: Side, figure: Method["figure"]): boolean {
  const [first, second, third] = measureSpeedByThirds(side, figure);
  return second > 1.05 * first && third > 1.05 * second;
}

/**
 * Decides after a round of all variants how a run goes on, if the user has not set the number of rounds.
 *
 * @returns "warm up" to measure on, and to leave the oldest round of each variant out of the figures.
 */
export function chooseNextStep(
  sides: readonly Side[],
  method: Method,
  roundsMin: number,
): "measure" | "warm up" | "end" {
  const { figure, slowerMax } = method;
  const done = sides[0].results.length;
  const hasFailed = sides.some(({ total }) => total.all.failed > 0 || total.problem !== null);
  const wasCold = ([first, , third]: number[]) => third > 1.1 * first;
  // Three rounds are too few to test for a trend, but enough to detect a sharp speed-up.
  if (done === 3 && !hasFailed && sides.some((side) => wasCold(measureSpeedByThirds(side, figure)))) {
    return "warm up";
  }
  if (done < roundsMin) return "measure";
  // More rounds cannot turn a failed request into a PASS.
  if (slowerMax !== undefined && hasFailed) return "end";
  const verdicts = compare(sides, method).flatMap((found) => found?.verdict ?? []);
  if (verdicts.every((verdict) => isSettled(verdict, slowerMax))) return "end";
  // Discard at most half of the rounds as warm-up: fewer remaining rounds would not reveal a slow trend.
  return verdicts.some(hasTrend) && done > (sides[0].warmUps?.length ?? 0) ? "warm up" : "measure";
}
