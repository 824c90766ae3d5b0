/** Compares two ensembles or two saved runs under the same load: A is the base, and B is judged. */
import { requestsOf } from "./goal.ts";
import { ratioText } from "./report/numbers.ts";
import type { SavedResult, SavedRun } from "./saved_run.ts";
import {
  type Estimate,
  estimateOfPairs,
  estimateOfRuns,
  geometricMeanOf,
  meanOf,
  medianOf,
  type Spread,
  spreadOf,
} from "./statistics.ts";

/** One figure of an operation on both sides, over all rounds. */
export interface Figure {
  /** The geometric mean of the rounds of each side, and their ratio. Reports show these. */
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
export interface OperationComparison {
  readonly operation: string;
  readonly opsPerSecond: Figure | null;
  readonly p50Ms: Figure | null;
  readonly p99Ms: Figure | null;
}

type OperationEstimate = Estimate & { readonly operation: string };

/** The ratio is B divided by A. */
export interface Verdict extends Estimate {
  /** What is compared: the rate, or the median latency if `--rate` makes the rates equal. */
  readonly figure: "opsPerSecond" | "p50Ms";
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

/** What a side has measured, and on which servers. */
export type Side = Pick<SavedRun, "clusters" | "results">;

/** Under `--rate`, the latencies of earlier releases included up to this much of the bench's own timer. */
const oldTimerMs = 1;

/**
 * @param tookTurns True if round n of both sides ran one after the other, so that other work affected both
 *   alike.
 * @returns Null if a side has no round with a success.
 */
export function compare(
  sides: readonly Side[],
  { mix, rate }: Pick<SavedRun["parameters"], "mix" | "rate">,
  tookTurns: boolean,
): Comparison | null {
  const worked = (result?: SavedResult) => result !== undefined && result.all.count > 0;
  const isPair = (round: number) =>
    sides.every(({ results }) => worked(results[round]) && !results[round].stopped);
  const [a, b] = sides.map(({ results }) =>
    results.filter((result, round) => tookTurns ? isPair(round) : worked(result))
  );
  if (a.length === 0 || b.length === 0) return null;
  const names = Object.keys(mix);
  const valuesOf = (operation: string, name: "opsPerSecond" | "p50Ms" | "p99Ms") => {
    const read = ({ all, operations }: SavedResult) =>
      (operation === "all" ? all : operations.find((each) => each.operation === operation))?.[name] ?? 0;
    const values = [a.map(read), b.map(read)] as const;
    return values.flat().includes(0) ? null : values;
  };
  const comparison = (names.length > 1 ? [...names, "all"] : names).map((operation) => ({
    operation,
    opsPerSecond: figureOf(valuesOf(operation, "opsPerSecond"), tookTurns),
    p50Ms: figureOf(valuesOf(operation, "p50Ms"), tookTurns),
    p99Ms: figureOf(valuesOf(operation, "p99Ms"), tookTurns),
  }));

  const figure = rate === null ? "opsPerSecond" : "p50Ms";
  const overTime = ({ ratesPerSecond, timeline, operations }: SavedResult, operation: string) => {
    if (rate === null) return ratesPerSecond;
    if (operation === "all") return timeline?.p50Ms.filter((ms) => ms !== null) ?? [];
    return operations.find((each) => each.operation === operation)?.mediansMs ?? [];
  };
  const estimates = ["all", ...rate !== null && names.length > 1 ? names : []].flatMap((operation) => {
    const values = valuesOf(operation, figure);
    if (values === null) return [];
    const [before, after] = values.map(geometricMeanOf);
    const series = [a, b].map((side) => side.flatMap((result) => overTime(result, operation)));
    const estimate = tookTurns && a.length > 1
      ? estimateOfPairs(values[1].map((value, round) => value / values[0][round]))
      : estimateOfRuns(after / before, series, unfairnessOf(a, b), rate === null ? meanOf : medianOf);
    const sureShare = ([result]: SavedResult[], ms: number) =>
      rate === null || result.excludesTimer ? 1 : Math.max(0.01, 1 - oldTimerMs / ms);
    const [low, high] = [estimate.low * sureShare(b, after), estimate.high / sureShare(a, before)];
    return { ...estimate, low, high, operation };
  });
  if (estimates.length === 0) return null;
  const shown = mostTelling(estimates);
  const subject = shown.operation === "all" && names.length === 1 ? names[0] : shown.operation;
  return { comparison, verdict: { ...verdictOf(shown, figure, subject, sides), estimates } };
}

/**
 * The median of all requests is that of the most frequent operation, and would hide slow writes among reads.
 *
 * @returns The estimate that proves the largest slowdown, else the largest speed-up, else the first.
 */
function mostTelling(estimates: readonly OperationEstimate[]): OperationEstimate {
  const slowest = estimates.reduce((one, other) => other.low > one.low ? other : one);
  const fastest = estimates.reduce((one, other) => other.high < one.high ? other : one);
  return slowest.low > 1 ? slowest : fastest.high < 1 ? fastest : estimates[0];
}

function figureOf(values: readonly (readonly number[])[] | null, tookTurns: boolean): Figure | null {
  if (values === null) return null;
  const [one, other] = values;
  const [a, b] = values.map(geometricMeanOf);
  const ratios = tookTurns
    ? one.map((value, round) => value / other[round])
    : [medianOf(one) / medianOf(other)];
  return { a, b, bToA: b / a, one: spreadOf(one), other: spreadOf(other), ratio: spreadOf(ratios) };
}

/**
 * @returns If other work on the machine limited a side: the ratio of the CPU that was left to each side.
 *   Else 1.
 */
function unfairnessOf(...sides: (readonly SavedResult[])[]): number {
  if (!sides.flat().some(({ cpu }) => cpu?.othersWereLimit)) return 1;
  // Earlier releases did not save it.
  const left = ({ cpu }: SavedResult) => cpu ? Math.max(0.05, 1 - cpu.others / cpu.cores) : 1;
  const [one, other] = sides.map((side) => medianOf(side.map(left)));
  return one / other;
}

/** @returns Product and version of a side's servers, such as `Zoon 0.2.0`; "" if none has told them. */
export function productOf({ clusters: [{ servers }] }: Side): string {
  const names = servers.flatMap(({ version = "" }) => {
    const [, zoon] = /-zoon-(.+)/.exec(version) ?? [];
    return zoon !== undefined
      ? `Zoon ${zoon}`
      : /^\d/.test(version)
      ? `Apache ZooKeeper ${version}`
      : version || [];
  });
  return [...new Set(names)].join(" and ");
}

/** @returns For example `B (Zoon 0.2.0)`. */
export function sideName(side: Side, at: number): string {
  return productOf(side) === "" ? "AB"[at] : `${"AB"[at]} (${productOf(side)})`;
}

function verdictOf(
  estimate: OperationEstimate,
  figure: Verdict["figure"],
  subject: string,
  sides: readonly Side[],
): Omit<Verdict, "estimates"> {
  const { ratio, low, high } = estimate;
  const [a, b] = sides.map(sideName);
  const requests = subject === "all" ? "requests" : requestsOf(subject);
  const isDifferent = low > 1 || high < 1;
  const slower = slowerAt(ratio, figure);
  const claim = figure === "p50Ms"
    ? `${b} has ${ratioText(ratio)} times the median latency of ${a} for ${requests}`
    : `${b} does ${ratioText(ratio)} times as many ${requests} a second as ${a}`;
  const measured = `${claim}; the interval is ${ratioText(low)} to ${ratioText(high, ratio)}.`;
  const meaning = !isDifferent
    ? " It contains 1, so A and B may be equal."
    : slower > 0
    ? ` B is ${Math.round(slower * 100)} % slower.`
    : "";
  return { ...estimate, figure, isDifferent, slower, text: measured + meaning };
}

function slowerAt(ratio: number, figure: Verdict["figure"]): number {
  return figure === "p50Ms" ? ratio - 1 : 1 - ratio;
}

/**
 * @returns True if the interval is within 12 % of the ratio, or is narrow compared with a large difference.
 */
function isPrecise({ ratio, high }: Estimate): boolean {
  return Math.log(high / ratio) <= Math.max(0.12, Math.abs(Math.log(ratio)) / 4);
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
export function isAtLimit({ ratio, high, allowance, figure }: Verdict, share: number): boolean {
  const limit = figure === "p50Ms" ? 1 + share : 1 - share;
  return Math.abs(Math.log(ratio / limit)) < allowance && Math.log(high / ratio) < 2 * allowance;
}

/**
 * @param slowerMax The value of `--fail-if-slower`.
 * @returns True if more rounds would add nothing to the answer.
 */
export function isSettled(verdict: Verdict, slowerMax?: number): boolean {
  return isPrecise(verdict) &&
    (slowerMax === undefined || isSlowerBy(verdict, slowerMax) !== null || isAtLimit(verdict, slowerMax));
}
