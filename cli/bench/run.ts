import { dirname } from "node:path";
import { defaultServers } from "../lib/kit/connect/default_servers.ts";
import { CliError } from "../lib/kit/errors.ts";
import { defaultDataDir, hostsOfEnsemble } from "../lib/kit/local_ensemble.ts";
import { writeErr } from "../lib/kit/output.ts";
import { isInMemory } from "../lib/server_files/emptied_directory.ts";
import { Bench } from "./bench.ts";
import { compare, isSettled } from "./comparison.ts";
import { type Decision, exitCodes } from "./decision.ts";
import { type FaultReport, Faults, wentWell } from "./faults.ts";
import { findRate, type Found, goalText, inFlightFor, judge } from "./goal.ts";
import { Interruption } from "./interruption.ts";
import type { LoadPlan } from "./load/plan.ts";
import { thisMachine } from "./machine.ts";
import { startOwnServers } from "./own_servers.ts";
import { type BenchFlags, type Question, questionOf } from "./question.ts";
import { csvOf } from "./report/formats.ts";
import { countText, milliseconds } from "./report/numbers.ts";
import { checkPage, output } from "./report/output.ts";
import { present } from "./report/present_run.ts";
import type { Presentation } from "./report/presentation.ts";
import { type Report, stepOf } from "./report/report.ts";
import { parametersOf } from "./result.ts";
import { inTurn } from "./statistics.ts";
import { type Target, targetOf } from "./target.ts";

/** A search may take as long as this number of steps without pauses: 84 s with the defaults. */
const searchSteps = 24;
/** Without `--rounds`, `--against` adds rounds until its interval is narrow, or until one of these limits. */
const rounds = { min: 3, max: 30, maxMs: 180_000 };

/** What a preset of `zoon bench` does in its own way. */
export interface Preset {
  readonly question: Question;
  formats(report: Report, presentation: Presentation): Parameters<typeof output>[2];
}

/**
 * Answers the question of the flags, and prints the report before it cleans up.
 *
 * @throws {CliError} Flags contradict each other, a server cannot be reached, or znodes are left there.
 */
export async function runBench(flags: BenchFlags, preset?: Preset): Promise<number> {
  const question = preset?.question ?? questionOf(flags);
  checkPage(flags);
  using interruption = new Interruption();
  const measured: Measured = { benches: [] };
  const errors: unknown[] = [];
  let decision: Decision | undefined;
  try {
    try {
      const { loads, series } = question;
      // Each size and each disk gets new servers.
      const parts = series === "servers" || series === "fsync-delay" ? loads.map((load) => [load]) : [loads];
      for (const loads of parts) {
        if (!interruption.signal.aborted) {
          await measure({ ...question, loads }, flags, interruption, measured);
        }
      }
    } catch (error) {
      // A step that fails must not cost the figures of those before it.
      if (measured.benches.every(({ rounds }) => rounds.length === 0)) throw error;
      errors.push(error);
    }
    if (measured.benches.length === 0) return exitCodes.stopped;
    const report = reportOf(measured, question, flags.killLeader === true);
    const presentation = present(report, flags.failIfSlower);
    const formats = preset?.formats(report, presentation) ?? { json: report, csv: csvOf(report) };
    output(flags, presentation, formats);
    decision = presentation.decision;
  } catch (error) {
    errors.push(error);
  }
  for (const bench of measured.benches) errors.push(...await bench.cleanUp());
  if (errors.length > 0) {
    const bug = errors.find((error) => !(error instanceof CliError));
    const known = errors as CliError[];
    throw bug ?? new CliError(known[0].exitCode, known.map(({ message }) => message).join("\n"));
  }
  return exitCodes[interruption.signal.aborted ? "stopped" : decision ?? "pass"];
}

/** What a run has measured so far. */
interface Measured {
  readonly benches: Bench[];
  found?: Found;
  faults?: FaultReport;
}

/** Starts or finds the servers, runs the loads on them, and adds the results to `measured`. */
async function measure(
  question: Question,
  flags: BenchFlags,
  interruption: Interruption,
  measured: Measured,
): Promise<void> {
  const [{ ensemble: plan }] = question.loads;
  await using own = plan && startOwnServers(plan, flags);
  await own?.ready(interruption.signal);
  if (interruption.signal.aborted) return;
  const dataDir = own?.dataDir ?? flags.dataDir ?? defaultDataDir;
  const faults = new Faults(question.faults, dataDir, own?.env);
  const isLocal = flags.dataDir !== undefined || question.faults.some(({ action }) => action !== "run");
  const hosts = own?.hosts ?? flags.server ??
    (isLocal ? await hostsOfEnsemble(dataDir) ?? "127.0.0.1:2181" : await defaultServers());
  const temporary = own && { directory: dirname(dataDir), isInMemory: isInMemory(dataDir) };
  const targets: Target[] = [{ ...await targetOf(hosts), temporary }];
  if (flags.against !== undefined) targets.push(await targetOf(flags.against));
  if (isLocal || flags.server === undefined) {
    await faults.check(flags.killLeader ? "--kill-leader" : "--fault", targets[0]);
  }
  if (plan === undefined) interruption.leftover(() => faults.leftovers);
  else if (plan.fsyncDelayMs > 0) await faults.delayFsyncs(plan.fsyncDelayMs);
  const bench = new Bench(targets, interruption, flags.ticks === true);
  measured.benches.push(bench);
  if (question.isSearch) measured.found = await search(bench, question, flags);
  else if (question.faults.length > 0) measured.faults = await faults.run(bench, question.loads[0]);
  else await runRounds(bench, question, flags);
}

/** Runs the rounds of each load. */
async function runRounds(bench: Bench, { loads, series }: Question, flags: BenchFlags): Promise<void> {
  const { rounds: count, failIfSlower } = flags;
  const targets = [...bench.targets.keys()];
  const endMs = performance.now() + rounds.maxMs;
  const hasEnough = (done: number) => {
    if (count !== undefined || targets.length === 1) return done >= (count ?? 1);
    if (done < rounds.min) return false;
    // More rounds cannot turn a failed request into a PASS.
    if (failIfSlower !== undefined && bench.rounds.some(({ result }) => result.all.failed > 0)) return true;
    const found = comparisonOf(bench, loads[0]);
    return found === null || isSettled(found.verdict, failIfSlower) || done >= rounds.max ||
      performance.now() > endMs;
  };
  for (const load of loads) {
    const step = series && `${series} ${stepOf(series, parametersOf(load)).text}`;
    for (let round = 1; !bench.stopped && !hasEnough(round - 1); round++) {
      for (const target of inTurn(targets, round)) {
        const label = targets.length > 1 || count ? `${bench.targets[target].hosts}, round ${round}` : step;
        await bench.round(load, { target, label });
      }
    }
  }
}

function comparisonOf(bench: Bench, load: LoadPlan) {
  const sides = bench.clusters.map((cluster, at) => ({ clusters: [cluster], results: bench.resultsOf(at) }));
  return compare(sides, parametersOf(load), true);
}

function search(bench: Bench, { loads: [load], goal }: Question, flags: BenchFlags): Promise<Found> {
  const endMs = performance.now() + searchSteps * Math.max(3_500, load.warmUpMs + load.durationMs);
  let stepMs = 0;
  return findRate(async (rate) => {
    const beganMs = performance.now();
    if (beganMs + stepMs > endMs) return undefined;
    const inFlight = flags.inFlight?.[0] ?? inFlightFor(goal!, rate, load.connections);
    const round = await bench.round({ ...load, rate, inFlight }, { label: `${countText(rate)}/s` });
    if (round === undefined || bench.stopped) return undefined;
    stepMs = performance.now() - beganMs;
    const { passed } = judge(round.outcome, goal!);
    const { opsPerSecond, p50Ms, p99Ms } = round.result.all;
    const [p50, p99] = [p50Ms, p99Ms].map((ms) => milliseconds(ms).padStart(5));
    const figures = `${countText(rate).padStart(9)}/s  p50 ${p50} ms  p99 ${p99} ms`;
    if (!flags.json) writeErr(`${figures}  ${passed ? "met" : "missed"}\n`);
    return { passed, reached: opsPerSecond };
  });
}

function reportOf(
  { benches, found, faults }: Measured,
  { loads: [load], series, goal }: Question,
  hasFailover: boolean,
): Report {
  const [bench] = benches;
  const { targets, stopped } = bench;
  const clusters = benches.flatMap((each) => each.clusters);
  const parameters = parametersOf(bench.rounds[0]?.outcome.load ?? load);
  // If there are several benches, each has one ensemble.
  const all = benches.flatMap(({ rounds }, at) =>
    rounds.map((each) => ({ ...each, target: at + each.target }))
  );
  const results = all.map(({ target, round, outcome, result }) => ({
    cluster: clusters[target].hosts,
    clusterIndex: target,
    round,
    ...series && { parameters: parametersOf(outcome.load) },
    ...result,
    ...goal && { goal: judge(outcome, goal) },
  }));
  const isMet = found === undefined
    ? results.every(({ goal, problem }) => goal?.passed && problem === null)
    : found.rate !== null;
  const passed = isMet && !stopped && (faults === undefined || wentWell(faults));
  const { node = null, atMs: killedAtMs = 0, silenceMs = 0, writeSilenceMs = null } = faults?.events[0] ?? {};
  const failover = faults &&
    { node, killedAtMs, silenceMs, writeSilenceMs, connectionsMs: faults.connectionsMs };
  return {
    event: "report",
    date: new Date().toISOString(),
    machine: thisMachine(),
    parameters,
    clusters,
    stopped,
    results,
    ...series && { series: { flag: series } },
    ...goal && { goal: { text: goalText(goal), passed, ...found } },
    ...targets.length > 1 && comparisonOf(bench, load),
    ...faults && { faults },
    ...hasFailover && node !== null && { failover },
  };
}
