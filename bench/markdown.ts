/** Writes tables of figures in Markdown. */
import { formatMarkdownTable } from "../cli/bench/report/formats.ts";
import type { Spread } from "../cli/bench/statistics.ts";

/** A table; the first column is text, the others are numbers. */
export function tableText(
  head: readonly string[],
  rows: readonly (readonly (string | number | null)[])[],
): string {
  const cells = rows.map((row) => row.map((cell) => typeof cell === "string" ? cell : numberText(cell)));
  return formatMarkdownTable(head.map((title, at) => at === 0 ? { title } : { title, right: true }), cells)
    .join(
      "\n",
    );
}

/** @returns A number with two significant digits. A second run would not repeat a third. */
export function numberText(value: number | null): string {
  if (value === null || Number.isNaN(value)) return "-";
  return value.toLocaleString("en", { minimumSignificantDigits: 2, maximumSignificantDigits: 2 });
}

/** @returns The median with its unit, and in parentheses the least and the most if they differ. */
export function spreadText({ median, min, max }: Spread, unit = ""): string {
  const [middle, least, most] = [median, min, max].map(numberText);
  return `${middle}${unit}${least === most ? "" : ` (${least} to ${most})`}`;
}
