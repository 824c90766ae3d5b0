/**
 * A report as text for a terminal, as Markdown and as CSV. Names from servers, files and flags stay text in
 * each.
 */
import { showText } from "../../lib/kit/text/show.ts";
import { plain, type Style } from "../../lib/kit/text/style.ts";
import { type Cell, type Column, tableLines, type TableOptions } from "../../lib/kit/text/table.ts";
import { wrapText } from "../../lib/kit/text/wrap_text.ts";
import { isLock } from "../load/operations.ts";
import { maxOf } from "../statistics.ts";
import { readListValue } from "./names.ts";
import { errorsText } from "./numbers.ts";
import type { Presentation } from "./presentation.ts";
import type { Report } from "./report.ts";

const csvTitles = "cluster,round,operation,count,ops_per_s,p50_ms,p90_ms,p99_ms,p99.9_ms,max_ms,errors";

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

/** The answer comes last, where the eye rests when a command has ended. */
export function formatText(
  { head, tables, plot, facts, remarks, details, answer }: Presentation,
  { paint = plain, width = Infinity }: TableOptions = {},
): string {
  const labelRoom = maxOf(facts.map(([label]) => label.length)) + 2;
  const shown = (row: readonly Cell[]) => row.map((cell) => typeof cell === "string" ? oneLine(cell) : cell);
  const wrap = (text: string, room = width) => wrapText(oneLine(text), Math.max(20, room));
  const sentence = ({ text, style }: { text: string; style?: Style }) =>
    wrap(text).map((line) => style === undefined ? line : paint(style, line));
  return joined([
    head.flatMap((text) => wrap(text)),
    facts.flatMap(([label, text]) =>
      wrap(text, width - labelRoom).map((line, at) =>
        paint("dim", (at === 0 ? label : "").padEnd(labelRoom) + line)
      )
    ),
    ...tables.map(({ columns, rows }) => tableLines(columns, rows.map(shown), { paint, width })),
    plot?.(width) ?? [],
    remarks.flatMap((text) => sentence({ text, style: "yellow" })),
    ...details.map((lines) => lines.flatMap(sentence)),
    answer.flatMap((line) => sentence({ style: "bold", ...line })),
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

export function formatMarkdown({ head, tables, facts, remarks, details, answer }: Presentation): string {
  const text = (raw: string) => oneLine(raw).replace(/[\\`*_[\]<>|&~$]|^[#+-](?=.)/g, "\\$&");
  return joined([
    ...answer.map((line) => [`**${text(line.text)}**`]),
    ...details.toReversed().flat().map((line) => [text(line.text)]),
    ...head.map((line) => [text(line)]),
    ...tables.map(({ columns, rows }) =>
      markdownTable(columns, rows.map((row) => row.map(cellText).map(text)))
    ),
    ...remarks.map((line) => [`> ${text(line)}`]),
    facts.map(([label, fact]) => `- ${label}: ${text(fact)}`),
  ]);
}

/**
 * @returns One line for each operation of each result, after a line of titles. Columns are added for the flag
 *   of a series, for a run that was stopped, for a lock, and for the comparison of a list.
 */
export function formatCsv({ results, series, stopped, variants }: Report): string {
  const isList = results[0]?.variant !== undefined;
  const rows = results.flatMap((result) =>
    result.operations.map((each) => {
      const { figure, value, rounds, verdict } = variants[result.variant ?? 0];
      const bound = (ratio?: number) => Number.isFinite(ratio) ? Number(ratio!.toPrecision(4)) : null;
      return {
        cluster: result.cluster,
        round: result.round,
        operation: each.operation,
        count: each.count,
        ops_per_s: each.opsPerSecond,
        ...{
          p50_ms: each.p50Ms,
          p90_ms: each.p90Ms,
          p99_ms: each.p99Ms,
          "p99.9_ms": each.p999Ms,
          max_ms: each.maxMs,
        },
        errors: errorsText([each]),
        ...series && { [series.flag.replace("-", "_")]: readListValue(series.flag, result.parameters!) },
        ...stopped && { stopped: result.stopped },
        ...isLock(each.operation) && { watch_events_per_hand_over: result.watchEventsPerHandOver },
        ...results[0].isWarmUp && { warm_up: result.isWarmUp === true },
        ...isList &&
          { rounds: rounds.length, figure, value, min: Math.min(...rounds), max: Math.max(...rounds) },
        ...isList &&
          { ratio: bound(verdict?.ratio), ratio_low: bound(verdict?.low), ratio_high: bound(verdict?.high) },
      };
    })
  );
  const quote = (cell: unknown) =>
    /[",\n]/.test(String(cell)) ? `"${String(cell).replaceAll('"', '""')}"` : cell;
  const titles = rows.length > 0 ? Object.keys(rows[0]).join() : csvTitles + (stopped ? ",stopped" : "");
  return joined([[titles, ...rows.map((row) => Object.values(row).map(quote).join())]]);
}
