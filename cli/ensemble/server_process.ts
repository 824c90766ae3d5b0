import { type ChildProcess, spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { type EndSignal, LocalServer } from "../../src/local_ensemble/local_server.ts";
import { WindowsJob } from "../../src/io/process/windows_processes.ts";
import type { ServerPaths } from "../lib/local_ensemble/ensemble_directory.ts";
import type { PlannedServer } from "../lib/local_ensemble/layout.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";
import { findExitReason } from "./log_reason.ts";

/** Number of bytes at the end of the log that are searched to find out why the process exited. */
const tailBytes = 64 * 1024;

/** Why a server is down. */
export type ServerEnd = Pick<LocalServerView, "cause" | "reason">;

export interface ServerProcessEvents {
  /** Called before the process starts. If it throws, the process is not started. */
  onStart(): void;
  /** Called once per start, when the server is ready for clients. */
  onReady(): void;
  onEnd(end: ServerEnd): void;
}

/**
 * A server of `zoon ensemble`. It has a pid file, ends with this program, and can be cut off without a proxy.
 */
export class ServerProcess extends LocalServer {
  readonly #pidFile: string;
  readonly #events: ServerProcessEvents;
  #isCut = false;
  /** Resumes a paused server if this program is killed. */
  #guard: ChildProcess | undefined;

  /** @param program The command that starts this program, and more flags of `zoon server`. */
  constructor(
    plan: PlannedServer,
    paths: ServerPaths,
    { command, flags }: Record<"command" | "flags", readonly string[]>,
    events: ServerProcessEvents,
  ) {
    super({
      id: plan.id,
      isObserver: plan.role === "observer",
      home: paths.home,
      logFile: paths.log,
      ports: { client: plan.clientPort, quorum: plan.quorumPort, election: plan.electionPort },
    }, {
      command: (
        zooCfg,
      ) => [...command, "server", zooCfg, "--exit-with-parent", "--faults-by-stdin", ...flags],
      hasInput: true,
      isDetached: true,
      onEnd: (how, sent, exitCode) => {
        this.#killGuardProcess();
        this.#updatePidFile();
        events.onEnd(this.#explainExit(how, sent, exitCode));
      },
    });
    this.#pidFile = paths.pidFile;
    this.#events = events;
  }

  /** True while this server is cut off from the other servers. */
  get isCut(): boolean {
    return this.#isCut;
  }

  override start(): void {
    this.#isCut = false;
    try {
      this.#events.onStart();
      // A paused server cannot notice that this program was killed. Outside Windows, the guard resumes it.
      if (process.platform === "win32") WindowsJob.join().setKillAtExit(true);
      super.start();
    } catch (error) {
      this.#events.onEnd({ cause: "failed", reason: `cannot start: ${(error as Error).message}` });
      return;
    }
    this.#updatePidFile();
    void this.ready.then((isReady) => isReady && this.#events.onReady());
  }

  override pause(): void {
    super.pause();
    if (!this.isPaused || process.platform === "win32") return;
    // A frozen process cannot notice that this program was killed. A shell notices it when its pipe closes,
    // and resumes the process.
    this.#guard = spawn("/bin/sh", ["-c", 'read -r _; kill -s CONT "$0"', String(this.pid)], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    this.#guard.on("error", () => {});
  }

  override resume(): void {
    this.#killGuardProcess();
    super.resume();
  }

  /** Cuts the server off from the other servers, or reconnects it. A restarted server begins connected. */
  setCut(isCut: boolean): void {
    this.tell(isCut ? "cut" : "heal");
    this.#isCut = isCut;
  }

  #updatePidFile(): void {
    try {
      if (this.pid === undefined) rmSync(this.#pidFile, { force: true });
      else writeFileSync(this.#pidFile, `${this.pid}\n`);
    } catch {
      // A full or read-only disk must not end the other servers. This server reports it.
    }
  }

  #killGuardProcess(): void {
    this.#guard?.kill("SIGKILL");
    this.#guard = undefined;
  }

  #explainExit(how: string, sent: EndSignal | undefined, exitCode: number | null): ServerEnd {
    if (sent === "SIGKILL") return { cause: "killed", reason: "killed" };
    if (sent === "SIGTERM") return { cause: "stopped", reason: "stopped" };
    if (exitCode === 0) return { cause: "stoppedByOther", reason: "stopped, but not by this launcher" };
    const logged = exitCode === null ? undefined : findExitReason(this.log(tailBytes));
    return { cause: "failed", reason: logged === undefined ? how : `${how}: ${logged}` };
  }
}
