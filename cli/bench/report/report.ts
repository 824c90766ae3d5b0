/** What `--json` prints. Text, CSV, Markdown and HTML are made from it. */
import type { Cluster } from "../bench.ts";
import type { Comparison } from "../comparison.ts";
import type { FaultReport } from "../faults.ts";
import type { Found, Judgement } from "../goal.ts";
import type { thisMachine } from "../machine.ts";
import type { LoadParameters, Result } from "../result.ts";
import { countText } from "./numbers.ts";

/** The flags that may be a list. */
export type SeriesFlag =
  | "servers"
  | "fsync-delay"
  | "connections"
  | "in-flight"
  | "value-size"
  | "keys"
  | "rate";

export interface ReportedResult extends Result {
  readonly cluster: string;
  /** Its place in `clusters`. Two may have the same name. */
  readonly clusterIndex: number;
  readonly round: number;
  /** In a series: the load of this step. */
  readonly parameters?: LoadParameters;
  readonly goal?: Judgement;
}

export interface Report extends Partial<Comparison> {
  readonly event: "report";
  readonly date: string;
  readonly machine: ReturnType<typeof thisMachine>;
  /** In a series: of its first step. */
  readonly parameters: LoadParameters;
  readonly clusters: Cluster[];
  /** True if the user stopped the run before its end. */
  readonly stopped: boolean;
  /** In the order in which they ran. */
  readonly results: ReportedResult[];
  /** The search for a goal is a series of rates, too. */
  readonly series?: { readonly flag: SeriesFlag };
  readonly goal?: { readonly text: string; readonly passed: boolean } & Partial<Found>;
  readonly faults?: FaultReport;
  /** For `--kill-leader`. */
  readonly failover?: Pick<FaultReport["events"][number], "node" | "silenceMs" | "writeSilenceMs"> & {
    readonly killedAtMs: number;
    readonly connectionsMs: FaultReport["connectionsMs"];
  };
}

/** @returns The value of a flag in a load, and its text. */
export function stepOf(
  flag: SeriesFlag,
  parameters: LoadParameters,
): { value: number; text: string } {
  const { connections, inFlight, valueBytes, keys, rate, ensemble } = parameters;
  if (flag === "value-size") return { value: valueBytes[1], text: [...new Set(valueBytes)].join("-") };
  const { servers, fsyncDelayMs } = ensemble ?? {};
  const value = {
    servers,
    "fsync-delay": fsyncDelayMs,
    connections,
    "in-flight": inFlight,
    keys,
    rate,
  }[flag]!;
  return { value, text: String(value) };
}

/** @returns Errors such as `CONNECTIONLOSS 3, NONODE 1`, the most frequent first. */
export function errorsText(operations: readonly { readonly errors?: Record<string, number> }[]): string {
  const all = new Map<string, number>();
  for (const [name, count] of operations.flatMap(({ errors = {} }) => Object.entries(errors))) {
    all.set(name, (all.get(name) ?? 0) + count);
  }
  return [...all].sort(([, a], [, b]) => b - a).map(([name, count]) => `${name} ${countText(count)}`).join(
    ", ",
  );
}
