/** Writes tables of figures in Markdown. */
import { formatMarkdownTable } from "../cli/bench/report/formats.ts";
import type { Spread } from "../cli/bench/statistics.ts";

/** Significant digits of a number. A second run would not repeat a third. */
const digits = 2;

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

export function numberText(value: number | null): string {
  if (value === null || Number.isNaN(value)) return "-";
  return value.toLocaleString("en", { minimumSignificantDigits: digits, maximumSignificantDigits: digits });
}

/** @returns The median of ratios, and in parentheses their range. */
export function ratioText(ratios: Spread): string {
  return appendRange(`${numberText(ratios.median)}×`, ratios);
}

/** Like {@link ratioText}, but with "tie" for the median if the range, as it is printed, includes 1. */
export function ratioOrTieText(ratios: Spread): string {
  const [least, most] = [ratios.min, ratios.max].map((ratio) => Number(ratio.toPrecision(digits)));
  return least <= 1 && most >= 1 ? appendRange("tie", ratios) : ratioText(ratios);
}

function appendRange(text: string, { min, max }: Spread): string {
  const [least, most] = [min, max].map(numberText);
  return least === most ? text : `${text} (${least} to ${most})`;
}
