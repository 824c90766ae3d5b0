/**
 * A report as text for a terminal, as Markdown and as CSV. Names from servers, files and flags stay text in
 * each.
 */
import { showText } from "../../lib/kit/text/show.ts";
import { plain, type Style } from "../../lib/kit/text/style.ts";
import { type Cell, type Column, formatTableLines, type TableOptions } from "../../lib/kit/text/table.ts";
import { wrapText } from "../../lib/kit/text/wrap_text.ts";
import { findRoundFigures, requestFigures, staleFigure } from "../figures.ts";
import { refreshRow } from "../load/operations.ts";
import { listRows } from "../saved_run.ts";
import { listRequestKinds, readLatencyMs } from "../server_figures.ts";
import { maxOf } from "../statistics.ts";
import { formatErrorCounts } from "./numbers.ts";
import type { Presentation } from "./presentation.ts";
import type { Report } from "./report.ts";
import type { Table } from "./tables.ts";
import { readListValue } from "./variant_names.ts";
import type { FaultReport } from "../faults.ts";

/** @returns The text on one line, without terminal control characters. */
export function toSingleLine(text: string): string {
  return showText(text.replace(/\r?\n/g, " "));
}

export function formatCell(cell: Cell): string {
  return typeof cell === "string" ? cell : cell.text;
}

function joinBlocks(blocks: readonly (readonly string[])[]): string {
  return blocks.filter((lines) => lines.length > 0).map((lines) => `${lines.join("\n")}\n`).join("\n");
}

/** A comparison table that is too wide is split into parts, one below the other. */
function formatTable({ columns, rows, isComparison }: Table, options: Required<TableOptions>): string[] {
  const layOut = (places: readonly number[], width: number) =>
    formatTableLines(
      places.map((at) => ({ ...columns[at], title: toSingleLine(columns[at].title) })),
      rows.map((row) => places.map((at) => typeof row[at] === "string" ? toSingleLine(row[at]) : row[at])),
      { ...options, width },
    );
  const fits = (places: readonly number[]) => Bun.stringWidth(layOut(places, Infinity)[0]) <= options.width;
  const blocks = [[0]];
  for (let at = 1; at < columns.length; at++) {
    if (isComparison && at > 1 && !fits([...blocks.at(-1)!, at])) blocks.push([0]);
    blocks.at(-1)!.push(at);
  }
  return blocks.flatMap((places) => ["", ...layOut(places, options.width)]).slice(1);
}

/** Formats the report for a terminal. The conclusion comes last, so that it is next to the prompt. */
export function formatText(
  { head, tables, plot, facts, remarks, details, answer, bottleneck, decision }: Presentation,
  { paint = plain, width = Infinity }: TableOptions = {},
): string {
  const labelRoom = maxOf(facts.map(([label]) => label.length)) + 2;
  const wrap = (text: string, room = width) => wrapText(toSingleLine(text), Math.max(20, room));
  const sentence = ({ text, style }: { text: string; style?: Style }) =>
    wrap(text).map((line) => style === undefined ? line : paint(style, line));
  const ending = [
    answer.flatMap((line) => sentence({ style: "bold", ...line })),
    bottleneck === "" ? [] : wrap(bottleneck),
  ];
  return joinBlocks([
    head.flatMap((text) => wrap(text)),
    facts.flatMap(([label, text]) =>
      wrap(text, width - labelRoom).map((line, at) =>
        paint("dim", (at === 0 ? label : "").padEnd(labelRoom) + line)
      )
    ),
    ...tables.map((table) => formatTable(table, { paint, width })),
    plot?.(width) ?? [],
    remarks.flatMap((text) => sentence({ text, style: "yellow" })),
    ...details.map((lines) => lines.flatMap(sentence)),
    // PASS or FAIL stays the last line, where scripts look for it.
    ...decision === undefined ? [ending.flat()] : ending.toReversed(),
  ]);
}

/** @param rows Rows whose cells are already Markdown. */
export function formatMarkdownTable(
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
): string[] {
  const lines = [
    columns.map(({ title }) => title),
    columns.map(({ right }) => right ? "---:" : "---"),
    ...rows,
  ];
  return lines.map((cells) => `| ${cells.join(" | ")} |`);
}

export function formatMarkdown(
  { head, tables, facts, remarks, details, answer, bottleneck }: Presentation,
): string {
  const text = (raw: string) => toSingleLine(raw).replace(/[\\`*_[\]<>|&~$]|^[#+-](?=.)/g, "\\$&");
  const isBold = (cell: Cell) => typeof cell !== "string" && cell.style === "bold";
  return joinBlocks([
    ...answer.map((line) => [`**${text(line.text)}**`]),
    bottleneck === "" ? [] : [text(bottleneck)],
    ...details.toReversed().flat().map((line) => [text(line.text)]),
    ...head.map((line) => [text(line)]),
    ...tables.map(({ columns, rows, isComparison }) =>
      formatMarkdownTable(
        columns.map((column) => ({ ...column, title: text(column.title) })),
        rows.map((row) =>
          row.map((cell) =>
            isComparison && isBold(cell) ? `**${text(formatCell(cell))}**` : text(formatCell(cell))
          )
        ),
      )
    ),
    ...remarks.map((line) => [`> ${text(line)}`]),
    facts.map(([label, fact]) => `- ${label}: ${text(fact)}`),
  ]);
}

/**
 * @returns One line for each operation of each result, after a line of titles. Columns are added for the flag
 *   of a series, for a run that was stopped, for the comparison of a list, for the figures of a round,
 *   for caches, for TLS, for `--network-delay`, and for sites.
 */
export function formatCsv({ results, ensembles, parameters, series, stopped, variants }: Report): string {
  const isList = results[0]?.variant !== undefined;
  const [{ tls }] = ensembles;
  const hasNetworkDelay = parameters.ensemble?.networkDelayMs !== undefined;
  const hasCaches = results.some(({ refreshes }) => refreshes);
  const ofRounds = findRoundFigures(results);
  const siteCount = maxOf(results.map(({ sites = [] }) => sites.length));
  const siteColumns = listRequestKinds(parameters.mix).flatMap((kind) =>
    Array.from({ length: siteCount }, (_, at) => (
      { title: ["site", at + 1, kind.field ?? [], "p50_ms"].flat().join("_"), at, kind }
    ))
  );
  const rows = results.flatMap((result) =>
    listRows(result).map((each) => {
      const { figure, value, rounds, verdict } = variants[result.variant ?? 0];
      const bound = (ratio?: number) => Number.isFinite(ratio) ? Number(ratio!.toPrecision(4)) : null;
      return {
        cluster: result.hosts,
        round: result.round,
        operation: each.operation,
        count: each.count,
        ...Object.fromEntries(requestFigures.map(({ name, csv }) => [csv, each[name]])),
        errors: formatErrorCounts([each]),
        ...series && { [series.flag.replace("-", "_")]: readListValue(series.flag, result.parameters!) },
        ...stopped && { stopped: result.stopped },
        ...results[0].isWarmUp && { warm_up: result.isWarmUp === true },
        ...isList &&
          { rounds: rounds.length, figure, value, min: Math.min(...rounds), max: Math.max(...rounds) },
        ...isList &&
          { ratio: bound(verdict?.ratio), ratio_low: bound(verdict?.low), ratio_high: bound(verdict?.high) },
        ...Object.fromEntries(ofRounds.map(({ name, csv }) => [csv, result[name] ?? null])),
        ...hasCaches && { [staleFigure.csv]: each.operation === refreshRow ? result.refreshes!.stale : null },
        ...tls && { tls },
        ...hasNetworkDelay &&
          { network_delay: readListValue("network-delay", result.parameters ?? parameters) },
        ...siteCount > 0 && { servers: readListValue("servers", result.parameters ?? parameters) },
        ...Object.fromEntries(
          siteColumns.map(({ title, at, kind }) => [title, readLatencyMs(result.sites?.[at], kind)]),
        ),
      };
    })
  );
  const quote = (cell: unknown) =>
    /[",\n]/.test(String(cell)) ? `"${String(cell).replaceAll('"', '""')}"` : cell;
  const plainTitles = `cluster,round,operation,count,${requestFigures.map(({ csv }) => csv)},errors`;
  const titles = rows.length > 0
    ? Object.keys(rows[0]).join()
    : plainTitles + (stopped ? ",stopped" : "") + (tls ? ",tls" : "");
  return joinBlocks([[titles, ...rows.map((row) => Object.values(row).map(quote).join())]]);
}

export type JsonReport = ReturnType<typeof toJsonReport>;

/** @returns What `--json` prints, which says `cluster` for an ensemble, and `node` for a server. */
export function toJsonReport(
  { event, date, machine, stopped, parameters, ensembles, results, ...rest }: Report,
) {
  return {
    event,
    date,
    machine,
    stopped,
    parameters,
    clusters: ensembles,
    results: results.map(({ hosts, ensembleIndex, ...result }) => ({
      cluster: hosts,
      clusterIndex: ensembleIndex,
      ...result,
      faults: toJsonFaults(result.faults),
    })),
    ...rest,
    faults: toJsonFaults(rest.faults),
  };
}

function toJsonFaults(faults: FaultReport | undefined) {
  return faults &&
    { ...faults, events: faults.events.map(({ server, ...event }) => ({ ...event, node: server })) };
}
