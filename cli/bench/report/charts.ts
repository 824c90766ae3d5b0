/** Chooses the charts of the HTML report, and draws them as SVG with the same code as the console. */
import { buildSvgPath, roundUpAxisMax } from "../../lib/kit/text/chart_lines.ts";
import { type Method, readFigure, type Side } from "../comparison.ts";
import { latencyFigures, roundFigures } from "../figures.ts";
import type { Condition } from "../flags.ts";
import { pluralizeOperations } from "../goal.ts";
import { refreshRow } from "../load/operations.ts";
import { tickMs } from "../load/tick.ts";
import { readTimelineMs, type SavedResult } from "../saved_run.ts";
import { maxOf, meanOf, splitEvenly, sumOf } from "../statistics.ts";
import { formatInteger, formatLatency } from "./numbers.ts";

interface Axis {
  readonly isLog?: boolean;
  /** Values that get a label (default: round numbers). */
  readonly ticks?: readonly number[];
  text(value: number): string;
}

/** A labelled point or range on the x axis. */
interface Mark {
  readonly name: string;
  readonly from: number;
  readonly to: number | null;
}

/** A null `y` leaves a gap in the line. A point that missed the goal is drawn as a cross. */
type Point = readonly [x: number, y: number | null, isMissed?: boolean];

export interface Chart {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly lines: readonly { readonly name: string; readonly points: readonly Point[] }[];
  readonly marks?: readonly Mark[];
  /** The limits of a goal, as lines across the chart. */
  readonly conditions?: readonly Condition[];
  readonly hasDots?: boolean;
}

const countAxis: Axis = {
  text: (value) => value < 10 ? String(Number(value.toFixed(2))) : formatInteger(value),
};
const latencyAxis: Axis = { isLog: true, text: formatLatency };
const timeAxis: Axis = { text: (ms) => ms === 0 ? "0" : formatLatency(ms) };
const pointsMax = 300;

/** @returns A point for each tick. If there are too many, neighbours are merged. */
function plotOverTime(values: readonly (number | null)[], merge: (values: number[]) => number): Point[] {
  return splitEvenly([...values.entries()], pointsMax).map((part) => {
    const known = part.flatMap(([, value]) => value ?? []);
    return [(meanOf(part.map(([at]) => at)) + 0.5) * tickMs, known.length === 0 ? null : merge(known)];
  });
}

function chartRates(runs: readonly { name: string; total: SavedResult }[], marks?: readonly Mark[]): Chart {
  const lines = runs.map(({ name, total }) => ({ name, points: plotOverTime(total.ratesPerSecond, meanOf) }));
  return { title: "Requests per second", x: timeAxis, y: countAxis, marks, lines };
}

/** @returns Rate and latency of one round over time, and how its latencies are distributed. */
export function chartRound(
  result: SavedResult,
  marks?: readonly Mark[],
  conditions?: readonly Condition[],
): Chart[] {
  const timeline: Partial<Record<string, (number | null)[]>> = result.timeline ?? {};
  const charts: Chart[] = [chartRates([{ name: "all", total: result }], marks), {
    title: "Latency over time",
    x: timeAxis,
    y: latencyAxis,
    marks,
    conditions: conditions?.filter(({ subject }) => subject !== refreshRow),
    lines: latencyFigures.flatMap(({ name, label }) =>
      timeline[name] ? { name: label, points: plotOverTime(timeline[name], maxOf) } : []
    ),
  }, {
    title: "Distribution of latencies",
    x: latencyAxis,
    y: { text: (share) => `${countAxis.text(share)} %` },
    lines: [{ name: "all", points: findDistribution(result) }],
  }];
  return charts.filter(hasValues);
}

/**
 * @returns What the table of a comparison does not show: how the figures changed during the run. The rounds
 *   of a variant follow each other.
 */
export function chartVariants(sides: readonly Side[], figure: Method["figure"]): Chart[] {
  const latencies = Object.keys(sides[0].parameters.mix).map((name): Chart => ({
    title: `Median latency of ${pluralizeOperations([name])}`,
    x: timeAxis,
    y: latencyAxis,
    lines: sides.map(({ name: side, total }) => ({
      name: side,
      points: plotOverTime(readTimelineMs(total, name), meanOf),
    })),
  }));
  return [...chartRounds(sides, figure), chartRates(sides), ...latencies].filter(hasValues);
}

/** @returns The percentage of requests in each latency bucket, with four buckets per doubling. */
function findDistribution({ histogram: all = [] }: SavedResult): Point[] {
  if (all.length === 0) return [];
  const ranges = Map.groupBy(all, ({ upToMs }) => Math.round(4 * Math.log2(upToMs / 0.016)));
  const [first, last] = [Math.min(...ranges.keys()) - 1, Math.max(...ranges.keys()) + 1];
  const countOf = (some: typeof all = []) => sumOf(some.map(({ count }) => count));
  return Array.from({ length: last - first + 1 }, (_, at) => [
    0.016 * 2 ** ((first + at - 0.5) / 4),
    100 * countOf(ranges.get(first + at)) / (countOf(all) || 1),
  ]);
}

/** @returns Charts of latency against rate for a rate search. @param steps Sorted by rate. */
export function chartSteps(
  steps: readonly { readonly rate: number; readonly result: SavedResult; readonly isMissed: boolean }[],
  marks: readonly Mark[],
  conditions: readonly Condition[],
): Chart[] {
  const limited = latencyFigures.filter(({ label }) =>
    conditions.some(({ figure }) => label === figure || label === `p${figure}`)
  );
  const shown = limited.length > 0 ? limited : latencyFigures.filter(({ expendable }) => !expendable);
  const chart: Chart = {
    title: "Latency by rate",
    x: { text: countAxis.text, isLog: steps.at(-1)!.rate >= 20 * steps[0].rate },
    y: latencyAxis,
    marks,
    conditions,
    hasDots: true,
    lines: (steps[0].result.refreshes ? ["all", "refreshes"] as const : ["all"] as const).flatMap((field) =>
      shown.map(({ name, label }) => ({
        name: field === "all" ? label : `${refreshRow} ${label}`,
        points: steps.map((
          { rate, result, isMissed },
        ): Point => [rate, result[field]?.[name] ?? null, isMissed]),
      }))
    ),
  };
  return [chart].filter(hasValues);
}

/**
 * @returns A chart of the judged figure by round, if it is per-round. Other figures are charted over time.
 */
function chartRounds(sides: readonly Side[], figure: Method["figure"]): Chart[] {
  const { title } = roundFigures.find(({ name }) => name === figure) ?? {};
  if (title === undefined || sides[0].results.length < 2) return [];
  return [{
    title: `By round: ${title}`,
    x: { ticks: [...sides[0].results.keys()], text: (at) => String(at + 1) },
    y: countAxis,
    hasDots: true,
    lines: sides.map(({ name, results }) => ({
      name,
      points: results.map((result, at) => [at, readFigure(result, figure)]),
    })),
  }];
}

function hasValues({ lines }: Chart): boolean {
  return lines.some(({ points }) => points.some(([, value]) => value !== null));
}

/** @returns The ticks of an axis that covers the values, and a function that maps a value to 0..1. */
function buildScale({ isLog, ticks: given }: Axis, values: readonly number[]) {
  const along = (value: number) => isLog ? Math.log10(Math.max(value, 0.001)) : value;
  const most = Math.max(...values.map(along));
  const from = isLog ? Math.floor(Math.min(...values.map(along))) : 0;
  const step = isLog ? Math.ceil((most - from) / 6) || 1 : roundUpAxisMax(most * 1000 / 6) / 1000;
  const length = Math.max(1, Math.ceil((most - from) / step)) + 1;
  const ticks = given ?? Array.from({ length }, (_, at) => isLog ? 10 ** (from + at * step) : at * step);
  const place = (value: number) => Math.max(0, (along(value) - from) / (along(ticks.at(-1)!) - from || 1));
  return { ticks, place };
}

const box = { width: 400, height: 170 };
const letterWidth = 6.5;

/** @returns A `<figure>`, with names escaped. */
export function renderChart({ title, x, y, lines, marks = [], conditions = [], hasDots }: Chart): string {
  const text = Bun.escapeHTML;
  const all = lines.flatMap(({ points }) => points);
  const across = buildScale(x, all.map(([value]) => value));
  const up = buildScale(y, [
    ...all.flatMap(([, value]) => value ?? []),
    ...conditions.map(({ limitMs }) => limitMs),
  ]);
  const left = (value: number) => Math.round(Math.min(1, across.place(value)) * box.width);
  const top = (value: number) => Math.round(box.height - 1 - up.place(value) * (box.height - 2));
  const label = (left: number, top: number, anchor: string, content: string | number) =>
    `<text x="${left}" y="${top}" text-anchor="${anchor}">${text(String(content))}</text>`;
  const parts = splitEvenly(across.ticks, 10).map(([tick]) => tick).map((tick) =>
    label(left(tick), box.height + 18, "middle", x.text(tick))
  );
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
    for (const [one, other, isMissed] of points) {
      if (other === null) pieces.push([]);
      else pieces.at(-1)!.push({ atMs: across.place(one), value: up.place(other) });
      if (other === null || !hasDots) continue;
      const hint = text(`${name} at ${x.text(one)}: ${y.text(other)}`);
      const corner = `${left(one) - 4} ${top(other) - 4}`;
      const cross = `<path class="missed" d="M${corner}l8 8m0 -8l-8 8"><title>${hint}</title></path>`;
      parts.push(
        isMissed
          ? cross
          : `<circle cx="${left(one)}" cy="${top(other)}" r="3"><title>${hint}</title></circle>`,
      );
    }
    const paths = pieces.map((piece) => buildSvgPath(piece, { startMs: 0, endMs: 1 }, { ...box, max: 1 }));
    parts.push(`<path d="${paths.join("")}"/></g>`);
    if (name !== "all" && points.length > 0) legend.push(`<li><i class="s${at % 7}"></i>${text(name)}</li>`);
  }
  if (all.some(([, , isMissed]) => isMissed)) legend.push(`<li><b class="missed">×</b>missed the goal</li>`);
  // Limits may be equal or close, so their labels are placed side by side.
  let nameLeft = 4;
  for (const { limitMs, text: limit } of conditions) {
    if (nameLeft + limit.length * letterWidth > box.width) nameLeft = 4;
    const name = label(nameLeft, top(limitMs) - 4, "start", limit);
    nameLeft += (limit.length + 1) * letterWidth;
    parts.push(`<g class="mark limit"><path d="M0 ${top(limitMs)}H${box.width}"/>${name}</g>`);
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
