/** Turns the flags of `zoon bench` into loads and what to do with them. */
import { systemRandom } from "../../src/io/system_random.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { type Condition, type Fault, fault, type SizeRange } from "./flags.ts";
import { covers, type Goal, inFlightFor } from "./goal.ts";
import { defaultMix, isLone, mixOfReadRatio, type MixPart } from "./load/operations.ts";
import type { Distribution, LoadPlan } from "./load/plan.ts";
import type { OutputFlags } from "./report/output.ts";
import type { SeriesFlag } from "./report/report.ts";
import { maxOf } from "./statistics.ts";

export interface BenchFlags extends OutputFlags {
  readonly server?: string;
  readonly servers?: readonly number[];
  readonly fsyncDelay?: readonly number[];
  readonly set?: readonly string[];
  readonly basePort?: number;
  readonly mix?: readonly MixPart[];
  readonly readRatio?: number;
  readonly valueSize?: readonly SizeRange[];
  readonly keys?: readonly number[];
  readonly distribution?: Distribution;
  readonly depth?: number;
  readonly connections?: readonly number[];
  readonly inFlight?: readonly number[];
  readonly duration?: number;
  readonly ops?: number;
  readonly warmup?: number;
  readonly rate?: readonly number[];
  readonly workers?: number;
  readonly sessionTimeout?: number;
  readonly seed?: number;
  readonly goal?: readonly Condition[];
  readonly against?: string;
  readonly rounds?: number;
  readonly failIfSlower?: number;
  readonly fault?: readonly Fault[];
  readonly killLeader?: true;
  readonly dataDir?: string;
}

export interface Question {
  /** One load, or the steps of a series. */
  readonly loads: readonly LoadPlan[];
  readonly series: SeriesFlag | undefined;
  readonly goal: Goal | undefined;
  /** True if the highest rate that meets the goal is wanted. */
  readonly isSearch: boolean;
  readonly faults: readonly Fault[];
}

/** @throws {CliError} The flags contradict each other. */
export function questionOf(flags: BenchFlags): Question {
  const { connections = [50], inFlight, valueSize = [{ min: 100, max: 100 }], keys = [1000], rate } = flags;
  const { servers, fsyncDelay = [0], set = [] } = flags;
  const given = {
    servers,
    "fsync-delay": fsyncDelay,
    connections,
    "in-flight": inFlight,
    "value-size": valueSize,
    keys,
    rate,
  };
  const lists = (Object.keys(given) as SeriesFlag[]).filter((flag) => (given[flag]?.length ?? 0) > 1);
  const goal = flags.goal === undefined ? undefined : { conditions: flags.goal };
  const isSearch = goal !== undefined && rate === undefined;
  checkQuestions(flags, lists, isSearch);

  const lastFaultMs = maxOf(flags.fault?.map(({ atMs }) => atMs) ?? []);
  // Many short rounds tell more than a few long ones.
  const isBrief = isSearch || (flags.against !== undefined && flags.rounds === undefined);
  const durationMs = flags.duration ?? (isBrief ? 3_000 : Math.max(10_000, lastFaultMs + 5_000));
  const seed = flags.seed ?? systemRandom().uint32();
  const loads = Array.from({ length: given[lists[0]]?.length ?? 1 }, (_, step): LoadPlan => {
    const of = <T>(values: readonly T[]) => values[step] ?? values[0];
    const forGoal = goal && rate && inFlightFor(goal, maxOf(rate), of(connections));
    return {
      mix: flags.mix ?? (flags.readRatio === undefined ? defaultMix : mixOfReadRatio(flags.readRatio)),
      valueBytesMin: of(valueSize).min,
      valueBytesMax: of(valueSize).max,
      keyCount: of(keys),
      distribution: flags.distribution ?? "uniform",
      depth: flags.depth ?? 1,
      connections: of(connections),
      inFlight: inFlight === undefined ? forGoal ?? 1 : of(inFlight),
      warmUpMs: flags.warmup ?? (isSearch ? 500 : 1_000),
      durationMs,
      ops: flags.ops ?? null,
      rate: rate === undefined ? null : of(rate),
      sessionTimeoutMs: Math.max(1000, flags.sessionTimeout ?? 10_000),
      seed,
      workers: flags.workers ?? 1,
      ...servers && { ensemble: { servers: of(servers), fsyncDelayMs: of(fsyncDelay), set } },
    };
  });
  const faults = flags.killLeader ? fault(`kill:leader@${Math.ceil(durationMs / 2)}ms`) : flags.fault ?? [];
  for (const load of loads) checkLoad(load, flags);
  return { loads, series: isSearch ? "rate" : lists[0], goal, isSearch, faults };
}

/** A run answers one question. */
function checkQuestions(flags: BenchFlags, lists: readonly SeriesFlag[], isSearch: boolean): void {
  const { against, rounds, goal, fault, killLeader, ops } = flags;
  const faultFlags = [...fault === undefined ? [] : ["--fault"], ...killLeader ? ["--kill-leader"] : []];
  const searchFlags = isSearch ? ["--goal without --rate"] : [];
  const asked = [
    ...faultFlags,
    ...lists.map((flag) => `a list of --${flag}`),
    ...against !== undefined ? ["--against"] : rounds !== undefined ? ["--rounds"] : [],
    ...goal !== undefined && against !== undefined ? ["--goal"] : searchFlags,
  ];
  if (asked.length > 1) throw wrongUsage(`${asked[0]} and ${asked[1]} do not go together: make two runs`);
  const [timed] = [...faultFlags, ...searchFlags];
  if (ops !== undefined && timed !== undefined) throw wrongUsage(`${timed} needs a --duration, not --ops`);
  if (flags.failIfSlower !== undefined && against === undefined) {
    throw wrongUsage("--fail-if-slower needs two sides: use --against, or zoon bench compare");
  }
  const forOwn = { "--fsync-delay": flags.fsyncDelay, "--set": flags.set, "--base-port": flags.basePort };
  for (const [flag, value] of Object.entries(forOwn)) {
    if (value === undefined || flags.servers !== undefined) continue;
    throw wrongUsage(`${flag} is for servers that the bench starts itself: use it with --servers 3`);
  }
  if (flags.dataDir !== undefined && flags.server !== undefined && faultFlags.length === 0) {
    throw wrongUsage(
      "--data-dir and --server both name the servers: only --fault and --kill-leader take both",
    );
  }
}

function checkLoad(load: LoadPlan, { rate, goal, fault, killLeader }: BenchFlags): void {
  const { mix, workers, connections, durationMs } = load;
  const [{ operation }] = mix;
  const other = rate ? "rate" : goal ? "goal" : fault ? "fault" : killLeader && "kill-leader";
  if (isLone(operation) && other !== undefined) {
    throw wrongUsage(`--mix ${operation} does not go with --${other}`);
  }
  if (workers > connections) {
    throw wrongUsage(`--workers ${workers} must not be more than --connections ${connections}`);
  }
  if (durationMs === 0) throw wrongUsage("--duration 0 measures nothing");
  const idle = goal?.find((condition) => !mix.some((part) => covers(condition, part.operation)));
  if (idle !== undefined) throw wrongUsage(`--goal ${idle.text}: the --mix has no ${idle.subject}`);
  const late = fault?.find(({ atMs }) => atMs >= durationMs);
  if (late !== undefined) throw wrongUsage(`--fault ${late.text} is after the end: give a longer --duration`);
}
