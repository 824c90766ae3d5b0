/** Compares two texts line by line. */
import { diffArrays } from "diff";
import { escapeInvisibleKeepingLines } from "./text.ts";

/** A diff line: removed, added, or unchanged context. */
export interface DiffLine {
  readonly sign: "-" | "+" | " ";
  readonly text: string;
}

/** Number of context lines shown before and after a change. */
const around = 3;
/**
 * The page stands still during a comparison. After this time, all from the first changed line to the last
 * counts as changed.
 */
const compareMaxMs = 500;

/** @returns The changed lines in their order, with some lines around them. */
export function findChangedLines(before: string, after: string): DiffLine[] {
  const lines = diffAllLines(splitLines(before), splitLines(after));
  const isChanged = ({ sign }: DiffLine) => sign !== " ";
  const first = lines.findIndex(isChanged);
  return first < 0
    ? lines.slice(-around)
    : lines.slice(Math.max(0, first - around), lines.findLastIndex(isChanged) + 1 + around);
}

/** @returns The lines of both texts in their order. */
export function diffAllLines(old: readonly string[], now: readonly string[]): DiffLine[] {
  let start = 0;
  while (start < old.length && start < now.length && old[start] === now[start]) start++;
  let end = 0;
  while (
    end < old.length - start && end < now.length - start &&
    old[old.length - 1 - end] === now[now.length - 1 - end]
  ) end++;
  return [
    ...markLines(" ", old.slice(0, start)),
    ...diffWithTimeout(old.slice(start, old.length - end), now.slice(start, now.length - end)),
    ...markLines(" ", old.slice(old.length - end)),
  ];
}

function splitLines(text: string): string[] {
  return text === "" ? [] : escapeInvisibleKeepingLines(text).split("\n");
}

function markLines(sign: DiffLine["sign"], lines: readonly string[]): DiffLine[] {
  return lines.map((text) => ({ sign, text }));
}

function diffWithTimeout(old: string[], now: string[]): DiffLine[] {
  return diffArrays(old, now, { timeout: compareMaxMs })
    ?.flatMap(({ added, removed, value }) => markLines(added ? "+" : removed ? "-" : " ", value)) ??
    [...markLines("-", old), ...markLines("+", now)];
}

/** A row of a side-by-side diff. A side without a line is null. */
export interface LinePair {
  readonly before: DiffLine | null;
  readonly after: DiffLine | null;
}

/** Pairs removed lines with the lines that replaced them. */
export function pairLines(lines: readonly DiffLine[]): LinePair[] {
  const pairs: LinePair[] = [];
  let removed: DiffLine[] = [];
  let added: DiffLine[] = [];
  const flush = () => {
    for (let i = 0; i < Math.max(removed.length, added.length); i++) {
      pairs.push({ before: removed[i] ?? null, after: added[i] ?? null });
    }
    [removed, added] = [[], []];
  };
  for (const line of lines) {
    if (line.sign === "-") removed.push(line);
    else if (line.sign === "+") added.push(line);
    else {
      flush();
      pairs.push({ before: line, after: line });
    }
  }
  flush();
  return pairs;
}
