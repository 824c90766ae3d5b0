/** Merges two edits of the same text, line by line. */
import { diff3Merge } from "node-diff3";

/** A merge blocks the page, and its time can be quadratic in the number of lines. */
const linesMax = 10_000;

export interface Merged {
  readonly lines: readonly string[];
  /** Number of conflicts: places that the two sides changed differently. In a conflict, `mine` wins. */
  readonly clashes: number;
}

/**
 * @param before What `mine` and `theirs` both were made from.
 * @returns Null if a text has too many lines.
 */
export function mergeLines(
  before: readonly string[],
  mine: readonly string[],
  theirs: readonly string[],
): Merged | null {
  if (Math.max(before.length, mine.length, theirs.length) > linesMax) return null;
  let clashes = 0;
  const lines = diff3Merge(mine, before, theirs).flatMap(({ ok, conflict }) => {
    if (conflict === undefined) return ok;
    const joined = mergeRowByRow(conflict.o, conflict.a, conflict.b);
    if (joined === null) clashes++;
    return joined ?? conflict.a;
  });
  return { lines, clashes };
}

/**
 * For diff3, changes of neighbouring lines are a conflict. But two people who change two keys of a
 * configuration do not clash.
 *
 * @returns Null if somebody added or removed a line here, or both changed one in different ways.
 */
function mergeRowByRow(before: string[], mine: string[], theirs: string[]): string[] | null {
  if (mine.length !== before.length || theirs.length !== before.length) return null;
  if (before.some((line, row) => new Set([line, mine[row], theirs[row]]).size === 3)) return null;
  return mine.map((line, row) => line === before[row] ? theirs[row] : line);
}
