import { CliError, ExitCode } from "../kit/errors.ts";
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { CommandGuard } from "./command_guard.ts";
import { CommandJob } from "./command_job.ts";
import { getSignalExitCode } from "../kit/process/interruption.ts";
import { TerminalControl } from "./job_control.ts";
import { wrapInShell } from "./plain_script.ts";
import { ProcessGroups } from "./process_groups.ts";
import { getOwnCommand } from "../kit/self.ts";
import { listStopSignals } from "../kit/process/stop_signals.ts";

/** Signals that are passed on to a command. */
const forwarded = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGTERM"] as const;

/** One of the signals that are passed on to a command. */
export type CommandSignal = (typeof forwarded)[number];

/** Calls a function on each signal that is passed on to commands, until the listener is disposed. */
export class SignalListener implements Disposable {
  readonly #listeners: readonly (readonly [CommandSignal, () => void])[];

  constructor(onSignal: (name: CommandSignal) => void) {
    const isHangupIgnored = !listStopSignals().includes("SIGHUP");
    this.#listeners = forwarded.filter((name) => name !== "SIGHUP" || !isHangupIgnored)
      .map((name) => [name, () => onSignal(name)]);
    for (const [name, listener] of this.#listeners) process.on(name, listener);
  }

  [Symbol.dispose](): void {
    for (const [name, listener] of this.#listeners) process.off(name, listener);
  }
}

export function isTerminationSignal(name: CommandSignal): boolean {
  return name !== "SIGUSR1" && name !== "SIGUSR2";
}

/** How often to check whether Ctrl-Z has stopped the command, in ms. */
const stopCheckMs = 100;

/** How often to check whether all processes of the command have ended, in ms. */
const endCheckMs = 10;

/** Longest wait for processes after KILL, in ms. One that waits for a hung disk may never end. */
const killedMsMax = 1_000;

/**
 * A command that runs for zoon, without a shell. It has a process group of its own, so that signals also
 * reach the processes that it started. At a terminal that group is in the foreground. Until this
 * object is disposed, the command is killed if zoon dies. On Windows a job object does all that.
 */
export class ChildCommand implements Disposable {
  /**
   * Resolves with the exit code as shells show it: 128 and the signal's number if a signal ended the command.
   */
  readonly ended: Promise<number>;
  readonly #process: Bun.Subprocess;
  readonly #job = process.platform === "win32" ? new CommandJob() : null;
  readonly #groups: ProcessGroups | CommandJob;
  readonly #guard = this.#job === null ? CommandGuard.start() : null;
  readonly #mayContinue: () => boolean;

  /**
   * @param words The executable and its arguments.
   * @param env Variables beside those of zoon itself.
   * @param input Its standard input (default: that of zoon).
   * @param mayContinue Asked when the shell continues the command after Ctrl-Z.
   * @throws {CliError} If it cannot be run.
   */
  constructor(
    words: readonly string[],
    env: Readonly<Record<string, string>>,
    input?: Uint8Array,
    mayContinue: () => boolean = () => true,
  ) {
    this.#mayContinue = mayContinue;
    const terminal = input === undefined && isTerminal(0) ? TerminalControl.open() : null;
    try {
      this.#process = terminal === null
        // On Windows a detached process has no console.
        ? spawnCommand(words, { env, stdin: input, detached: this.#job === null })
        : spawnCommand([...getOwnCommand(), "foreground", "--", ...words], { env });
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
    this.#guard?.watch(this.#process.pid);
    this.#groups = this.#job ?? new ProcessGroups(this.#process.pid);
    this.ended = terminal === null
      ? this.#process.exited.then(() => this.#exitCode)
      : this.#waitForExitOnTerminal(terminal);
  }

  [Symbol.dispose](): void {
    this.#guard?.[Symbol.dispose]();
    this.#job?.[Symbol.dispose]();
  }

  /** Passes on a signal that zoon received. */
  forward(name: CommandSignal): void {
    this.#groups.sendToFirst(name);
  }

  /** True if a signal ended the command. Always true on Windows, where a kill looks like an exit. */
  get mayBeKilled(): boolean {
    return this.#process.signalCode !== null || this.#job !== null;
  }

  /**
   * Sends TERM to all processes of the command, and KILL to those that still run after `graceMs`. Resolves
   * when all of them have ended.
   */
  async stop(graceMs: number): Promise<void> {
    const killMs = performance.now() + graceMs;
    this.#groups.sendToAll(graceMs > 0 ? "SIGTERM" : "SIGKILL");
    while (this.#groups.sendToAll(0)) {
      const nowMs = performance.now();
      if (nowMs >= killMs) this.#groups.sendToAll("SIGKILL");
      if (nowMs >= killMs + killedMsMax) return;
      await Bun.sleep(endCheckMs);
    }
  }

  get #exitCode(): number {
    const { exitCode, signalCode } = this.#process;
    return signalCode === null ? exitCode! : getSignalExitCode(signalCode as NodeJS.Signals);
  }

  async #waitForExitOnTerminal(terminal: TerminalControl): Promise<number> {
    const timer = setInterval(() => {
      if (terminal.hasStopped(this.#process.pid)) this.#onStopped(terminal);
    }, stopCheckMs);
    await this.#process.exited;
    clearInterval(timer);
    terminal.takeFrom(this.#process.pid);
    // Pass Ctrl-C on to zoon's own process group, which may include a script that runs zoon.
    const { signalCode } = this.#process;
    if (signalCode === "SIGINT" || signalCode === "SIGQUIT") process.kill(0, signalCode);
    return this.#exitCode;
  }

  /** Ctrl-Z has stopped the command. Stops zoon's own group too, so that the shell regains control. */
  #onStopped(terminal: TerminalControl): void {
    const { pid } = this.#process;
    terminal.takeFrom(pid);
    process.kill(0, "SIGTSTP");
    // This timer fires once the shell resumes zoon with `fg` or `bg`.
    setTimeout(() => {
      if (!this.#mayContinue()) return;
      terminal.giveTo(pid);
      this.#groups.sendToFirst("SIGCONT");
    }, stopCheckMs);
  }
}

/** Starts a command that shares zoon's output. @throws {CliError} If it cannot be run. */
export function spawnCommand(
  words: readonly string[],
  options: {
    readonly env?: Readonly<Record<string, string>>;
    readonly stdin?: Uint8Array | undefined;
    readonly detached?: boolean;
  },
): Bun.Subprocess {
  const { env, stdin = "inherit", detached = false } = options;
  try {
    return Bun.spawn([...words], {
      stdin,
      stdout: "inherit",
      stderr: "inherit",
      env: { ...process.env, ...env },
      detached,
    });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOEXEC" && words[0] !== "/bin/sh") return spawnCommand(wrapInShell(words), options);
    if (code === "ENOENT") throw new CliError(ExitCode.commandNotFound, `${words[0]}: command not found`);
    const reason = code === "EACCES" ? "permission denied; is it executable?" : message;
    throw new CliError(ExitCode.commandNotRunnable, `cannot run ${words[0]}: ${reason}`);
  }
}
