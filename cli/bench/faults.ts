/** Injects faults while a load runs, undoes them, and reports their effect on clients. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fsyncDelayMs } from "../../src/local_ensemble/fsync_delay.ts";
import { failure, wrongUsage } from "../lib/kit/errors.ts";
import { writeErr } from "../lib/kit/output.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import { awaitWithTimeout } from "../lib/kit/await_with_timeout.ts";
import { askLauncher, fetchLocalServers } from "../lib/local_ensemble/control_client.ts";
import type { ServerAction } from "../lib/local_ensemble/server_actions.ts";
import { isLeading, isServing } from "../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";
import type { Bench, Measurement, RoundSettings } from "./bench.ts";
import { FaultPhases, type FaultSpan, type PhaseFigures } from "./fault_phases.ts";
import type { Fault } from "./flags.ts";
import { machineClockMs } from "./load/cue.ts";
import type { LoadPlan } from "./load/plan.ts";
import { findMissingWrites, type Writes } from "./missing_writes.ts";
import { maxOf, medianOf } from "./statistics.ts";
import { measureOutage, type Outage, type OutageFigures } from "./outage.ts";
import type { Target } from "./target.ts";

export const remedies = { kill: "start", stop: "start", pause: "resume", cut: "heal", slow: "fast" } as const;

/** How long to wait for a `run:` command at the end. It may be a server running in the foreground. */
const commandWaitMs = 10_000;
/** Maximum time to wait, before the next round, for a server to rejoin after a fault. */
const rejoinMs = 20_000;
/** Faults that are closer together than this are reported with one common outage. */
const togetherMs = 100;

/** The ensemble that faults are injected into. */
export interface LocalEnsemble {
  /** Undefined if no local ensemble owns the servers. Only `run:` is possible then. */
  readonly dataDir: string | undefined;
  /** Environment variables for `run:` commands. */
  readonly env: Readonly<Record<string, string>>;
  /** The value of `--fsync-delay`. A `slow` fault adds to this delay, and undoing the fault restores it. */
  readonly fsyncDelayMs: number;
}

/** The outcome of a fault. Times count from the start of the measurement. */
export interface FaultEvent {
  readonly fault: string;
  readonly action: Fault["action"];
  atMs: number;
  /** Id of the affected server, and its state before the fault; both null for a `run:` command. */
  server: number | null;
  state: string | null;
  /** When the fault was undone, or its command ended; null if neither happened. */
  endedAtMs: number | null;
  /** Why the fault could not be injected or undone. */
  problem: string | null;
}

export interface FaultReport {
  /** One entry per fault. Its figures cover the time until the next fault. */
  readonly events: (FaultEvent & Outage & {
    /** Longest wait of a single request. */
    readonly longestWaitMs: number;
  })[];
  /** Rate and latencies before, during, between and after the faults. */
  readonly phases: readonly PhaseFigures[];
  /** The highest latency of the run. */
  readonly longestWaitMs: number;
  /** Median and maximum, over all connections, of a connection's longest time between two successes. */
  readonly connectionsMs: { readonly median: number; readonly max: number };
  readonly lostConnections: number;
  readonly lostSessions: number;
  readonly writes: Writes;
}

/** @returns True if each fault was carried out and undone, and no acknowledged write is missing. */
export function isCleanFaultRun({ events, writes }: FaultReport): boolean {
  return writes.missing === 0 && events.every(({ problem }) => problem === null);
}

/** @returns The longest outage and the longest request wait during these faults. */
export function findWorstOutage(events: FaultReport["events"]): OutageFigures {
  const longest = (name: keyof Outage | "longestWaitMs") => maxOf(events.map((event) => event[name] ?? 0));
  const stopped = events.some(({ writeSilenceMs }) => writeSilenceMs === null)
    ? { readsStoppedMs: longest("silenceMs") }
    : { writesStoppedMs: longest("writeSilenceMs") };
  return { ...stopped, stoppedMaxMs: longest("stoppedMaxMs"), pauseMs: longest("longestWaitMs") };
}

/** The faults of one round. */
export class Faults {
  readonly #faults: readonly Fault[];
  readonly #local: LocalEnsemble;
  readonly #events: FaultEvent[] = [];
  readonly #isOver = Promise.withResolvers<true>();
  #beganMs = 0;

  constructor(faults: readonly Fault[], local: LocalEnsemble) {
    this.#faults = faults;
    this.#local = local;
  }

  get needsEnsemble(): boolean {
    return this.#faults.some(({ action }) => action !== "run");
  }

  /** A message for each fault that is not undone yet. */
  get leftovers(): string[] {
    return this.#events.flatMap(({ action, server, endedAtMs }) =>
      action === "run" || server === null || endedAtMs !== null
        ? []
        : `to undo the fault: ${this.#formatUndoCommand(action, server)}`
    );
  }

  #formatUndoCommand(action: keyof typeof remedies, server: number): string {
    const dataDir = quoteForShell(this.#local.dataDir!);
    return `${getProgramName()} ensemble ${remedies[action]} ${server} --data-dir ${dataDir}`;
  }

  /**
   * Mentions faults that the local ensemble has already, as after a run that was killed.
   *
   * @param flag Names the faults in a message.
   * @throws {CliError} The local ensemble lacks a server that a fault needs.
   */
  async check(flag: string, { hosts, temporary }: Target): Promise<void> {
    const local = this.#faults.filter(({ action }) => action !== "run");
    // A run whose faults are all `run:` commands must work even if the launcher does not answer.
    const servers = await (local.length > 0 ? this.#fetchServers() : this.#fetchServers().catch(() => []));
    for (const server of servers) {
      for (const [action, state] of listFaults(server)) {
        const undoing = this.#formatUndoCommand(action, server.id);
        writeErr(`zoon: server ${server.id} is ${state} before this run. To undo that: ${undoing}\n`);
      }
    }
    const lacking = local.find(({ subject }) => selectServer(subject, servers) === undefined);
    if (lacking === undefined && (flag !== "--kill-leader" || servers.length > 1)) return;
    const server = describeSubject((lacking ?? local[0]).subject);
    if (temporary) {
      const remedy = lacking?.subject === "observer" ? "add --observers 1" : "raise --servers";
      throw wrongUsage(`${flag} needs ${server}, which the bench's own ensemble does not have: ${remedy}`);
    }
    const needed = this.#local.dataDir === undefined
      ? `a local ensemble at ${hosts}, but none was found`
      : `a running "zoon ensemble" with ${server} in ${this.#local.dataDir}`;
    throw failure(
      `${flag} needs ${needed}. Name its directory with --data-dir, start one with --servers 3, or use --fault run:… for other servers`,
    );
  }

  /** Slows the disks of all servers down for the whole run. @throws {CliError} */
  async delayFsyncs(): Promise<void> {
    const { fsyncDelayMs } = this.#local;
    for (const { id } of await this.#fetchServers()) await this.#sendAction("slow", id, fsyncDelayMs);
  }

  /**
   * Runs the load with the faults, and then looks for its writes.
   * @returns Undefined if the user stopped it before it began.
   */
  async run(bench: Bench, load: LoadPlan, settings: RoundSettings) {
    let all: Promise<unknown> | undefined;
    const phases = new FaultPhases(load.durationMs);
    const round = await bench.runLoad(load, {
      ...settings,
      onInterval: (interval) => {
        settings.onInterval?.(interval);
        phases.add(interval, this.#spans);
      },
      keepsLedger: true,
      onStart: () => {
        this.#beganMs = performance.now() + load.warmUpMs;
        all = Promise.all(this.#faults.map((fault) => this.#injectFault(fault, load.durationMs)));
      },
    }).finally(async () => {
      this.#isOver.resolve(true);
      await all;
    });
    if (round === undefined) return undefined;
    await this.#awaitRejoin(bench);
    const faults = this.#report(round, phases.summarize(), await findMissingWrites(bench, round.outcome));
    // Use new znodes in the next round. Otherwise this round's writes could mask writes lost in the next.
    bench.retireTree(load);
    return { ...round, result: { ...round.result, ...findWorstOutage(faults.events), faults } };
  }

  /** Waits until the affected servers serve again. Otherwise the next fault might break the quorum. */
  async #awaitRejoin(bench: Bench): Promise<void> {
    const hit = this.#events.flatMap(({ server, problem }) => problem === null ? server ?? [] : []);
    for (const endMs = this.#nowMs + rejoinMs; hit.length > 0 && !bench.stopped && this.#nowMs < endMs;) {
      const servers = await this.#fetchServers().catch(() => []);
      if (servers.every(({ id, state }) => !hit.includes(id) || isServing(state))) return;
      await Bun.sleep(100);
    }
  }

  /**
   * When each fault was in effect. A permanent kill or stop counts as instantaneous, since the ensemble
   * continues without that server.
   */
  get #spans(): FaultSpan[] {
    return this.#events.flatMap(({ fault, action, server, atMs, endedAtMs }) => {
      if (action !== "run" && server === null) return [];
      const { lengthMs } = this.#faults.find(({ text }) => text === fault)!;
      const isInstant = (action === "kill" || action === "stop") && lengthMs === Infinity;
      return { fromMs: atMs, toMs: isInstant ? atMs : endedAtMs ?? Infinity };
    });
  }

  get #nowMs(): number {
    return Math.round(performance.now() - this.#beganMs);
  }

  /** Carries out one fault at its time, and undoes it. Never rejects. */
  async #injectFault(
    { text, action, subject, atMs, lengthMs, delayMs }: Fault,
    durationMs: number,
  ): Promise<void> {
    const isOverBy = (ms: number) =>
      awaitWithTimeout(this.#isOver.promise, Math.max(0, ms + 1 - this.#nowMs));
    if (await isOverBy(atMs)) return;
    const unknown = { server: null, state: null, endedAtMs: null, problem: null };
    const event: FaultEvent = { fault: text, action, atMs: this.#nowMs, ...unknown };
    this.#events.push(event);
    try {
      if (action === "run") return await this.#runCommand(subject, event);
      const server = selectServer(subject, await this.#fetchServers(), this.#events);
      if (server === undefined) {
        throw new Error(`the ensemble did not have ${describeSubject(subject)} at that time`);
      }
      Object.assign(event, { server: server.id, state: server.state, atMs: this.#nowMs });
      const baseDelayMs = this.#local.fsyncDelayMs;
      await this.#sendAction(action, server.id, baseDelayMs + (delayMs ?? fsyncDelayMs.default));
      await isOverBy(Math.min(atMs + lengthMs, durationMs));
      const endedAtMs = this.#nowMs;
      await this.#sendAction(remedies[action], server.id);
      if (baseDelayMs > 0) await this.#sendAction("slow", server.id, baseDelayMs);
      event.endedAtMs = endedAtMs;
    } catch (error) {
      event.problem = (error as Error).message;
    }
  }

  async #runCommand(command: string, event: FaultEvent): Promise<void> {
    const env = { ...process.env, ...this.#local.env };
    // Standard output is reserved for the report.
    const child = spawn(command, { shell: true, stdio: ["ignore", 2, 2], env });
    child.unref();
    const exited = once(child, "exit").then(([code, signal]) => signal ?? code);
    await Promise.race([exited, this.#isOver.promise]);
    const code = await awaitWithTimeout(exited, commandWaitMs);
    if (code === undefined) return;
    event.endedAtMs = this.#nowMs;
    const ending = typeof code === "number" ? `exit code ${code}` : code;
    if (code !== 0) throw new Error(`the command ended with ${ending}`);
  }

  async #fetchServers(): Promise<readonly LocalServerView[]> {
    return this.#local.dataDir === undefined ? [] : await fetchLocalServers(this.#local.dataDir);
  }

  async #sendAction(command: ServerAction, server: number, delayMs?: number): Promise<void> {
    const reply = await askLauncher(this.#local.dataDir!, { command, servers: [String(server)], delayMs });
    if (reply?.kind !== "results") {
      throw failure(reply?.kind === "refused" ? reply.message : "the ensemble has stopped");
    }
    if (!reply.results[0].done) throw failure(reply.results[0].message);
  }

  #report({ outcome, result }: Measurement, phases: readonly PhaseFigures[], writes: Writes): FaultReport {
    const connections = outcome.ends.flatMap(({ silencesMs }) => silencesMs.map(Math.round));
    const onMachine = (atMs: number) => machineClockMs(this.#beganMs + atMs);
    const events = this.#events.map((event) => {
      const nextMs = this.#events.find(({ atMs }) => atMs > event.atMs + togetherMs)?.atMs ?? Infinity;
      const longestWaitMs = Math.round(outcome.longestWaitMs(event.atMs, nextMs));
      return { ...event, longestWaitMs, ...measureOutage(outcome, onMachine(event.atMs), onMachine(nextMs)) };
    });
    return {
      events,
      phases,
      longestWaitMs: Math.round(result.all.maxMs ?? 0),
      connectionsMs: { median: Math.round(medianOf(connections) || 0), max: maxOf(connections) },
      lostConnections: result.lostConnections,
      lostSessions: result.lostSessions,
      writes,
    };
  }
}

/** @param events Earlier faults. A role such as `follower` skips the servers that they still affect. */
function selectServer(
  subject: string,
  servers: readonly LocalServerView[],
  events: readonly FaultEvent[] = [],
) {
  const isHit = (id: number) => events.some(({ server, endedAtMs }) => server === id && endedAtMs === null);
  const hasRole = ({ id, state }: LocalServerView) =>
    !isHit(id) && subject === (isLeading(state) ? "leader" : state);
  return servers.find((server) => String(server.id) === subject || hasRole(server));
}

/** @returns The faults that currently affect a server, each with a description such as "paused". */
function listFaults(
  { state, isCut, fsyncDelayMs }: LocalServerView,
): (readonly [keyof typeof remedies, string])[] {
  return [
    ...state === "down" ? [["kill", state] as const] : state === "paused" ? [["pause", state] as const] : [],
    ...isCut ? [["cut", "cut off"] as const] : [],
    ...fsyncDelayMs > 0 ? [["slow", "on a slow disk"] as const] : [],
  ];
}

function describeSubject(subject: string): string {
  return /^\d/.test(subject) ? `a server ${subject}` : `${subject === "observer" ? "an" : "a"} ${subject}`;
}
