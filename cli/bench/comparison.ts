/** Compares each variant of a run with the first, and decides whether the run needs more rounds. */
import { nameRequests } from "./goal.ts";
import { withVerb } from "./report/names.ts";
import { ratioText } from "./report/numbers.ts";
import type { SavedResult, SavedRun } from "./saved_run.ts";
import {
  type Estimate,
  estimateOfPairs,
  estimateOfRuns,
  meanOf,
  medianOf,
  partsOf,
  type Spread,
  spreadOf,
} from "./statistics.ts";

/** How variants are compared. */
export interface Method {
  /** What a round measures. Under `--rate` all variants have the same rate, so it is the median latency. */
  readonly figure: "opsPerSecond" | "p50Ms" | "highestRate" | "pauseMs";
  /** Where the variants come from. Those from files did not take turns. A plain run is a list of one. */
  readonly source: "list" | "against" | "files";
  /** The value of `--fail-if-slower`. */
  readonly slowerMax?: number;
}

/** The rounds that each variant gets. */
export interface Rounds {
  readonly count: number;
  /** True if they share the duration of the load. */
  readonly isDivided: boolean;
  /** True if {@link chooseNextStep} may add more. */
  readonly mayGrow: boolean;
}

/** What a variant has measured. Its `results` are its rounds. */
export interface Side extends SavedRun {
  readonly name: string;
  /** Of all rounds together. Tables, charts and sentences all show these figures. */
  readonly total: SavedResult;
  /** True if an error ended its rounds. */
  readonly hasFailed?: boolean;
}

/** One figure of an operation, for the first variant (A) and another one (B). */
export interface Figure {
  readonly a: number;
  readonly b: number;
  readonly bToA: number;
  /** The rounds of A and of B. */
  readonly one: Spread;
  readonly other: Spread;
  /** A divided by B, for each pair of rounds. Only `--json` has it, for scripts that read it. */
  readonly ratio: Spread;
}

/** A figure is null if a side has no samples of it. */
type OperationComparison =
  & { readonly operation: string }
  & Record<"opsPerSecond" | "p50Ms" | "p99Ms", Figure | null>;
type OperationEstimate = Estimate & { readonly operation: string };

/** The ratio is B divided by A. */
export interface Verdict extends Estimate {
  readonly figure: Method["figure"];
  /** `all`, or the one operation that a `--rate` shows to have changed more than all together. */
  readonly operation: string;
  /** Of all requests and then, with `--rate`, of each operation. */
  readonly estimates: readonly OperationEstimate[];
  /** True if the interval does not contain 1. */
  readonly isDifferent: boolean;
  /** How much slower B is, such as 0.2; negative if it is faster. */
  readonly slower: number;
  readonly text: string;
}

export interface Comparison {
  readonly comparison: readonly OperationComparison[];
  readonly verdict: Verdict;
}

/** Under `--rate`, the latencies of earlier releases included up to this much of the bench's own timer. */
const oldTimerMs = 1;

/** @returns 0 if the result has no samples of the figure. */
export function readFigure(result: SavedResult, name: Method["figure"] | "p99Ms", operation = "all"): number {
  if (name === "highestRate" || name === "pauseMs") return result[name] ?? 0;
  const { all, operations } = result;
  return (operation === "all" ? all : operations.find((each) => each.operation === operation))?.[name] ?? 0;
}

/** @returns For each side after the first: its comparison with the first; null if one lacks the figure. */
export function compare([first, ...others]: readonly Side[], method: Method): (Comparison | null)[] {
  const [base, ...rest] = [first, ...others].map(({ results }) =>
    results.map((each) => readFigure(each, method.figure))
  );
  const allRatios = rest.map((values) =>
    values.flatMap((value, at) => value && base[at] ? value / base[at] : [])
  );
  return others.map((other) => comparePair([first, other], method, allRatios));
}

function comparePair(
  sides: readonly Side[],
  { figure, source }: Method,
  allRatios: readonly number[][],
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
    const spreads = { one: spreadOf(one), other: spreadOf(other), ratio: spreadOf(ratios) };
    return { ratios, figure: { a: totals[0], b: totals[1], bToA: totals[1] / totals[0], ...spreads } };
  };
  const names = Object.keys(sides[0].parameters.mix);
  const comparison = (names.length > 1 ? [...names, "all"] : names).map((operation) => ({
    operation,
    opsPerSecond: read(operation, "opsPerSecond")?.figure ?? null,
    p50Ms: read(operation, "p50Ms")?.figure ?? null,
    p99Ms: read(operation, "p99Ms")?.figure ?? null,
  }));

  const isLatency = figure === "p50Ms";
  // Two runs that are too short for turns can still be compared by their parts.
  const hasParts = !tookTurns || (a.length === 1 && source === "against" && figure !== "highestRate");
  const estimates = ["all", ...isLatency && names.length > 1 ? names : []].flatMap((operation) => {
    const values = read(operation, figure);
    if (values === null) return [];
    const { a: before, b: after, bToA: ratio } = values.figure;
    const series = [a, b].map((side) => side.flatMap((result) => readSeries(result, figure, operation)));
    const { low, high, allowance } = hasParts
      ? estimateOfRuns(ratio, series, findUnfairness(a, b), isLatency ? medianOf : meanOf)
      : estimateOfPairs(values.ratios.map((aToB) => 1 / aToB), allRatios);
    const sureShare = ([result]: SavedResult[], ms: number) =>
      !isLatency || result.excludesTimer ? 1 : Math.max(0.01, 1 - oldTimerMs / ms);
    // The ratio of the totals is not quite the mean ratio of the rounds.
    const bounds = {
      low: Math.min(low, ratio) * sureShare(b, after),
      high: Math.max(high, ratio) / sureShare(a, before),
    };
    return { ratio, ...bounds, allowance, operation };
  });
  if (estimates.length === 0) return null;
  const shown = findMostTelling(estimates);
  const isDifferent = shown.low > 1 || shown.high < 1;
  const requests = nameRequests(shown.operation === "all" ? names : [shown.operation]);
  const pair = sides.map(({ name }) => name);
  const text = isDifferent
    ? describeDifference(shown, pair, figure, requests)
    : describeTie(shown, pair, figure);
  const slower = slowerAt(shown.ratio, figure);
  return { comparison, verdict: { ...shown, figure, isDifferent, slower, text, estimates } };
}

/** The side with the larger figure is the subject, so that the ratio is above 1. */
function describeDifference(
  { ratio, low, high }: Estimate,
  [a, b]: string[],
  figure: Method["figure"],
  requests: string,
) {
  const [more, less] = ratio > 1 ? [b, a] : [a, b];
  const [factor, from, to] = ratio > 1 ? [ratio, low, high] : [1 / ratio, 1 / high, 1 / low];
  // A narrow interval needs a second decimal.
  const format = (value: number) => ratioText(value, factor < 2 && to / from < 1.15 ? 1 : factor);
  const times = `${format(factor)} times (${format(from)} to ${format(to)})`;
  return {
    opsPerSecond: `${withVerb(more, "do", "does")} ${times} as many ${requests} as ${less}.`,
    p50Ms: `${
      withVerb(more, "are", "is")
    } ${times} slower than ${less}, by the median latency of ${requests}.`,
    highestRate: `${withVerb(more, "meet")} the goal at ${times} the rate of ${less}.`,
    pauseMs: `${withVerb(more, "pause")} ${times} as long as ${less}.`,
  }[figure];
}

function describeTie({ low, high }: Estimate, [a, b]: string[], figure: Method["figure"]): string {
  if (high === Infinity) return `One round cannot tell ${b} from ${a}.`;
  const [slower, faster] = isTime(figure) ? [high, 1 / low] : [1 / low, high];
  const range = `${ratioText(slower)} times slower and ${ratioText(faster)} times faster`;
  return `The bench cannot tell ${b} from ${a}: between ${range}.`;
}

/** @returns The rate or the median latency over time. */
function readSeries(result: SavedResult, figure: Method["figure"], operation = "all"): number[] {
  if (figure !== "p50Ms") return result.ratesPerSecond;
  if (operation === "all") return result.timeline?.p50Ms.filter((ms) => ms !== null) ?? [];
  return result.operations.find((each) => each.operation === operation)?.mediansMs ?? [];
}

/**
 * The median of all requests is that of the most frequent operation, and would hide slow writes among reads.
 *
 * @returns The estimate that proves the largest slowdown, else the largest speed-up, else the first.
 */
function findMostTelling(estimates: readonly OperationEstimate[]): OperationEstimate {
  const slowest = estimates.reduce((one, other) => other.low > one.low ? other : one);
  const fastest = estimates.reduce((one, other) => other.high < one.high ? other : one);
  return slowest.low > 1 ? slowest : fastest.high < 1 ? fastest : estimates[0];
}

/**
 * @returns If other work on the machine limited a side: the ratio of the CPU that was left to each side.
 *   Else 1.
 */
function findUnfairness(...sides: (readonly SavedResult[])[]): number {
  if (!sides.flat().some(({ cpu }) => cpu?.othersWereLimit)) return 1;
  // Earlier releases did not save it.
  const left = ({ cpu }: SavedResult) => cpu ? Math.max(0.05, 1 - cpu.others / cpu.cores) : 1;
  const [one, other] = sides.map((side) => medianOf(side.map(left)));
  return one / other;
}

/** @returns True if less of the figure is better. */
function isTime(figure: Method["figure"]): boolean {
  return figure.endsWith("Ms");
}

function slowerAt(ratio: number, figure: Method["figure"]): number {
  return isTime(figure) ? ratio - 1 : 1 - ratio;
}

/** @returns Whether B is slower by more than this share; null if the interval allows both answers. */
export function isSlowerBy({ estimates, figure }: Verdict, share: number): boolean | null {
  const isBeyond = (ratio: number) => slowerAt(ratio, figure) > share;
  if (estimates.some(({ low, high }) => isBeyond(low) && isBeyond(high))) return true;
  // A rare operation has a wide interval. That alone must not prevent a PASS.
  const [{ low, high }] = estimates;
  return [low, high, ...estimates.map(({ ratio }) => ratio)].some(isBeyond) ? null : false;
}

/**
 * @returns True if the noise is small, and B is so near the limit that no longer run can tell on which side
 *   it is.
 */
export function isAtLimit({ ratio, low, high, allowance, figure }: Verdict, share: number): boolean {
  const limit = isTime(figure) ? 1 + share : 1 - share;
  return Math.abs(Math.log(ratio / limit)) < allowance && Math.log(high / low) < 4 * allowance;
}

/** @returns True if more rounds would add nothing to the answer. */
function isSettled(verdict: Verdict, slowerMax?: number): boolean {
  const { ratio, low, high } = verdict;
  // The interval is within 12 % of the ratio, or is narrow compared with a large difference.
  const isPrecise = Math.log(high / low) / 2 <= Math.max(0.12, Math.abs(Math.log(ratio)) / 4);
  return isPrecise &&
    (slowerMax === undefined || isSlowerBy(verdict, slowerMax) !== null || isAtLimit(verdict, slowerMax));
}

/** @returns The speed of a side in each third of its time; none if the figure has no course over time. */
function measureThirds({ total }: Side, figure: Method["figure"]): number[] {
  if (figure === "highestRate" || figure === "pauseMs") return [];
  return partsOf(readSeries(total, figure), 3).map((part) =>
    isTime(figure) ? 1 / medianOf(part) : meanOf(part)
  );
}

/** @returns True if a side got faster up to its end, as a fresh JVM does. */
export function isSpeedingUp(side: Side, figure: Method["figure"]): boolean {
  const [first, second, third] = measureThirds(side, figure);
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
  // The warm-up is over for good when a fourth round joins the three.
  if (done === 3 && !hasFailed && sides.some((side) => wasCold(measureThirds(side, figure)))) {
    return "warm up";
  }
  if (done < roundsMin) return "measure";
  // More rounds cannot turn a failed request into a PASS.
  if (slowerMax !== undefined && hasFailed) return "end";
  return compare(sides, method).every((found) => found === null || isSettled(found.verdict, slowerMax))
    ? "end"
    : "measure";
}
