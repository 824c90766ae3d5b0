import { existsSync } from "node:fs";
import { readElection } from "../../src/admin/election_text.ts";
import { fsyncDelayMs } from "../../src/local_ensemble/fsync_delay.ts";
import { LocalEnsemble } from "../../src/local_ensemble/local_ensemble.ts";
import type {
  ActionResult,
  ControlReply,
  ControlRequest,
  LocalServerView,
} from "../lib/local_ensemble/control_protocol.ts";
import { type ServerAction, undoneStates } from "../lib/local_ensemble/server_actions.ts";
import { serverPaths } from "../lib/local_ensemble/ensemble_directory.ts";
import type { Display } from "./launcher_event.ts";
import { connectionString, type Layout, type PlannedServer } from "../lib/local_ensemble/layout.ts";
import { awaitWithTimeout } from "../lib/kit/await_with_timeout.ts";
import { Monitor } from "./monitor.ts";
import { ServerProcess } from "./server_process.ts";
import { describeBusyPort, findBusyPorts } from "./ports.ts";
import { findLeaderId, isServing } from "../../src/local_ensemble/server_state.ts";
import { parseEpoch, parseMntrFigures } from "../lib/status/server_report.ts";
import { findNamedServers } from "./named_servers.ts";

/**
 * The ensemble is ready this long after it has a leader, even if some servers do not follow yet, in ms.
 */
const stragglersMs = 2_000;
/** Time after startup at which the user is told that there is still no leader, in ms. */
const noLeaderNoticeMs = 15_000;
/** How long to wait for a server to stop, in ms. When the whole ensemble stops, slower servers are killed. */
const stopMaxMs = 10_000;
/** The longest time that the command `start` waits for the server to serve, in ms. */
const startWatchMs = 5_000;

const beingStopped = "the ensemble is being stopped";

export interface LauncherOptions {
  readonly layout: Layout;
  /** The directory as the user typed it. */
  readonly dataDir: string;
  /** The command that starts this program. */
  readonly command: readonly string[];
  /** @returns More flags of `zoon server`. */
  listServerFlags?(server: PlannedServer): string[];
  readonly display: Display;
  /** If true, only the command `status` polls the servers, and `start` does not wait until one serves. */
  readonly pollsOnRequest?: boolean;
  /** Called before each start of a server, since the user may have removed its directory. */
  writeMissingFiles(server: PlannedServer): void;
}

/** Reports what a {@linkcode LocalEnsemble} does, and carries out commands from other terminals. */
export class Launcher {
  readonly #options: LauncherOptions;
  readonly #ensemble: LocalEnsemble<ServerProcess>;
  readonly #monitor: Monitor;
  readonly #done = Promise.withResolvers<"stopped" | "failed">();
  /** Callbacks that run after every change. */
  readonly #waiting = new Set<() => void>();
  #leaderSeenAt: number | undefined;
  /** The latest epoch whose election details have been requested from the leader. */
  #explainedEpoch = 0;
  #ready = false;
  /** True once a command for a server has been carried out. */
  #ordered = false;
  #stopping: Promise<void> | undefined;

  constructor(options: LauncherOptions) {
    this.#options = options;
    const { layout, dataDir, command } = options;
    const servers = layout.servers.map((plan) =>
      new ServerProcess(
        plan,
        serverPaths(dataDir, plan.id),
        { command, flags: options.listServerFlags?.(plan) ?? [] },
        {
          onStart: () => options.writeMissingFiles(plan),
          onReady: () => this.#monitor.checkNow(plan.id),
          onEnd: (end) => this.#monitor.onProcessEnd(plan.id, end),
        },
      )
    );
    this.#ensemble = new LocalEnsemble(servers, { dir: dataDir });
    this.#monitor = new Monitor(
      servers,
      (server, before) => this.#onChange(server, before),
      undefined,
      options.pollsOnRequest,
    );
  }

  get servers(): readonly ServerProcess[] {
    return this.#ensemble.members;
  }

  /** Resolves once all servers are down: "stopped" as asked, or "failed" if none of them came up. */
  get done(): Promise<"stopped" | "failed"> {
    return this.#done.promise;
  }

  start(): void {
    const { display, layout, dataDir } = this.#options;
    display.reportEvent({ event: "ensemble", layout, dataDir });
    for (const server of this.#ensemble.members) this.#start(server);
    setTimeout(() => this.#reportNoLeader(), noLeaderNoticeMs).unref();
  }

  /** Stops all servers. Later commands are refused. */
  stop(reason: string): Promise<void> {
    return this.#stopping ??= this.#stopAll(reason);
  }

  /** Sends SIGKILL to all servers at once. Resolves when they have exited. */
  killAll(): Promise<void> {
    return this.#ensemble.destroy();
  }

  /** Carries out a command from another terminal. Never rejects. */
  async handle(request: ControlRequest): Promise<ControlReply> {
    switch (request.command) {
      case "status":
        await this.#monitor.refresh();
        return {
          kind: "status",
          pid: process.pid,
          upMs: Math.round(performance.now()),
          servers: [...this.#monitor.views],
        };
      case "down":
        await this.stop("zoon ensemble down");
        return { kind: "down" };
      default: {
        const { command, servers, delayMs } = request;
        const chosen = this.#chooseTargetServers(command, servers);
        if (typeof chosen === "string") return { kind: "refused", message: chosen };
        if (this.#stopping !== undefined) return { kind: "refused", message: beingStopped };
        const results = await Promise.all(chosen.map((id) => this.#runAction(command, id, delayMs)));
        return { kind: "results", results };
      }
    }
  }

  /** @returns The ids of the servers, or why there are none. */
  #chooseTargetServers(action: ServerAction, words: readonly string[]): readonly number[] | string {
    const state = undoneStates[action];
    if (words.length > 0 || state === undefined) return findNamedServers(words, this.#monitor.views);
    const ids = this.#ensemble.ids.filter((id) => this.#findRefusal(action, id) === undefined);
    return ids.length > 0 ? ids : `no server is ${state}`;
  }

  #findRefusal(action: ServerAction, id: number): string | undefined {
    return explainWhyNotPossible(action, this.#ensemble.member(id), this.#monitor.viewOf(id));
  }

  async #runAction(action: ServerAction, id: number, delayMs = fsyncDelayMs.default): Promise<ActionResult> {
    const refusal = this.#findRefusal(action, id);
    if (refusal !== undefined) return { server: id, done: false, message: refusal };
    this.#ordered = true;
    const server = this.#ensemble.member(id);
    const succeed = (outcome: string) => ({ server: id, done: true, message: `server ${id} ${outcome}` });
    const fail = (outcome: string) => ({ ...succeed(outcome), done: false });
    switch (action) {
      case "kill":
        await server.end();
        return succeed("is killed");
      case "stop":
        return await awaitWithTimeout(server.end("SIGTERM").then(() => true), stopMaxMs)
          ? succeed("is stopped")
          : fail(`has not stopped within ${stopMaxMs / 1000} s; use kill to force it`);
      case "pause":
        server.pause();
        this.#monitor.checkNow(id);
        return server.isPaused ? succeed("is paused") : fail("cannot be paused");
      case "resume":
        server.resume();
        this.#monitor.checkNow(id);
        return succeed("is resumed");
      case "cut":
      case "heal":
        server.setCut(action === "cut");
        this.#monitor.checkNow(id);
        return succeed(action === "cut" ? "is cut off from the others" : "is reconnected to the others");
      case "slow":
      case "fast":
        server.delayFsyncs(action === "slow" ? delayMs : 0);
        this.#monitor.checkNow(id);
        return action === "slow"
          ? succeed(`has a slow disk: each fsync takes ${delayMs} ms longer`)
          : succeed("has its normal disk again");
      case "start": {
        // The monitor would mistake any other process on this port for the server.
        const { layout, dataDir } = this.#options;
        const servers = layout.servers.filter((plan) => plan.id === id);
        const [busy] = await findBusyPorts({ ...layout, servers });
        if (busy !== undefined) return fail(`cannot start: ${describeBusyPort(busy)}`);
        const late = this.#stopping === undefined ? this.#findRefusal(action, id) : beingStopped;
        if (late !== undefined) return { server: id, done: false, message: late };
        const isEmpty = !existsSync(serverPaths(dataDir, id).data);
        this.#start(server);
        if (!this.#options.pollsOnRequest) await this.#waitForStart(server);
        const { state, reason, log } = this.#monitor.viewOf(id);
        if (state === "down") return fail(`${reason}; its log is ${log}`);
        const outcome = isServing(state) ? `is started: ${state}` : `is started, but is still ${state}`;
        return succeed(outcome + (isEmpty ? ". Its data directory was missing, so it started empty" : ""));
      }
    }
  }

  #start(server: ServerProcess): void {
    server.start();
    this.#monitor.checkNow(server.id);
  }

  #onChange(server: LocalServerView, before: LocalServerView): void {
    const { display } = this.#options;
    // A server that cannot be started stays down, with a new reason.
    const isNews = server.state !== before.state || server.reason !== before.reason;
    if (isNews) display.reportEvent({ event: "server", server });
    if (server.state === "leader") void this.#reportElection(server.id, parseEpoch(server.zxid!));
    display.show?.(this.#monitor.views);
    for (const check of this.#waiting) check();
    if (!this.#ready && this.#stopping === undefined) this.#reportIfReady();
  }

  async #reportElection(leader: number, epoch: number): Promise<void> {
    if (epoch <= this.#explainedEpoch || this.#options.pollsOnRequest) return;
    this.#explainedEpoch = epoch;
    const election = readElection(parseMntrFigures(await this.#ensemble.member(leader).word("mntr")));
    if (election === undefined || this.#stopping !== undefined) return;
    this.#options.display.reportEvent({ event: "election", epoch, ...election });
  }

  #reportIfReady(): void {
    const { display, layout, dataDir } = this.#options;
    const views = this.#monitor.views;
    // If all servers are down and no command stopped them, they all failed.
    if (!this.#ordered && views.every(({ state }) => state === "down")) {
      display.reportEvent({ event: "notice", message: "all servers exited during startup" });
      this.#done.resolve("failed");
      return;
    }
    const leader = findLeaderId(views);
    if (leader === undefined) {
      this.#leaderSeenAt = undefined;
      return;
    }
    if (this.#leaderSeenAt === undefined) {
      this.#leaderSeenAt = performance.now();
      setTimeout(() => this.#ready || this.#stopping || this.#reportIfReady(), stragglersMs).unref();
    }
    const all = views.every(({ state }) => isServing(state) || state === "down" || state === "paused");
    if (!all && performance.now() - this.#leaderSeenAt < stragglersMs) return;
    this.#ready = true;
    display.reportEvent({
      event: "ready",
      connectionString: connectionString(layout),
      leader,
      dataDir,
      startMs: Math.round(performance.now()),
    });
  }

  #reportNoLeader(): void {
    if (this.#ready || this.#stopping !== undefined) return;
    const states = this.#monitor.views.map(({ id, state }) => `server ${id} ${state}`).join(", ");
    const message = `no leader yet: ${states}. Their logs are ${this.#options.dataDir}/<server>/zoon.log`;
    this.#options.display.reportEvent({ event: "notice", message });
  }

  async #stopAll(reason: string): Promise<void> {
    const { display } = this.#options;
    display.reportEvent({ event: "stopping", reason });
    await this.#ensemble.stop(stopMaxMs);
    this.#monitor.end();
    display.reportEvent({ event: "stopped" });
    this.#done.resolve("stopped");
  }

  /** Resolves once the server serves clients or has ended, or after `startWatchMs`. */
  async #waitForStart(server: ServerProcess): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = () => {
      if (isServing(this.#monitor.viewOf(server.id).state) || server.pid === undefined) resolve();
    };
    this.#waiting.add(check);
    check();
    await awaitWithTimeout(promise, startWatchMs);
    this.#waiting.delete(check);
  }
}

/** @returns Why a command cannot be carried out now; undefined if it can. */
function explainWhyNotPossible(
  action: ServerAction,
  server: ServerProcess,
  { state }: LocalServerView,
): string | undefined {
  const { id, pid, isPaused, isCut } = server;
  const isSlow = server.fsyncDelayMs > 0;
  if (pid === undefined) {
    return action === "start" ? undefined : `server ${id} is down: use start to bring it back`;
  }
  switch (action) {
    case "start":
      return isPaused
        ? `server ${id} is paused: use resume to unpause it`
        : `server ${id} is already running (${state}, process ${pid})`;
    case "pause":
      return isPaused ? `server ${id} is already paused` : undefined;
    case "resume":
      return isPaused ? undefined : `server ${id} is not paused`;
    case "cut":
      return isCut ? `server ${id} is already cut off` : undefined;
    case "heal":
      return isCut
        ? undefined
        : `server ${id} is not cut off${isSlow ? "; use fast to restore its disk speed" : ""}`;
    case "slow":
      return server.waitsForDisk
        ? undefined
        : `server ${id} has forceSync=no, so its writes do not wait for the disk: start the ensemble with --set forceSync=yes`;
    case "fast":
      return isSlow ? undefined : `server ${id} does not have a slow disk`;
    default:
      return undefined;
  }
}
