/** The figures of a round, as `--json` prints them. All other formats are made from these. */
import { measureRequests } from "./figures.ts";
import { inFlightMax } from "./load/layout.ts";
import { isLock } from "./load/operations.ts";
import { findAddedWaitMs, type LoadPlan, maskSetting } from "./load/plan.ts";
import type { Tally } from "./load/tally.ts";
import type { OutageFigures } from "./outage.ts";
import type { Outcome } from "./outcome.ts";
import { describeThrottling, nameUsableCores } from "./report/cores.ts";
import { formatInteger, formatSeconds } from "./report/numbers.ts";
import { measureServers } from "./server_figures.ts";
import { roundToThousandths, sumOf } from "./statistics.ts";
import type { ServerFacts } from "./target.ts";
import { findSite } from "../lib/local_ensemble/layout.ts";
import { formatCount } from "../lib/kit/text/quantities.ts";

/** A worker, or a server's main thread, that uses this fraction of a core may have been the bottleneck. */
export const saturatedShare = 0.9;
/** A machine counts as saturated if this share of its cores is busy. */
const busyShare = 0.8;
/**
 * Other work counts as a bottleneck above this share of CPU. A smaller share may just be kernel work caused
 * by the load.
 */
const othersShare = 0.25;
/**
 * A CPU quota counts as a bottleneck if it throttled this share of its periods. A short burst, such as a
 * snapshot, can use up a quota that is otherwise ample.
 */
const throttledShare = 0.1;
/** An open loop counts as on schedule if it reached this fraction of the requested rate. */
export const keptShare = 0.95;
/** Periods without a success, and stalls, are reported only if they last at least this long. */
const remarkableMs = 500;
/** CPU times have a resolution of 10 ms, so shorter runs are too imprecise. */
const cpuMinMs = 250;

/** Errors that the bench itself assigns to a request. All others come from a server. */
const withoutReply = new Set([
  "NOTSENT",
  "NOTANSWERED",
  "CONNECTIONLOSS",
  "SESSIONEXPIRED",
  "OPERATIONTIMEOUT",
]);

/** Upper bounds of the histogram buckets, in µs: four per doubling. The last bucket is unbounded. */
const edges = Array.from({ length: 101 }, (_, step) => Math.round(16 * 2 ** (step / 4)));

/** The remarks that a report treats differently from the others. */
export const remarkKinds = ["incomplete", "lost connections", "saturated", "low waits", "other"] as const;

type Remark = readonly [text: string, kind?: typeof remarkKinds[number]];

export type Result = ReturnType<typeof buildResult> & OutageFigures;

/** @param facts What each server reported about itself, in the order of the plan's servers. */
export function buildResult(outcome: Outcome, facts: readonly ServerFacts[]) {
  const all = outcome.mergeTallies();
  const generatorCpu = outcome.findMax(({ cpuShare }) => cpuShare);
  const writeSilence = outcome.measureLongestWriteSilence();
  const counts = all.latenciesUs.countValuesBetween([0, ...edges.slice(0, -1)]);
  const figures = {
    measuredMs: roundToThousandths(outcome.measuredMs),
    operations: outcome.operations.map((operation) => {
      const tally = outcome.mergeTallies((each) => each === operation);
      const timelineMs = outcome.listMediansMs(operation);
      return {
        operation,
        ...measureRequests(tally, outcome.measuredMs),
        errors: tally.errors,
        mediansMs: timelineMs.filter((ms) => ms !== null),
        timelineMs,
      };
    }),
    all: { ...measureRequests(all, outcome.measuredMs), failed: all.failed },
    ...outcome.load.watches > 0 && { refreshes: measureRefreshes(outcome) },
    ratesPerSecond: outcome.rates,
    timeline: outcome.timeline,
    histogram: edges.flatMap((us, at) => counts[at] === 0 ? [] : { upToMs: us / 1000, count: counts[at] }),
    ...measureServers(outcome, facts),
    generator: { cpu: roundToThousandths(generatorCpu), saturated: generatorCpu >= saturatedShare },
    cpu: computeCpuUse(outcome, all),
    lostConnections: outcome.sum((end) => end.lostConnections),
    lostSessions: outcome.sum((end) => end.lostSessions),
    ...isLock(outcome.load.mix[0].operation) &&
      {
        watchEventsPerHandOver: roundToThousandths(
          outcome.sum((end) => end.watchEvents) / Math.max(1, all.done),
        ),
      },
    longestSilenceMs: roundToThousandths(outcome.measureLongestSilence().ms),
    longestWriteSilenceMs: writeSilence === null ? null : roundToThousandths(writeSilence.ms),
    /**
     * Distinguishes these latencies from those of earlier releases, which under `--rate` included the bench's
     * timer.
     */
    excludesTimer: true,
    stopped: outcome.isStopped,
    problem: findProblem(outcome, all),
  };
  // With fewer connections than servers, the last servers get none.
  const idle = facts.filter(({ problem }, at) =>
    all.done > 0 && figures.servers[at].count === 0 && (problem || at < outcome.load.connections)
  );
  const remarks = [
    ...listServiceRemarks(outcome, all),
    ...listLockRemarks(outcome, all),
    ...listLeaderRemarks(outcome),
    ...idle.map((
      { server, problem },
    ): Remark => [
      problem ? `${server} received no load: ${problem}.` : `No request succeeded at ${server}.`,
    ]),
    ...listDisturbanceRemarks(outcome, figures.cpu),
  ];
  if (figures.problem !== null) {
    remarks.unshift([`The run is not complete: ${figures.problem}.`, "incomplete"]);
  }
  return {
    ...figures,
    remarks: remarks.map(([text]) => text),
    remarkKinds: remarks.map(([, kind = "other"]) => kind),
  };
}

function measureRefreshes({ refreshes, measuredMs, stale, cacheProblem }: Outcome) {
  const { opsPerSecond: perSecond, ...figures } = measureRequests(refreshes, measuredMs);
  // 0 says that each cache was compared.
  const known = stale === 0 && cacheProblem !== null ? null : stale;
  return { perSecond, ...figures, errors: refreshes.errors, stale: known };
}

/** CPU use by consumer; 1 is one core. `others` includes servers on this machine if `servers` is null. */
function computeCpuUse(outcome: Outcome, all: Tally) {
  if (outcome.cpu === null || outcome.measuredMs < cpuMinMs) return null;
  const { cores, machineCores, quota, busy, servers, serversKernel, mainThread = 0 } = outcome.cpu;
  const generator = outcome.sum(({ cpuShare }) => cpuShare);
  const others = Math.max(0, busy - generator - (servers ?? 0));
  const saturated = busy >= busyShare * cores;
  return {
    cores,
    machineCores,
    quota: quota && {
      cores: quota.cores,
      throttled: roundToThousandths(quota.throttled),
      wasLimit: quota.throttled >= throttledShare,
    },
    generator: roundToThousandths(generator),
    servers: servers === null ? null : roundToThousandths(servers),
    mainThread: roundToThousandths(mainThread),
    others: roundToThousandths(others),
    saturated,
    othersWereLimit: saturated && servers !== null && others >= othersShare * cores,
    serverUsPerRequest: servers && all.done > 0
      ? roundToThousandths(servers * 1e6 / outcome.computeRate(all))
      : null,
    serverKernelShare: servers ? roundToThousandths(serversKernel / servers) : null,
  };
}

/**
 * @returns The time without a success that the run itself does not explain. An open loop pauses between
 *   requests, and an added delay holds them up.
 */
function computeOutageThresholdMs(load: LoadPlan): number {
  return remarkableMs + findAddedWaitMs(load) + (load.rate === null ? 0 : 1000 * load.workers / load.rate);
}

/** @returns Why the run is incomplete or its figures are invalid; null if there is no such problem. */
function findProblem(outcome: Outcome, all: Tally): string | null {
  if (outcome.isStopped) return `it was stopped after ${formatSeconds(outcome.measuredMs)}`;
  const early = outcome.ends.find(({ problem }) => problem !== null)?.problem;
  if (early) return early;
  if (outcome.measuredMs === 0) return null;
  if (all.done === 0) return "no request succeeded";
  const silenceMs = Math.min(...outcome.ends.map(({ lastSilenceMs }) => lastSilenceMs));
  if (silenceMs >= computeOutageThresholdMs(outcome.load)) {
    return `no request succeeded in its last ${formatSeconds(silenceMs)}`;
  }
  const { NOTANSWERED: unanswered } = all.errors;
  return unanswered === undefined
    ? outcome.cacheProblem
    : `${formatCount(unanswered, "request")} got no reply`;
}

function listServiceRemarks(outcome: Outcome, all: Tally): Remark[] {
  const remarks: Remark[] = [];
  const { rate, inFlight, preset } = outcome.load;
  const { fromMs, ms } = outcome.measureLongestSilence();
  // Do not report an outage if a stall of the load generator itself explains it.
  if (ms >= computeOutageThresholdMs(outcome.load) && outcome.findMax(({ stallMs }) => stallMs) < 0.9 * ms) {
    const from = formatSeconds(Math.max(0, fromMs - outcome.ends[0].beganMs));
    remarks.push([`No request succeeded for ${formatSeconds(ms)}, from ${from} on.`]);
  }
  const refusals = Object.keys(all.errors).filter((name) => !withoutReply.has(name));
  if (refusals.length > 0) {
    const count = sumOf(refusals.map((name) => all.errors[name]));
    remarks.push([
      `The servers refused ${formatCount(count, "request")} (${refusals.join(", ")}). ` +
      "Rates and latencies leave those out.",
    ]);
  }
  const reached = outcome.computeRate(all);
  if (rate !== null && outcome.measuredMs > 0 && reached < keptShare * rate) {
    const advice = preset || inFlight >= inFlightMax ? "" : ": a higher --in-flight may raise the rate";
    const hint = all.errors.NOTSENT === undefined || ms >= remarkableMs
      ? ""
      : ` Each connection was limited to ${formatInteger(inFlight)} in flight${advice}.`;
    remarks.push([
      `The load asked for ${formatInteger(rate)}/s, and ${formatInteger(reached)}/s succeeded.${hint}`,
    ]);
  }
  const [lost, expired] = [outcome.sum((end) => end.lostConnections), outcome.sum((end) => end.lostSessions)];
  if (lost > 0) {
    remarks.push([
      `${formatCount(lost, "connection")} ${lost === 1 ? "was" : "were"} lost.`,
      "lost connections",
    ]);
  }
  if (expired > 0) remarks.push([`${formatCount(expired, "session")} expired.`]);
  return remarks;
}

/**
 * All connections ask for the lock when the load starts, so the waits grow until each has had it once. The
 * percentiles lack the longest waits if the run ends before that. The median is too low if most waits are
 * from that time.
 */
function listLockRemarks({ ends, load: { connections } }: Outcome, { done }: Tally): Remark[] {
  const lock = ends[0]?.lock;
  if (lock === undefined || done === 0 || connections === 1) return [];
  if (lock.holders < connections) {
    const [holders, all] = [lock.holders, connections].map(formatInteger);
    return [[`Only ${holders} of ${all} connections got the lock, so the waits are too low.`, "low waits"]];
  }
  return lock.firstWaits > done / 2
    ? [[
      `Most waits were measured before each connection had got the lock once, so the waits are too low.`,
      "low waits",
    ]]
    : [];
}

function listLeaderRemarks({ leaders, load: { ensemble } }: Outcome): Remark[] {
  const sites = leaders.map((id) => findSite(ensemble!.sites!, id));
  const at = sites.findIndex((site) => site > 1);
  if (at < 0) return [];
  const when = sites.includes(1) ? " for a part of the run" : "";
  return [[`The leader was not in site 1${when}: server ${leaders[at]} in site ${sites[at]} led.`]];
}

/** @returns Warnings about anything that disturbed the measurement, such as a stalled load generator. */
function listDisturbanceRemarks(outcome: Outcome, cpu: ReturnType<typeof computeCpuUse>): Remark[] {
  const remarks: Remark[] = [];
  const stallMs = outcome.findMax((end) => end.stallMs);
  if (stallMs >= remarkableMs) {
    remarks.push([
      `The load generator itself stalled for ${formatSeconds(stallMs)}. The latencies include that.`,
    ]);
  }
  if (cpu?.quota?.throttled && !cpu.quota.wasLimit) {
    remarks.push([`The CPU quota ${describeThrottling(cpu.quota.throttled)}. The latencies include that.`]);
  }
  if (cpu?.othersWereLimit) {
    const cores = nameUsableCores(cpu) ?? `its ${cpu.cores} cores`;
    remarks.push([
      `This machine was saturated, and other work took ${cpu.others.toFixed(1)} of ${cores}: ` +
      "that limited the result. Measure again when the machine is idle.",
      "saturated",
    ]);
  }
  return remarks;
}

/** @returns The parameters of a load, as `--json` prints them. */
export function buildParameters(load: LoadPlan) {
  return {
    mix: Object.fromEntries(load.mix.map(({ operation, weight }) => [operation, Number(weight.toFixed(6))])),
    valueBytes: [load.valueBytesMin, load.valueBytesMax],
    keys: load.keyCount,
    distribution: load.distribution as string,
    depth: load.depth,
    connections: load.connections,
    ...load.watches > 0 && { watches: load.watches },
    inFlight: load.inFlight,
    workers: load.workers,
    rate: load.rate,
    ops: load.ops,
    durationMs: load.ops === null ? load.durationMs : null,
    warmUpMs: load.warmUpMs,
    sessionTimeoutMs: load.sessionTimeoutMs,
    seed: load.seed,
    ...load.preset && { preset: load.preset },
    ...load.ensemble && { ensemble: { ...load.ensemble, set: load.ensemble.set.map(maskSetting) } },
  };
}

export type LoadParameters = ReturnType<typeof buildParameters>;
