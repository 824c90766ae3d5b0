/** Chooses the heading, tables, charts and facts of a report. */
import { formatCount } from "../../lib/kit/text/quantities.ts";
import { compare, type Method, type Side, type Verdict } from "../comparison.ts";
import { listRows } from "../saved_run.ts";
import { buildAnswer } from "./answer.ts";
import { describeBottlenecks } from "./bottleneck.ts";
import { chartRound, chartSteps, chartVariants } from "./charts.ts";
import { appendTls, nameProduct } from "./names.ts";
import { formatInteger, formatSeconds } from "./numbers.ts";
import { drawHistogram, drawRateSparkline } from "./plots.ts";
import {
  collectRemarks,
  describeCpuUse,
  describeFsyncs,
  describeLength,
  describeLoad,
  describeLogGrowth,
  describeMachine,
  describeServers,
  type Presentation,
  warnIfInMemory,
} from "./presentation.ts";
import type { Report, ReportedResult } from "./report.ts";
import { chartSites } from "./site_chart.ts";
import { explainLayouts } from "./site_lines.ts";
import { type RequestRow, tabulateRequests, tabulateRounds, tabulateVariants } from "./tables.ts";
import { describeListValue } from "./variant_names.ts";

type Body = Pick<Presentation, "tables" | "plot" | "charts" | "remarks">;

/** Where the variants come from: a list of values, or a pair A and B (`--against`, or two saved runs). */
interface Sources extends Method {
  readonly list?: string;
  readonly files?: readonly string[];
  readonly remarks?: readonly string[];
}

/** @param report Undefined for saved runs. */
export function present(sides: readonly Side[], sources: Sources, report?: Report): Presentation {
  const verdicts = compare(sides, sources).map((found) => found?.verdict);
  const isPair = sources.source !== "list";
  const body = presentBody(sides, verdicts.flatMap((verdict) => verdict ?? []), sources, report);
  const { head, facts } = isPair
    ? describePair(sides, sources, report)
    : describeList(sides, sources, report!);
  return {
    head: [...head, ...explainLayouts(sides)],
    facts,
    ...body,
    charts: [...chartSites(sides, report?.goal?.conditions), ...body.charts],
    remarks: [...sources.remarks ?? [], ...new Set(sides.flatMap(warnIfInMemory)), ...body.remarks],
    ...buildAnswer(sides, verdicts, sources, report),
    bottleneck: describeBottlenecks(sides),
  };
}

function presentBody(
  sides: readonly Side[],
  verdicts: readonly Verdict[],
  sources: Sources,
  report?: Report,
): Body {
  if (!sides.some(({ total }) => total.measuredMs > 0)) return { tables: [], charts: [], remarks: [] };
  if (sides.length > 1) return presentComparison(sides, verdicts, sources, report);
  // In a single rate search, `results` has one entry per step.
  if (report!.series && report!.results[0].highestRate === undefined) return presentSearch(report!);
  return report!.results.length > 1 ? presentRounds(sides[0], sources, report!) : presentRound(report!);
}

function describeList(sides: readonly Side[], { list, figure }: Sources, report: Report) {
  const [first, ...others] = sides;
  const { parameters, ensembles: [{ hosts }] } = first;
  const { servers = 0, observers, fsyncDelayMs, networkDelayMs, set = [] } = parameters.ensemble ?? {};
  const size = list === "servers" || servers === 0
    ? "Local servers"
    : describeListValue("servers", parameters).replace(" ", " local ");
  const between = sides.every(({ parameters }) => parameters.ensemble?.sites) ? "sites " : "";
  const ensemble = [
    appendTls(size, first),
    ...list === "observers" || !observers ? [] : [describeListValue("observers", parameters)],
    ...list === "fsync-delay" || fsyncDelayMs === 0 ? [] : [`each fsync delayed by ${fsyncDelayMs} ms`],
    ...list === "network-delay" || hasListOfDelays(sides) || !networkDelayMs
      ? []
      : [between + describeListValue("network-delay", parameters)],
    ...set.filter((setting) => !setting.startsWith(`${list}=`)),
  ];
  const length = describeLength(first, figure) + (others.length > 0 ? " each, in turns" : "");
  const load = describeLoad(sides, figure, list);
  return {
    head: [`${servers === 0 ? appendTls(hosts, first) : ensemble.join(", ")}: ${load}; ${length}`],
    facts: [
      ...sides.flatMap((
        side,
      ) => [...list ? [["with", side.name] as const] : [], ...describeServers(side, "server")]),
      ...describeLogGrowth(report),
      ...describeFsyncs(report),
      ...describeCpuUse(report.results),
      ...describeMachine(report),
    ],
  };
}

function hasListOfDelays(sides: readonly Side[]): boolean {
  return new Set(sides.map(({ parameters }) => parameters.ensemble?.networkDelayMs)).size > 1;
}

function describePair(sides: readonly Side[], { files, figure }: Sources, report?: Report) {
  const heads = sides.map((side, at) => {
    const [source, product] = [
      files?.[at] ?? side.ensembles[0].hosts,
      appendTls(nameProduct(side) || "version unknown", side),
    ];
    return `${"AB"[at]}  ${source}: ${product}; ${describeLength(side, figure)}`;
  });
  return {
    head: [...heads, describeLoad(sides, figure) + (files ? "" : "; A and B alternating")],
    facts: [
      ...sides.flatMap((side, at) => describeServers(side, `server ${"AB"[at]}`)),
      ...sides.flatMap((side, at) => describeLogGrowth(side, ` ${"AB"[at]}`)),
      ...report ? describeFsyncs(report) : [],
      ...files
        ? sides.flatMap((side, at) => describeMachine(side, ` ${"AB"[at]}`))
        : describeMachine(sides[0]),
    ],
  };
}

/** Presents a list, a run with `--against`, or two saved runs. */
function presentComparison(
  sides: readonly Side[],
  verdicts: readonly Verdict[],
  { list, figure }: Sources,
  report?: Report,
): Body {
  // If the report has a total for a variant, use that one: it also says whether the goal was met.
  const totals = sides.map(({ total }, at) => report?.results.find(({ variant }) => variant === at) ?? total);
  const runs = sides.flatMap(({ name, results }, at) =>
    list ? { name, result: totals[at] } : results.map((result, round) => (
      { name: results.length > 1 ? `${"AB"[at]}, round ${round + 1}` : "AB"[at], result }
    ))
  );
  const remarks = [...collectRemarks(runs), ...runs.flatMap(describeMissedLimits)];
  const machines = sides.flatMap((side) => side.machine ? describeMachine(side)[0][1] : []);
  if (new Set(machines).size > 1) remarks.push("A and B were measured on different machines.");
  const warmUps = sides[0].warmUps?.length ?? 0;
  if (warmUps > 0) remarks.push(`The figures leave out ${formatCount(warmUps, "round")} of warm-up.`);
  const title = list === "servers" && hasListOfDelays(sides) ? "servers, delay" : list ?? "";
  const columns = sides.map((side, at) => ({ ...side, total: totals[at] }));
  return {
    tables: [tabulateVariants(title, columns, verdicts)],
    charts: chartVariants(sides, figure),
    remarks,
  };
}

/** Presents a single round, with a row for each operation. */
function presentRound({ results: [result], faults, goal }: Report): Body {
  const { operations, all } = result;
  const rows = listRows(result).map((each): RequestRow => ({
    cells: [each.operation],
    figures: each,
    operations: [each],
  }));
  // The refreshes follow "all", which does not include them.
  const total: RequestRow = { cells: [{ text: "all", style: "bold" }], figures: all, operations };
  if (operations.length > 1) rows.splice(operations.length, 0, total);
  const phases = faults?.phases.map((each) => (
    { cells: [each.phase, formatSeconds(each.fromMs)], figures: each, operations: [each] }
  ));
  const marks = faults?.events.map(({ fault: name, atMs: from, endedAtMs: to }) => ({ name, from, to }));
  return {
    tables: [
      tabulateRequests([{ title: "operation" }], rows),
      ...phases ? [tabulateRequests([{ title: "fault" }, { title: "from", right: true }], phases)] : [],
    ],
    plot: (
      width,
    ) => [...drawHistogram(result.histogram, width), "", drawRateSparkline(result.ratesPerSecond, width)],
    charts: chartRound(result, marks, goal?.conditions),
    remarks: collectRemarks([{ name: "all", result }]),
  };
}

/** Presents several rounds of one variant, with a row for each round. */
function presentRounds(side: Side, { figure }: Sources, { results }: Report): Body {
  const rounds = results.filter(({ measuredMs }) => measuredMs > 0)
    .map((result) => ({ label: String(result.round), name: `round ${result.round}`, result }));
  return {
    tables: [tabulateRounds("round", rounds)],
    charts: chartVariants([{ ...side, name: "all" }], figure),
    remarks: [...collectRemarks(rounds), ...rounds.flatMap(describeMissedLimits)],
  };
}

/** Presents a single rate search, with a row for each step. */
function presentSearch({ results, goal }: Report): Body {
  const { rate: found, missedRate, text, conditions } = goal!;
  const steps = results.filter(({ measuredMs }) => measuredMs > 0).map((result) => {
    const rate = result.parameters!.rate!;
    const isMissed = !result.stopped && !result.goal!.passed;
    return { rate, label: formatInteger(rate), name: `${formatInteger(rate)}/s`, result, isMissed };
  }).sort((one, other) => one.rate - other.rate);
  // Show details only for the highest rate that met the goal and the next rate that missed it.
  const last = [found, missedRate].flatMap((wanted) => steps.findLast(({ rate }) => rate === wanted) ?? []);
  const marks = found ? [{ name: `highest rate with ${text}`, from: found, to: null }] : [];
  return {
    tables: [tabulateRounds("rate", steps)],
    charts: chartSteps(steps, marks, conditions),
    remarks: [...collectRemarks(last), ...last.flatMap(describeMissedLimits)],
  };
}

/** @returns A remark for each limit of the goal that a result has missed. */
function describeMissedLimits(
  { name, result }: { name: string; result: Partial<Pick<ReportedResult, "goal" | "stopped">> },
): string[] {
  const lines = result.stopped ? [] : result.goal?.lines ?? [];
  return lines.flatMap(({ passed, text }) => passed ? [] : `${name} missed the goal: ${text}.`);
}
