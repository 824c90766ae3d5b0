/** The table of Zoon compared with another product or build. */
import type { Result } from "../cli/bench/result.ts";
import { computeSpread, medianOf } from "../cli/bench/statistics.ts";
import { numberText, ratioOrTieText, tableText } from "./markdown.ts";

export interface Row {
  /** With its unit. */
  readonly measure: string;
  /** Zoon's value in each round, and the other side's if it has such a thing. */
  readonly values: readonly (readonly number[])[];
  /**
   * The other side's CPU time per request, divided by Zoon's. Other work on the machine hardly changes it.
   */
  readonly cpuRatio?: number;
}

/** @returns CPU time of the servers for a request, in µs, of each round; NaN if the system does not tell. */
export function cpuUsOf(rounds: readonly Result[]): number[] {
  return rounds.map(({ cpu }) => cpu?.serverUsPerRequest ?? NaN);
}

export function rateRow(name: string, sides: readonly (readonly Result[])[]): Row {
  const [ours, theirs] = sides.map(cpuUsOf).map(medianOf);
  const values = sides.map((rounds) => rounds.map(({ all }) => all.opsPerSecond));
  return { measure: `${name}, /s`, values, cpuRatio: theirs / ours };
}

/** By pairs of rounds, as a machine's speed changes less within a pair than within a run. */
function ratioOf({ values: [ours, theirs] }: Row) {
  const arePairs = ours.length === theirs.length;
  return computeSpread(
    arePairs ? ours.map((value, round) => value / theirs[round]) : [medianOf(ours) / medianOf(theirs)],
  );
}

/** The docs have only such rows: one round cannot tell a result from noise. */
export function hasRange({ values }: Row): boolean {
  return values.every(({ length }) => length > 1);
}

/** @returns Both medians, and their ratio. */
export function ratioCells(row: Row, formatRatio = ratioOrTieText): (string | number)[] {
  const [ours, theirs] = row.values;
  return [
    medianOf(ours),
    ...theirs === undefined ? ["-", "-"] : [medianOf(theirs), formatRatio(ratioOf(row))],
  ];
}

/** @param other Name of the other side. @returns The table in Markdown, without columns that are empty. */
export function ratioTable(
  other: string,
  rows: readonly Row[],
  { own = "Zoon", formatRatio = ratioOrTieText } = {},
): string {
  const cells = rows.map((
    row,
  ) => [row.measure, ...ratioCells(row, formatRatio), row.cpuRatio ? `${numberText(row.cpuRatio)}×` : "-"]);
  const filled = <T>(row: readonly T[]) =>
    row.filter((_, column) => cells.some((each) => each[column] !== "-"));
  return tableText(filled(["measure", own, other, "ratio", "by CPU time"]), cells.map(filled));
}
