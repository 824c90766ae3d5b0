/**
 * Plays a plan of accidents and commands, and then does whatever the servers advise. Five properties must
 * hold:
 *
 * 1. No committed txn is given up unless a decision covers it: one that was made after the txn.
 * 2. Two halves that reach each other do not both go on serving.
 * 3. Advice ends in serving, with the most data that was left.
 * 4. An empty server that has met one with data bootstraps no new ensemble while that one is down.
 * 5. Servers that cannot elect a leader come to rest: they do not begin round after round.
 */
import { machineOf, type SimServer } from "../machine/sim_server.ts";
import { Stage } from "../scenarios/stage.ts";
import { installConfig, ports } from "../sim_config.ts";
import {
  hasSnapshot,
  hasSyncMarker,
  type Image,
  imageOf,
  initialize,
  logsOf,
  readImage,
  repair,
  setBack,
  waitingOf,
} from "./machines.ts";
import { type Interruption, isInterruption, type Plan, type Step, stopsOf } from "./plans.ts";
import {
  act,
  chosenEmptyOn,
  Files,
  isAllowed,
  type Notes,
  noteStep,
  noteWrites,
  type Props,
  type Scene,
  znodesOf,
} from "./scene.ts";

/** Longer than new servers wait for the others, ms. */
const settleMs = 6500;
const adviceMax = 8;

/** The time at which a new simulation takes over stopped servers, ms. It is later than all steps. */
const resumeMs = 600_000;

type Trace = (line: string) => void;

/**
 * @param scene The result of the plan's steps, if it is known. If all servers are stopped in it, the steps
 *   are not played.
 * @throws {ScenarioFailure} If a property is broken.
 */
export function playPlan(plan: Plan, trace?: Trace, scene?: Scene): void {
  if (scene === undefined || scene.files.includes(null)) {
    const run = new OperatorRun(plan, trace);
    scene = run.playSteps();
    if (plan.hasMirror || scene.files.includes(null)) return run.finish();
  }
  // Stopped servers are only their files. So plans with equal scenes end alike, event for event.
  new OperatorRun(plan, trace).resume(scene).finish();
}

export function sceneAfterSteps(plan: Plan): Scene {
  return new OperatorRun(plan).playSteps();
}

class OperatorRun {
  readonly #plan: Plan;
  readonly #stage: Stage;
  readonly #voters: SimServer[];
  readonly #note: (text: string) => void;
  #notes: Notes = { written: [], undecided: [], alone: null, hasChosen: false, chosenEmpty: [], sawData: [] };
  readonly #removed = new Map<SimServer, Image | null>();

  constructor(plan: Plan, trace?: Trace) {
    const { voters, hasMirror, seed } = plan;
    this.#plan = plan;
    this.#note = (text) => trace?.(JSON.stringify({ operator: text }));
    this.#stage = new Stage({
      trace,
      seed,
      voters,
      observers: +hasMirror,
      hasMirror,
      hasOneHistory: false,
      tickMs: 500,
    });
    this.#stage.ensemble.loopMs = 2000;
    this.#voters = this.#stage.ensemble.servers.slice(0, voters);
  }

  playSteps(): Scene {
    const { first, steps } = this.#plan;
    const stage = this.#stage.start();
    // Two epochs with a log each. The images, and so the backup, are of the first.
    this.#write();
    this.#write();
    for (const server of this.#voters) this.#stop(server, "stop");
    const props = { parameters: stage.ensemble.parameters, images: this.#voters.map(imageOf) };
    stage.start(...this.#voters);
    this.#write();
    this.#write();
    if (first !== "run") this.#voters.forEach((server) => this.#stop(server, first));
    for (const step of steps) this.#do(step, props);
    const files = this.#voters.map(({ isOn, disk }) => isOn ? null : new Files(disk));
    return { props, notes: this.#notes, files };
  }

  resume({ notes, files }: Scene): this {
    this.#stage.pass(resumeMs);
    this.#notes = notes;
    for (const { id, disk } of this.#voters) files[id - 1]!.putOn(disk);
    return this;
  }

  /** Starts the servers that are stopped, and follows their advice. */
  finish(): void {
    const { steps, order } = this.#plan;
    const stage = this.#stage;
    const isComplete = this.#voters.every(({ isOn }) => !isOn) && order === null &&
      steps.every(([action]) => action !== "start" && action !== "replace" && !isInterruption(action));
    for (const group of order?.map((id) => [stage.server(id)]) ?? [this.#voters]) {
      if (group.every(({ isOn }) => isOn)) continue;
      this.#start(group);
      if (isComplete) this.#expectServed([...this.#copies()[0].intersection(new Set(this.#notes.undecided))]);
      this.#write();
    }
    stage.pass(2500);
    const leaders = this.#voters.filter(({ isServing, state }) => isServing && state === "LEADING");
    stage.expect(leaders.length <= 1, `servers ${leaders.map(({ id }) => id)} all lead`);
    this.#followAdvice();
  }

  #do(step: Step, props: Props): void {
    const [action, id] = step;
    const server = this.#stage.server(id);
    const running = this.#voters.filter(({ isOn }) => isOn).length;
    this.#note(`${action} ${id}`);
    if (action === "start") {
      this.#start([server]);
      return this.#write();
    }
    for (const [how, each] of stopsOf(step, this.#voters.map(({ id }) => id))) {
      this.#stop(this.#stage.server(each), how);
    }
    if (isInterruption(action)) this.#interrupt(server, action);
    else if (isAllowed(action, id, this.#notes)) {
      const effect = act(action, server, this.#removed.get(server) ?? null, props, this.#notes);
      this.#removed.set(server, effect.removed);
      this.#notes = noteStep(this.#notes, action, id, effect);
    }
    if (action === "replace") this.#start([server], 0);
    // If only one server runs and it does not serve, nobody can write, and the step takes no time.
    if (running > 1 || this.#stage.ensemble.leader() !== undefined) this.#write();
  }

  #stop(server: SimServer, how: "stop" | "kill"): void {
    if (how === "kill") server.kill();
    else if (server.isOn) server.stop();
    this.#stage.until("a server to stop", () => !server.isOn);
  }

  #interrupt(server: SimServer, interruption: Interruption): void {
    const { disk } = server;
    const oldLogs = logsOf(server);
    const isDue = {
      "interrupt early": () => true,
      "interrupt midway": () => oldLogs.some((path) => !disk.exists(path)),
      "interrupt late": () => oldLogs.every((path) => !disk.exists(path)) && hasSnapshot(server),
    }[interruption];
    server.start();
    this.#stage.ensemble.run(settleMs, () => server.isServing || (hasSyncMarker(server) && isDue()));
    this.#note(hasSyncMarker(server) ? "its sync is incomplete" : "it has no incomplete sync");
    this.#stop(server, "kill");
  }

  /** Starts servers and lets them settle. Property 1: what a disk had before, a disk has afterwards. */
  #start(servers: readonly SimServer[], waitMs = settleMs): void {
    const { ensemble } = this.#stage;
    this.#note(`start ${servers.map(({ id }) => id)}`);
    const before = this.#copies();
    for (const server of servers) {
      server.start();
      this.#removed.delete(server);
    }
    ensemble.run(waitMs, () => this.#voters.every(({ isOn, isServing }) => !isOn || isServing));
    this.#stage.pass(300);
    this.#expectNoBootstrap();
    this.#noteWhoSeesData();
    const after = this.#copies();
    for (const [place, paths] of before.entries()) {
      const lost = this.#notes.undecided.filter((path) => paths.has(path) && !after[place].has(path));
      this.#stage.expect(
        lost.length === 0,
        `${lost} is erased from ${place === 0 ? "all voters" : "the mirror"}, and nobody has decided that`,
      );
    }
  }

  /** Call it when the servers have run for a moment. */
  #noteWhoSeesData(): void {
    const running = this.#voters.filter(({ isOn }) => isOn);
    if (!running.some((server) => this.#hasData(server))) return;
    const told = running.filter(({ disk }) => !disk.exists("/data/initialize")).map(({ id }) => id);
    this.#notes = { ...this.#notes, sawData: [...new Set([...this.#notes.sawData, ...told])] };
  }

  #hasData(server: SimServer): boolean {
    const znodes = znodesOf(server);
    return this.#notes.written.some((path) => znodes.has(path));
  }

  /** Property 4. */
  #expectNoBootstrap(): void {
    const { chosenEmpty, sawData } = this.#notes;
    const leader = this.#stage.ensemble.leader();
    if (leader === undefined || this.#hasData(leader)) return;
    if (!this.#voters.some((server) => this.#hasData(server))) return;
    const { history } = readImage(imageOf(leader)).data;
    if (history.some(({ decision }) => decision && chosenEmpty.includes(decision.begins))) return;
    const knowing = this.#voters.filter(({ id, isServing }) => isServing && sawData.includes(id));
    this.#stage.expect(
      knowing.length === 0,
      `server ${knowing[0]?.id} has met data, and serves an empty tree`,
    );
  }

  /** @returns The znodes that the voters have together, and those of the mirror. */
  #copies(): Set<string>[] {
    const mirrors = this.#stage.ensemble.servers.slice(this.#voters.length);
    return [this.#voters, mirrors].map((servers) =>
      new Set(servers.flatMap((server) => [...znodesOf(server)]))
    );
  }

  /** Creates a znode if a leader serves, and closes the session. */
  #write(): void {
    const { ensemble } = this.#stage;
    if (this.#voters.every(({ isOn }) => !isOn)) return;
    this.#stage.pass(300);
    const leader = ensemble.leader();
    if (leader === undefined) return;
    // The write would hide that this ensemble began empty.
    this.#expectNoBootstrap();
    const session = ensemble.openSession({
      servers: [{ host: machineOf(leader.id).name, port: ports.client }],
      timeoutMs: 2000,
    });
    if (ensemble.run(1000, () => session.isEstablished)) {
      const path = `/write-${Math.round(ensemble.nowMs)}-`;
      const operation = session.submit({
        kind: "create",
        path,
        data: "",
        ephemeral: false,
        sequential: false,
      });
      ensemble.run(1000, () => operation.outcome !== "pending");
      if (operation.outcome === "replied" && operation.error === 0) {
        this.#note(`wrote ${path}`);
        this.#notes = noteWrites(this.#notes, [path]);
      }
      session.close();
      this.#stage.pass(100);
    }
    session.abandon();
  }

  #expectServed(paths: readonly string[]): void {
    const leader = this.#stage.ensemble.leader();
    const served = leader && znodesOf(leader);
    const lacking = paths.filter((path) => served?.has(path) === false);
    this.#stage.expect(
      lacking.length === 0,
      `server ${leader?.id} leads without ${lacking}, which a disk has`,
    );
  }

  #followAdvice(): void {
    const stage = this.#stage;
    const countOf = (server: SimServer) => znodesOf(server).intersection(new Set(this.#notes.written)).size;
    const most = Math.max(...this.#voters.map(countOf));
    // What a leader serves already counts more than a longer history that nobody serves.
    if (stage.ensemble.leader() !== undefined) this.#notes = { ...this.#notes, hasChosen: true };
    for (
      let round = 0;
      !stage.ensemble.run(settleMs, () => this.#voters.every(({ isServing }) => isServing));
      round++
    ) {
      const told = this.#voters.flatMap((server) => {
        const waiting = waitingOf(server);
        return waiting === undefined ? [] : [{ server, ...waiting }];
      });
      const advice = told.find(({ cause, next }) => cause !== "election" && next !== "wait");
      if (advice === undefined || round === adviceMax) {
        return stage.fail(
          `advice does not end in serving: ${
            told.map(({ server, reason, has, next }) => `\n  ${server.id}: ${reason}; ${has}; ${next}`)
          }`,
        );
      }
      this.#note(`server ${advice.server.id} advises: ${advice.next}`);
      this.#follow(advice.server, advice.next);
    }
    const served = countOf(stage.leader);
    stage.expect(
      this.#notes.hasChosen || served >= most,
      `advice ends with ${served} writes, and a disk had ${most}`,
    );
  }

  /** Does what the advice says. Of two histories, it gives up the one that the advice proposes. */
  #follow(adviser: SimServer, advice: string): void {
    const [text] = advice.split(". To keep that data instead");
    const stage = this.#stage;
    const named =
      /servers? (\d+(?:, \d+)*)/.exec(text)?.[1].split(", ").map((id) => stage.server(Number(id))) ??
        [adviser];
    const isForAll = text.includes("stop all") || text.includes("each zoo.cfg");
    for (const server of isForAll ? this.#voters : named) this.#stop(server, "stop");
    if (text.includes("touch ")) named.forEach(initialize);
    else if (text.includes("zoon backup repair")) {
      stage.expect(repair(named[0]), `there is nothing to repair: ${text}`);
      this.#notes = { ...this.#notes, chosenEmpty: [...this.#notes.chosenEmpty, ...chosenEmptyOn(named[0])] };
    } else if (text.includes("mv ")) named.forEach((server) => setBack(server, new Map()));
    else if (text.includes("each zoo.cfg")) {
      this.#voters.forEach((server) => installConfig(server, stage.ensemble.parameters));
    } else if (!text.startsWith("start ")) stage.fail(`nobody can follow the advice: ${text}`);
    if (text.includes("repair") || text.includes("mv ")) this.#notes = { ...this.#notes, undecided: [] };
    if (text.includes("mv ")) this.#notes = { ...this.#notes, hasChosen: true };
    this.#start(this.#voters.filter(({ isOn }) => !isOn));
  }
}
