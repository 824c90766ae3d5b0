/** Chooses the charts of a page, and draws them as SVG with the lines of the console's charts. */
import { linePath, niceMax } from "../../lib/kit/text/chart_lines.ts";
import { tickMs } from "../load/tick.ts";
import type { SavedResult } from "../saved_run.ts";
import { maxOf, meanOf, medianOf, partsOf, sumOf } from "../statistics.ts";
import { countText, timeText } from "./numbers.ts";

interface Axis {
  readonly isLog?: boolean;
  /** Values with a label (default: round ones). */
  readonly ticks?: readonly number[];
  text(value: number): string;
}

/** A moment, or a span of the x axis. */
interface Mark {
  readonly name: string;
  readonly from: number;
  readonly to: number | null;
}

/** A point without a value is a gap in its line. */
type Point = readonly [number, number | null];
type Results = readonly SavedResult[];

export interface Chart {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly lines: readonly { readonly name: string; readonly points: readonly Point[] }[];
  readonly marks?: readonly Mark[];
  readonly hasDots?: boolean;
}

const countAxis: Axis = { text: (value) => value < 10 ? String(Number(value.toFixed(2))) : countText(value) };
const latencyAxis: Axis = { isLog: true, text: timeText };
const timeAxis: Axis = { text: (ms) => ms === 0 ? "0" : timeText(ms) };
const pointsMax = 300;
const percentiles = { p50: "p50Ms", p90: "p90Ms", p99: "p99Ms", "p99.9": "p999Ms", max: "maxMs" } as const;

/**
 * @returns Rate and latency over time, and how the latencies are distributed. The rounds of a run follow each
 *   other.
 */
export function chartsOfRuns(
  runs: readonly { readonly name: string; readonly results: Results }[],
  marks: readonly Mark[] = [],
): Chart[] {
  const overTime = (values: readonly (number | null)[], merge = maxOf) =>
    partsOf([...values.entries()], pointsMax).map((part): Point => {
      const known = part.flatMap(([, value]) => value ?? []);
      return [(meanOf(part.map(([at]) => at)) + 0.5) * tickMs, known.length === 0 ? null : merge(known)];
    });
  const latencies = (results: Results, name: "p50" | "p99" | "max") =>
    overTime(results.flatMap(({ timeline }) => timeline?.[percentiles[name]] ?? []));
  const lines = (points: (results: Results) => Point[]) =>
    runs.map(({ name, results }) => ({ name, points: points(results) }));
  const charts: Chart[] = [{
    title: "Requests a second",
    x: timeAxis,
    y: countAxis,
    marks,
    lines: lines((results) => overTime(results.flatMap(({ ratesPerSecond }) => ratesPerSecond), meanOf)),
  }, {
    title: runs.length === 1 ? "Latency over time" : "99th percentile over time",
    x: timeAxis,
    y: latencyAxis,
    marks,
    lines: runs.length === 1
      ? (["p50", "p99", "max"] as const).map((name) => ({ name, points: latencies(runs[0].results, name) }))
      : lines((results) => latencies(results, "p99")),
  }, {
    title: "Distribution of latencies",
    x: latencyAxis,
    y: { text: (share) => `${countAxis.text(share)} %` },
    lines: lines(distributionOf),
  }, {
    title: "Latency by percentile",
    x: { ticks: [0, 1, 2, 3, 4], text: (at) => Object.keys(percentiles)[at] },
    y: latencyAxis,
    hasDots: true,
    lines: lines((results) =>
      Object.values(percentiles).map((name, at) => {
        const known = results.flatMap(({ all }) => all[name] || []);
        return [at, known.length === 0 ? null : name === "maxMs" ? maxOf(known) : medianOf(known)];
      })
    ),
  }];
  return charts.filter(hasValues);
}

/** @returns The share of the requests, in percent, for each quarter of a doubling of the latency. */
function distributionOf(results: Results): Point[] {
  const all = results.flatMap(({ histogram = [] }) => histogram);
  if (all.length === 0) return [];
  const ranges = Map.groupBy(all, ({ upToMs }) => Math.round(4 * Math.log2(upToMs / 0.016)));
  const [first, last] = [Math.min(...ranges.keys()) - 1, Math.max(...ranges.keys()) + 1];
  const countOf = (some: typeof all = []) => sumOf(some.map(({ count }) => count));
  return Array.from({ length: last - first + 1 }, (_, at) => [
    0.016 * 2 ** ((first + at - 0.5) / 4),
    100 * countOf(ranges.get(first + at)) / (countOf(all) || 1),
  ]);
}

/** @returns Latency and rate by the value that a series varies. */
export function chartsOfSeries(
  name: string,
  steps: readonly { readonly value: number; readonly result: SavedResult }[],
  marks: readonly Mark[],
): Chart[] {
  const sorted = steps.toSorted((a, b) => a.value - b.value);
  const [least, most] = [sorted[0].value, sorted.at(-1)!.value];
  const text = name === "fsync-delay" ? timeAxis.text : countAxis.text;
  const common = { x: { text, isLog: least > 0 && most >= 20 * least }, marks, hasDots: true };
  const line = (name: string, figure: keyof SavedResult["all"]) => ({
    name,
    points: sorted.map(({ value, result }) => [value, result.all[figure]] as const),
  });
  const latencies = [line("p50", "p50Ms"), line("p99", "p99Ms"), line("max", "maxMs")];
  return [
    { ...common, title: `Latency by ${name}`, y: latencyAxis, lines: latencies },
    { ...common, title: `Throughput by ${name}`, y: countAxis, lines: [line("all", "opsPerSecond")] },
  ].filter(hasValues);
}

function hasValues({ lines }: Chart): boolean {
  return lines.some(({ points }) => points.some(([, value]) => value !== null));
}

/** @returns The ticks of an axis that covers the values, and where a value lies on it, from 0 to 1. */
function scaleOf({ isLog, ticks: given }: Axis, values: readonly number[]) {
  const along = (value: number) => isLog ? Math.log10(Math.max(value, 0.001)) : value;
  const most = Math.max(...values.map(along));
  const from = isLog ? Math.floor(Math.min(...values.map(along))) : 0;
  const step = isLog ? Math.ceil((most - from) / 6) || 1 : niceMax(most * 1000 / 6) / 1000;
  const length = Math.max(1, Math.ceil((most - from) / step)) + 1;
  const ticks = given ?? Array.from({ length }, (_, at) => isLog ? 10 ** (from + at * step) : at * step);
  const place = (value: number) => Math.max(0, (along(value) - from) / (along(ticks.at(-1)!) - from));
  return { ticks, place };
}

const box = { width: 400, height: 170 };

/** @returns A `<figure>`. Names stay text. */
export function chartHtml({ title, x, y, lines, marks = [], hasDots }: Chart): string {
  const text = Bun.escapeHTML;
  const all = lines.flatMap(({ points }) => points);
  const across = scaleOf(x, all.map(([value]) => value));
  const up = scaleOf(y, all.flatMap(([, value]) => value ?? []));
  const left = (value: number) => Math.round(Math.min(1, across.place(value)) * box.width);
  const top = (value: number) => Math.round(box.height - 1 - up.place(value) * (box.height - 2));
  const label = (left: number, top: number, anchor: string, content: string | number) =>
    `<text x="${left}" y="${top}" text-anchor="${anchor}">${content}</text>`;
  const parts = across.ticks.map((tick) => label(left(tick), box.height + 18, "middle", x.text(tick)));
  for (const tick of up.ticks) {
    parts.push(
      `<path class="grid" d="M0 ${top(tick)}H${box.width}"/>`,
      label(-8, top(tick) + 4, "end", y.text(tick)),
    );
  }
  const legend: string[] = [];
  for (const [at, { name, points }] of lines.entries()) {
    const pieces: { atMs: number; value: number }[][] = [[]];
    parts.push(`<g class="s${at % 7}">`);
    for (const [one, other] of points) {
      if (other === null) pieces.push([]);
      else pieces.at(-1)!.push({ atMs: across.place(one), value: up.place(other) });
      if (other === null || !hasDots) continue;
      const hint = text(`${name} at ${x.text(one)}: ${y.text(other)}`);
      parts.push(`<circle cx="${left(one)}" cy="${top(other)}" r="3"><title>${hint}</title></circle>`);
    }
    const paths = pieces.map((piece) => linePath(piece, { startMs: 0, endMs: 1 }, { ...box, max: 1 }));
    parts.push(`<path d="${paths.join("")}"/></g>`);
    if (lines.length > 1) legend.push(`<li><i class="s${at % 7}"></i>${text(name)}</li>`);
  }
  for (const [at, { name, from, to }] of marks.entries()) {
    const span = `<rect x="${left(from)}" width="${left(to ?? from) - left(from)}" height="${box.height}"/>`;
    const line = `<path d="M${left(from)} -4V${box.height}"/>`;
    parts.push(`<g class="mark">${span}${line}${label(left(from), -8, "middle", at + 1)}</g>`);
    legend.push(`<li><b class="mark">${at + 1}</b>${text(name)}</li>`);
  }
  return `<figure><figcaption>${text(title)}</figcaption>
<svg viewBox="-66 -22 ${box.width + 96} ${box.height + 46}" role="img" aria-label="${text(title)}">
${parts.join("")}</svg>
<ul>${legend.join("")}</ul></figure>`;
}
