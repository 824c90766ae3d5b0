/** Joins neighbouring parts of a strip that look the same, so that a strip has few elements and no seams. */

/** A part of a strip. */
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
