/** Turns the flags of `zoon bench` into variants and rounds. */
import { systemRandom } from "../../src/io/system_random.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { basePortMax, portStride } from "../lib/local_ensemble/ensemble_limits.ts";
import { type BenchFlags, findLists, hasOneEnsemble } from "./options.ts";
import type { Method, Rounds } from "./comparison.ts";
import { warnAboutUnusedFlags, warnIfThousandsSeparator } from "./flag_warnings.ts";
import type { Fault } from "./flags.ts";
import { appliesToOperation, chooseInFlight, type Goal } from "./goal.ts";
import { workerWatchesMax } from "./load/layout.ts";
import {
  buildReadWriteMix,
  changesKeys,
  defaultMix,
  isLock,
  mustRunAlone,
  refreshRow,
} from "./load/operations.ts";
import { findAddedWaitMs, type LoadPlan } from "./load/plan.ts";
import { tickMs } from "./load/tick.ts";
import { checkLeaderCanMove, checkQuorumHolds } from "./network_delay.ts";
import { nameListVariants, type VariantNames } from "./report/variant_names.ts";
import { buildParameters } from "./result.ts";
import { chooseSiteMethod } from "./site_comparison.ts";
import { maxOf, sumOf } from "./statistics.ts";

/** One configuration to measure: a set of servers and a load. */
export interface Variant extends VariantNames {
  readonly load: LoadPlan;
  /** The variant's column heading: its list value as the user wrote it. `namePair` replaces `A` and `B`. */
  readonly label: string;
  /** The servers of `--against`; undefined for those of `-s` or `--servers`. */
  readonly against?: string;
  /** The first client port of its servers. Set only with `--base-port`. */
  readonly basePort?: number;
}

export interface Question extends Method {
  readonly variants: readonly Variant[];
  /** The flag that was given a list of values, or the key of `--vary`. Of two such flags, the first. */
  readonly list: string | undefined;
  readonly goal: Goal | undefined;
  readonly faults: readonly Fault[];
  readonly rounds: Rounds;
  /** Warnings about the flags. */
  readonly remarks: readonly string[];
}

/** @throws {CliError} If the flags contradict each other. */
export function readQuestion(flags: BenchFlags): Question {
  const { connections = [50], valueSize = [{ min: 100, max: 100 }], keys = [1000], rate } = flags;
  const { servers, observers, fsyncDelay = [0], networkDelay, set = [], vary, against } = flags;
  const mix = flags.mix ?? (flags.readRatio === undefined ? defaultMix : buildReadWriteMix(flags.readRatio));
  const inFlight = mustRunAlone(mix[0].operation) ? flags.inFlight?.map(() => 1) : flags.inFlight;
  const lists = findLists({ ...flags, inFlight });
  const goal = flags.goal === undefined ? undefined : { conditions: flags.goal };
  const isSearch = goal !== undefined && rate === undefined;
  checkFlags(flags, lists.map(({ flag }) => flag), isSearch);
  // A variant for each combination of values. A step has the index of its value in each list.
  const steps = lists.reduce(
    (earlier, { flag, labels }) =>
      earlier.flatMap((step) => labels.map((_, at) => ({ ...step, [flag]: at }))),
    [{}] as Record<string, number>[],
  );

  const lastFaultMs = maxOf(flags.fault?.map(({ atMs }) => atMs) ?? []);
  // Many short rounds are more informative than a few long ones.
  const isBrief = isSearch || (against !== undefined && flags.rounds === undefined);
  const durationMs = flags.duration ?? (isBrief ? 3_000 : Math.max(10_000, lastFaultMs + 5_000));
  const seed = flags.seed ?? systemRandom().uint32();
  const loads = steps.map((step): LoadPlan => {
    // Only the list of --network-delay can be a second one.
    const of = <T>(values: readonly T[], flag = lists[0]?.flag) => values[step[flag]] ?? values[0];
    const forGoal = goal && rate && chooseInFlight(goal, maxOf(rate), of(connections));
    const settings = vary ? [...set, `${vary.key}=${of(vary.values)}`] : set;
    const sites = servers && [of(servers)].flat();
    const ensemble = sites && {
      servers: sumOf(sites),
      ...sites.length > 1 && { sites },
      ...observers && { observers: of(observers) },
      fsyncDelayMs: of(fsyncDelay),
      ...networkDelay && { networkDelayMs: of(networkDelay, "network-delay") },
      set: settings,
    };
    return {
      mix,
      valueBytesMin: of(valueSize).min,
      valueBytesMax: of(valueSize).max,
      keyCount: of(keys),
      distribution: flags.distribution ?? "uniform",
      depth: flags.depth ?? 1,
      connections: of(connections),
      watches: of(flags.watches ?? [0]),
      inFlight: inFlight === undefined ? forGoal ?? 1 : of(inFlight),
      warmUpMs: flags.warmup ?? (isSearch ? 500 : 1_000),
      durationMs,
      ops: flags.ops ?? null,
      rate: rate === undefined ? null : of(rate),
      sessionTimeoutMs: Math.max(
        1000,
        flags.sessionTimeout ?? Math.max(10_000, 2 * findAddedWaitMs({ ensemble })),
      ),
      seed,
      workers: flags.workers ?? 1,
      ...ensemble && { ensemble },
    };
  });
  const halfwayMs = Math.ceil(durationMs / 2);
  const faults: readonly Fault[] = flags.killLeader
    ? [{ text: "--kill-leader", action: "kill", subject: "leader", atMs: halfwayMs, lengthMs: Infinity }]
    : flags.fault ?? [];
  for (const load of loads) checkLoad(load, flags);
  checkWatches(loads, flags);
  const listFlags = vary ? [vary.key] : lists.map(({ flag }) => flag);
  const labels = steps.map((step) => lists.map(({ flag, labels }) => labels[step[flag]]));
  const basePorts = assignBasePorts(flags.basePort, hasOneEnsemble(listFlags[0]) ? [loads[0]] : loads);
  const nameSide = (label: string) => ({ label, name: label, jsonName: label });
  const variants: Variant[] = lists.length > 0
    ? nameListVariants(
      listFlags,
      loads.map((load, at) => ({ parameters: buildParameters(load), labels: labels[at] })),
    )
      .map((names, at) => ({
        ...names,
        label: labels[at].join(", "),
        load: loads[at],
        basePort: basePorts[at],
      }))
    : [{ ...nameSide("A"), load: loads[0], basePort: basePorts[0] }];
  if (against !== undefined) {
    variants.push({ ...nameSide("B"), load: { ...loads[0], ensemble: undefined }, against });
  }
  const { figure, condition }: Pick<Method, "figure" | "condition"> = isSearch || faults.length > 0
    ? { figure: isSearch ? "highestRate" : "pauseMs" }
    : chooseSiteMethod(variants.map(({ load }) => buildParameters(load)), flags.goal) ??
      { figure: rate ? "p50Ms" : "opsPerSecond" };
  return {
    variants,
    list: listFlags[0],
    goal,
    faults,
    figure,
    condition,
    source: against === undefined ? "list" : "against",
    slowerMax: flags.failIfSlower,
    hasRoundsFlag: flags.rounds !== undefined,
    rounds: chooseRounds(flags, variants, figure),
    remarks: [
      ...lists.flatMap(({ flag, labels }) => warnIfThousandsSeparator(flag, labels, vary?.key)),
      ...warnAboutUnusedFlags(flags, mix),
    ],
  };
}

/**
 * The ensembles of a list run at the same time, so each takes the client ports after those of the last.
 *
 * @returns None if the ports are to be free ones.
 * @throws {CliError} If the ports of the ensembles would collide, or exceed 65535.
 */
function assignBasePorts(first: number | undefined, loads: readonly LoadPlan[]): number[] {
  if (!first) return [];
  const sizes = loads.map(({ ensemble }) => ensemble!.servers + (ensemble!.observers ?? 0));
  const [ports, total] = [sizes.map((_, at) => first + sumOf(sizes.slice(0, at))), sumOf(sizes)];
  if (total <= portStride && ports.at(-1)! <= basePortMax) return ports;
  throw wrongUsage(
    `--base-port ${first} leaves no room for the ${total} servers of this list: leave it out to use free ports`,
  );
}

function chooseRounds(flags: BenchFlags, variants: readonly Variant[], figure: Method["figure"]): Rounds {
  // A fault is scheduled within the duration, so the duration cannot be split into rounds.
  if (flags.rounds !== undefined || variants.length === 1 || figure === "pauseMs") {
    return { count: flags.rounds ?? 1, isDivided: false, mayGrow: false };
  }
  const mayGrow = figure !== "highestRate" && (flags.against ?? flags.failIfSlower) !== undefined;
  if (mayGrow && flags.against !== undefined) return { count: 3, isDivided: false, mayGrow };
  const counts = variants.map(
    ({ load: { durationMs, ops, rate, connections, watches, inFlight, ensemble } }) => {
      // A round must fit ten sequential requests, and last longer than opening its sessions and their caches.
      const shortestMs = Math.max(
        200,
        10_000 / (rate ?? Infinity),
        10 * ((ensemble?.fsyncDelayMs ?? 0) + (ensemble?.networkDelayMs ?? 0)),
        connections / 4 + connections * watches / 100,
      );
      if (ops !== null) return Math.min(5, ops / (10 * connections * inFlight));
      return Math.min(durationMs / shortestMs, figure === "highestRate" ? 3 : Math.max(3, durationMs / 400));
    },
  );
  return { count: Math.max(1, Math.floor(Math.min(10, ...counts))), isDivided: true, mayGrow };
}

/**
 * @param latencyMs The 99th percentile of the variant's previous round, at its slowest server.
 * @returns The load of one round. Rounds are numbered from 1.
 */
export function planRound(
  load: LoadPlan,
  { count, isDivided }: Rounds,
  round: number,
  latencyMs = 0,
): LoadPlan {
  if (!isDivided) return { ...load, round };
  // Divide so that the `count` shares add up to exactly `whole`.
  const share = (whole: number) => Math.floor((whole + (round - 1) % count) / count);
  // Rounding to whole ticks keeps the charts' time axis accurate.
  const unitMs = load.durationMs % tickMs === 0 && load.durationMs >= 2 * tickMs * count ? tickMs : 1;
  const durationMs = unitMs * share(load.durationMs / unitMs);
  // In later rounds the servers are already warm, so the warm-up only lets new sessions settle. That
  // takes a few latencies, since they all begin at once.
  const settleMs = Math.round(Math.max(load.warmUpMs / count, 2 * latencyMs));
  const warmUpMs = round === 1 ? load.warmUpMs : Math.min(load.warmUpMs, settleMs);
  return { ...load, round, warmUpMs, durationMs, ops: load.ops && share(load.ops) };
}

/** Rejects conflicting flags: only one flag may define variants, and rounds can measure only one thing. */
function checkFlags(flags: BenchFlags, lists: readonly string[], isSearch: boolean): void {
  const { against, fault, killLeader, ops, vary } = flags;
  const faultFlags = [...fault === undefined ? [] : ["--fault"], ...killLeader ? ["--kill-leader"] : []];
  const againstFlags = against === undefined ? [] : ["--against"];
  const sources = [
    // How far apart the sites are belongs to the question of how to divide the servers.
    ...lists.filter((flag) => flag !== "network-delay" || !lists.includes("servers"))
      .map((flag) => flag === "vary" ? "--vary" : `a list of --${flag}`),
    ...againstFlags,
  ];
  const [timed] = [...faultFlags, ...isSearch ? ["--goal without --rate"] : []];
  for (const [one, other] of [sources, [...faultFlags, ...againstFlags]]) {
    if (other !== undefined) throw wrongUsage(`${one} and ${other} cannot be combined: run them separately`);
  }
  if (isSearch && faultFlags.length > 0) {
    throw wrongUsage(`--goal with ${timed} needs a rate, such as --rate 1k`);
  }
  if (ops !== undefined && timed !== undefined) throw wrongUsage(`${timed} needs a --duration, not --ops`);
  if (flags.failIfSlower !== undefined && sources.length === 0) {
    throw wrongUsage(
      "--fail-if-slower needs something to compare: use a list, --against or zoon bench compare",
    );
  }
  if (vary && flags.set?.some((setting) => setting.split("=")[0].trim() === vary.key)) {
    throw wrongUsage(`--set and --vary both name ${vary.key}: leave out that --set`);
  }
  if ([vary?.key, ...flags.set ?? []].some((setting) => /^ *peerType *(=|$)/.test(setting ?? ""))) {
    throw wrongUsage(
      "peerType does not create observers here. Use --servers 3 --observers 2, or a list such as 0,2",
    );
  }
  const sites = flags.servers?.find((size) => typeof size !== "number");
  if (sites !== undefined && !flags.networkDelay?.some(Boolean)) {
    const [sum, first, others] = [sites.join("+"), sites[0], sumOf(sites.slice(1))];
    throw wrongUsage(
      `--servers ${sum} makes ${sites.length} sites, and needs the round trip between them, such as ` +
        `--network-delay 30ms. For servers without a vote, use --servers ${first} --observers ${others}`,
    );
  }
  const forOwn = {
    "--observers": flags.observers,
    "--fsync-delay": flags.fsyncDelay,
    "--network-delay": flags.networkDelay,
    "--set": flags.set,
    "--vary": vary,
    "--base-port": flags.basePort,
  };
  for (const [flag, value] of Object.entries(forOwn)) {
    if (value === undefined || flags.servers !== undefined) continue;
    throw wrongUsage(`${flag} applies only to servers that the bench starts: use it with --servers 3`);
  }
  if (flags.dataDir !== undefined && flags.server !== undefined && faultFlags.length === 0) {
    throw wrongUsage(
      "--data-dir and --server both select the servers: they can be combined only with --fault or --kill-leader",
    );
  }
}

function checkWatches(loads: readonly LoadPlan[], { goal }: BenchFlags): void {
  const cached = loads.filter(({ watches }) => watches > 0);
  const operations = loads[0].mix.map(({ operation }) => operation);
  if (cached.length > 0 && mustRunAlone(operations[0])) {
    throw wrongUsage(`--mix ${operations[0]} cannot be combined with --watches: use a mix such as --mix set`);
  }
  for (const { watches, keyCount, connections, workers } of cached) {
    if (watches > keyCount) {
      throw wrongUsage(`--watches ${watches} needs as many keys, but there are ${keyCount}: raise --keys`);
    }
    if (Math.ceil(connections / workers) * watches > workerWatchesMax) {
      throw wrongUsage(
        `--connections ${connections} with --watches ${watches} exceed the ${workerWatchesMax} watches ` +
          "that one process of the bench holds: add --workers",
      );
    }
  }
  const limit = goal?.find(({ subject }) => subject === refreshRow);
  if (limit !== undefined && (cached.length === 0 || !operations.some(changesKeys))) {
    throw wrongUsage(`--goal ${limit.text} needs refreshes: use --watches, and a --mix with set or multi`);
  }
}

function checkLoad(load: LoadPlan, { rate, goal, fault, killLeader, inFlight = [] }: BenchFlags): void {
  const { mix, workers, connections, durationMs } = load;
  if (load.ensemble) {
    checkQuorumHolds(load.ensemble);
    checkLeaderCanMove(load.ensemble);
  }
  const [{ operation }] = mix;
  const other = rate ? "rate" : goal ? "goal" : fault ? "fault" : killLeader && "kill-leader";
  if (mustRunAlone(operation) && other !== undefined) {
    throw wrongUsage(`--mix ${operation} cannot be combined with --${other}`);
  }
  if (isLock(operation) && (workers > 1 || maxOf(inFlight) > 1)) {
    throw wrongUsage(
      `--mix ${operation} does not support --workers or --in-flight: vary --connections instead`,
    );
  }
  if (workers > connections) {
    throw wrongUsage(`--workers ${workers} must not be more than --connections ${connections}`);
  }
  if (durationMs === 0) throw wrongUsage("--duration 0 measures nothing");
  const idle = goal?.find((condition) =>
    condition.subject !== refreshRow && !mix.some((part) => appliesToOperation(condition, part.operation))
  );
  if (idle !== undefined) throw wrongUsage(`--goal ${idle.text}: --mix has no ${idle.subject} operation`);
  const late = fault?.find(({ atMs }) => atMs >= durationMs);
  if (late !== undefined) {
    throw wrongUsage(`--fault ${late.text} is after the end of the run: use a longer --duration`);
  }
}
