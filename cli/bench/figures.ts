/**
 * Each figure of the bench, defined once. Tables, charts, CSV, JSON and the reader of saved runs all follow
 * these lists.
 */
import type { Tally } from "./load/tally.ts";
import { formatInteger, formatMilliseconds, formatRate } from "./report/numbers.ts";
import { medianOf, roundToThousandths } from "./statistics.ts";

export interface Figure<Name extends string = string> {
  /** The figure's field name in JSON. */
  readonly name: Name;
  /** The figure's column name in CSV. */
  readonly csv: string;
  /** The figure's title in a table. */
  readonly title: string;
  /** @returns The figure's value, formatted for a table. */
  format(value: number): string;
  /**
   * Marks an optional column, which comparisons omit. Narrow terminals drop the highest-numbered one first.
   */
  readonly expendable?: number;
}

function defineLatency<Name extends string>(
  name: Name,
  label: string,
  measure: (tally: Tally) => number | null,
  expendable?: number,
) {
  return {
    name,
    label,
    csv: `${label}_ms`,
    title: `${label} ms`,
    format: formatMilliseconds,
    measure,
    expendable,
  };
}

/** The latency statistics. Each label is the name used in `--goal` and in charts. */
export const latencyFigures = [
  defineLatency("p50Ms", "p50", (tally) => tally.quantileMs(0.5)),
  defineLatency("p90Ms", "p90", (tally) => tally.quantileMs(0.9), 1),
  defineLatency("p99Ms", "p99", (tally) => tally.quantileMs(0.99)),
  defineLatency("p999Ms", "p99.9", (tally) => tally.quantileMs(0.999), 2),
  defineLatency("maxMs", "max", (tally) => tally.maxMs),
];

/** The latencies that are reported for each server and each site. */
export const serverFigures = latencyFigures.filter((figure) =>
  figure.name === "p50Ms" || figure.name === "p99Ms"
);

export const rateFigure: Figure<"opsPerSecond"> = {
  name: "opsPerSecond",
  csv: "ops_per_s",
  title: "ops/s",
  format: formatRate,
};

/** Figures for a group of requests: one operation, one phase of a fault, or all requests. */
export const requestFigures = [rateFigure, ...latencyFigures];

/** The cache entries that were older than their znodes at the end. */
export const staleFigure: Figure<"stale"> = {
  name: "stale",
  csv: "stale",
  title: "stale entries",
  format: formatInteger,
};

/** Figures that describe a whole round. Not every figure applies to every round. */
export const roundFigures = [
  // The highest rate that a search found; 0 if no rate met the goal.
  { name: "highestRate", csv: "highest_rate", title: "highest rate", format: formatInteger },
  // From the first fault on: the longest time in which no client had a successful write.
  { name: "writesStoppedMs", csv: "writes_stopped_ms", title: "writes stopped ms", format: formatInteger },
  // Like `writesStoppedMs`, for a load without writes.
  { name: "readsStoppedMs", csv: "reads_stopped_ms", title: "reads stopped ms", format: formatInteger },
  // From the first fault on: the longest wait of one request.
  { name: "pauseMs", csv: "slowest_request_ms", title: "slowest request ms", format: formatInteger },
  // Only if layouts with sites are compared: see `site_comparison.ts`.
  { name: "goalMs", csv: "goal_latency_ms", title: "goal's latency ms", format: formatMilliseconds },
  {
    name: "slowestSiteMs",
    csv: "slowest_site_p50_ms",
    title: "slowest site p50 ms",
    format: formatMilliseconds,
  },
  {
    name: "watchEventsPerHandOver",
    csv: "watch_events_per_hand_over",
    title: "watch events",
    format: (events: number) => events.toFixed(1),
  },
  // The median of the servers' mean fsync times. Reported only for a load with writes.
  { name: "fsyncMs", csv: "fsync_ms", title: "fsync ms", format: formatMilliseconds },
] as const satisfies readonly Figure[];

export type RequestFigures =
  & { readonly opsPerSecond: number }
  & Readonly<Record<typeof latencyFigures[number]["name"], number | null>>;
type Percentiles = Readonly<Record<typeof serverFigures[number]["name"], number | null>>;
/** The latencies of all requests at a server or site, and those of its reads and of its writes. */
export type ServerFigures = Percentiles & Readonly<Record<"reads" | "writes", Percentiles>>;
export type RoundFigures = Readonly<Partial<Record<typeof roundFigures[number]["name"], number>>>;

/** @returns An object with a field for each figure, under its name in JSON. */
export function mapFigures<Each extends Figure, Value>(
  figures: readonly Each[],
  valueOf: (figure: Each) => Value,
) {
  const fields = figures.map((figure) => [figure.name, valueOf(figure)]);
  return Object.fromEntries(fields) as Record<Each["name"], Value>;
}

/** @returns Count, rate and latencies of the tallied requests. Latencies are null if there are no samples. */
export function measureRequests(tally: Tally, measuredMs: number) {
  return {
    count: tally.done,
    opsPerSecond: measuredMs > 0 ? roundToThousandths(tally.done * 1000 / measuredMs) : 0,
    meanMs: tally.meanMs && roundToThousandths(tally.meanMs),
    ...mapFigures(latencyFigures, ({ measure }) => measure(tally)),
  };
}

/** @returns The per-round figures that occur in any of these rounds. */
export function findRoundFigures(rounds: readonly RoundFigures[]) {
  return roundFigures.filter(({ name }) => rounds.some((round) => round[name] !== undefined));
}

/** @returns For each per-round figure, its median over these rounds. */
export function computeMedians(rounds: readonly RoundFigures[]): RoundFigures {
  return mapFigures(
    findRoundFigures(rounds),
    ({ name }) => roundToThousandths(medianOf(rounds.flatMap((round) => round[name] ?? []))),
  );
}
