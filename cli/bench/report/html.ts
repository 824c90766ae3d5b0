/** A report as one page: no script, and nothing to fetch. */
import type { Cell } from "../../lib/kit/text/table.ts";
import { renderChart } from "./charts.ts";
import { formatCell, toSingleLine } from "./formats.ts";
import type { Line, Presentation } from "./presentation.ts";
import { renderSiteChart } from "./site_chart.ts";
import type { Table } from "./tables.ts";

/**
 * Style sheet of the page. It uses the same colours as the console. In print the charts are in no grid and
 * no scrolling box, where Firefox would split them. On a phone, each row of a table is a list: a table that
 * scrolls sideways would hide the last digits of a number.
 */
const style = `
:root { color-scheme: light dark; --line: light-dark(#e1e6e3, #2b3430); --quiet: light-dark(#5b6862, #95a39c); --paper: light-dark(#fff, #111513); }
body { max-width: 1040px; margin: 0 auto; padding: 20px 24px; font: 14px/1.5 system-ui, sans-serif; overflow-wrap: anywhere;
  font-variant-numeric: tabular-nums; background: var(--paper); color: light-dark(#17201c, #e3e9e6); }
h1 { font-size: 20px; line-height: 1.3; font-weight: 600; margin: 0 0 6px; } .head, th, dl, li, .dim { color: var(--quiet); } p { margin: 2px 0; }
section { margin: 14px 0; overflow-x: auto; } section:empty { display: none; }
.green, .red, .yellow, .bold, figcaption { font-weight: 600; }
.green, .s0 { color: light-dark(#0b7a57, #4fc59a); } .red, .mark { color: light-dark(#b3261e, #ff9c93); }
.s1 { color: light-dark(#2a6fb0, #7ab8ea); } .yellow, .s2 { color: light-dark(#b35309, #f0a35a); }
.s3 { color: light-dark(#7c4dbe, #b99af0); } .s4 { color: light-dark(#b02a6b, #f08ab8); }
.s5 { color: light-dark(#6b7a00, #c3cf5a); } .s6 { color: light-dark(#586069, #a7b0b8); }
.remarks { padding: 8px 12px; border-radius: 6px; color: light-dark(#835400, #f0bd5a); background: light-dark(#fdf1d4, #362a10); }
table { border-collapse: collapse; white-space: nowrap; } td.red { white-space: normal; overflow-wrap: normal; } .right { text-align: right; }
th, td { padding: 4px 24px 4px 0; text-align: left; border-bottom: 1px solid var(--line); } th { font-weight: 400; }
.charts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(420px, 100%), 1fr)); gap: 14px 28px; } .charts section { margin: 0; }
figure, dd, ul { margin: 0; padding: 0; } ul { display: flex; flex-wrap: wrap; gap: 0 16px; list-style: none; font-size: 13px; }
li > * { display: inline-block; margin-right: 6px; } i { width: 14px; height: 3px; vertical-align: middle; background: currentcolor; }
svg { display: block; } text { font-size: 11px; fill: var(--quiet); } circle, .mark text { fill: currentcolor; }
path { fill: none; stroke: currentcolor; stroke-width: 1.6; stroke-linejoin: round; } .grid { stroke: var(--line); stroke-width: 1; }
.missed { stroke-width: 2; color: light-dark(#b3261e, #ff9c93); } .mark path { stroke-width: 1; stroke-dasharray: 4 3; } rect { fill: currentcolor; opacity: 0.07; }
.bar { opacity: 1; } .name text { font-weight: 600; } .name text, .value text { fill: currentcolor; stroke: var(--paper); stroke-width: 3px; paint-order: stroke; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: 0 18px; font-size: 12px; }
@media screen and (max-width: 720px) {
  table, tbody, tr { display: block; white-space: normal; } tr { margin-bottom: 14px; } tr:first-child, td:empty { display: none; }
  td { display: flex; justify-content: space-between; gap: 16px; padding-right: 0; } td::before { content: attr(data-column); color: var(--quiet); font-weight: 400; }
}
@media print {
  section { overflow: visible; } .charts { display: block; } figure { max-width: 560px; margin: 14px 0; }
  figure, tr, .remarks { break-inside: avoid; } i, .remarks { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
}
`;

const text = (raw: string) => Bun.escapeHTML(toSingleLine(raw));
const each = <T>(items: readonly T[], html: (item: T, at: number) => string) => items.map(html).join("\n");

function renderTable({ columns, rows: body }: Table): string {
  const cell = (tag: string) => (content: Cell, at: number) => {
    const classes = [columns[at].right && "right", typeof content !== "string" && content.style].filter(
      Boolean,
    );
    const column = tag === "td" ? ` data-column="${text(columns[at].title)}"` : "";
    return `<${tag}${column} class="${classes.join(" ")}">${text(formatCell(content))}</${tag}>`;
  };
  const rows = [
    each(columns.map(({ title }) => title), cell("th")),
    ...body.map((row) => each(row, cell("td"))),
  ];
  return `<section><table>${each(rows, (row) => `<tr>${row}</tr>`)}</table></section>`;
}

export function formatHtml(
  { head, answer, bottleneck, details, remarks, tables, charts, facts }: Presentation,
): string {
  const element = (tag: string) => ({ text: raw, style }: Line) =>
    `<${tag}${style === undefined ? "" : ` class="${style}"`}>${text(raw)}</${tag}>`;
  const paragraphs = (lines: readonly string[]) => each(lines, (line) => element("p")({ text: line }));
  // A table with few variants and short labels is no wider than a chart, so it goes beside the first chart.
  const isNarrow = tables.some(({ isComparison, columns }) =>
    isComparison && columns.length <= 5 && columns.map(({ title }) => title).join("").length <= 40
  );
  const drawChart = (chart: typeof charts[number]) =>
    "variants" in chart ? renderSiteChart(chart) : renderChart(chart);
  const tablesHtml = each(tables, renderTable);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>zoon bench: ${text(head[0])}</title>
<style>${style}</style>
<header class="answer">${each(answer, element("h1"))}${paragraphs([bottleneck].filter(Boolean))}</header>
${each(details.toReversed(), (lines) => `<section>${each(lines, element("p"))}</section>`)}
<section class="head">${paragraphs(head)}</section>
<section class="remarks">${paragraphs(remarks)}</section>
${isNarrow ? "" : tablesHtml}
<section class="charts">${isNarrow ? tablesHtml : ""}${each(charts, drawChart)}</section>
<dl>${each(facts, ([label, fact]) => `<dt>${label}</dt><dd>${text(fact)}</dd>`)}</dl>
</html>
`;
}
