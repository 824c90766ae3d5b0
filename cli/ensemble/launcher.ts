import { existsSync } from "node:fs";
import { readElection } from "../../src/admin/election_text.ts";
import { fsyncDelayMs } from "../../src/local_ensemble/fsync_delay.ts";
import { LocalEnsemble } from "../../src/local_ensemble/local_ensemble.ts";
import type { ActionResult, ControlReply, ControlRequest } from "../lib/local_ensemble/control_protocol.ts";
import { type ServerAction, undoneStates } from "../lib/local_ensemble/server_actions.ts";
import { serverPaths } from "../lib/local_ensemble/ensemble_directory.ts";
import type { Display } from "./launcher_event.ts";
import { connectionString, type Layout, type PlannedServer } from "../lib/local_ensemble/layout.ts";
import { awaitWithTimeout } from "../lib/kit/within.ts";
import { Monitor } from "./monitor.ts";
import { ServerProcess } from "./server_process.ts";
import { describeBusyPort, findBusyPorts } from "./ports.ts";
import { findLeaderId, isServing, type LocalServerView } from "../lib/local_ensemble/server_view.ts";
import { parseEpoch, parseMntrFigures } from "../lib/status/server_report.ts";
import { findNamedServers } from "./named_servers.ts";

/**
 * The ensemble is ready this long after it has a leader, even if some servers do not follow yet, in ms.
 */
const stragglersMs = 2_000;
/** The longest time that `start` waits for the server to serve clients, in ms. */
const startWatchMs = 5_000;
/** Time after startup at which the user is told that there is still no leader, in ms. */
const noLeaderNoticeMs = 15_000;
/** How long to wait for a server to stop, in ms. When the whole ensemble stops, slower servers are killed. */
const stopMaxMs = 10_000;

export interface LauncherOptions {
  readonly layout: Layout;
  /** The directory as the user typed it. */
  readonly dataDir: string;
  /** The command that starts this program. */
  readonly command: readonly string[];
  readonly display: Display;
  /** Called before each start of a server, since the user may have removed its directory. */
  writeMissingFiles(server: PlannedServer): void;
}

/** Reports what a {@linkcode LocalEnsemble} does, and carries out commands from other terminals. */
export class Launcher {
  readonly #options: LauncherOptions;
  readonly #ensemble: LocalEnsemble<ServerProcess>;
  readonly #monitor: Monitor;
  readonly #done = Promise.withResolvers<"stopped" | "failed">();
  /** Callbacks that run after every change, until they return true. */
  readonly #waiting = new Set<() => boolean>();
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
    const servers = layout.nodes.map((plan) =>
      new ServerProcess(plan, serverPaths(dataDir, plan.id), command, {
        onStart: () => options.writeMissingFiles(plan),
        onReady: () => this.#monitor.checkNow(plan.id),
        onEnd: (reason) => this.#monitor.onProcessEnd(plan.id, reason),
      })
    );
    this.#ensemble = new LocalEnsemble(servers, { dir: dataDir });
    this.#monitor = new Monitor(servers, (server, before) => this.#onChange(server, before));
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

  killAll(): void {
    void this.#ensemble.destroy();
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
          nodes: [...this.#monitor.views],
        };
      case "down":
        await this.stop("zoon ensemble down");
        return { kind: "down" };
      default: {
        const chosen = this.#chooseTargetServers(request.command, request.nodes);
        if (typeof chosen === "string") return { kind: "refused", message: chosen };
        if (this.#stopping !== undefined) {
          return { kind: "refused", message: "the ensemble is being stopped" };
        }
        return {
          kind: "results",
          results: await Promise.all(
            chosen.map((id) => this.#runAction(request.command, id, request.delayMs)),
          ),
        };
      }
    }
  }

  /** @returns The ids of the servers, or why there are none. */
  #chooseTargetServers(action: ServerAction, words: readonly string[]): readonly number[] | string {
    const state = undoneStates[action];
    if (words.length > 0 || state === undefined) return findNamedServers(words, this.#monitor.views);
    const ids = this.#ensemble.ids.filter((id) =>
      explainWhyNotPossible(action, this.#ensemble.member(id), this.#viewOf(id)) === undefined
    );
    return ids.length > 0 ? ids : `no server is ${state}`;
  }

  async #runAction(action: ServerAction, id: number, delayMs = fsyncDelayMs.default): Promise<ActionResult> {
    const server = this.#ensemble.member(id);
    const refusal = explainWhyNotPossible(action, server, this.#viewOf(id));
    if (refusal !== undefined) return { node: id, done: false, message: refusal };
    this.#ordered = true;
    switch (action) {
      case "kill":
        await server.end();
        return { node: id, done: true, message: `server ${id} is killed` };
      case "stop":
        if (await awaitWithTimeout(server.end("SIGTERM").then(() => true), stopMaxMs)) {
          return { node: id, done: true, message: `server ${id} is stopped` };
        }
        return {
          node: id,
          done: false,
          message: `server ${id} has not stopped within ${stopMaxMs / 1000} s; use kill to force it`,
        };
      case "pause":
        server.pause();
        this.#monitor.checkNow(id);
        if (!server.isPaused) return { node: id, done: false, message: `server ${id} cannot be paused` };
        return { node: id, done: true, message: `server ${id} is paused` };
      case "resume":
        server.resume();
        this.#monitor.checkNow(id);
        return { node: id, done: true, message: `server ${id} is resumed` };
      case "cut":
      case "heal":
        server.setCut(action === "cut");
        this.#monitor.checkNow(id);
        return {
          node: id,
          done: true,
          message: `server ${id} ${action === "cut" ? "is cut off from" : "is reconnected to"} the others`,
        };
      case "slow":
      case "fast": {
        server.delayFsyncs(action === "slow" ? delayMs : 0);
        this.#monitor.checkNow(id);
        const disk = action === "slow"
          ? `a slow disk: each fsync takes ${delayMs} ms longer`
          : "its normal disk again";
        return { node: id, done: true, message: `server ${id} has ${disk}` };
      }
      case "start": {
        // The monitor would mistake any other process on this port for the server.
        const { layout } = this.#options;
        const [busy] = await findBusyPorts({
          ...layout,
          nodes: layout.nodes.filter((plan) => plan.id === id),
        });
        if (busy !== undefined) {
          return { node: id, done: false, message: `server ${id} cannot start: ${describeBusyPort(busy)}` };
        }
        const late = this.#stopping === undefined
          ? explainWhyNotPossible(action, server, this.#viewOf(id))
          : "the ensemble is being stopped";
        if (late !== undefined) return { node: id, done: false, message: late };
        const isEmpty = !existsSync(serverPaths(this.#options.dataDir, id).data);
        this.#start(server);
        await this.#waitUntil(
          () => isServing(this.#viewOf(id).state) || server.pid === undefined,
          startWatchMs,
        );
        const result = makeStartResult(this.#viewOf(id));
        if (!isEmpty || !result.done) return result;
        return {
          ...result,
          message: `${result.message}. Its data directory was missing, so it started empty`,
        };
      }
    }
  }

  #start(server: ServerProcess): void {
    server.start();
    this.#monitor.checkNow(server.id);
  }

  #viewOf(id: number): LocalServerView {
    return this.#monitor.viewOf(id)!;
  }

  #onChange(server: LocalServerView, before: LocalServerView): void {
    const { display } = this.#options;
    if (server.state !== before.state) display.reportEvent({ event: "server", server });
    if (server.state === "leader") void this.#reportElection(server.id, parseEpoch(server.zxid!));
    display.show?.(this.#monitor.views);
    for (const check of this.#waiting) if (check()) this.#waiting.delete(check);
    if (!this.#ready && this.#stopping === undefined) this.#reportIfReady();
  }

  async #reportElection(leader: number, epoch: number): Promise<void> {
    if (epoch <= this.#explainedEpoch) return;
    this.#explainedEpoch = epoch;
    const election = readElection(parseMntrFigures(await this.#ensemble.member(leader).word("mntr")));
    if (election === undefined || this.#stopping !== undefined) return;
    this.#options.display.reportEvent({ event: "election", epoch, ...election });
  }

  #reportIfReady(): void {
    const views = this.#monitor.views;
    // If all servers are down and no command stopped them, they all failed.
    if (!this.#ordered && views.every(({ state }) => state === "down")) {
      this.#options.display.reportEvent({
        event: "notice",
        message: "all servers exited during startup",
      });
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
    this.#options.display.reportEvent({
      event: "ready",
      connectionString: connectionString(this.#options.layout),
      leader,
      dataDir: this.#options.dataDir,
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

  /** Resolves once the condition holds, or after `maxMs`. */
  #waitUntil(condition: () => boolean, maxMs: number): Promise<void> {
    return new Promise((done) => {
      const check = () => {
        if (!condition()) return false;
        clearTimeout(timer);
        done();
        return true;
      };
      const timer = setTimeout(() => {
        this.#waiting.delete(check);
        done();
      }, maxMs);
      if (!check()) this.#waiting.add(check);
    });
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

function makeStartResult({ id, state, reason, log }: LocalServerView): ActionResult {
  if (state === "down") {
    return { node: id, done: false, message: `server ${id} ${reason}; its log is ${log}` };
  }
  if (isServing(state)) return { node: id, done: true, message: `server ${id} is started: ${state}` };
  return { node: id, done: true, message: `server ${id} is started, but is still ${state}` };
}
