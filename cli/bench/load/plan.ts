import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { maskIfSecret } from "../../../src/config/config_error.ts";
import { sumOf } from "../statistics.ts";
import type { MixPart } from "./operations.ts";

/** How keys are chosen. */
export type Distribution = "uniform" | "zipf";

/** The servers that the bench starts for a load. */
export interface EnsemblePlan {
  /** Number of voters. */
  readonly servers: number;
  /** The number of voters in each site. Set only if `--servers` is a sum. */
  readonly sites?: readonly number[];
  /** Number of observers. Set only with `--observers`. */
  readonly observers?: number;
  readonly fsyncDelayMs: number;
  /** Added to each round trip between the sites, or else all servers. Set only with `--network-delay`. */
  readonly networkDelayMs?: number;
  /** `key=value` lines for the servers' zoo.cfg. */
  readonly set: readonly string[];
}

/** @returns The value of each key in `key=value` lines. */
export function readSettings(set: readonly string[]): Map<string, string> {
  return new Map(set.map((line) => line.split(/=(.*)/s)).map(([key, value]) => [key.trim(), value]));
}

/** @returns A `key=value` line as it may be printed. */
export function maskSetting(setting: string): string {
  return setting.replace(/^(.*?)=(.*)/s, (_line, key, value) => `${key}=${maskIfSecret(key, value)}`);
}

/** A load, as the user describes it. */
export interface LoadPlan {
  readonly mix: readonly MixPart[];
  readonly valueBytesMin: number;
  readonly valueBytesMax: number;
  readonly keyCount: number;
  readonly distribution: Distribution;
  /** Levels of directories above the keys; at least 1. */
  readonly depth: number;
  /** Total number of connections of all workers. */
  readonly connections: number;
  /** Number of keys that each connection keeps in a cache, by watches. */
  readonly watches: number;
  /** Maximum number of requests in flight on each connection. */
  readonly inFlight: number;
  readonly warmUpMs: number;
  /** Length of the measurement, if `ops` does not end it. */
  readonly durationMs: number;
  /** Number of requests over all workers; null: `durationMs` ends the run. */
  readonly ops: number | null;
  /** Requests per second over all workers; null for a closed loop. */
  readonly rate: number | null;
  readonly sessionTimeoutMs: number;
  readonly seed: number;
  /** Number of the round, from 1 (default: 1). */
  readonly round?: number;
  readonly workers: number;
  /** Set for `zoon bench check`, which has no flags for the load or for its servers. */
  readonly preset?: "check";
  /** The servers to start. Set only with `--servers`. */
  readonly ensemble?: EnsemblePlan;
}

/**
 * @returns What `--fsync-delay` and `--network-delay` add to each time limit of the bench. A write waits for
 *   up to two fsyncs and two round trips, and a new session needs a write and a sync.
 */
export function findAddedWaitMs({ ensemble }: Pick<LoadPlan, "ensemble">): number {
  return 4 * ((ensemble?.fsyncDelayMs ?? 0) + (ensemble?.networkDelayMs ?? 0));
}

/** One round of a load on one ensemble. Passed between processes as JSON. */
export interface BenchPlan extends LoadPlan {
  readonly servers: readonly ServerAddress[];
  /** Path of the run's own parent znode. The run touches only znodes below it. */
  readonly root: string;
  /** First number in the names of created znodes. Earlier rounds have used the lower ones. */
  readonly firstNumber: number;
  /** True to record acknowledged writes, so that they can be verified after the run. */
  readonly keepsLedger: boolean;
}

/** One worker's share of a plan. */
export interface Share {
  /** Index of the worker, from 0. */
  readonly index: number;
  /** This worker's connection numbers, which are unique across all workers. */
  readonly connections: readonly number[];
  readonly ops: number | null;
  readonly rate: number | null;
}

/** Each round and each worker has a seed of its own. Else they would repeat the same operations and keys. */
export function chooseSeed({ seed, round = 1, workers }: LoadPlan, { index }: Share): number {
  return seed + 1_000_003 * ((round - 1) * workers + index);
}

/** Divides a plan among its workers, by their numbers of connections. */
export function dividePlan({ workers, connections, ops, rate }: BenchPlan): Share[] {
  return Array.from({ length: workers }, (_, index) => {
    const own: number[] = [];
    for (let number = index; number < connections; number += workers) own.push(number);
    return {
      index,
      connections: own,
      ops: ops === null
        ? null
        : sumOf(own.map((number) => Math.floor((ops + connections - 1 - number) / connections))),
      rate: rate === null ? null : rate * own.length / connections,
    };
  });
}
