import type { Cell, Column } from "../../lib/kit/text/table.ts";
import type { Comparison } from "../comparison.ts";
import type { Decision } from "../decision.ts";
import { type FaultReport, wentWell } from "../faults.ts";
import type { Tally } from "../outcome.ts";
import type { Result } from "../result.ts";
import { chartsOfRuns, chartsOfSeries } from "./charts.ts";
import { faultLines } from "./fault_lines.ts";
import { countText, milliseconds, secondsText } from "./numbers.ts";
import { histogramLines, rateLine, seriesLines } from "./plots.ts";
import { presentComparison } from "./present_comparison.ts";
import {
  cpuFacts,
  decisionLine,
  diskRemarks,
  lengthText,
  type Line,
  loadText,
  machineFacts,
  type Presentation,
  remarksOf,
  serverFacts,
  stoppedLine,
  type Table,
  writtenFacts,
} from "./presentation.ts";
import { errorsText, type Report, type ReportedResult, stepOf } from "./report.ts";
import { counted } from "../../lib/kit/text/quantities.ts";

/** @param slowerMax The value of `--fail-if-slower`. */
export function present(report: Report, slowerMax?: number): Presentation {
  const { clusters, results, parameters, series, faults, goal, stopped } = report;
  if (clusters.length > 1 && series === undefined) {
    const sides = clusters.map((cluster, at) => ({
      name: cluster.hosts,
      run: {
        ...report,
        clusters: [cluster],
        results: results.filter(({ clusterIndex }) => clusterIndex === at),
      },
    }));
    return presentComparison(sides, report.verdict ? report as Comparison : null, {
      tookTurns: true,
      slowerMax,
    });
  }
  const load = loadText(parameters, series?.flag, goal?.isPrecise !== undefined);
  const common = {
    head: [`${serversText(report)}: ${load}; ${lengthText(report)}; seed ${parameters.seed}`],
    facts: [
      ...clusters.length === 1 ? serverFacts(report, "server") : [],
      ...writtenFacts(report, "wrote"),
      ...cpuFacts(results),
      ...machineFacts(report),
    ],
    decision: decisionOf(report),
  };
  const ending = stopped ? [stoppedLine] : [];
  if (!results.some(({ measuredMs }) => measuredMs > 0)) {
    return {
      ...common,
      tables: [],
      charts: [],
      remarks: [],
      answer: [{ text: "Nothing was measured." }, ...ending],
    };
  }
  if (series !== undefined || results.length > 1) {
    const steps = presentSteps(report, common.decision);
    return {
      ...common,
      ...steps,
      remarks: [...diskRemarks(report), ...steps.remarks],
      answer: [...steps.answer, ...ending],
    };
  }
  const [result] = results;
  const marks = faults?.events.map(({ fault: name, atMs: from, endedAtMs: to }) => ({ name, from, to }));
  const { operations, all } = result;
  const [rate, p99] = [countText(all.opsPerSecond), milliseconds(all.p99Ms)];
  const judged = (result.goal?.lines ?? []).map(({ passed, text }) =>
    stopped ? { text: `${text}.` } : decisionLine(passed ? "pass" : "fail", text)
  );
  if (goal && !stopped) {
    if (result.problem !== null) {
      judged.push(decisionLine("fail", `The run is not complete: ${result.problem}`));
    }
    judged.push(decisionLine(common.decision!));
  }
  const rows = operations.map((each) => [each.operation, ...figureCells(each, [each])]);
  if (operations.length > 1) rows.push([{ text: "all", style: "bold" }, ...figureCells(all, operations)]);
  return {
    ...common,
    tables: [
      { columns: [{ title: "operation" }, ...figureColumns], rows },
      ...faults ? [phaseTable(faults)] : [],
    ],
    plot: (width) => [...histogramLines(result.histogram, width), "", rateLine(result.ratesPerSecond, width)],
    charts: chartsOfRuns([{ name: "all", results }], marks),
    remarks: [...diskRemarks(report), ...result.remarks],
    summary: `${rate} requests a second; the 99th percentile is ${p99} ms; ${counted(all.failed, "error")}.`,
    answer: [
      ...faults ? faultLines(faults, parameters) : [],
      ...judged,
      ...ending,
    ],
  };
}

/** @returns The addresses of the servers, or what the bench has started. */
function serversText({ clusters, parameters: { ensemble }, series }: Report): string {
  if (ensemble === undefined) return clusters[0].hosts;
  const delay = series?.flag === "fsync-delay" ? "N" : ensemble.fsyncDelayMs;
  return [
    series?.flag === "servers" ? "N local servers" : counted(ensemble.servers, "local server"),
    ...delay === 0 ? [] : [`each fsync delayed by ${delay} ms`],
    ...ensemble.set,
  ].join(", ");
}

function phaseTable({ phases }: FaultReport): Table {
  return {
    columns: [{ title: "fault" }, { title: "from", right: true }, ...figureColumns],
    rows: phases.map((each) => [each.phase, secondsText(each.fromMs), ...figureCells(each, [each])]),
  };
}

function decisionOf({ stopped, results, goal, faults }: Report): Decision | undefined {
  if (stopped) return "stopped";
  // The search for a rate overloads the servers on purpose.
  const isComplete = goal?.isPrecise !== undefined || results.every(({ problem }) => problem === null);
  if (!isComplete || goal?.passed === false || (faults && !wentWell(faults))) return "fail";
  return goal && "pass";
}

const figureColumns: readonly Column[] = [
  { title: "ops/s", right: true },
  { title: "p50 ms", right: true },
  { title: "p90 ms", right: true, expendable: 1 },
  { title: "p99 ms", right: true },
  { title: "p99.9 ms", right: true, expendable: 2 },
  { title: "max ms", right: true },
  { title: "errors" },
];

function figureCells(
  figures: Omit<Result["all"], "failed">,
  operations: readonly Pick<Tally, "errors">[],
): Cell[] {
  const { opsPerSecond, p50Ms, p90Ms, p99Ms, p999Ms, maxMs } = figures;
  const errors = errorsText(operations);
  return [
    // A rate below 1 must not look like none.
    opsPerSecond > 0 && opsPerSecond < 1 ? opsPerSecond.toFixed(2) : countText(opsPerSecond),
    ...[p50Ms, p90Ms, p99Ms, p999Ms, maxMs].map(milliseconds),
    errors === "" ? { text: "-", style: "dim" } : { text: errors, style: "red" },
  ];
}

/** A series, the search for a goal, or several rounds of one load. */
function presentSteps(
  { results, series, goal, stopped }: Report,
  decision: Decision | undefined,
): Omit<Presentation, "head" | "facts" | "decision"> {
  const title = series?.flag ?? "round";
  const steps = results.filter(({ measuredMs }) => measuredMs > 0).map((result) => {
    const { value, text } = series === undefined
      ? { value: result.round, text: String(result.round) }
      : stepOf(series.flag, result.parameters!);
    const unit = title === "fsync-delay" ? " ms" : "";
    return { value, name: text.includes("-") ? text : countText(value) + unit, result };
  });
  const isSearch = goal?.isPrecise !== undefined;
  if (isSearch) steps.sort((a, b) => a.value - b.value);
  const best = steps.findLast(({ value }) => value === goal?.rate);
  const missed = steps.findLast(({ value }) => value === goal?.missedRate);
  const rateOf = ({ result }: typeof steps[number]) => result.all.opsPerSecond;
  const [fastest] = steps.toSorted((a, b) => rateOf(b) - rateOf(a));
  const rows = steps.map(({ name, result: { goal, all, operations, stopped } }) => {
    const met: Cell = goal?.passed ? { text: "met", style: "green" } : { text: "missed", style: "red" };
    return [
      stopped ? `${name} (stopped)` : name,
      ...goal ? [stopped ? "-" : met] : [],
      ...figureCells(all, operations),
    ];
  });
  const shown = (isSearch ? steps.filter((step) => step === best || step === missed) : steps)
    .map(({ name, result }) => ({ name: `${title} ${name}`, result, results: [result] }));
  const marks = best ? [{ name: `highest rate with ${goal!.text}`, from: best.value, to: null }] : [];
  const tally = `is met in ${
    results.filter((each) => each.goal?.passed && each.problem === null).length
  } of ${results.length} runs`;
  return {
    tables: [{
      columns: [{ title, right: true }, ...goal ? [{ title: "goal" }] : [], ...figureColumns],
      rows,
      rates: steps.map(rateOf),
    }],
    plot: (width) => seriesLines(steps, width),
    charts: [...chartsOfSeries(title, steps, marks), ...chartsOfRuns(shown)],
    remarks: remarksOf(shown),
    summary: `The most was ${countText(rateOf(fastest))} requests a second (${title} ${fastest.name}).`,
    answer: isSearch
      ? searchLines(goal, missed?.result)
      : goal && !stopped
      ? [decisionLine(decision!, `${goal.text} ${tally}`)]
      : [],
  };
}

function searchLines(goal: NonNullable<Report["goal"]>, missed?: ReportedResult): Line[] {
  const { text, rate, missedRate, isPrecise } = goal;
  const reasons = missed?.goal?.lines.flatMap((line) => line.passed ? [] : `${line.text}.`).join(" ");
  const missText = missedRate ? [{ text: `${countText(missedRate)}/s missed the goal. ${reasons}` }] : [];
  if (!rate) return [{ style: "red", text: `No rate that was tried meets ${text}.` }, ...missText];
  return [
    { style: "green", text: `The servers meet ${text} up to ${countText(rate)} requests a second.` },
    ...missText,
    ...isPrecise ? [] : [{ text: "The search ended early, so a higher rate may meet the goal, too." }],
  ];
}
