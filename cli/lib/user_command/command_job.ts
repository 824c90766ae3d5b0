import { WindowsJob } from "../../../src/io/process/windows_processes.ts";

/** The exit code that shells report for a process killed by SIGKILL. */
const killedCode = 137;

/**
 * The processes of a command on Windows, where a job object does the work of both `ProcessGroups` and
 * `CommandGuard`. To be made before the command starts.
 *
 * Windows cannot send a signal to another process: it can only kill it. The console itself sends Ctrl-C to
 * all processes of the command.
 */
export class CommandJob implements Disposable {
  readonly #job = WindowsJob.join();

  constructor() {
    this.#job.setKillAtExit(true);
  }

  /** Forwards a signal that zoon received. Only TERM needs this: the console delivers the others. */
  sendToFirst(signal: NodeJS.Signals): void {
    if (signal === "SIGTERM") this.#job.killOthers(killedCode);
  }

  /** Ignores every signal but SIGKILL. @returns False if all processes have ended. */
  sendToAll(signal: NodeJS.Signals | 0): boolean {
    if (signal === "SIGKILL") this.#job.killOthers(killedCode);
    return this.#job.listOtherProcesses().length > 0;
  }

  /** Leaves the command running. */
  [Symbol.dispose](): void {
    this.#job.setKillAtExit(false);
  }
}
