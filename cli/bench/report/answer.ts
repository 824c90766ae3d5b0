/** Words the conclusion of a run, and decides whether the run passes. */
import { formatCount } from "../../lib/kit/text/quantities.ts";
import {
  adviseOnWarmUp,
  countStaleEntries,
  isSlowerBy,
  isSpeedingUp,
  isTooCloseToLimit,
  type Method,
  readFigure,
  type Side,
  type Verdict,
} from "../comparison.ts";
import type { Decision } from "../decision.ts";
import { hasTrend } from "../estimates.ts";
import { isCleanFaultRun } from "../faults.ts";
import { pluralizeOperations } from "../goal.ts";
import { adviseOnRareWrites, computePauseDoubt, isLowerBound } from "../outage.ts";
import { differInTls } from "../saved_run.ts";
import { sumOf } from "../statistics.ts";
import { describeFaults, describeOutage } from "./fault_lines.ts";
import { appendVerb, beginSentence, getSubject, joinWords, type Named } from "./names.ts";
import {
  formatErrorCounts,
  formatInteger,
  formatMilliseconds,
  formatPercent,
  formatRate,
} from "./numbers.ts";
import { describeLength, type Line, type Presentation } from "./presentation.ts";
import type { Report } from "./report.ts";
import { adviseOnLowWaits, suggestLongerRun, warnAboutShortRounds } from "./round_advice.ts";
import { describeSiteLosses, describeSites } from "./site_lines.ts";

const styles = { "pass": "green", "fail": "red", "cannot tell": "yellow", "stopped": "yellow" } as const;
/** An interval that is wider than this factor on each side may hide that a variant is 20 % slower. */
const hidingFactor = 1.2;

/** The possible decisions of a run, highest precedence first. */
const precedence = ["stopped", "fail", "cannot tell", "pass"] as const;

type Ruling = readonly [Decision, string];
/** A verdict for each side after the first; undefined if that side cannot be compared. */
type Verdicts = readonly (Verdict | undefined)[];

function formatRuling([decision, text]: Ruling): Line {
  return { style: styles[decision], text: `${decision.toUpperCase()}  ${text}`.trimEnd() };
}

/**
 * The answer is the most decisive thing that a run has: PASS or FAIL, else its comparisons, else its figures.
 *
 * @param report Undefined for saved runs.
 */
export function buildAnswer(
  sides: readonly Side[],
  verdicts: Verdicts,
  method: Method,
  report?: Report,
): Pick<Presentation, "details" | "answer" | "decision"> {
  const rulings: Ruling[] = report?.stopped
    ? [["stopped", "The run was stopped early, so it neither passes nor fails."]]
    : [...judgeRun(sides, method, report), ...judgeSlowdown(sides, verdicts, method)];
  const decision = precedence.find((worst) => rulings.some(([each]) => each === worst));
  // A plain run prints one line for each condition of its goal, and then just PASS or FAIL.
  const checks = report?.results.length === 1 && !report.series && report.results[0].goal?.lines || [];
  const hasOneWord = checks.length > 0 && decision !== "stopped";
  const final: Ruling[] = hasOneWord ? [[decision!, ""]] : rulings.filter(([each]) => each === decision);
  const checked = checks.map(({ passed, text }): Ruling => [passed ? "pass" : "fail", text]);
  const others = [...hasOneWord ? checked : [], ...rulings].filter((each) =>
    each[1] && !final.includes(each)
  );
  const siteLosses = describeSiteLosses(sides);
  const details: Line[][] = [
    report ? describeFaults(report, sides) : [],
    describeFreshCaches(sides),
    [
      ...warnAboutShortRounds(sides, method),
      ...adviseOnLowWaits(sides),
      ...describeCaveats(sides, verdicts, method),
    ].map((text) => ({
      style: "yellow",
      text,
    })),
    sides.flatMap((side) => describeSites(side, sides.length > 1)).map((text) => ({ text })),
    [...describeSides(sides, method, report), ...sides.length > 1 ? [] : siteLosses].map((text) => ({
      text,
    })),
    [...verdicts.flatMap((verdict) => verdict?.text ?? []), ...sides.length > 1 ? siteLosses : []].map((
      text,
    ) => ({ text })),
    others.map(formatRuling),
    final.map(formatRuling),
  ];
  const shown = details.filter((lines) => lines.length > 0);
  return { answer: shown.pop() ?? [], details: shown, decision: decision ?? (report?.goal && "pass") };
}

/** @returns A line if the caches were compared with the servers, and all were right. */
function describeFreshCaches(sides: readonly Side[]): Line[] {
  const cached = sides.filter(({ parameters }) => parameters.watches);
  const isFresh = (side: Side) =>
    countStaleEntries(side) === 0 && side.results.every(({ problem }) => problem === null);
  return cached.length > 0 && cached.every(isFresh)
    ? [{ style: "green", text: "No cache was stale at the end." }]
    : [];
}

/** @returns A summary sentence for each variant. With several variants, rates appear only in the table. */
function describeSides(sides: readonly Side[], { figure }: Method, report?: Report): string[] {
  const measured = sides.filter(({ total }) => total.measuredMs > 0);
  if (measured.length === 0) return ["Nothing was measured."];
  return measured.flatMap(({ name, total, results, parameters }) => {
    const { all, refreshes, highestRate, watchEventsPerHandOver } = total;
    const shown = figure === "p50Ms" ? "opsPerSecond" : figure;
    const values = results.flatMap((result) => result.stopped ? [] : readFigure(result, shown));
    const [min, max] = [Math.min(...values), Math.max(...values)].map(formatInteger);
    const range = values.length < 2 ? "" : ` (${min} to ${max} in ${values.length} rounds)`;
    const value = formatInteger(readFigure(total, shown));
    const [prefix, isAlone] = [`With ${name}, `, sides.length === 1];
    if (figure === "pauseMs") {
      const rounds = results.filter(({ pauseMs, stopped }) => pauseMs && (!stopped || results.length === 1));
      const advice = rounds.some(isLowerBound) ? ` ${adviseOnRareWrites(rounds, parameters)}` : "";
      return rounds.length === 0 ? [] : (isAlone ? "" : `${name}: `) + describeOutage(rounds) + advice;
    }
    if (figure === "highestRate") {
      const met = isAlone
        ? `The servers meet ${report!.goal!.text}`
        : `${prefix}${report!.goal!.text} is met`;
      const misses = isAlone && results.length === 1 ? describeSearchCaveats(report!) : "";
      return highestRate ? `${met} up to ${value} requests per second${range}.${misses}` : [];
    }
    const events = watchEventsPerHandOver?.toFixed(1);
    if (!isAlone) return events ? `${prefix}a hand-over caused ${events} watch events.` : [];
    const rate = `${value} ${pluralizeOperations(Object.keys(parameters.mix))} per second${range}`;
    const latency = `the 99th percentile is ${formatMilliseconds(all.p99Ms)} ms`;
    const errors = formatCount(all.failed, "error");
    const summary = `${rate}${events ? `, with ${events} watch events each` : ""}; ${latency}; ${errors}.`;
    if (!refreshes?.count) return summary;
    const [perSecond, p99] = [formatRate(refreshes.perSecond), formatMilliseconds(refreshes.p99Ms)];
    return [summary, `${perSecond} refreshes per second; 99 % of them came within ${p99} ms of their set.`];
  });
}

/** @returns Caveats to print with the highest rate of a single search. */
function describeSearchCaveats({ results, goal }: Report): string {
  const tries = Map.groupBy(results.filter(({ stopped }) => !stopped), ({ parameters }) => parameters!.rate!);
  const spell = (count: number) => ["no", "one", "two", "three"][count] ?? count;
  const lower = [...tries].sort(([one], [other]) => one - other).flatMap(([rate, steps]) => {
    const misses = steps.filter(({ goal }) => !goal!.passed).length;
    const share = `${spell(misses)} ${misses === 1 ? "try" : "tries"} of ${spell(steps.length)}`;
    return rate <= goal!.rate! && misses > 0 ? { rate: `${formatInteger(rate)}/s`, share } : [];
  });
  const parts = [...Map.groupBy(lower, ({ share }) => share)].map(([share, misses]) =>
    `${joinWords(misses.map(({ rate }) => rate))} missed it in ${share}`
  );
  return (parts.length === 0 ? "" : ` But not every time: ${parts.join(", and ")}.`) +
    (goal!.isPrecise ? "" : " The search ended early, so a higher rate may meet the goal, too.");
}

/** @returns Reasons to doubt a comparison, with their remedies. */
function describeCaveats(sides: readonly Side[], verdicts: Verdicts, method: Method): string[] {
  if (sides.length === 1 || sides[0].stopped) return [];
  const [first, ...others] = sides.map(getSubject);
  const doubts = verdicts.flatMap((verdict, at) =>
    verdict?.isDifferent && hasTrend(verdict)
      ? `The ratio of ${others[at]} to ${first} had a trend, so its interval is wider.`
      : []
  );
  const cold = sides.filter((side) => isSpeedingUp(side, method.figure));
  if (cold.length > 0) {
    const subject = cold.length === sides.length
      ? "The servers"
      : joinWords([beginSentence(cold[0]), ...cold.slice(1).map(getSubject)]);
    doubts.push(
      `${subject} kept getting faster during the run, as cold servers do. ${adviseOnWarmUp(sides)}`,
    );
  }
  // With `--fail-if-slower`, the final PASS or FAIL line already takes noise into account.
  if (method.slowerMax !== undefined) return doubts;
  const ties = verdicts.flatMap((each) => each && !each.isDifferent && !hasTrend(each) ? each : []);
  if (ties.some(({ low, high }) => high / low > hidingFactor ** 2)) {
    doubts.push(`Noise may hide a difference of 20 % or more. ${suggestRemedy(sides, method)}`);
  }
  const failures = method.source === "list" ? [] : sides.flatMap(describeFailures);
  return [...doubts, ...failures.map((text) => `${text}.`)];
}

/** @returns Failures that do not depend on speed, and whether the run meets its goal. */
function judgeRun(sides: readonly Side[], { figure, source }: Method, report?: Report): Ruling[] {
  const { goal, faults, results = [] } = report ?? {};
  const failures = sides.flatMap((side) => {
    const { name, total, results, stopped } = side;
    const of = sides.length > 1 ? ` with ${name}` : "";
    if (side.failure) return `The run is not complete${of}: ${side.failure}`;
    // The search for a rate overloads the servers on purpose.
    if (figure === "highestRate") {
      return total.highestRate ? [] : `No rate that was tried meets ${goal!.text}${of}.`;
    }
    // When a list of values is compared, the rounds are short, so check only their total.
    const rounds = source === "list" && sides.length > 1 ? [] : results;
    const problem = stopped
      ? `it was ${describeLength(side)}`
      : [total, ...rounds].find(({ problem }) => problem)?.problem;
    return problem ? `The run is not complete${of}: ${problem}` : [];
  });
  for (const side of sides.filter(countStaleEntries)) {
    const stale = formatCount(countStaleEntries(side)!, "cache entry was", "cache entries were");
    failures.push(
      `Watch events were lost${sides.length > 1 ? ` with ${side.name}` : ""}: ${stale} stale at the end`,
    );
  }
  if (faults && !isCleanFaultRun(faults)) {
    const { missing } = faults.writes;
    const lost = `Acknowledged writes ${missing === null ? "may be" : "are"} missing`;
    failures.push(missing === 0 ? "A fault did not go as planned" : lost);
  }
  const rulings = failures.map((text): Ruling => ["fail", text]);
  if (goal === undefined || figure === "highestRate") return rulings;
  const judged = results.filter(({ isWarmUp }) => !isWarmUp);
  const met = judged.filter(({ goal, problem }) => goal?.passed && problem === null).length;
  const tally = judged.length === 1 ? "" : `${goal.text} is met in ${met} of ${judged.length} runs`;
  return [...rulings, [met === judged.length ? "pass" : "fail", tally]];
}

/**
 * Judges `--fail-if-slower`. PASS requires no failed requests, and a confidence interval within the limit.
 */
function judgeSlowdown(
  sides: readonly Side[],
  verdicts: Verdicts,
  method: Method,
): Ruling[] {
  const { slowerMax, source, figure } = method;
  if (slowerMax === undefined && source === "list") return [];
  // Failed requests are expected during a rate search or a fault, so ignore them there.
  const failures = slowerMax === undefined || figure === "highestRate" || figure === "pauseMs"
    ? []
    : sides.flatMap(describeFailures);
  if (failures.length > 0) return failures.map((text) => ["fail", text]);
  return verdicts.flatMap((verdict, at): Ruling[] => {
    const [a, b]: Named[] = source === "list" ? [sides[0], sides[at + 1]] : [{ name: "A" }, { name: "B" }];
    if (verdict === undefined) {
      return [["fail", `${beginSentence(a)} and ${getSubject(b)} have no comparable measurements`]];
    }
    if (slowerMax === undefined) return [];
    const limit = `more than ${formatPercent(slowerMax)} slower than ${getSubject(a)}`;
    const [isSlower, bIs] = [isSlowerBy(verdict, slowerMax), appendVerb(b, "are", "is")];
    if (isSlower !== null) return [isSlower ? ["fail", `${bIs} ${limit}`] : ["pass", `${bIs} not ${limit}`]];
    const near = `It is within ${formatPercent(verdict.allowance)} of that limit`;
    const remedy = hasTrend(verdict)
      ? adviseOnWarmUp(sides)
      : isTooCloseToLimit(verdict, slowerMax)
      ? `${near}, and longer runs cannot resolve such a small difference: choose another limit.`
      : suggestRemedy(sides, method);
    return [["cannot tell", `${beginSentence(b)} may or may not be ${limit}. ${remedy}`]];
  });
}

function describeFailures(side: Side): string[] {
  const [{ results, faults }, subject] = [side, getSubject(side)];
  const failed = sumOf(results.map(({ all }) => all.failed));
  const errors = formatErrorCounts(results.flatMap(({ operations }) => operations));
  const missing = faults?.writes?.missing ?? 0;
  return [
    ...failed > 0 ? [`${formatCount(failed, "request")} to ${subject} failed${errors && `: ${errors}`}`] : [],
    ...missing > 0
      ? [`${appendVerb(side, "have", "has")} lost ${formatCount(missing, "acknowledged write")}`]
      : [],
  ];
}

/** @returns Advice on how to narrow the confidence interval. */
function suggestRemedy(sides: readonly Side[], method: Method): string {
  const [{ parameters }] = sides;
  const rare = sides.find(({ results }) => computePauseDoubt(results) > 1);
  if (rare !== undefined) return adviseOnRareWrites(rare.results, rare.parameters);
  if (method.source !== "files") return suggestLongerRun(sides, method);
  const old = sides.filter(({ parameters, results }) =>
    parameters.rate !== null && !results[0].excludesTimer
  );
  if (old.length > 0) {
    const names = old.map((side) => "AB"[sides.indexOf(side)]).join(" and ");
    return `Measure ${names} again: an earlier release counted up to 1 ms of its own timer as latency.`;
  }
  const longer = parameters.ops === null ? "a longer --duration" : "more --ops";
  // Both sides of `--against` have the same settings for TLS. `check` and runs with faults refuse the flag.
  const canAlternate = !differInTls(sides) &&
    !sides.some(({ parameters, faults, failover }) => parameters.preset || faults || failover);
  return `Measure both with ${longer}${canAlternate ? ", or alternately with --against" : ""}.`;
}
