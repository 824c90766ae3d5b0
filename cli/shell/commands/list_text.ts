/** Formats lists that may have millions of names, piece by piece. */
import { showText } from "../../lib/kit/text/show.ts";
import type { ChildList } from "../../lib/subtrees/child_list.ts";

/** Output is yielded in chunks of at least this many characters. */
const pieceChars = 16 * 1024;

/** A list with more names than this is printed one name per line, since columns would be unreadable. */
const columnNamesMax = 10_000;

const gap = 2;

/** @param show Formats an item. */
export function* joinInChunks(
  start: string,
  items: Iterable<string>,
  separator: string,
  end: string,
  show = (item: string) => item,
): Generator<string> {
  let piece = start;
  let before = "";
  for (const item of items) {
    piece += before + show(item);
    before = separator;
    if (piece.length < pieceChars) continue;
    yield piece;
    piece = "";
  }
  yield piece + end;
}

/** @returns A name formatted for a terminal. A name with spaces is quoted. */
export function formatName(name: string): string {
  return /\s/.test(name) ? JSON.stringify(name) : showText(name);
}

/** Lists the names in columns, top to bottom as ls(1) does, in as few rows as fit. */
export function formatColumns(children: ChildList, width: number): Iterable<string> {
  if (children.length > columnNamesMax) return joinInChunks("", children.names(), "\n", "\n", formatName);
  const names = Array.from(children.names(), formatName);
  const widths = names.map((name) => Bun.stringWidth(name));
  for (let columns = Math.min(names.length, Math.ceil(width / (1 + gap))); columns > 0; columns--) {
    const rows = Math.ceil(names.length / columns);
    const columnWidths = Array.from(
      { length: Math.ceil(names.length / rows) },
      (_, column) =>
        widths.slice(column * rows, (column + 1) * rows).reduce((a, b) => Math.max(a, b), 0) + gap,
    );
    if (columns > 1 && columnWidths.reduce((sum, each) => sum + each) - gap > width) continue;
    return Array.from({ length: rows }, (_, row) => {
      const cells = columnWidths.map((columnWidth, column) => {
        const at = column * rows + row;
        return at < names.length ? names[at] + " ".repeat(columnWidth - widths[at]) : "";
      });
      return `${cells.join("").trimEnd()}\n`;
    });
  }
  return [];
}
