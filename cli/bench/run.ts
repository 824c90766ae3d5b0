/**
 * A run of `zoon bench` is variants × rounds, in turns.
 *
 * A variant is servers plus a load. A list or `--against` gives several. A round measures one variant once:
 * its rate and latencies, its highest rate within a goal, or its outage at a fault. The variants take turns,
 * so that other work on the machine hits all alike. `comparison.ts` then compares each with the first.
 */
import { dirname } from "node:path";
import { getClientTls, omitInvalidServerNames } from "../lib/connect/client_tls.ts";
import { dropForeignTls, formatDroppedTls } from "../lib/connect/foreign_tls.ts";
import { chooseTarget, printEnsembleNotice } from "../lib/connect/which_server/target.ts";
import { tlsVariables } from "../lib/connect/tls_flags.ts";
import { CliError, wrongUsage } from "../lib/kit/errors.ts";
import { writeErr } from "../lib/kit/output.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { isInMemory } from "../lib/kit/files/emptied_directory.ts";
import { ChildEnsemble, makeTemporaryDirectory } from "../lib/local_ensemble/child_ensemble.ts";
import { Bench, type Measurement, type RoundSettings } from "./bench.ts";
import { type BenchFlags, hasOneEnsemble } from "./options.ts";
import { chooseNextStep } from "./comparison.ts";
import { type Decision, exitCodes } from "./decision.ts";
import { Faults, type LocalEnsemble } from "./faults.ts";
import { chooseInFlight, findHighestRate, judgeAgainstGoal } from "./goal.ts";
import { Interruption } from "./interruption.ts";
import { LeaderPlacement, listPreferredLeaders } from "./leader_placement.ts";
import { type EnsemblePlan, type LoadPlan, readSettings } from "./load/plan.ts";
import { checkTimers } from "./network_delay.ts";
import { planRound, type Question, readQuestion, type Variant } from "./question.ts";
import { formatCsv, toJsonReport } from "./report/formats.ts";
import { LiveLine } from "./report/live_line.ts";
import { formatInteger, formatMilliseconds } from "./report/numbers.ts";
import { checkHtmlFileWritable, writeReport } from "./report/output.ts";
import { present } from "./report/present.ts";
import type { Presentation } from "./report/presentation.ts";
import { buildReport, buildSides, type Measured, type Report } from "./report/report.ts";
import { countStale } from "./saved_run.ts";
import { maxOf, orderForRound } from "./statistics.ts";
import { resolveTarget } from "./target.ts";
import { findSearchMaxMs, RunClock } from "./time_left.ts";
import { makeDirectory } from "../lib/kit/files/make_directory.ts";

/** A preset of `zoon bench`, with its own variants, rounds and output formats. */
export interface Preset {
  readonly question: Question;
  buildFormats(report: Report, presentation: Presentation): Parameters<typeof writeReport>[2];
}

/**
 * Answers the question of the flags, and prints the report before it cleans up.
 *
 * @throws {CliError} Flags contradict each other, a server cannot be reached, or znodes are left there.
 */
export async function runBench(flags: BenchFlags, preset?: Preset): Promise<number> {
  omitInvalidServerNames();
  const question = preset?.question ?? readQuestion(flags);
  checkHtmlFileWritable(flags);
  for (const { load } of question.variants) if (load.ensemble && mustKeepTls(flags)) checkTls(load.ensemble);
  const delaysMs = flags.networkDelay?.filter((ms) => ms > 0) ?? [];
  if (delaysMs.length > 0) await checkTimers(Math.min(...delaysMs));
  // With CSV output, remarks go to standard error anyway.
  if (!flags.csv) { for (const remark of question.remarks) writeErr(`zoon: ${remark}\n`); }
  using interruption = new Interruption();
  const run = new Run(question, flags, interruption);
  const { entries, errors } = run;
  await run.measure().catch((error) => errors.push(error));
  const stopped = interruption.signal.aborted;
  let decision: Decision | undefined;
  try {
    // An error must not discard the figures measured before it.
    const hasRounds = entries.some(({ rounds }) => rounds.length > 0);
    if (hasRounds || (errors.length === 0 && entries.length === question.variants.length)) {
      const { report, sides } = buildReport(entries, question, { stopped });
      const presentation = present(sides, question, report);
      const formats = preset?.buildFormats(report, presentation) ??
        { json: toJsonReport(report), csv: formatCsv(report) };
      writeReport(flags, presentation, formats);
      decision = presentation.decision;
    }
  } catch (error) {
    errors.push(error);
  }
  for (const bench of new Set(entries.map(({ bench }) => bench))) errors.push(...await bench.cleanUp());
  if (errors.length > 0) {
    const bug = errors.find((error) => !(error instanceof CliError));
    const known = errors as CliError[];
    throw bug ?? new CliError(known[0].exitCode, known.map(({ message }) => message).join("\n"));
  }
  return exitCodes[interruption.signal.aborted ? "stopped" : decision ?? "pass"];
}

/** True if TLS settings are meant for this run. Those of the environment may be meant for other servers. */
function mustKeepTls(flags: BenchFlags): boolean {
  return flags.against !== undefined || Object.keys(tlsVariables).some((flag) => flag in flags);
}

/** @throws {CliError} If the bench would speak TLS to its own servers, and `--set` gives them no TLS. */
function checkTls({ servers, set }: EnsemblePlan): void {
  const acceptsTls = set.some((setting) => /client\.portUnification *=(?! *false)/i.test(setting));
  if (acceptsTls || getClientTls() === undefined) return;
  const zoon = getProgramName();
  throw wrongUsage(
    "--servers starts servers without TLS, but a flag or a variable such as ZOON_CA asks for TLS.\n" +
      "To measure TLS, unset such variables and run:\n" +
      `  ${zoon} ensemble ${servers} --tls --data-dir tls-ensemble -- ${zoon} bench ` +
      "--ca tls-ensemble/certificates/ca.pem --cert tls-ensemble/certificates/client.pem",
  );
}

/** A variant, its servers, and its rounds so far. */
interface Entry extends Measured {
  readonly bench: Bench;
  readonly local: LocalEnsemble;
}

function prefixError(name: string, { exitCode, message }: CliError): CliError {
  return new CliError(exitCode, `${name}: ${message}`);
}

class Run {
  readonly entries: Entry[] = [];
  readonly errors: unknown[] = [];
  readonly #question: Question;
  readonly #flags: BenchFlags;
  readonly #interruption: Interruption;
  readonly #live = LiveLine.onStandardError();
  readonly #clock: RunClock;

  constructor(question: Question, flags: BenchFlags, interruption: Interruption) {
    this.#question = question;
    this.#flags = flags;
    this.#interruption = interruption;
    this.#clock = new RunClock(question, () => performance.now());
    this.#live.estimate = () => this.#clock.estimate();
  }

  /** Starts or finds the servers, and runs all rounds. @throws {CliError} */
  async measure(): Promise<void> {
    using live = this.#live;
    await using ownServers = new AsyncDisposableStack();
    await this.#prepare(ownServers);
    await this.#runRounds();
    live.beginStep("cleaning up");
  }

  /** Sets up the servers and znodes of each variant. If this fails for any variant, the run ends. */
  async #prepare(ownServers: AsyncDisposableStack): Promise<void> {
    const { variants, list } = this.#question;
    for (const [at, variant] of variants.entries()) {
      const servers = hasOneEnsemble(list) && at > 0
        ? this.entries[0]
        : await this.#findServers(variant, ownServers);
      if (servers === undefined) return;
      const { bench, local } = servers;
      this.entries.push({ ...variant, bench, local, rounds: [], warmUpRounds: 0 });
    }
    const connectionsMax = maxOf(variants.map(({ load }) => load.connections));
    for (const { name, bench, load } of this.entries) {
      if (bench.stopped) return;
      try {
        await bench.prepare(load);
        // Try the highest connection count now, to find out early whether the servers accept it.
        if (list === "connections" && load.connections === connectionsMax) {
          await bench.runLoad(
            { ...load, warmUpMs: 0, durationMs: 1, ops: null },
            { label: `trying ${name}` },
          );
        }
      } catch (error) {
        throw list !== undefined && error instanceof CliError ? prefixError(name, error) : error;
      }
    }
    // Slow the disks down only now, so that the preparation is quick.
    for (const local of new Set(this.entries.map(({ local }) => local))) {
      if (local.fsyncDelayMs > 0) await new Faults([], local).delayFsyncs();
    }
  }

  async #runRounds(): Promise<void> {
    const { list, rounds } = this.#question;
    const { signal } = this.#interruption;
    this.#clock.start();
    for (let round = 1; !signal.aborted; round++) {
      this.#clock.roundsMin = Math.max(round, rounds.count + this.entries[0].warmUpRounds);
      for (const entry of orderForRound(this.entries, round)) {
        if (entry.failure === undefined && !signal.aborted) {
          await this.#measureRound(entry, round).catch((error) => {
            entry.failure = error.message;
            // A later value of a list may overload the servers. Such a failure ends only that variant's
            // rounds.
            if (!(error instanceof CliError) || list === undefined || entry === this.entries[0]) throw error;
            this.errors.push(prefixError(entry.name, error));
          });
        }
        this.#clock.endTurn();
      }
      if (!rounds.mayGrow || this.#clock.isAtLimit || this.errors.length > 0) {
        if (round - this.entries[0].warmUpRounds >= rounds.count) return;
        continue;
      }
      const next = chooseNextStep(
        buildSides(this.entries, this.#question),
        this.#question,
        rounds.count,
      );
      if (next === "end" || signal.aborted) return;
      if (next === "warm up") this.entries.forEach((entry) => entry.warmUpRounds++);
    }
  }

  /** @returns Undefined if the user stopped the run. */
  async #findServers({ load: { ensemble }, against, basePort }: Variant, ownServers: AsyncDisposableStack) {
    const [flags, { signal }] = [this.#flags, this.#interruption];
    this.#live.beginStep(ensemble ? "starting servers" : "connecting");
    const own = ensemble && ownServers.use(this.#startServers(ensemble, basePort));
    await own?.ready(signal);
    const placement = own && ensemble.sites && new LeaderPlacement(own, ensemble);
    await placement?.place(signal);
    if (signal.aborted) return undefined;
    if (own && !mustKeepTls(flags) && await dropForeignTls(own.hosts)) {
      this.#live.clear();
      writeErr(formatDroppedTls("the bench"));
    }
    const { servers, ensemble: dataDir } = own
      ? { servers: own.hosts, ensemble: own.dataDir }
      : await chooseTarget(against ? { server: against } : flags);
    const temporary = own && { directory: dirname(own.dataDir), isInMemory: isInMemory(own.dataDir) };
    const target = { ...await resolveTarget(servers), temporary };
    const local = { dataDir, env: own?.env ?? {}, fsyncDelayMs: ensemble?.fsyncDelayMs ?? 0 };
    const faults = new Faults(this.#question.faults, local);
    if (faults.needsEnsemble && dataDir !== undefined && !own && !flags.dataDir) printEnsembleNotice(dataDir);
    await faults.check(flags.killLeader ? "--kill-leader" : "--fault", target);
    return { bench: new Bench(target, this.#interruption, this.#live, placement), local };
  }

  #startServers(plan: EnsemblePlan, basePort?: number): ChildEnsemble {
    const { servers, sites, observers = 0, networkDelayMs = 0, set } = plan;
    const { dataDir } = this.#flags;
    if (dataDir !== undefined) makeDirectory(dataDir);
    return new ChildEnsemble({
      words: [
        String(servers),
        `--observers=${observers}`,
        `--peer-delay-ms=${networkDelayMs}`,
        ...sites ? [`--sites=${sites}`] : [],
        ...sites && !readSettings(set).has("preferredLeaders")
          ? [`--set=preferredLeaders=${listPreferredLeaders(plan)}`]
          : [],
        ...set.map((setting) => `--set=${setting}`),
      ],
      basePort,
      dataDir: makeTemporaryDirectory(dataDir),
      isTemporary: true,
    });
  }

  async #measureRound(
    { name, jsonName, bench, local, load: whole, rounds }: Entry,
    round: number,
  ): Promise<void> {
    const question = this.#question;
    const last = rounds.at(-1)?.result;
    const latencyMs = maxOf(last ? [last.all, ...last.servers].map(({ p99Ms }) => p99Ms ?? 0) : []);
    const load = planRound(whole, question.rounds, round, latencyMs);
    const hasOthers = question.variants.length > 1;
    const label = [
      ...hasOthers ? [name] : [],
      ...hasOthers || question.rounds.count > 1 ? [`round ${round}`] : [],
    ];
    const ticks = this.#flags.ticks && { round, ...hasOthers && { variant: jsonName } };
    const settings: RoundSettings = {
      label: label.join(", ") || "measuring",
      ticks,
      onInterval: (interval) => this.#clock.onInterval(interval, load.ops),
    };
    const faults = new Faults(question.faults, local);
    if (!bench.target.temporary) this.#interruption.addLeftovers(() => faults.leftovers);
    const measured = question.figure === "highestRate"
      ? await this.#search(bench, load, label, ticks)
      : await (question.figure === "pauseMs"
        ? faults.run(bench, load, settings)
        : bench.runLoad(load, settings));
    if (measured !== undefined) rounds.push(measured);
  }

  /**
   * Searches for the highest rate that meets the goal.
   *
   * @param label Empty if this search is the whole run; each step is then printed.
   */
  async #search(bench: Bench, load: LoadPlan, label: string[], ticks: RoundSettings["ticks"]) {
    const [goal, flags] = [this.#question.goal!, this.#flags];
    const endMs = performance.now() + findSearchMaxMs(load);
    const steps: Measurement[] = [];
    let stepMs = 0;
    const found = await findHighestRate(async (rate) => {
      const beganMs = performance.now();
      if (beganMs + stepMs > endMs) return undefined;
      const inFlight = flags.inFlight ? load.inFlight : chooseInFlight(goal, rate, load.connections);
      const step = await bench.runLoad(
        { ...load, rate, inFlight },
        {
          label: [...label, `${formatInteger(rate)}/s`].join(", "),
          ticks: ticks && label.length === 0 ? { round: steps.length + 1 } : ticks,
        },
      );
      if (step !== undefined) steps.push(step);
      if (step === undefined || bench.stopped) return undefined;
      stepMs = performance.now() - beganMs;
      const { passed } = judgeAgainstGoal(step.outcome, goal);
      const { opsPerSecond, p50Ms, p99Ms } = step.result.all;
      const [p50, p99] = [p50Ms, p99Ms].map((ms) => formatMilliseconds(ms).padStart(5));
      const { refreshes } = step.result;
      const figures = `${formatInteger(rate).padStart(9)}/s  p50 ${p50} ms  p99 ${p99} ms` +
        (refreshes ? `  refresh p99 ${formatMilliseconds(refreshes.p99Ms).padStart(5)} ms` : "");
      if (label.length === 0) this.#printLine(`${figures}  ${passed ? "met" : "missed"}`);
      return { passed, reached: opsPerSecond };
    });
    const best = steps.findLast(({ outcome }) => outcome.load.rate === found.rate) ?? steps.at(-1);
    // A lost event counts in any step.
    const refreshes = best?.result.refreshes &&
      { refreshes: { ...best.result.refreshes, stale: countStale(steps.map(({ result }) => result)) } };
    const result = best &&
      { ...best.result, ...refreshes, highestRate: found.rate ?? 0, stopped: bench.stopped };
    const ending = found.rate ? `${formatInteger(found.rate)}/s` : "no rate meets the goal";
    if (label.length > 0 && !bench.stopped) this.#printLine(`${label.join(", ")}: ${ending}`);
    return result && { outcome: best.outcome, result, search: { found, steps } };
  }

  /** Prints a line above the progress line. */
  #printLine(line: string): void {
    this.#live.clear();
    if (!this.#flags.json) writeErr(`${line}\n`);
  }
}
