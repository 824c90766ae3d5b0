/** What a report means, in parts that text, Markdown and HTML all can show. */
import { bytesText, counted } from "../../lib/kit/text/quantities.ts";
import type { Cell, Column } from "../../lib/kit/text/table.ts";
import type { Decision } from "../decision.ts";
import type { Result } from "../result.ts";
import type { SavedResult, SavedRun } from "../saved_run.ts";
import { sumOf } from "../statistics.ts";
import type { Chart } from "./charts.ts";
import { milliseconds, secondsText } from "./numbers.ts";
import type { SeriesFlag } from "./report.ts";

/** A sentence of the answer. */
export interface Line {
  readonly text: string;
  /** Given if it is good news, bad news, or a warning. */
  readonly style?: "green" | "red" | "yellow";
}

const styles = { "pass": "green", "fail": "red", "cannot tell": "yellow", "stopped": "yellow" } as const;

export function decisionLine(decision: Decision, text = ""): Line {
  return { style: styles[decision], text: `${decision.toUpperCase()}  ${text}`.trimEnd() };
}

export const stoppedLine = decisionLine(
  "stopped",
  "The run was stopped before its end, so it neither passes nor fails.",
);

type Fact = readonly [label: string, text: string];

export interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly (readonly Cell[])[];
  /** In a series: the rate of each row, which a page draws as a bar. */
  readonly rates?: readonly number[];
}

export interface Presentation {
  /** The servers and the load. */
  readonly head: readonly string[];
  readonly tables: readonly Table[];
  /** For a terminal of this width. */
  plot?(width: number): string[];
  readonly charts: readonly Chart[];
  /** Servers, machine and date. */
  readonly facts: readonly Fact[];
  /** What a reader must know to trust the figures. */
  readonly remarks: readonly string[];
  /** The answer to the user's question; empty if the table is the answer. */
  readonly answer: readonly Line[];
  /** Undefined if the run was to judge nothing, and nothing went wrong. */
  readonly decision: Decision | undefined;
  /** Stands for an empty answer at the top of a page. */
  readonly summary?: string;
}

/**
 * @param flag It varies in a series.
 * @param isSearch Then the requests in flight vary, too.
 * @returns The load without its length and seed.
 */
export function loadText(load: SavedRun["parameters"], flag?: SeriesFlag, isSearch = false): string {
  const { mix, connections, inFlight, rate, valueBytes, keys, distribution } = load;
  const value = (own: SeriesFlag, text: string | number) => own === flag ? "N" : text;
  const each = isSearch ? "" : `, ${value("in-flight", inFlight)} in flight each`;
  return [
    Object.entries(mix).map(([operation, weight]) => `${operation}=${weight}`).join(),
    `${value("connections", connections)} connections${each}`,
    rate === null ? "closed loop" : `${value("rate", rate)}/s on schedule`,
    `values of ${value("value-size", [...new Set(valueBytes)].join(" to "))} bytes`,
    `${value("keys", keys)} keys (${distribution})`,
  ].join("; ");
}

/**
 * @returns How long a run has measured, such as `10 s`, `3 rounds of 500 requests` or
 *   `stopped after 2.0 s of 60 s`.
 */
export function lengthText({ parameters: { ops, durationMs }, results, stopped, series }: SavedRun): string {
  const planned = ops === null ? `${durationMs! / 1000} s` : counted(ops, "request");
  const whole = results.filter((result) => !result.stopped).length;
  const rounds = `${counted(whole, series === undefined ? "round" : "step")} of ${planned}`;
  if (!stopped) return whole > 1 ? rounds : planned;
  return `stopped after ${whole > 0 ? rounds : `${secondsText(results[0]?.measuredMs ?? 0)} of ${planned}`}`;
}

export function serverFacts({ clusters: [{ servers }], results }: SavedRun, label: string): Fact[] {
  const counts = servers.map((_, at) => sumOf(results.map((result) => result.servers?.[at]?.count ?? 0)));
  const all = servers.length > 1 ? sumOf(counts) : 0;
  return servers.map(({ server, mode, version = "version not known" }, at) => {
    const share = counts[at] === 0
      ? "no request succeeded"
      : `${Math.round(100 * counts[at] / all)} % of the load`;
    return [label, `${server}: ${[mode, version, all > 0 && share].filter(Boolean).join(", ")}`];
  });
}

export function writtenFacts({ clusters: [{ written, temporary }] }: SavedRun, label: string): Fact[] {
  if (temporary) return [["data", `temporary, below ${temporary.directory}`]];
  if (written === undefined) return [];
  const log = `about ${bytesText(written.bytes)} of log on each server`;
  return [[label, `${counted(written.txns, "txn")}, ${log}; the clean-up adds a txn for each znode`]];
}

export function diskRemarks({ clusters: [{ temporary }] }: SavedRun): string[] {
  if (!temporary?.isInMemory) return [];
  return [
    `${temporary.directory} is in memory, so writes look faster than on a disk. Name a directory on a disk with --data-dir.`,
  ];
}

export function cpuFacts([result, ...others]: readonly Result[]): Fact[] {
  if (others.length > 0 || !result?.cpu) return [];
  const { cores, generator, servers, others: rest, serverUsPerRequest: us } = result.cpu;
  const cost = us ? ` (${milliseconds(us)} µs a request)` : "";
  const ofServers = servers ? `servers ${servers.toFixed(2)}${cost}, ` : "";
  const other = `${servers === null ? "servers and " : ""}other work ${rest.toFixed(2)}`;
  return [["cores", `generator ${generator.toFixed(2)}, ${ofServers}${other}, of ${cores}`]];
}

export function machineFacts({ machine, date }: SavedRun, side = ""): Fact[] {
  if (machine === undefined || date === undefined) return [[`machine${side}`, "not saved"]];
  const { cores, cpu, memoryBytes, system, generator } = machine;
  return [
    [`machine${side}`, `${counted(cores, "core")} (${cpu}), ${bytesText(memoryBytes)}, ${system}`],
    [`date${side}`, `${date.slice(0, 16).replace("T", " ")} UTC, by ${generator.split(" (")[0]}`],
  ];
}

/** @returns The remarks of several runs. If some differ only in their numbers, the first stands for all. */
export function remarksOf(runs: readonly { name: string; result: SavedResult }[]): string[] {
  const all = runs.flatMap(({ name, result }) => (result.remarks ?? []).map((text) => ({ name, text })));
  const kinds = Map.groupBy(all, ({ text }) => text.replace(/(?<= )[\d.,]+/g, ""));
  return [...kinds.values()].map(([{ name, text }, ...more]) =>
    `${name}${more.length > 0 ? ` (similar in ${counted(more.length, "other run")})` : ""}: ${text}`
  );
}
