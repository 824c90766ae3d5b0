/**
 * Faults and load in rounds on one ensemble. After each round all faults are healed, the ensemble must serve
 * again within a time limit, and the replies to clients are checked. The next round starts with the data and
 * logs of this one.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../mod.ts";
import { nodeDisk } from "../../src/io/disk/node_disk.ts";
import { removeOldFile } from "../../src/storage/recovery/moved_files.ts";
import { findPurgeableFiles } from "../../src/storage/snapshots/purge.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { abandonSessions } from "./abandoned_sessions.ts";
import { createEnsemble, type Ensemble, sampleCfg } from "../kit/processes/ensemble.ts";
import { dumpQuiet } from "./dump_quiet.ts";
import { type Fault, FaultDeck, type FaultWorld } from "./faults.ts";
import { GapMeter } from "./gaps.ts";
import { isWrite } from "../simulation/clients/operation.ts";
import { Chance } from "../kit/memory/chance.ts";
import { insist } from "./insist.ts";
import { Judge, type Violation } from "./judge.ts";
import { type Layout, LoadClient } from "./load_client.ts";
import { LogKeeper, logPlaceOf } from "./log_keeper.ts";
import { Recording } from "./recording.ts";
import { clear, layOut, loadBallast } from "./round_layout.ts";
import type { SmallDisk } from "./small_disk.ts";
import { runNow } from "../../src/storage/disk_work.ts";

/** Options of a run. */
export interface ChaosOptions {
  /** Of each server. */
  readonly flavors: readonly Flavor[];
  /** Number of observers among them: the last ones. */
  readonly observers: number;
  readonly seed: number;
  /** Duration of all faults together, ms. */
  readonly durationMs: number;
  /** Duration of the faults of a round, ms. */
  readonly roundMs: number;
  readonly tickMs: number;
  readonly clients: number;
  readonly binary: string;
  /** Processes of each server (usually 1). */
  readonly workers: number;
  /** Servers with their data on a disk that can be filled. */
  readonly smallDisks: ReadonlyMap<number, SmallDisk>;
  /** Data, configurations, logs and the histories of rounds that failed. */
  readonly dir: string;
  readonly chosen: (fault: Fault) => boolean;
  readonly say: (line: string) => void;
}

/** Result of a run. */
export interface ChaosReport {
  seed: number;
  /** In a mixed ensemble, all flavors with commas between them. */
  flavor: string;
  servers: number;
  observers: number;
  faultMinutes: number;
  rounds: number;
  passed: number;
  failed: number;
  violations: { round: number; property: string; message: string }[];
  faults: Record<string, number>;
  operations: { ok: number; fail: number; unknown: number; writesAcknowledged: number };
  sessions: { opened: number; expired: number; closed: number; abandoned: number };
  elections: number;
  syncsExcused: number;
  /** From the end of the last fault until every server served, in ms. */
  healMs: { median: number; max: number };
  gaps: Record<string, number>;
  gapsByFault: Record<string, { count: number; medianMs: number; maxMs: number }>;
}

/** The limits of {@linkcode sampleCfg}, in ticks. */
const initLimit = 10;
const syncLimit = 5;
/** Added to the configured limits: processes have to start, disks to fsync, and the machine is small. */
const healSlackMs = 40_000;
/** Messages that are kept for each property of a round. */
const messagesMax = 5;

export class ChaosRun {
  readonly #options: ChaosOptions;
  readonly #chance: Chance;
  readonly #ensemble: Ensemble;
  readonly #deck: FaultDeck;
  readonly #gaps = new GapMeter();
  readonly #logs: LogKeeper;
  readonly #judge: Judge;
  readonly #report: ChaosReport;
  readonly #healMs: number[] = [];
  readonly #startMs = performance.now();
  readonly #deaths: string[];
  #round = 0;

  /** Prepares the servers, and starts none of them. */
  static async create(options: ChaosOptions): Promise<ChaosRun> {
    const { flavors, observers, workers, dir, binary } = options;
    const chance = new Chance(options.seed);
    const deaths: string[] = [];
    const specs = flavors.map((flavor, index) => ({
      flavor,
      isObserver: index >= flavors.length - observers,
    }));
    const isMixed = new Set(flavors).size > 1;
    const ensemble = await createEnsemble(specs, {
      ...{ dir, binary, hasProxies: true, heapMb: 256, base: sampleCfg(options.tickMs) },
      flags: workers > 1 ? ["--workers", String(workers)] : [],
      // Logs roll and snapshots are taken all the time, so that a lagging server needs more than the txns in
      // memory.
      cfg: { snapCount: String(isMixed ? chance.whole(50, 500) : chance.whole(500, 4499)) },
      onDeath: (what) => deaths.push(what),
    });
    return new ChaosRun(options, chance, ensemble, deaths);
  }

  private constructor(options: ChaosOptions, chance: Chance, ensemble: Ensemble, deaths: string[]) {
    this.#options = options;
    this.#chance = chance;
    this.#ensemble = ensemble;
    this.#deaths = deaths;
    const { chosen, smallDisks } = options;
    this.#deck = new FaultDeck(
      chance,
      (fault) => chosen(fault) && (!fault.needsSmallDisk || smallDisks.size > 0),
    );
    this.#logs = new LogKeeper(ensemble.members.map(logPlaceOf));
    const { flavors, tickMs } = options;
    const apacheServers = flavors.flatMap((flavor, at) => flavor === "zoon" ? [] : at + 1);
    const staleMs = apacheServers.length === 0 ? null : tickMs * (syncLimit + 2);
    this.#judge = new Judge({ tickMs, staleMs, apacheServers });
    this.#report = {
      seed: options.seed,
      flavor: [...new Set(flavors)].join(", "),
      servers: flavors.length,
      observers: options.observers,
      faultMinutes: 0,
      rounds: 0,
      passed: 0,
      failed: 0,
      violations: [],
      faults: {},
      operations: { ok: 0, fail: 0, unknown: 0, writesAcknowledged: 0 },
      sessions: { opened: 0, expired: 0, closed: 0, abandoned: 0 },
      elections: 0,
      syncsExcused: 0,
      healMs: { median: 0, max: 0 },
      gaps: {},
      gapsByFault: {},
    };
  }

  /** Runs all rounds; a round that fails to heal is the last. */
  async run(): Promise<ChaosReport> {
    const { durationMs, roundMs } = this.#options;
    this.#logs.start();
    try {
      if (!await this.#heal(this.#healBoundMs())) return this.#end();
      await loadBallast(this.#ensemble.connectString, this.#healBoundMs());
      const rounds = Math.ceil(durationMs / roundMs);
      for (let round = 0; round < rounds; round++) {
        if (!await this.#playRound(durationMs / rounds)) break;
      }
    } catch (error) {
      this.#fail("progress", error instanceof Error ? error.message : String(error));
    } finally {
      this.#logs.stop();
      await this.#ensemble.destroy();
    }
    return this.#end();
  }

  async #playRound(lengthMs: number): Promise<boolean> {
    const round = ++this.#round;
    const recording = new Recording();
    const epochBefore = await this.#epoch();
    const layout = await layOut(this.#ensemble.connectString, `round-${round}`, this.#healBoundMs());
    const clients = Array.from({ length: this.#options.clients }, (_, index) =>
      new LoadClient({
        name: `r${round}c${index}`,
        servers: this.#addresses(),
        sessionTimeoutMs: this.#sessionTimeoutMs() * (1 + index % 3) / 2,
        layout,
        recording,
        chance: this.#chance.fork(),
        lanes: 1 + index % 4,
        thinkMs: 10,
        onAcknowledged: () => this.#gaps.acknowledge(performance.now()),
      }));
    for (const client of clients) client.start();

    const endMs = performance.now() + lengthMs;
    const abandoning = abandonSessions({
      servers: this.#addresses(),
      folder: `${layout.root}/ephemeral`,
      timeoutMs: this.#sessionTimeoutMs(),
      recording,
      chance: this.#chance,
    }, endMs);
    await this.#causeFaults(recording, endMs);
    await abandoning;
    this.#gaps.pause();
    this.#report.faultMinutes += lengthMs / 60_000;

    const healed = await this.#heal(this.#healBoundMs());
    const verdict = healed ? await this.#check(recording, clients, layout) : [];
    this.#checkDigests();
    this.#count(recording);
    if (healed) this.#report.elections += await this.#epoch() - epochBefore;
    if (verdict.length > 0) {
      this.#keep(round, recording, verdict);
    }
    await Promise.all(clients.map((client) => client.close()));
    if (healed && verdict.length === 0) {
      await clear(this.#ensemble.connectString, layout, this.#healBoundMs());
      this.#purge();
    }
    this.#report.rounds++;
    this.#say(
      `round ${round}: ${recording.operations.length} operations, ${recording.sessions.size} sessions, ` +
        (verdict.length === 0
          ? (healed ? "all checks passed" : "did not heal")
          : `${verdict.length} VIOLATIONS`),
    );
    return healed;
  }

  /** Faults one after another until the time is up. */
  async #causeFaults(recording: Recording, endMs: number): Promise<void> {
    const { flavors, observers, tickMs, smallDisks } = this.#options;
    const left = () => endMs - performance.now();
    const sleep = (ms: number) => Bun.sleep(Math.max(0, Math.min(ms, left())));
    await sleep(500);
    while (left() > 0) {
      const fault = this.#deck.draw();
      this.#report.faults[fault.name] = (this.#report.faults[fault.name] ?? 0) + 1;
      this.#gaps.begin(fault.name, performance.now());
      const said: string[] = [];
      const world: FaultWorld = {
        ensemble: this.#ensemble,
        voters: flavors.length - observers,
        chance: this.#chance,
        smallDisks,
        syncMs: tickMs * syncLimit,
        sleep,
        get over() {
          return left() <= 0;
        },
        disturb: (name) => recording.disturb(name),
        wipe: (member) => {
          this.#logs.look();
          member.wipe();
        },
        say: (text) => said.push(text),
      };
      await fault.run(world);
      // Usually the next fault waits until writes succeed. Sometimes it hits an ensemble that still recovers.
      const undoneMs = performance.now();
      const endWaitMs = this.#chance.happens(0.25) ? undoneMs : undoneMs + this.#healBoundMs();
      while ((this.#gaps.lastMs ?? 0) < undoneMs && performance.now() < endWaitMs) await Bun.sleep(5);
      await sleep(this.#chance.whole(200, 2199));
      const gapMs = this.#gaps.end(performance.now());
      this.#say(
        `${fault.name} (${said.join("; ")}): ${
          GapMeter.isSeen(gapMs) ? `no write acknowledged for ${Math.round(gapMs)} ms` : "writes went on"
        }`,
      );
    }
  }

  /** Undoes everything and waits until every server serves. */
  async #heal(boundMs: number): Promise<boolean> {
    const { network, members } = this.#ensemble;
    const beganMs = performance.now();
    network.setBlocked(new Set());
    network.setDelay(new Set(), 0);
    for (const disk of this.#options.smallDisks.values()) disk.free();
    for (const member of members) {
      member.resume();
      member.start();
    }
    const problem = await this.#ensemble.settled(boundMs).then(() => null, (error: Error) => error.message);
    for (const death of this.#deaths.splice(0)) this.#fail("servers run until they are stopped", death);
    if (problem !== null) {
      this.#fail("progress", `after all was healed: ${problem}`);
      return false;
    }
    this.#report.passed++;
    this.#healMs.push(performance.now() - beganMs);
    return true;
  }

  async #check(recording: Recording, clients: LoadClient[], layout: Layout): Promise<readonly Violation[]> {
    // Writes must succeed at every server, and the load's clients must reconnect by themselves.
    const boundMs = this.#sessionTimeoutMs() * 3 + healSlackMs;
    let violations: readonly Violation[];
    try {
      await Promise.all(
        this.#ensemble.ids.map((id) =>
          insist(boundMs, `a write through server ${id}`, () => this.#touch(id))
        ),
      );
      const trees = await dumpQuiet({
        addresses: this.#addresses(),
        clients,
        recording,
        ephemerals: `${layout.root}/ephemeral`,
        stepMsMax: boundMs,
      });
      violations = this.#judge.judge({ recording, txns: this.#logs.take(), trees });
    } catch (error) {
      this.#fail("progress", error instanceof Error ? error.message : String(error));
      return [];
    }
    this.#report.passed++;
    this.#report.syncsExcused = this.#judge.syncsExcused;
    const broken = new Set(violations.map(({ property }) => property));
    this.#report.passed += Math.max(0, this.#judge.properties.length - broken.size);
    for (const property of broken) {
      const found = violations.filter((one) => one.property === property);
      for (const { message } of found.slice(0, messagesMax)) {
        this.#say(`VIOLATION of ${property}: ${message}`);
      }
      this.#fail(property, `${found.length} times, first: ${found[0].message}`);
    }
    return violations;
  }

  /** The logs also cover workers and killed processes. An Apache leader can cause a mismatch by itself. */
  #checkDigests(): void {
    const isAllZoon = this.#options.flavors.every((flavor) => flavor === "zoon");
    const alarm = isAllZoon ? /Digest mismatch.*|has changed in memory.*/ : /has changed in memory.*/;
    for (const { id, logFile } of this.#ensemble.members) {
      const found = alarm.exec(readFileSync(logFile, "latin1"));
      if (found !== null) this.#fail("digests match", `server ${id} has logged: ${found[0]}`);
    }
  }

  /** Old snapshots and logs were judged. In a long run they would fill the disk. */
  #purge(): void {
    for (const { versionDir: logs } of this.#ensemble.members) {
      const old = runNow(
        nodeDisk,
        findPurgeableFiles({ snapshots: logs, logs }, { keep: 3, nowMs: Infinity }),
      );
      for (const path of old) runNow(nodeDisk, removeOldFile(path));
    }
  }

  async #touch(id: number): Promise<void> {
    await using zk = await connect(this.#ensemble.member(id).address, {
      connectTimeoutMs: healSlackMs,
    });
    await zk.setData("/ballast", `touched through ${id}`);
  }

  /** The epoch of the newest txn; each election that led to a leader raised it. */
  async #epoch(): Promise<number> {
    return await insist(this.#healBoundMs(), "a write for its epoch", async () => {
      await using zk = await connect(this.#ensemble.connectString, { connectTimeoutMs: 20_000 });
      return Math.floor((await zk.setData("/", null)).mzxid / 0x1_0000_0000);
    });
  }

  #addresses(): string[] {
    return this.#ensemble.members.map(({ address }) => address);
  }

  #sessionTimeoutMs(): number {
    return this.#options.tickMs * 8;
  }

  #healBoundMs(): number {
    return this.#options.tickMs * (initLimit + syncLimit) * 2 + healSlackMs;
  }

  #count(recording: Recording): void {
    const { operations, sessions } = this.#report;
    for (const { outcome, error, request } of recording.operations) {
      if (outcome === "pending") continue;
      const isChange = isWrite(request);
      if (outcome === "replied") operations[error === 0 ? "ok" : "fail"]++;
      else operations[isChange ? "unknown" : "fail"]++;
      if (outcome === "replied" && error === 0 && isChange) operations.writesAcknowledged++;
    }
    for (const { how } of recording.sessions.values()) {
      sessions.opened++;
      if (how !== "live") sessions[how]++;
    }
  }

  #fail(property: string, message: string): void {
    this.#report.failed++;
    this.#report.violations.push({ round: this.#round, property, message });
    this.#say(`FAILED ${property}: ${message}`);
  }

  /** Writes the history of a failed round to a file. */
  #keep(round: number, recording: Recording, violations: readonly Violation[]): void {
    mkdirSync(this.#options.dir, { recursive: true });
    const line = (value: unknown) =>
      JSON.stringify(value, (_, field) => typeof field === "bigint" ? `0x${field.toString(16)}` : field);
    const lines = [
      ...violations,
      ...recording.disturbances,
      ...recording.sessions.values(),
      ...recording.events,
    ];
    writeFileSync(
      join(this.#options.dir, `round-${round}.ndjson`),
      lines.map((one) => `${line(one)}\n`).join(""),
    );
  }

  #end(): ChaosReport {
    const sorted = this.#healMs.toSorted((a, b) => a - b).map(Math.round);
    this.#report.healMs = { median: sorted[sorted.length >> 1] ?? 0, max: sorted.at(-1) ?? 0 };
    this.#report.gaps = this.#gaps.histogram();
    this.#report.gapsByFault = this.#gaps.byFault();
    return this.#report;
  }

  #say(text: string): void {
    this.#options.say(`[${((performance.now() - this.#startMs) / 1000).toFixed(1).padStart(6)} s] ${text}`);
  }
}
