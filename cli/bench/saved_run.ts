/** Reads what `zoon bench --json` has printed, in this release or an earlier one. */
import { z } from "zod";
import { decodeText } from "../../src/base/text_files.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { decodeNamedFile } from "../lib/kit/files/read_named_file.ts";
import { showText } from "../lib/kit/text/show.ts";
import {
  computeMedians,
  latencyFigures,
  mapFigures,
  roundFigures,
  type ServerFigures,
  serverFigures,
} from "./figures.ts";
import { mustRunAlone, refreshRow } from "./load/operations.ts";
import { maskSetting } from "./load/plan.ts";
import { countErrors } from "./report/numbers.ts";
import { geometricMeanOf, maxOf, sumOf } from "./statistics.ts";
import { remarkKinds } from "./result.ts";

const amount = z.number().nonnegative();
const latency = amount.nullable();
const figures = z.object({
  count: amount,
  opsPerSecond: amount,
  ...mapFigures(latencyFigures, () => latency.default(null)),
});

const percentiles = z.object(mapFigures(serverFigures, () => latency.default(null)));
const serverLatencies = percentiles.extend({
  reads: percentiles.prefault({}),
  writes: percentiles.prefault({}),
});

/** Fields that earlier releases did not save are optional. */
const result = z.object({
  measuredMs: amount,
  operations: z.array(
    figures.extend({
      operation: z.string(),
      errors: z.record(z.string(), amount).optional(),
      mediansMs: z.array(amount).optional(),
      timelineMs: z.array(latency).optional(),
    }),
  ),
  all: figures.extend({ failed: amount }),
  refreshes: figures.omit({ opsPerSecond: true }).extend({
    perSecond: amount,
    errors: z.record(z.string(), amount),
    stale: amount.nullable(),
  }).optional(),
  ratesPerSecond: z.array(amount),
  timeline: z.object({ p50Ms: z.array(latency), p99Ms: z.array(latency), maxMs: z.array(latency) })
    .optional(),
  histogram: z.array(z.object({ upToMs: z.number().positive(), count: amount })).optional(),
  servers: z.array(
    serverLatencies.extend({
      server: z.string(),
      site: amount.optional(),
      count: amount,
      peakMemoryBytes: amount.optional(),
    }),
  )
    .optional(),
  sites: z.array(serverLatencies.extend({ site: amount })).optional(),
  generator: z.object({ saturated: z.boolean() }).optional(),
  cpu: z.object({
    cores: amount,
    machineCores: amount.optional(),
    quota: z.object({ cores: amount, throttled: amount, wasLimit: z.boolean() }).optional(),
    generator: amount.default(0),
    servers: amount.nullable().default(null),
    mainThread: amount.optional(),
    others: amount,
    saturated: z.boolean().default(false),
    othersWereLimit: z.boolean(),
  }).nullish(),
  ...mapFigures(roundFigures, () => amount.optional()),
  stoppedMaxMs: amount.optional(),
  excludesTimer: z.boolean().optional(),
  stopped: z.boolean().optional(),
  problem: z.string().nullable(),
  remarks: z.array(z.string()).optional(),
  remarkKinds: z.array(z.enum(remarkKinds).catch("other")).optional(),
}).overwrite((saved) => ({ ...saved, remarkKinds: saved.remarkKinds ?? saved.remarks?.map(findRemarkKind) }));

/** Earlier releases saved only the texts of their remarks. */
function findRemarkKind(text: string): typeof remarkKinds[number] {
  if (text.startsWith("The run is not complete")) return "incomplete";
  if (text.startsWith("This machine was saturated")) return "saturated";
  if (text.endsWith("so the waits are too low.")) return "low waits";
  return text.endsWith(" lost.") ? "lost connections" : "other";
}

const optionalText = z.string().optional();
const run = z.object({
  date: optionalText,
  machine: z.object({
    cpu: z.string(),
    cores: amount,
    usableCores: amount.optional(),
    quotaCores: amount.optional(),
    memoryBytes: amount,
    system: z.string(),
    generator: z.string(),
  }).optional(),
  parameters: z.object({
    mix: z.record(z.string(), z.number().positive()).refine((mix) => Object.keys(mix).length > 0),
    valueBytes: z.array(amount).length(2),
    keys: amount,
    distribution: z.string(),
    depth: amount,
    connections: amount,
    watches: amount.optional(),
    inFlight: amount,
    workers: amount,
    rate: amount.nullable(),
    ops: amount.nullable(),
    durationMs: amount.nullable(),
    seed: amount.optional(),
    preset: z.literal("check").optional(),
    ensemble: z.object({
      servers: amount,
      sites: z.array(amount).readonly().optional(),
      observers: amount.optional(),
      fsyncDelayMs: amount,
      networkDelayMs: amount.optional(),
      // Earlier releases saved secrets as they were typed.
      set: z.array(z.string().transform(maskSetting)).readonly(),
    }).optional(),
  }),
  clusters: z.array(z.object({
    hosts: z.string(),
    tls: z.boolean().optional(),
    servers: z.array(z.object({ server: z.string(), mode: optionalText, version: optionalText })),
    written: z.object({ txns: amount, bytes: amount }).optional(),
    temporary: z.object({ directory: z.string(), isInMemory: z.boolean() }).optional(),
  })).min(1),
  results: z.array(result),
  stopped: z.boolean().optional(),
  series: z.object({ flag: z.string() }).optional(),
  faults: z.object({
    events: z.array(z.object({ fault: z.string() })),
    writes: z.object({ missing: amount.nullable() }).optional(),
  }).optional(),
  /** In earlier releases, only this field shows a run with `--kill-leader`. */
  failover: z.unknown().optional(),
}).transform(({ clusters, ...rest }) => ({ ...rest, ensembles: clusters }));

/** Reads the report of `zoon bench check` from an earlier release, and converts it to a saved run. */
const check = z.object({
  cluster: z.string(),
  profile: z.object({ connections: amount, keys: amount, valueBytes: amount, rate: amount }),
  result,
}).transform(({ cluster: hosts, profile, result }): SavedRun => {
  const fixed = {
    mix: { get: 10, set: 1 },
    distribution: "uniform",
    depth: 1,
    inFlight: 1000,
    workers: 1,
    ops: null,
  };
  const valueBytes = [profile.valueBytes, profile.valueBytes];
  const parameters = { ...profile, ...fixed, valueBytes, durationMs: Math.round(result.measuredMs) };
  return { parameters, ensembles: [{ hosts, servers: [{ server: hosts }] }], results: [result] };
});

export type SavedResult = z.infer<typeof result>;
export type SavedRun = z.infer<typeof run>;

/** @throws {CliError} If the file cannot be read, or is not a run of one load on one ensemble. */
export function readSavedRun(file: string): SavedRun {
  const refuse = (reason: string) => wrongUsage(`${file} cannot be compared: ${showText(reason)}`);
  const text = decodeNamedFile(file, decodeText).trim();
  // With --ticks the report is the last line.
  const json = tryParseJson(text) ?? tryParseJson(text.slice(text.lastIndexOf("\n") + 1));
  if (json === undefined) throw refuse("it is not JSON. Save a run with zoon bench --json");
  const { data = check.safeParse(json).data, error } = run.safeParse(json);
  if (data === undefined) {
    const [{ path }] = error!.issues;
    const field = path.join(".") || "the top-level object";
    throw refuse(`it is not a report of zoon bench --json (${field} is missing or wrong)`);
  }
  if (data.series !== undefined) {
    throw refuse(`it has several loads, which differ in ${data.series.flag}. Save one of them`);
  }
  if (data.ensembles.length > 1) throw refuse("it is already a comparison, made with --against");
  // In earlier releases, only this field shows a run of `zoon bench check`.
  if (Object.hasOwn(json as object, "profile")) data.parameters.preset = "check";
  return data.stopped === undefined ? markStoppedRuns(data) : data;
}

/**
 * Earlier releases did not say that a run was stopped. But it then has less time, or fewer requests, than
 * planned.
 */
function markStoppedRuns(saved: SavedRun): SavedRun {
  const { ops, durationMs } = saved.parameters;
  const results = saved.results.map((result) => {
    const { measuredMs, all, problem } = result;
    const stopped = ops === null
      ? measuredMs < durationMs! - 1
      : problem === null && all.count + all.failed < ops;
    return { ...result, stopped };
  });
  return { ...saved, results, stopped: results.length === 0 || results.some(({ stopped }) => stopped) };
}

/** @returns The median latency of an operation in each interval; null where it had none, or is not known. */
export function readTimelineMs(
  { operations, ratesPerSecond, timeline }: SavedResult,
  name: string,
): (number | null)[] {
  const { timelineMs, mediansMs = [] } = operations.find(({ operation }) => operation === name) ?? {};
  if (timelineMs !== undefined) return timelineMs;
  // Earlier releases saved only the medians. Their times are known if each interval with a reply has one.
  const hasReply = ratesPerSecond.map((_, at) => timeline?.p50Ms[at] !== null);
  const known = hasReply.filter(Boolean).length === mediansMs.length ? mediansMs.values() : undefined;
  return hasReply.map((has) => has ? known?.next().value ?? null : null);
}

/** @returns The rows that a report has for a result: its operations, and then its refreshes. */
export function listRows({ operations, refreshes }: SavedResult): SavedResult["operations"] {
  return refreshes === undefined ? operations : [...operations, toRefreshRow(refreshes)];
}

function toRefreshRow({ perSecond, stale: _stale, ...figures }: NonNullable<SavedResult["refreshes"]>) {
  return { operation: refreshRow, opsPerSecond: perSecond, ...figures };
}

/** @returns The stale cache entries of these rounds; null if no round has compared its caches. */
export function countStale(rounds: readonly SavedResult[]): number | null {
  const counts = rounds.flatMap(({ refreshes }) => refreshes?.stale ?? []);
  return counts.length === 0 ? null : sumOf(counts);
}

/** Merges the rounds of a saved run into one result. Saved runs have no raw samples, so this uses means. */
export function averageRounds(rounds: readonly SavedResult[]): SavedResult {
  const average = (parts: readonly z.infer<typeof figures>[]) => {
    const mean = (name: keyof typeof parts[number]) =>
      geometricMeanOf(parts.flatMap((part) => part[name] || [])) || null;
    return {
      count: sumOf(parts.map(({ count }) => count)),
      opsPerSecond: mean("opsPerSecond") ?? 0,
      ...mapFigures(latencyFigures, ({ name }) => mean(name)),
      maxMs: maxOf(parts.map(({ maxMs }) => maxMs ?? 0)) || null,
    };
  };
  const byName = Map.groupBy(rounds.flatMap(({ operations }) => operations), ({ operation }) => operation);
  const refreshes = rounds.flatMap((round) => round.refreshes ?? []);
  const { opsPerSecond: perSecond, ...ofRefreshes } = average(refreshes.map(toRefreshRow));
  return rounds.length === 1 ? rounds[0] : {
    measuredMs: sumOf(rounds.map(({ measuredMs }) => measuredMs)),
    operations: [...byName].map(([operation, parts]) => ({
      operation,
      ...average(parts),
      errors: Object.fromEntries(countErrors(parts)),
      mediansMs: parts.flatMap(({ mediansMs = [] }) => mediansMs),
      timelineMs: rounds.flatMap((round) => readTimelineMs(round, operation)),
    })),
    all: { ...average(rounds.map(({ all }) => all)), failed: sumOf(rounds.map(({ all }) => all.failed)) },
    ...refreshes.length > 0 && {
      refreshes: {
        perSecond,
        ...ofRefreshes,
        errors: Object.fromEntries(countErrors(refreshes)),
        stale: countStale(rounds),
      },
    },
    ratesPerSecond: rounds.flatMap(({ ratesPerSecond }) => ratesPerSecond),
    servers: rounds[0]?.servers?.map((first, at) => {
      const parts = rounds.flatMap(({ servers }) => servers?.[at] ?? []);
      const peakMemoryBytes = maxOf(parts.map((part) => part.peakMemoryBytes ?? 0));
      return {
        ...first,
        count: sumOf(parts.map(({ count }) => count)),
        ...averageLatencies(parts),
        peakMemoryBytes,
      };
    }),
    sites: rounds[0]?.sites?.map((first, at) => (
      { ...first, ...averageLatencies(rounds.flatMap(({ sites }) => sites?.[at] ?? [])) }
    )),
    ...computeMedians(rounds),
    problem: null,
  };
}

function averageLatencies(parts: readonly ServerFigures[]): ServerFigures {
  const average = (some: readonly ServerFigures["reads"][]) =>
    mapFigures(
      serverFigures,
      ({ name }) => geometricMeanOf(some.flatMap((part) => part[name] || [])) || null,
    );
  return {
    ...average(parts),
    reads: average(parts.map(({ reads }) => reads)),
    writes: average(parts.map(({ writes }) => writes)),
  };
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** @returns The flags that define a run's load, except for duration and seed. */
function listLoadFlags({ parameters, faults, failover }: SavedRun): Record<string, string | number> {
  const { mix, valueBytes, keys, distribution, depth, connections, inFlight, workers, rate } = parameters;
  const all = Object.values(mix).reduce((sum, weight) => sum + weight);
  return {
    mix: Object.entries(mix).map(([name, weight]) => `${name}=${Number((weight / all).toFixed(4))}`).sort()
      .join(),
    "value-size": [...new Set(valueBytes)].join("-"),
    keys,
    distribution,
    depth,
    connections,
    watches: parameters.watches ?? 0,
    // Earlier releases saved the flag also where it had no effect.
    "in-flight": Object.keys(mix).some(mustRunAlone) ? 1 : inFlight,
    workers,
    rate: rate ?? "none",
    fault: failover !== undefined
      ? "--kill-leader"
      : faults?.events.map(({ fault }) => fault).join(" ") ?? "none",
  };
}

/** True if one run used TLS, and another did not, or did not record it. */
export function differInTls(runs: readonly Pick<SavedRun, "ensembles">[]): boolean {
  return new Set(runs.map(({ ensembles }) => ensembles[0].tls === true)).size > 1;
}

/** @returns One entry for each load flag that differs between the runs, such as `--connections 50 and 10`. */
export function findDifferences(one: SavedRun, other: SavedRun): string[] {
  const [first, second] = [one, other].map(listLoadFlags);
  return Object.keys(first).filter((flag) => first[flag] !== second[flag])
    .map((flag) => showText(`--${flag} ${first[flag]} and ${second[flag]}`));
}
