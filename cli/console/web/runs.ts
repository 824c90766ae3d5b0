/**
 * Merges adjacent segments of a status strip that look the same, to avoid extra elements and visible seams.
 */

/** A segment of a status strip: a time range with one colour. */
export interface Run {
  readonly tone: string;
  readonly startMs: number;
  readonly endMs: number;
}

/** Runs further apart than this have a gap between them. */
const gapMs = 3_000;

/** @param parts The parts in chronological order. */
export function mergeRuns(parts: readonly Run[]): Run[] {
  const runs: Run[] = [];
  for (const part of parts) {
    const last = runs.at(-1);
    if (last !== undefined && last.tone === part.tone && part.startMs - last.endMs < gapMs) {
      runs[runs.length - 1] = { ...last, endMs: Math.max(last.endMs, part.endMs) };
    } else runs.push(part);
  }
  return runs;
}
