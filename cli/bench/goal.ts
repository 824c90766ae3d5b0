/** Judges a round by a goal, and finds the highest rate that meets it. */
import type { PhaseFigures } from "./fault_phases.ts";
import { type Condition, rateMax } from "./flags.ts";
import { getOperation, isWrite, type OperationName, refreshRow } from "./load/operations.ts";
import type { Outcome } from "./outcome.ts";
import { formatInteger, formatMilliseconds } from "./report/numbers.ts";
import { keptShare } from "./result.ts";
import { maxOf, roundToThousandths, sumOf } from "./statistics.ts";
import { formatCount } from "../lib/kit/text/quantities.ts";

/**
 * Limits for latencies. Beside them a goal demands that the rate is kept, and that no request or connection
 * fails.
 */
export interface Goal {
  readonly conditions: readonly Condition[];
  /** Minimum successful rate, as a fraction of the requested rate (default: 0.95). */
  readonly rateMin?: number;
}

export interface Judgement {
  readonly passed: boolean;
  /** Each line gives a measured value and its limit. */
  readonly lines: readonly { readonly passed: boolean; readonly text: string }[];
}

/** @returns True if the condition applies to this operation. */
export function appliesToOperation({ subject }: Condition, operation: OperationName): boolean {
  return subject === "all" || subject === operation || subject === (isWrite(operation) ? "write" : "read");
}

/**
 * Judges a load that had a `--rate`.
 *
 * @param faults Those of each round. A fault is expected to break connections: the requests that are lost
 *   with them count with their wait, but not as failures. Sessions must survive.
 */
export function judgeAgainstGoal(
  outcome: Outcome,
  { conditions, rateMin = keptShare }: Goal,
  faults: readonly { readonly phases: readonly PhaseFigures[] }[] = [],
): Judgement {
  const all = outcome.mergeTallies();
  const during = faults.flatMap(({ phases }) => phases).filter(({ phase }) => phase === "during");
  const excused = sumOf(during.map(({ errors }) => errors.CONNECTIONLOSS ?? 0));
  const failed = all.failed - excused;
  const names = Object.keys(all.errors).filter((name) =>
    name !== "CONNECTIONLOSS" || all.errors[name] > excused
  );
  const [least, rate] = [
    (outcome.load.rate! - outcome.computeRate({ done: excused })) * rateMin,
    outcome.computeRate(all),
  ];
  const [kept, lost] = faults.length > 0
    ? ["session", outcome.sum((end) => end.lostSessions)]
    : ["connection", outcome.sum((end) => end.lostConnections)];
  const apart = excused === 0
    ? ""
    : `, apart from ${formatInteger(excused)} on connections that the fault broke`;
  const lines = [
    {
      passed: rate >= least,
      text: `Throughput is ${formatInteger(rate)}/s, and must be at least ${formatInteger(least)}/s`,
    },
    // In a list of --watches, the value 0 has no refreshes.
    ...conditions.filter(({ subject }) => subject !== refreshRow || outcome.load.watches > 0)
      .map((condition) => judgeLatency(outcome, condition)),
    {
      passed: failed === 0,
      text:
        (failed === 0
          ? "No request failed"
          : `${formatCount(failed, "request")} failed (${names.join(", ")})`) +
        apart,
    },
    {
      passed: lost === 0,
      text: lost === 0 ? `No ${kept} was lost` : `Clients lost ${formatCount(lost, kept)}`,
    },
    ...outcome.cacheProblem === null ? [] : [{ passed: false, text: outcome.cacheProblem }],
  ];
  return { passed: !outcome.isStopped && lines.every(({ passed }) => passed), lines };
}

/** @returns The figure that a condition limits; null without samples. */
export function measureLimitedMs(outcome: Outcome, condition: Condition): number | null {
  const { subject, figure } = condition;
  const tally = subject === refreshRow
    ? outcome.refreshes
    : outcome.mergeTallies((operation) => appliesToOperation(condition, operation));
  return typeof figure === "number" ? tally.quantileMs(figure / 100) : tally[`${figure}Ms`];
}

/** @returns The figure that a condition limits, in words: `99th percentile of writes`. */
export function nameLimitedFigure({ subject, figure }: Condition): string {
  const name = typeof figure === "number"
    ? `${figure}th percentile`
    : { max: "highest latency", mean: "mean latency", deviation: "standard deviation" }[figure];
  return subject === "all" ? name : `${name} of ${pluralizeOperations([subject])}`;
}

function judgeLatency(outcome: Outcome, condition: Condition) {
  const { limitMs, mayEqual } = condition;
  const ms = measureLimitedMs(outcome, condition);
  const isWithin = (value: number) => mayEqual ? value <= limitMs : value < limitMs;
  const brief = formatMilliseconds(ms);
  const passed = ms !== null && isWithin(ms);
  // Rounding must not move a value to the other side of its limit.
  const value = ms === null
    ? "not known"
    : `${isWithin(Number(brief)) === passed ? brief : roundToThousandths(ms)} ms`;
  const limit = `and must be ${mayEqual ? "at most" : "below"} ${roundToThousandths(limitMs)} ms`;
  return { passed, text: `The ${nameLimitedFigure(condition)} is ${value}, ${limit}` };
}

/** @returns `sets`, `exists requests` for an operation without a plural, or `requests` for several. */
export function pluralizeOperations([operation, ...others]: readonly string[]): string {
  return others.length > 0 ? "requests" : getOperation(operation).plural;
}

/**
 * @returns Enough requests in flight on each connection to reach the rate while the goal is met (Little's
 * law). With more, overloaded servers would still have a backlog in the next step.
 */
export function chooseInFlight({ conditions }: Goal, rate: number, connections: number): number {
  const roomMs = Math.max(250, 2 * maxOf(conditions.map(({ limitMs }) => limitMs)));
  return Math.min(10_000, Math.ceil(rate * roomMs / 1000 / connections));
}

const firstRate = 1000;
const lowestRate = 10;
/** The search ends when a rate that misses the goal is at most this much above one that meets it. */
const precision = 1.04;

/** The outcome of a search for the highest rate. */
export interface Found {
  /** The highest rate that met the goal, and the next higher one that missed it; null if there is none. */
  readonly rate: number | null;
  readonly missedRate: number | null;
  /** False if the search was stopped before its two bounds had converged. */
  readonly isPrecise: boolean;
}

/**
 * Doubles the rate until it misses the goal, then halves the gap. One pause of the machine or a cold server
 * is enough for a miss, so the rate that ends the search must miss twice. If it meets the goal the second
 * time, the search goes on above it.
 *
 * @param probe Runs a rate. Undefined ends the search.
 */
export async function findHighestRate(
  probe: (rate: number) => Promise<{ readonly passed: boolean; readonly reached: number } | undefined>,
): Promise<Found> {
  let low = 0;
  const misses: number[] = [];
  const high = () => Math.min(...misses.filter((rate) => rate > low));
  const isClose = () => high() <= Math.max(low * precision, low + 1);
  for (let rate = firstRate; rate >= lowestRate && rate <= rateMax;) {
    const step = await probe(rate);
    if (step === undefined) break;
    if (step.passed) low = rate;
    else misses.push(rate);
    const isFirstMiss = !step.passed && misses.indexOf(rate) === misses.length - 1;
    if (isClose()) {
      if (rate === high() && !isFirstMiss) break;
      rate = high();
    } else if (isFirstMiss && rate === Math.max(...misses) && step.reached >= keptShare * rate) {
      // The servers sustained the doubled rate but missed the goal. A retry is cheaper than bisecting.
      continue;
    } else if (low > 0) rate = roundRate(high() === Infinity ? 2 * low : Math.sqrt(low * high()));
    else if (rate === lowestRate) break;
    else rate = Math.max(lowestRate, roundRate(Math.min(rate / 4, step.reached / 2)));
  }
  return { rate: low || null, missedRate: high() === Infinity ? null : high(), isPrecise: isClose() };
}

function roundRate(rate: number): number {
  return Math.round(Number(rate.toPrecision(3)));
}
