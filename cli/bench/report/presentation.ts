/** The content of a report, in parts that text, Markdown and HTML can all show. */
import { formatBytes, formatCount } from "../../lib/kit/text/quantities.ts";
import type { Method, Side } from "../comparison.ts";
import type { Decision } from "../decision.ts";
import { serverFigures } from "../figures.ts";
import { causesFsyncs, hasValues, isLock, mustRunAlone, needsKeys } from "../load/operations.ts";
import { type Result } from "../result.ts";
import type { SavedResult, SavedRun } from "../saved_run.ts";
import { listRequestKinds, readLatencyMs } from "../server_figures.ts";
import { sumOf } from "../statistics.ts";
import { formatQuota } from "./cores.ts";
import type { Chart } from "./charts.ts";
import { formatMilliseconds, formatSeconds } from "./numbers.ts";
import type { Report } from "./report.ts";
import type { SiteChart } from "./site_chart.ts";
import type { Table } from "./tables.ts";
import { describeListValue } from "./variant_names.ts";

/** One sentence of the report's conclusion. */
export interface Line {
  readonly text: string;
  /** Set for good news, bad news, or a warning. */
  readonly style?: "green" | "red" | "yellow";
}

type Fact = readonly [label: string, text: string];

export interface Presentation {
  /** Heading lines that describe the servers and the load. */
  readonly head: readonly string[];
  readonly tables: readonly Table[];
  /** Draws the plots for a terminal of this width. */
  plot?(width: number): string[];
  readonly charts: readonly (Chart | SiteChart)[];
  /** Servers, machine and date. */
  readonly facts: readonly Fact[];
  /** Caveats about the reliability of the figures. */
  readonly remarks: readonly string[];
  /** Paragraphs that support the conclusion. The last one should be shown next to it. */
  readonly details: readonly (readonly Line[])[];
  /** The conclusion. It comes first on an HTML page, and last in a terminal. */
  readonly answer: readonly Line[];
  /** What limited the run; "" if the bench cannot tell. */
  readonly bottleneck: string;
  /** Undefined if no verdict was requested and nothing went wrong. */
  readonly decision: Decision | undefined;
}

/** @returns The load of the variants, without duration, seed, and settings that are varied or unused. */
export function describeLoad(variants: readonly SavedRun[], figure: Method["figure"], list?: string): string {
  const { mix, connections, watches = 0, rate, valueBytes, keys, distribution } = variants[0].parameters;
  const hasCaches = variants.some(({ parameters }) => parameters.watches);
  const operations = Object.keys(mix);
  const [operation] = operations;
  // With a goal, the requests in flight follow the number of connections.
  const inFlights = new Set(variants.map(({ parameters }) => parameters.inFlight));
  const inFlight = mustRunAlone(operation) ? 1 : [...inFlights].join(" or ");
  const isSearch = figure === "highestRate";
  const unless = (flag: string, text: string | false) => flag !== list && text ? [text] : [];
  const sessions = [
    ...unless("connections", formatCount(connections, "connection")),
    ...unless(
      "in-flight",
      !isSearch && !isLock(operation) &&
        `${inFlight} in flight ${list === "connections" ? "on each connection" : "each"}`,
    ),
  ];
  if (isLock(operation)) return [operation, ...sessions].join("; ");
  return [
    Object.entries(mix).map(([operation, weight]) => `${operation}=${weight}`).join(),
    sessions.join(", "),
    ...unless("watches", watches > 0 && describeListValue("watches", variants[0].parameters)),
    ...unless("rate", !isSearch && (rate === null ? "closed loop" : `${rate}/s on schedule`)),
    ...unless(
      "value-size",
      (hasCaches || operations.some(hasValues)) && `values of ${[...new Set(valueBytes)].join(" to ")} bytes`,
    ),
    ...unless("keys", (hasCaches || operations.some(needsKeys)) && `${keys} keys (${distribution})`),
  ].filter(Boolean).join("; ");
}

/**
 * @returns How long a variant was measured, such as `10 s`, `3 rounds of 500 requests` or
 *   `stopped after 2.0 s of 60 s`.
 */
export function describeLength(
  { parameters: { ops, durationMs }, results, stopped }: SavedRun,
  figure?: Method["figure"],
): string {
  const planned = ops === null ? `${Number((durationMs! / 1000).toFixed(2))} s` : formatCount(ops, "request");
  const whole = results.filter((result) => !result.stopped).length;
  if (figure === "highestRate") {
    const searches = formatCount(whole, "search", "searches");
    return `${stopped ? "stopped after " : ""}${searches} in steps of ${planned}`;
  }
  const rounds = `${formatCount(whole, "round")} of ${planned}`;
  if (!stopped) return whole > 1 ? rounds : planned;
  const measured = whole > 0 ? rounds : `${formatSeconds(results[0]?.measuredMs ?? 0)} of ${planned}`;
  return `stopped after ${measured}`;
}

/** @returns A line for each server. If there are more servers than connections, the last ones get none. */
export function describeServers(
  { ensembles: [{ servers }], total, parameters: { connections, mix } }: Side,
  label: string,
): Fact[] {
  const all = servers.length > 1 ? sumOf(total.servers?.map(({ count }) => count) ?? []) : 0;
  return servers.map(({ server, mode, version = "version unknown" }, at) => {
    const figures = total.servers?.[at];
    const { site, count = 0, peakMemoryBytes } = figures ?? {};
    const idle = at < connections ? "no request succeeded" : "got no connection";
    const percent = 100 * count / all;
    const share = count === 0 ? idle : `${percent < 1 ? "under 1" : Math.round(percent)} % of the load`;
    const latencies = listRequestKinds(mix).filter((kind) => readLatencyMs(figures, kind) !== null).map(
      (kind) => {
        const values = serverFigures.map(({ label, name, format }) =>
          `${label} ${format(readLatencyMs(figures, kind, name))} ms`
        );
        return `${kind.plural} ${values.join(", ")}`;
      },
    );
    const traits = [site && `site ${site}`, mode, version, all > 0 && share].filter(Boolean).join(", ");
    const memory = peakMemoryBytes ? [`peak memory ${formatBytes(peakMemoryBytes)}`] : [];
    return [label, `${server}: ${[traits, ...latencies, ...memory].join("; ")}`];
  });
}

export function describeLogGrowth({ ensembles: [{ written, temporary }] }: SavedRun, side = ""): Fact[] {
  if (temporary) return [[`data${side}`, `temporary, below ${temporary.directory}`]];
  if (written === undefined) return [];
  const log = `about ${formatBytes(written.bytes)} of log on each server`;
  return [[
    side ? `wrote to${side}` : "wrote",
    `${formatCount(written.txns, "txn")}, ${log}; the clean-up adds a txn for each znode`,
  ]];
}

export function warnIfInMemory({ ensembles: [{ temporary }], parameters }: SavedRun): string[] {
  if (!temporary?.isInMemory) return [];
  const where = parameters.preset ? "in TMPDIR" : "with --data-dir";
  return [
    `${temporary.directory} is in memory, so writes look faster than on a disk. Name a directory on a disk ${where}.`,
  ];
}

/** If a run has several results, the fsync times are in the table instead. */
export function describeFsyncs({ results, ensembles, parameters }: Report): Fact[] {
  const isReported = ensembles.some(({ servers }) => servers.some(({ syncMs }) => syncMs));
  if (results.length === 1 && results[0].fsyncMs !== undefined) {
    return [["fsync", `${formatMilliseconds(results[0].fsyncMs)} ms on average`]];
  }
  if (isReported || !Object.keys(parameters.mix).some(causesFsyncs)) return [];
  return [["fsync", "unknown: add mntr to the servers' 4lw.commands.whitelist"]];
}

export function describeCpuUse([result, ...others]: readonly Result[]): Fact[] {
  if (others.length > 0 || !result?.cpu) return [];
  const { cores, generator, servers, others: rest, serverUsPerRequest: us } = result.cpu;
  const cost = us ? ` (${formatMilliseconds(us)} µs per request)` : "";
  const ofServers = servers ? `servers ${servers.toFixed(2)}${cost}, ` : "";
  const other = `${servers === null ? "servers and " : ""}other work ${rest.toFixed(2)}`;
  return [["cores", `generator ${generator.toFixed(2)}, ${ofServers}${other}, of ${cores}`]];
}

export function describeMachine({ machine, date, parameters: { seed } }: SavedRun, side = ""): Fact[] {
  if (machine === undefined || date === undefined) return [[`machine${side}`, "not saved"]];
  const { cores, usableCores = cores, quotaCores, cpu, memoryBytes, system, generator } = machine;
  const parts = [
    `${usableCores < cores ? `${usableCores} of ` : ""}${formatCount(cores, "core")} (${cpu})`,
    ...quotaCores === undefined ? [] : [`CPU quota of ${formatQuota(quotaCores)}`],
    formatBytes(memoryBytes),
    system,
  ];
  return [
    [`machine${side}`, parts.join(", ")],
    [
      `date${side}`,
      `${date.slice(0, 16).replace("T", " ")} UTC, by ${generator.split(" (")[0]}, seed ${seed}`,
    ],
  ];
}

/** @returns The remarks of several runs. If remarks differ only in their numbers, only the first is kept. */
export function collectRemarks(runs: readonly { name: string; result: SavedResult }[]): string[] {
  const all = runs.flatMap(({ name, result: { remarks = [], remarkKinds = [], pauseMs } }) =>
    remarks.map((text, at) => ({ name, text, kind: remarkKinds[at] }))
      // The answer already mentions an incomplete run, and the connections that a fault broke.
      .filter(({ kind }) => kind !== "incomplete" && (kind !== "lost connections" || pauseMs === undefined))
  );
  const groups = Map.groupBy(all, ({ text }) => text.replace(/(?<= )[\d.,]+/g, ""));
  return [...groups.values()].map(([{ name, text, kind }, ...more]) => {
    if (runs.length === 1 || (more.length === runs.length - 1 && kind === "saturated")) {
      return text;
    }
    const similar = more.length > 0 ? ` (similar in ${formatCount(more.length, "other run")})` : "";
    return `${name}${similar}: ${text}`;
  });
}
