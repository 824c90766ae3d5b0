/** Turns samples into the lines of a chart. */

/** A sample: a time and a value. The value is null if it is unknown. */
export interface Point {
  readonly atMs: number;
  readonly value: number | null;
}

/** The time range that charts show. */
export interface TimeSpan {
  readonly startMs: number;
  readonly endMs: number;
}

const spanMs = { min: 30_000, max: 180_000 };
/** Charts drop all samples before a gap longer than this, in ms. Such gaps occur while no browser is open. */
const pauseMs = 10_000;

/** @returns The time range that the latest samples cover, clamped to between 30 seconds and 3 minutes. */
export function chooseTimeSpan(timesMs: readonly number[]): TimeSpan {
  const times = timesMs.toSorted((one, other) => one - other);
  const endMs = times.at(-1) ?? 0;
  const firstMs = times.findLast((atMs, i) => i === 0 || atMs - times[i - 1] > pauseMs) ?? endMs;
  return { startMs: endMs - Math.min(spanMs.max, Math.max(spanMs.min, endMs - firstMs)), endMs };
}

/** @returns The position of a time in the range, from 0 (left) to 1. */
export function positionInSpan({ startMs, endMs }: TimeSpan, atMs: number): number {
  return (atMs - startMs) / (endMs - startMs);
}

/** @returns The value rounded up to 1, 2 or 5 times a power of ten, so that the scale seldom changes. */
export function roundUpAxisMax(value: number): number {
  if (value <= 1) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((each) => each * power).find((each) => each >= value) ?? value;
}

/** Points that are further apart than this are not joined by a line. */
const gapMs = 5_000;
/** Length of the line for a point without neighbours. */
const dash = 3;

/** @returns An SVG path scaled to the given box. Missing samples leave a gap in the line. */
export function buildSvgPath(
  points: readonly Point[],
  span: TimeSpan,
  { width, height, max }: { readonly width: number; readonly height: number; readonly max: number },
): string {
  const known = points.filter(({ atMs, value }) => value !== null && atMs >= span.startMs);
  return known.map(({ atMs, value }, i) => {
    const isFirst = i === 0 || atMs - known[i - 1].atMs > gapMs;
    const isLast = i === known.length - 1 || known[i + 1].atMs - atMs > gapMs;
    const x = positionInSpan(span, atMs) * width;
    const y = height - 1 - Math.min(1, (value ?? 0) / max) * (height - 2);
    // Draw an isolated point as a short dash, since a dot is hard to see.
    if (isFirst && isLast) return `M${(x - dash / 2).toFixed(1)} ${y.toFixed(1)}h${dash}`;
    return `${isFirst ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
  }).join("");
}

/** @returns The value at `atMs`, or the latest value if `atMs` is null. Null if no sample is close enough. */
export function valueAt(points: readonly Point[], atMs: number | null): number | null {
  if (atMs === null) return points.at(-1)?.value ?? null;
  const point = points.findLast((each) => each.atMs <= atMs);
  return point === undefined || atMs - point.atMs > gapMs ? null : point.value;
}
