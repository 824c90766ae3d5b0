import { type ChildProcess, spawn } from "node:child_process";
import { rmSync, statSync, writeFileSync } from "node:fs";
import { ServerProcess } from "../../testing/server_process.ts";
import type { NodePaths } from "../servers/ensemble_directory.ts";
import { lastReason } from "./log_reason.ts";

export interface NodeProcessEvents {
  /** Clients can connect. Happens once for each start. */
  onReady(): void;
  onEnd(reason: string): void;
}

export class NodeProcess extends ServerProcess {
  readonly #paths: NodePaths;
  readonly #events: NodeProcessEvents;
  #isCut = false;
  /** Where the log of this run begins. */
  #logStart = 0;
  /** The reason for the end, if this program stopped the process. */
  #asked: string | undefined;
  /** Resumes a paused node if this program is killed. */
  #guard: ChildProcess | undefined;

  /** @param command The command that starts this program. */
  constructor(paths: NodePaths, command: readonly string[], events: NodeProcessEvents) {
    super({
      command: () => [...command, "server", paths.config, "--exit-with-parent", "--cut-by-stdin"],
      cwd: paths.home,
      log: paths.log,
      hasInput: true,
      onEnd: (how) => {
        this.#endGuard();
        rmSync(paths.pidFile, { force: true });
        events.onEnd(this.#asked ?? this.#reasonOf(how));
      },
    });
    this.#paths = paths;
    this.#events = events;
  }

  /** True while nothing gets through between it and the other nodes. */
  get isCut(): boolean {
    return this.#isCut;
  }

  override start(): void {
    this.#isCut = false;
    this.#asked = undefined;
    this.#logStart = statSync(this.#paths.log, { throwIfNoEntry: false })?.size ?? 0;
    try {
      super.start();
    } catch (error) {
      this.#events.onEnd(`cannot start: ${(error as Error).message}`);
      return;
    }
    if (this.pid !== undefined) writeFileSync(this.#paths.pidFile, `${this.pid}\n`);
    void this.ready.then((isReady) => isReady && this.#events.onReady());
  }

  /** Asks the process to stop, even if it is paused. {@link ended} tells when it has. */
  stop(): void {
    this.#asked ??= "stopped";
    void this.end("SIGTERM");
  }

  kill(): void {
    this.#asked = "killed";
    void this.end();
  }

  override pause(): void {
    super.pause();
    if (!this.isPaused || process.platform === "win32") return;
    // A frozen process cannot notice that this program was killed. The shell does, by the end of the pipe, and resumes it.
    this.#guard = spawn("/bin/sh", ["-c", 'read -r _; kill -s CONT "$0"', String(this.pid)], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    this.#guard.on("error", () => {});
  }

  override resume(): void {
    this.#endGuard();
    super.resume();
  }

  /** Cuts the node off from the others, or connects it again. A new process is not cut off. */
  setCut(isCut: boolean): void {
    this.tell(isCut ? "cut" : "heal");
    this.#isCut = isCut;
  }

  #endGuard(): void {
    this.#guard?.kill("SIGKILL");
    this.#guard = undefined;
  }

  /** @returns Why the process ended, if this program did not stop it. */
  #reasonOf(how: string): string {
    if (how === "ended with code 0") return "stopped, but not by this launcher";
    const logged = how.startsWith("ended with") ? lastReason(this.#paths.log, this.#logStart) : undefined;
    return logged === undefined ? how : `${how}: ${logged}`;
  }
}
