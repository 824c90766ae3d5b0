/** Builds what `--json` prints from the rounds of a run. The other formats show the same figures. */
import type { Bench, MeasuredEnsemble, Measurement } from "../bench.ts";
import {
  compare,
  type Comparison,
  countStaleEntries,
  type Method,
  readFigure,
  type Side,
  type Verdict,
} from "../comparison.ts";
import { type FaultReport, isCleanFaultRun } from "../faults.ts";
import { computeMedians, type RoundFigures } from "../figures.ts";
import type { Condition } from "../flags.ts";
import { type Found, judgeAgainstGoal, type Judgement, measureLimitedMs } from "../goal.ts";
import type { LoadPlan } from "../load/plan.ts";
import { describeThisMachine } from "../machine.ts";
import { isLowerBound } from "../outage.ts";
import { Outcome } from "../outcome.ts";
import type { Question } from "../question.ts";
import { buildParameters, buildResult, type LoadParameters, type Result } from "../result.ts";
import { measureSlowestSiteMs } from "../site_comparison.ts";
import { orderForRound } from "../statistics.ts";
import { namePair, type VariantNames } from "./variant_names.ts";

/** The measurements of one round. For a rate search, these are the measurements of its best step. */
export interface Round extends Measurement {
  readonly result: Result & RoundFigures & { readonly faults?: FaultReport };
  readonly search?: { readonly found: Found; readonly steps: readonly Measurement[] };
}

/** A variant and its rounds. */
export interface Measured extends VariantNames, Pick<Side, "label"> {
  readonly load: LoadPlan;
  readonly bench: Pick<Bench, "ensemble">;
  readonly rounds: Round[];
  /** Number of initial rounds that are excluded from the figures. */
  warmUpRounds: number;
  /** The error that ended this variant's rounds. */
  failure?: string;
}

export type ReportedResult = Round["result"] & {
  readonly hosts: string;
  /** Index of its ensemble in `ensembles`. Two ensembles may have the same name. */
  readonly ensembleIndex: number;
  /** Position of this result among those of its ensemble, counted from 1. */
  readonly round: number;
  /** If a list of values is compared: the index of this result's variant in `variants`. */
  readonly variant?: number;
  /** True if this round is excluded from the figures of the run. */
  readonly isWarmUp?: true;
  /** This result's load parameters. Set only if the report has a `series`. */
  readonly parameters?: LoadParameters;
  readonly goal?: Judgement;
};

export interface Report extends Partial<Comparison> {
  readonly event: "report";
  readonly date: string;
  readonly machine: ReturnType<typeof describeThisMachine>;
  /** Parameters of the first result. */
  readonly parameters: LoadParameters;
  readonly ensembles: MeasuredEnsemble[];
  /** True if the user stopped the run before its end. */
  readonly stopped: boolean;
  /** One result per list value, or per step of a single rate search; otherwise per round, in run order. */
  readonly results: ReportedResult[];
  /** The setting that varies between results: a flag with a list, the `--vary` key, or a search's rate. */
  readonly series?: { readonly flag: string };
  readonly variants: readonly {
    readonly name: string;
    readonly figure: Method["figure"];
    /** The figure over all rounds. `rounds` has the figure of each round. */
    readonly value: number;
    readonly rounds: readonly number[];
    /** Comparison of this variant with the first. */
    readonly verdict?: Verdict;
  }[];
  readonly goal?:
    & { readonly text: string; readonly passed: boolean; readonly conditions: readonly Condition[] }
    & Partial<Found>;
  /** Fault report of the worst round. */
  readonly faults?: FaultReport;
}

/** Aggregates the rounds of each variant. Each variant's `parameters` describe an average round. */
export function buildSides(
  variants: readonly Measured[],
  question: Question,
): (Side & VariantNames & { round: Round })[] {
  const parts = question.rounds.isDivided ? question.rounds.count : 1;
  const sides = variants.map((variant) => {
    const {
      name,
      subject,
      isPlural,
      jsonName,
      label,
      load,
      bench: { ensemble },
      rounds,
      warmUpRounds,
      failure,
    } = variant;
    const measured = rounds.slice(warmUpRounds);
    const joined = joinRounds(load, measured, ensemble, question.figure);
    const round = { ...joined, result: addSiteFigure(joined, question) };
    const ops = load.ops && Math.round(load.ops / parts);
    const parameters = buildParameters({ ...load, durationMs: load.durationMs / parts, ops });
    const results = measured.map((each) => addSiteFigure(each, question));
    const warmUps = rounds.slice(0, warmUpRounds).map((each) => addSiteFigure(each, question));
    return {
      name,
      subject,
      isPlural,
      jsonName,
      label,
      warmUps,
      warmUpsMs: rounds.map(({ outcome }) => outcome.load.warmUpMs),
      parameters,
      ensembles: [ensemble],
      results,
      failure,
      round,
      total: round.result,
    };
  });
  if (question.source !== "against") return sides;
  const names = namePair(sides, sides.map(({ ensembles }) => ensembles[0].hosts));
  return sides.map((side, at) => ({ ...side, ...names[at] }));
}

/** @returns The result, with the figure by which layouts with sites are compared. */
function addSiteFigure({ outcome, result }: Round, { figure, condition }: Method): Round["result"] {
  if (figure === "goalMs") return { ...result, goalMs: measureLimitedMs(outcome, condition!) ?? undefined };
  if (figure !== "slowestSiteMs") return result;
  return { ...result, slowestSiteMs: measureSlowestSiteMs(result, buildParameters(outcome.load)) };
}

/** @returns All rounds merged into one; for rate searches, the median round. */
function joinRounds(
  load: LoadPlan,
  rounds: readonly Round[],
  { servers }: MeasuredEnsemble,
  figure: Method["figure"],
): Round {
  const whole = rounds.filter(({ result }) => !result.stopped);
  const sorted = (whole.length > 0 ? whole : rounds)
    .toSorted((one, other) => readFigure(one.result, figure) - readFigure(other.result, figure));
  const median = sorted.at(sorted.length / 2);
  if (median?.search) return median;
  const outcome = Outcome.join(load, rounds.map(({ outcome }) => outcome));
  const faults = findWorst(rounds.map(({ result }) => result));
  const medians = computeMedians(sorted.map(({ result }) => result));
  // With this bound, a table can mark a median that may be too low.
  const doubtful = sorted.flatMap(({ result }) => isLowerBound(result) ? result.stoppedMaxMs! : []);
  const bound = doubtful.length > 0 && { stoppedMaxMs: Math.max(...doubtful) };
  return {
    outcome,
    result: { ...medians, ...bound, ...buildResult(outcome, servers), ...faults && { faults } },
  };
}

function findWorst(results: readonly Round["result"][]): FaultReport | undefined {
  return results.flatMap(({ faults }) => faults ?? []).sort((one, other) =>
    Number(isCleanFaultRun(other)) - Number(isCleanFaultRun(one)) || one.longestWaitMs - other.longestWaitMs
  ).at(-1);
}

export function buildReport(
  variants: readonly Measured[],
  question: Question,
  { stopped }: { stopped: boolean },
): { report: Report; sides: Side[] } {
  const { list, goal, figure } = question;
  const common = { date: new Date().toISOString(), machine: describeThisMachine(), stopped };
  const sides = buildSides(variants, question).map((side) => ({ ...side, ...common }));
  const benches = [...new Set(variants.map(({ bench }) => bench))];
  const isSearch = figure === "highestRate";
  const series = list ?? (isSearch ? "rate" : undefined);
  const rows = chooseRows(variants, sides.map(({ round }) => round), question);
  const results = rows.map(({ variant, round }, at): ReportedResult => {
    const { bench, rounds, warmUpRounds } = variant;
    const faults = (list === undefined ? [round] : rounds).flatMap(({ result }) => result.faults ?? []);
    return {
      hosts: bench.ensemble.hosts,
      ensembleIndex: benches.indexOf(bench),
      round: rows.slice(0, at + 1).filter(({ variant }) => variant.bench === bench).length,
      ...list && { variant: variants.indexOf(variant) },
      ...rounds.slice(0, warmUpRounds).includes(round) && { isWarmUp: true },
      ...series && { parameters: buildParameters(round.outcome.load) },
      ...round.result,
      ...goal && { goal: judgeAgainstGoal(round.outcome, goal, faults) },
    };
  });
  const comparisons = compare(sides, question);
  const faults = findWorst(results);
  const isMet = isSearch
    ? sides.every(({ total }) => total.highestRate)
    : results.every(({ goal, problem, isWarmUp }) => isWarmUp || (goal?.passed && problem === null));
  const passed = isMet && !stopped && !sides.some((side) => side.failure || countStaleEntries(side)) &&
    (faults === undefined || isCleanFaultRun(faults));
  const text = goal?.conditions.map(({ text }) => text).join() ?? "";
  const found = sides.length === 1 && sides[0].round.search?.found;
  const report: Report = {
    event: "report",
    ...common,
    parameters: buildParameters(rows[0]?.round.outcome.load ?? variants[0].load),
    ensembles: benches.map(({ ensemble }) => ensemble),
    results,
    ...series && { series: { flag: series } },
    variants: sides.map(({ jsonName, total, results }, at) => ({
      name: jsonName,
      figure,
      value: readFigure(total, figure),
      rounds: results.map((result) => readFigure(result, figure)),
      verdict: comparisons[at - 1]?.verdict,
    })),
    ...goal && { goal: { text, passed, ...found, ...goal } },
    ...sides.length === 2 && comparisons[0],
    ...faults && { faults },
  };
  return { report, sides };
}

/** @returns The rounds or totals that the report lists in `results`. */
function chooseRows(variants: readonly Measured[], totals: readonly Round[], { list, rounds }: Question) {
  const rows: { variant: Measured; round: Round }[] = [];
  const add = (variant: Measured, round?: Round) => round && rows.push({ variant, round });
  const [first] = variants;
  const steps = variants.length === 1 && rounds.count === 1 && first.rounds[0]?.search?.steps;
  if (list !== undefined) variants.forEach((variant, at) => add(variant, variant.rounds[0] && totals[at]));
  else if (steps) steps.forEach((step) => add(first, step));
  else {
    // Go one round further: the run may have been stopped after only the second variant ran that round.
    for (let round = 1; round <= first.rounds.length + 1; round++) {
      for (const variant of orderForRound(variants, round)) add(variant, variant.rounds[round - 1]);
    }
  }
  return rows;
}
