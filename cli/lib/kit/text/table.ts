import { type Paint, plain, type Style } from "./style.ts";

export interface Column {
  readonly title: string;
  /** True to align the column to the right, as for numbers. */
  readonly right?: true;
  /** If set, the column may be dropped from a table that is too wide. The highest value goes first. */
  readonly expendable?: number;
}

/** One cell: a line of text, optionally with a style. */
export type Cell = string | { readonly text: string; readonly style: Style };

/** Width and colours of a table. */
export interface TableOptions {
  /** Width of the terminal, in characters (default: no limit). */
  readonly width?: number;
  readonly paint?: Paint;
}

const gap = "  ";
const ellipsis = "…";

/**
 * Lays cells out in columns. If they are too wide, expendable columns are left out first, then cells are cut.
 *
 * @returns A line of titles and one per row, without trailing blanks.
 */
export function formatTableLines(
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
  { width = Infinity, paint = plain }: TableOptions = {},
): string[] {
  const titles = columns.map(({ title }): Cell => ({ text: title, style: "dim" }));
  const cells = [titles, ...rows].map((row) =>
    row.map((cell) => typeof cell === "string" ? { text: cell, style: undefined } : cell)
  );
  const widths = columns.map((_, column) =>
    cells.reduce((most, row) => Math.max(most, Bun.stringWidth(row[column].text)), 0)
  );
  const shown = selectFittingColumns(columns, widths, width);
  return cells.map((row) => {
    let line = "";
    let room = width;
    shown.forEach((column, place) => {
      const before = place === 0 ? "" : gap;
      const cellWidth = Math.max(0, Math.min(widths[column], room - before.length));
      const { style, text: whole } = row[column];
      const text = truncateToWidth(whole, cellWidth);
      const blanks = " ".repeat(cellWidth - Bun.stringWidth(text));
      const styled = style === undefined || text === "" ? text : paint(style, text);
      const last = place === shown.length - 1;
      line += (cellWidth === 0 ? "" : before) +
        (columns[column].right ? blanks + styled : last ? styled : styled + blanks);
      room -= before.length + widths[column];
    });
    return line.trimEnd();
  });
}

/** Cuts text to a width. An ellipsis marks the cut. */
export function truncateToWidth(text: string, width: number): string {
  if (width <= 0) return "";
  if (Bun.stringWidth(text) <= width) return text;
  let kept = "";
  for (const char of text) {
    if (Bun.stringWidth(kept + char) > width - 1) break;
    kept += char;
  }
  return kept + ellipsis;
}

function selectFittingColumns(
  columns: readonly Column[],
  widths: readonly number[],
  width: number,
): number[] {
  let shown = columns.map((_, column) => column);
  const total = () => shown.reduce((sum, column) => sum + widths[column], (shown.length - 1) * gap.length);
  while (total() > width) {
    const rank = (column: number) => columns[column].expendable ?? 0;
    const first = shown.reduce((worst, column) => rank(column) > rank(worst) ? column : worst, shown[0]);
    if (rank(first) === 0) break;
    shown = shown.filter((column) => column !== first);
  }
  return shown;
}
