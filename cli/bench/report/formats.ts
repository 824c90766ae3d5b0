/**
 * A report as text for a terminal, as Markdown and as CSV. Names from servers, files and flags stay text in
 * each.
 */
import { showText } from "../../lib/kit/text/show.ts";
import { plain } from "../../lib/kit/text/style.ts";
import { type Cell, type Column, tableLines, type TableOptions } from "../../lib/kit/text/table.ts";
import { maxOf } from "../statistics.ts";
import type { Presentation } from "./presentation.ts";
import { errorsText, type Report, stepOf } from "./report.ts";

/** @returns The text without anything that a terminal would act on. */
export function oneLine(text: string): string {
  return showText(text.replace(/\r?\n/g, " "));
}

export function cellText(cell: Cell): string {
  return typeof cell === "string" ? cell : cell.text;
}

function joined(blocks: readonly (readonly string[])[]): string {
  return blocks.filter((lines) => lines.length > 0).map((lines) => `${lines.join("\n")}\n`).join("\n");
}

export function textOf(
  { head, tables, plot, facts, remarks, answer }: Presentation,
  { paint = plain, width = Infinity }: TableOptions = {},
): string {
  const labelRoom = maxOf(facts.map(([label]) => label.length));
  const shown = (row: readonly Cell[]) => row.map((cell) => typeof cell === "string" ? oneLine(cell) : cell);
  return joined([
    head.map(oneLine),
    ...tables.map(({ columns, rows }) => tableLines(columns, rows.map(shown), { paint, width })),
    plot?.(width) ?? [],
    facts.map(([label, text]) => `${paint("dim", label.padEnd(labelRoom))}  ${oneLine(text)}`),
    remarks.map((text) => paint("yellow", oneLine(text))),
    answer.map(({ text, style }) => style === undefined ? oneLine(text) : paint(style, oneLine(text))),
  ]);
}

/** @param rows Their cells are Markdown already. */
export function markdownTable(columns: readonly Column[], rows: readonly (readonly string[])[]): string[] {
  const lines = [
    columns.map(({ title }) => title),
    columns.map(({ right }) => right ? "---:" : "---"),
    ...rows,
  ];
  return lines.map((cells) => `| ${cells.join(" | ")} |`);
}

export function markdownOf({ head, tables, facts, remarks, answer }: Presentation): string {
  const text = (raw: string) => oneLine(raw).replace(/[\\`*_[\]<>|&~$]|^[#+-](?=.)/g, "\\$&");
  return joined([
    ...head.map((line) => [text(line)]),
    ...tables.map(({ columns, rows }) =>
      markdownTable(columns, rows.map((row) => row.map(cellText).map(text)))
    ),
    ...answer.map((line) => [line.style === undefined ? text(line.text) : `**${text(line.text)}**`]),
    ...remarks.map((line) => [`> ${text(line)}`]),
    facts.map(([label, fact]) => `- ${label}: ${text(fact)}`),
  ]);
}

/**
 * @returns One line per operation and round, after a line of titles. A series adds a column for its flag. A
 *   run that was stopped adds the column `stopped`, which is true in the round that was cut short.
 */
export function csvOf({ results, series, stopped }: Report): string {
  const titles = "cluster,round,operation,count,ops_per_s,p50_ms,p90_ms,p99_ms,p99.9_ms,max_ms,errors";
  const quoted = (text: string) => /[",\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  const lines = results.flatMap(({ cluster, round, operations, parameters, stopped: isCut }) =>
    operations.map((each) => {
      const { operation, count, opsPerSecond, p50Ms, p90Ms, p99Ms, p999Ms, maxMs } = each;
      const figures = [count, opsPerSecond, p50Ms, p90Ms, p99Ms, p999Ms, maxMs];
      const step = series === undefined ? [] : [stepOf(series.flag, parameters!).text];
      return [
        quoted(cluster),
        round,
        operation,
        ...figures,
        quoted(errorsText([each])),
        ...step,
        ...stopped ? [isCut] : [],
      ].join();
    })
  );
  const more = [...series ? [series.flag.replace("-", "_")] : [], ...stopped ? ["stopped"] : []];
  return joined([[[titles, ...more].join(), ...lines]]);
}
