/**
 * A seeded fuzzer of the ports between servers: three real servers under a light load get bad input on their
 * quorum and election ports. It has four stages.
 *
 * - Non-members: bad input without a member's id affects only its own connection. No election, no long pause.
 * - Non-members during an election: the leader is killed and restarted meanwhile.
 * - False members: bad input with a member's id may cause elections, as in Apache, but loses no data.
 *   Afterwards the ensemble serves again within seconds.
 * - False members during an election.
 *
 * At the end all replies to clients are checked, all trees are equal, and connections, memory, open files,
 * sessions and learners are back at their old numbers.
 */
import { readFileSync } from "node:fs";
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";
import { logPlaceOf } from "../chaos/log_keeper.ts";
import { loadBallast } from "../chaos/round_layout.ts";
import { Random } from "../differential/random.ts";
import { alike, createEnsemble, type Ensemble } from "../kit/processes/ensemble.ts";
import type { Target } from "../wire/connection.ts";
import { WireSession } from "../wire/session.ts";
import { fuzzRoot } from "./client_cases.ts";
import { EnsembleLoad } from "./ensemble_load.ts";
import type { PeerCase, PeerTarget, WeightedCase } from "./peer_case.ts";
import { Absent } from "./peer_wire.ts";
import { openFiles, rssMb } from "./process_gauges.ts";

/** Options of {@linkcode fuzzPeerPorts}. */
export interface PeerFuzzOptions {
  readonly seed: number;
  /** Total duration. */
  readonly seconds: number;
  /** Source of random numbers. */
  readonly cases: readonly WeightedCase[];
  readonly binary: string;
  /** Directory for data, configurations and logs. */
  readonly dir: string;
  /** Limit for the growth of a server's memory at the end, in MiB. */
  readonly growthMbMax: number;
  readonly tell: (line: string) => void;
}

/** Result of a run. */
export interface PeerFuzzOutcome {
  /** Number of runs of each case. */
  readonly counts: Map<string, number>;
  /** Failures; empty if there were none. */
  readonly faults: string[];
  /** Longest time without an acknowledged write in each stage, in ms. */
  readonly gapsMs: Map<string, number>;
  /** Elections during the stages with false members. They are allowed. */
  elections: number;
  writesAcknowledged: number;
  /** Memory of each server in MiB: at the start, the highest, and at the end. */
  readonly rssMb: Map<number, [number, number, number]>;
}

const size = 3;
const tickMs = 1_000;
const initLimit = 15;
/**
 * On a busy machine servers may pause for seconds, and this test makes it busy. Only longer pauses are
 * failures.
 */
const syncLimit = 12;
/** Workers that run at the same time. */
const workers = 6;
/** Longest pause of writes that non-members may cause, in ms. */
const hiccupMsMax = tickMs * syncLimit;
/** Time limit until all serve again after a stage with false members or a killed leader, in ms. */
const recoveryMsMax = 30_000;
/**
 * Epochs that a run may use. A leadership raises the epoch by up to 256, and after several failed ones a
 * second passes before the next.
 */
const epochsMax = 100_000;
/** Limit for the growth of memory during a stage, in MiB. */
const peakMbMax = 300;
const settleLimitMs = 40_000;

interface Stage {
  readonly name: string;
  readonly share: number;
  readonly impersonates: boolean;
  readonly kills: boolean;
  readonly mayElect: boolean;
}

const stages: readonly Stage[] = [
  { name: "non-members", share: 0.4, impersonates: false, kills: false, mayElect: false },
  { name: "non-members during an election", share: 0.2, impersonates: false, kills: true, mayElect: true },
  { name: "false members", share: 0.2, impersonates: true, kills: false, mayElect: true },
  { name: "false members during an election", share: 0.2, impersonates: true, kills: true, mayElect: true },
];

/** Runs all stages. */
export async function fuzzPeerPorts(options: PeerFuzzOptions): Promise<PeerFuzzOutcome> {
  await using ensemble = await createEnsemble(alike("zoon", size), {
    ...options,
    base: {
      tickTime: String(tickMs),
      initLimit: String(initLimit),
      syncLimit: String(syncLimit),
      silentLeaderMs: "0",
    },
    // Forwarded requests may create znodes that nobody may read.
    cfg: { reconfigEnabled: "true", skipACL: "yes" },
    onDeath: (what) => run.fault(what),
  });
  const run: PeerFuzz = new PeerFuzz(options, ensemble);
  await run.play();
  return run.outcome;
}

class PeerFuzz {
  readonly outcome: PeerFuzzOutcome = {
    counts: new Map(),
    faults: [],
    gapsMs: new Map(),
    elections: 0,
    writesAcknowledged: 0,
    rssMb: new Map(),
  };
  readonly #options: PeerFuzzOptions;
  readonly #ensemble: Ensemble;
  readonly #servers: readonly PeerTarget[];
  readonly #load: EnsembleLoad;
  #leader: PeerTarget | undefined;
  #zxid = 0n;
  #isOver = false;

  constructor(options: PeerFuzzOptions, ensemble: Ensemble) {
    this.#options = options;
    this.#ensemble = ensemble;
    this.#servers = ensemble.members.map(({ id, host, ports }) => (
      { id, quorum: { host, port: ports.quorum }, election: { host, port: ports.election } }
    ));
    this.#load = new EnsembleLoad({
      addresses: ensemble.members.map(({ address }) => address),
      logs: ensemble.members.map(logPlaceOf),
      tickMs,
      seed: options.seed,
    });
  }

  async play(): Promise<void> {
    const { ids } = this.#ensemble;
    await this.#ensemble.start();
    await this.#prepare();
    await this.#load.start();
    // By now everything that is loaded on first use is in memory.
    await Bun.sleep(1_000);
    await this.#look();
    const before = await this.#gauges();
    const filesBefore = ids.map((id) => openFiles(this.#ensemble.member(id).pid));
    for (const id of ids) this.outcome.rssMb.set(id, [this.#rss(id), this.#rss(id), 0]);

    for (const [index, stage] of stages.entries()) {
      if (this.#isOver) break;
      await this.#play(index, stage);
    }
    this.outcome.writesAcknowledged = this.#load.acknowledged;
    for (const broken of await this.#load.judge()) this.fault(broken);
    await this.#settle(before, filesBefore);
  }

  /** Creates the znodes that the cases use, and a tree larger than a socket's buffers. */
  async #prepare(): Promise<void> {
    await loadBallast(this.#ensemble.connectString, settleLimitMs);
    const session = await WireSession.open(this.#ensemble.member(1));
    await session.create(fuzzRoot);
    for (let index = 0; index < 6; index++) {
      await session.create(`/ballast/large-${index}`, { data: new Uint8Array(900_000).fill(0x7a) });
    }
    await session.close();
  }

  async #play(index: number, stage: Stage): Promise<void> {
    const { seconds, tell } = this.#options;
    const lookingsBefore = this.#lookings();
    const disturbance = stage.mayElect ? this.#load.disturb(stage.name) : null;
    this.#load.gaps.begin(stage.name, performance.now());
    const untilMs = performance.now() + seconds * stage.share * 1_000;
    const isDue = () => !this.#isOver && performance.now() < untilMs;
    tell(`stage: ${stage.name}`);
    const chores = [this.#watch(untilMs)];
    for (let worker = 0; worker < workers; worker++) {
      chores.push(this.#runCases(index, worker, stage, isDue));
    }
    if (stage.kills) chores.push(this.#killLeader(untilMs, stage));
    await Promise.all(chores);
    if (stage.mayElect) {
      const beganMs = performance.now();
      await this.#ensemble.settled(recoveryMsMax, this.#ensemble.members).then(
        () => tell(`all serve ${Math.round(performance.now() - beganMs)} ms behind the last case`),
        (error: Error) => this.fault(`${stage.name}: ${error.message}`),
      );
      await this.#writeResumes(stage.name);
      disturbance!.endedMs = performance.now();
    }
    const gapMs = this.#load.gaps.end(performance.now());
    this.outcome.gapsMs.set(stage.name, Math.round(gapMs));
    const elections = this.#lookings() - lookingsBefore;
    if (stage.impersonates) this.outcome.elections += elections;
    if (stage.mayElect) return;
    if (elections > 0) this.fault(`${stage.name} made servers look for a leader, ${elections} times`);
    if (gapMs > hiccupMsMax) {
      this.fault(`${stage.name} stopped all writes for ${Math.round(gapMs)} ms`);
    }
  }

  async #runCases(stageIndex: number, worker: number, stage: Stage, isDue: () => boolean): Promise<void> {
    const { seed, cases } = this.#options;
    const draw = cases.map(([weight, name, run]) =>
      [weight, [name, run]] as [number, readonly [string, PeerCase]]
    );
    for (let round = 0; isDue(); round++) {
      // Each round has its own seed, so that a failure can be repeated without the earlier rounds.
      const roundSeed = Math.imul(seed, 31) + stageIndex * 15_485_863 + worker * 1_000_003 + round;
      const random = new Random(roundSeed);
      const [name, run] = random.weighted(draw);
      this.outcome.counts.set(name, (this.outcome.counts.get(name) ?? 0) + 1);
      try {
        await run({
          servers: this.#servers,
          leader: () => this.#leader,
          zxid: () => this.#zxid,
          random,
          impersonates: stage.impersonates,
        });
      } catch (error) {
        if (error instanceof Absent) await Bun.sleep(20);
        else {
          this.fault(
            `${name} (${stage.name}, worker ${worker}, round ${round}): ${(error as Error).message}`,
          );
        }
      }
    }
  }

  /** Records the leader and the memory of all servers. */
  async #watch(untilMs: number): Promise<void> {
    while (!this.#isOver && performance.now() < untilMs) {
      await this.#look();
      for (const [id, figures] of this.outcome.rssMb) figures[1] = Math.max(figures[1], this.#rss(id));
      await Bun.sleep(500);
      const count = [...this.outcome.counts.values()].reduce((a, b) => a + b, 0);
      const files = this.#ensemble.ids.map((id) => openFiles(this.#ensemble.member(id).pid));
      this.#options.tell(
        `${count} cases, leader ${this.#leader?.id ?? "none"}, MiB ${
          this.#ensemble.ids.map((id) => this.#rss(id)).join(" ")
        }, files ${files.join(" ")}`,
      );
    }
  }

  async #look(): Promise<void> {
    const leader = await this.#ensemble.leader();
    this.#leader = this.#servers.find(({ id }) => id === leader?.id);
    if (leader === undefined) return;
    const zxid = await newestZxid(leader).catch(() => undefined);
    this.#zxid = zxid ?? this.#zxid;
  }

  /** Kills the leader and restarts it during a stage. */
  async #killLeader(untilMs: number, { impersonates }: Stage): Promise<void> {
    while (this.#leader === undefined) await this.#look();
    const leader = this.#leader;
    await this.#ensemble.member(leader.id).kill();
    const killedMs = performance.now();
    // False voters can prevent an election as long as they are there.
    if (!impersonates) {
      await this.#writeResumes("the death of the leader");
      this.#options.tell(
        `the next write is acknowledged ${Math.round(performance.now() - killedMs)} ms behind`,
      );
    }
    while (performance.now() < untilMs - 1_000) await Bun.sleep(50);
    this.#ensemble.member(leader.id).start();
  }

  /** Waits for the next acknowledged write. */
  async #writeResumes(behind: string): Promise<void> {
    const sinceMs = performance.now();
    while ((this.#load.gaps.lastMs ?? 0) < sinceMs) {
      if (performance.now() - sinceMs > recoveryMsMax) {
        return this.fault(`no write is acknowledged within ${recoveryMsMax} ms of ${behind}`);
      }
      await Bun.sleep(10);
    }
  }

  /** Waits until all resources are released, and reports those that are not. */
  async #settle(before: Map<string, number>, filesBefore: readonly number[]): Promise<void> {
    const { ids } = this.#ensemble;
    const deadlineMs = performance.now() + settleLimitMs;
    for (;;) {
      const left = await this.#unsettled(before, filesBefore);
      if (left.length === 0) break;
      if (performance.now() > deadlineMs) {
        for (const one of left) this.fault(`not as it was: ${one}`);
        break;
      }
      await Bun.sleep(500);
    }
    for (const id of ids) {
      const figures = this.outcome.rssMb.get(id);
      if (figures === undefined) continue;
      figures[2] = this.#rss(id);
      const [start, most] = figures;
      if (most > start + peakMbMax) this.fault(`server ${id} had up to ${most} MiB and ${start} before`);
    }
  }

  async #unsettled(before: Map<string, number>, filesBefore: readonly number[]): Promise<string[]> {
    const left: string[] = [];
    const now = await this.#gauges().catch((error: Error) => {
      left.push(error.message);
      return new Map<string, number>();
    });
    for (const [key, value] of now) {
      if (key === "epoch") continue;
      const was = before.get(key) ?? 0;
      if (key.endsWith("digest_mismatches_count") ? value > 0 : value > was) {
        left.push(`${key} is ${value} and was ${was}`);
      }
    }
    if ((now.get("synced_followers") ?? 0) !== size - 1) {
      left.push(`${now.get("synced_followers")} followers are in step`);
    }
    if ((now.get("epoch") ?? 0) > epochsMax) left.push(`the epoch is ${now.get("epoch")}`);
    for (const [index, id] of this.#ensemble.ids.entries()) {
      const files = openFiles(this.#ensemble.member(id).pid);
      if (files > filesBefore[index] + 8) {
        left.push(`server ${id} has ${files} open files and had ${filesBefore[index]}`);
      }
      const [start] = this.outcome.rssMb.get(id)!;
      const rss = this.#rss(id);
      if (rss > start + this.#options.growthMbMax) left.push(`server ${id} has ${rss} MiB and had ${start}`);
    }
    return left;
  }

  /** Gauges that must return to their old values: of each server, and of the leader only. */
  async #gauges(): Promise<Map<string, number>> {
    const found = new Map<string, number>();
    for (const id of this.#ensemble.ids) {
      const values = await mntr(this.#ensemble.member(id));
      for (
        const key of [
          "num_alive_connections",
          "outstanding_requests",
          "watch_count",
          "digest_mismatches_count",
        ]
      ) {
        found.set(`server ${id} ${key}`, values.get(key) ?? 0);
      }
      if (values.get("synced_followers") === undefined) continue;
      found.set("epoch", values.get("epoch") ?? 0);
      for (
        const key of [
          "learners",
          "synced_followers",
          "synced_observers",
          "synced_non_voting_followers",
          "pending_syncs",
          "global_sessions",
        ]
      ) {
        found.set(key, values.get(key) ?? 0);
      }
    }
    return found;
  }

  /** @returns How often servers started to look for a leader, in total. */
  #lookings(): number {
    return this.#ensemble.members
      .map(({ logFile }) => readFileSync(logFile, "utf8").split("Now looking for a leader").length - 1)
      .reduce((a, b) => a + b, 0);
  }

  #rss(id: number): number {
    return rssMb(this.#ensemble.member(id).pid);
  }

  fault(text: string): void {
    this.#options.tell(`FAULT ${text}`);
    this.outcome.faults.push(text);
    if (this.outcome.faults.length >= 10) this.#isOver = true;
  }
}

/** @returns Numbers of mntr by name without `zk_`, and the epoch of the newest txn. */
async function mntr(target: Target): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  for (const line of (await fourLetterWord(target, "mntr")).split("\n")) {
    const [key, value] = line.split("\t");
    found.set(key.replace(/^zk_/, ""), Number(value));
  }
  found.set("epoch", Number((await newestZxid(target) ?? 0n) >> 32n));
  return found;
}

async function newestZxid(target: Target): Promise<bigint | undefined> {
  const hex = /^Zxid: (0x[0-9a-f]+)$/m.exec(await fourLetterWord(target, "srvr", 2_000))?.[1];
  return hex === undefined ? undefined : BigInt(hex);
}
