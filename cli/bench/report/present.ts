/** Chooses the head, tables, charts and facts of a report. */
import { counted } from "../../lib/kit/text/quantities.ts";
import type { Cell, Column } from "../../lib/kit/text/table.ts";
import { compare, type Comparison, type Method, readFigure, type Side } from "../comparison.ts";
import type { FaultReport } from "../faults.ts";
import type { SavedResult } from "../saved_run.ts";
import { findAnswer } from "./answer.ts";
import { chartRounds, chartRows, chartRuns } from "./charts.ts";
import { nameProduct, readListValue } from "./names.ts";
import { countText, errorsText, milliseconds, ratioText, secondsText } from "./numbers.ts";
import { histogramLines, plotRows, rateLine } from "./plots.ts";
import {
  collectRemarks,
  cpuFacts,
  describeLength,
  describeLoad,
  diskRemarks,
  machineFacts,
  type Presentation,
  serverFacts,
  type Table,
  writtenFacts,
} from "./presentation.ts";
import type { Report } from "./report.ts";

type Body = Pick<Presentation, "tables" | "plot" | "charts" | "remarks">;

/** The variants come from a list, or are A and B: the servers of `--against`, or two files. */
interface Sources extends Method {
  readonly list?: string;
  readonly files?: readonly string[];
}

/** @param report Undefined for saved runs. */
export function present(sides: readonly Side[], sources: Sources, report?: Report): Presentation {
  const comparisons = compare(sides, sources);
  const isPair = sources.source !== "list";
  const body = !sides.some(({ total }) => total.measuredMs > 0)
    ? { tables: [], charts: [], remarks: [] }
    : isPair
    ? presentPair(sides, comparisons[0], sources, report)
    : sources.list !== undefined || report!.series || report!.results.length > 1
    ? presentRows(sides, sources, report!)
    : presentRound(report!);
  return {
    ...isPair ? describePair(sides, sources) : describeList(sides, sources, report!),
    ...body,
    remarks: [...new Set(sides.flatMap(diskRemarks)), ...body.remarks],
    ...findAnswer(sides, comparisons.map((found) => found?.verdict), sources, report),
  };
}

function describeList([first, ...others]: readonly Side[], { list, figure }: Sources, report: Report) {
  const { parameters, clusters: [{ hosts }] } = first;
  const { servers = 0, fsyncDelayMs, set = [] } = parameters.ensemble ?? {};
  const ensemble = [
    list === "servers" ? "Local servers" : counted(servers, "local server"),
    ...list === "fsync-delay" || fsyncDelayMs === 0 ? [] : [`each fsync delayed by ${fsyncDelayMs} ms`],
    ...set.filter((setting) => !setting.startsWith(`${list}=`)),
  ];
  const length = describeLength(first, figure) + (others.length > 0 ? " each, in turns" : "");
  return {
    head: [
      `${servers === 0 ? hosts : ensemble.join(", ")}: ${describeLoad(parameters, figure, list)}; ${length}`,
    ],
    facts: [
      ...report.clusters.length === 1 ? serverFacts(report, "server") : [],
      ...writtenFacts(report),
      ...cpuFacts(report.results),
      ...machineFacts(report),
    ],
  };
}

function describePair(sides: readonly Side[], { files, figure }: Sources) {
  const heads = sides.map((side, at) => {
    const [source, product] = [
      files?.[at] ?? side.clusters[0].hosts,
      nameProduct(side) || "version not known",
    ];
    return `${"AB"[at]}  ${source}: ${product}; ${describeLength(side, figure)}`;
  });
  return {
    head: [...heads, describeLoad(sides[0].parameters, figure) + (files ? "" : "; A and B in turns")],
    facts: [
      ...sides.flatMap((side, at) => serverFacts(side, `server ${"AB"[at]}`)),
      ...sides.flatMap((side, at) => writtenFacts(side, ` ${"AB"[at]}`)),
      ...files ? sides.flatMap((side, at) => machineFacts(side, ` ${"AB"[at]}`)) : machineFacts(sides[0]),
    ],
  };
}

const pairFigures = [
  ["ops/s", "opsPerSecond", countText],
  ["p50 ms", "p50Ms", milliseconds],
  ["p99 ms", "p99Ms", milliseconds],
] as const;

/** A and B, with each figure of each operation. */
function presentPair(
  sides: readonly Side[],
  found: Comparison | null,
  method: Method,
  report?: Report,
): Body {
  const remarks = collectRemarks(sides.flatMap(({ results }, at) => {
    const nameRound = (round: number) => "AB"[at] + (results.length > 1 ? `, round ${round + 1}` : "");
    return results.map((result, round) => ({ name: nameRound(round), result }));
  }));
  const [machine, otherMachine] = sides.map((side) => machineFacts(side)[0][1]);
  if (machine !== otherMachine && sides.every((side) => side.machine)) {
    remarks.push("A and B were measured on different machines.");
  }
  const warmUps = (report?.results.filter(({ isWarmUp }) => isWarmUp).length ?? 0) / 2;
  if (warmUps > 0) remarks.push(`The figures leave out ${counted(warmUps, "round")} of warm-up.`);
  const rows = found?.comparison.flatMap((each) =>
    pairFigures.map(([title, name, format], at) => {
      const figure = each[name];
      const cells = figure
        ? [format(figure.a), format(figure.b), ratioText(figure.bToA)]
        : ["", "", "one side has no samples"];
      return [at === 0 ? each.operation : "", title, ...cells];
    })
  );
  const events = sides.flatMap(({ total }) => total.watchEventsPerHandOver?.toFixed(1) ?? []);
  if (events.length === 2) rows?.push(["", "watch events", ...events, ""]);
  const columns = ["operation", "figure", "A", "B", "B / A"].map((title, at): Column =>
    at < 2 ? { title } : { title, right: true }
  );
  return {
    tables: rows ? [{ columns, rows }] : [],
    charts: [
      ...chartRounds(sides, method.figure),
      ...chartRuns(sides.map(({ name, total }) => ({ name, result: total })), [], report?.goal?.conditions),
    ],
    remarks,
  };
}

/** One round, with a row for each operation. */
function presentRound({ results: [result], faults, goal }: Report): Body {
  const { operations, all } = result;
  const rows = operations.map((each) => [each.operation, ...formatFigures(each, [each])]);
  if (operations.length > 1) rows.push([{ text: "all", style: "bold" }, ...formatFigures(all, operations)]);
  const marks = faults?.events.map(({ fault: name, atMs: from, endedAtMs: to }) => ({ name, from, to }));
  return {
    tables: [
      { columns: [{ title: "operation" }, ...figureColumns], rows },
      ...faults ? [tabulatePhases(faults)] : [],
    ],
    plot: (width) => [...histogramLines(result.histogram, width), "", rateLine(result.ratesPerSecond, width)],
    charts: chartRuns([{ name: "all", result }], marks, goal?.conditions),
    remarks: collectRemarks([{ name: "all", result }]),
  };
}

function tabulatePhases({ phases }: FaultReport): Table {
  return {
    columns: [{ title: "fault" }, { title: "from", right: true }, ...figureColumns],
    rows: phases.map((each) => [each.phase, secondsText(each.fromMs), ...formatFigures(each, [each])]),
  };
}

/** A row for each value of a list, each step of a search, or each round of one load. */
function presentRows(sides: readonly Side[], { list, figure }: Sources, { results, goal }: Report): Body {
  const isSearch = figure === "highestRate";
  const isSteps = isSearch && list === undefined && results[0].highestRate === undefined;
  const title = list ?? (isSteps ? "rate" : "round");
  const rows = results.filter(({ measuredMs }) => measuredMs > 0).map((result, at) => {
    const text = title === "round" ? String(result.round) : readListValue(title, result.parameters!);
    const label = (/^\d{1,15}$/.test(text) ? countText(Number(text)) : text) +
      (title === "fsync-delay" ? " ms" : "");
    const name = list ? sides[result.variant!].name : isSteps ? `${label}/s` : `round ${label}`;
    const isMissed = goal && !result.stopped && !result.goal!.passed;
    return { name, label, result, x: isSteps ? Number(text) : at, isMissed };
  }).sort((one, other) => one.x - other.x);
  // Of a search, only the two steps at its end are worth a closer look.
  const shown = isSteps
    ? [goal!.rate, goal!.missedRate].flatMap((rate) => rows.findLast(({ x }) => x === rate) ?? [])
    : rows;
  // The highest rate and the pause need a column of their own.
  const ownTitle = isSearch && !isSteps ? "highest rate" : figure === "pauseMs" ? "pause ms" : undefined;
  const hasGoal = goal !== undefined && ownTitle !== "highest rate";
  const firstColumns = new Map<string, (row: typeof rows[number]) => Cell>([
    [title, ({ label, result }) => result.stopped ? `${label} (stopped)` : label],
  ]);
  if (ownTitle) firstColumns.set(ownTitle, ({ result }) => countText(readFigure(result, figure)));
  if (hasGoal) {
    firstColumns.set("goal", ({ result, isMissed }) => result.stopped ? "-" : isMissed ? missed : met);
  }
  if (results[0].watchEventsPerHandOver !== undefined) {
    firstColumns.set("watch events", ({ result }) => result.watchEventsPerHandOver!.toFixed(1));
  }
  const barFigure = ownTitle ? figure : "opsPerSecond";
  const table = {
    columns: [...[...firstColumns.keys()].map((title): Column => ({ title, right: true })), ...figureColumns],
    rows: rows.map((row) => [
      ...[...firstColumns.values()].map((format) => format(row)),
      ...formatFigures(row.result.all, row.result.operations),
    ]),
    bars: {
      title: ownTitle ?? "ops/s",
      values: rows.map(({ result, isMissed }) => ({ value: readFigure(result, barFigure), isMissed })),
    },
  };
  const marks = isSteps && goal!.rate
    ? [{ name: `highest rate with ${goal!.text}`, from: goal!.rate, to: null }]
    : [];
  const reasons = shown.filter(({ isMissed }) => isMissed).flatMap(({ name, result }) =>
    result.goal!.lines.flatMap(({ passed, text }) => passed ? [] : `${name} missed the goal: ${text}.`)
  );
  return {
    tables: [table],
    plot: (width) => plotRows(rows, table.bars, width),
    charts: [
      ...chartRounds(sides, figure),
      ...chartRows(title, rows, { isNumeric: isSteps, marks, conditions: goal?.conditions }),
      ...chartRuns(shown, [], goal?.conditions),
    ],
    remarks: [...collectRemarks(shown), ...reasons],
  };
}

const met: Cell = { text: "met", style: "green" };
const missed: Cell = { text: "missed", style: "red" };

const figureColumns: readonly Column[] = [
  { title: "ops/s", right: true },
  { title: "p50 ms", right: true },
  { title: "p90 ms", right: true, expendable: 1 },
  { title: "p99 ms", right: true },
  { title: "p99.9 ms", right: true, expendable: 2 },
  { title: "max ms", right: true },
  { title: "errors" },
];

function formatFigures(
  figures: Omit<SavedResult["all"], "failed">,
  operations: Parameters<typeof errorsText>[0],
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
