/** Runs other programs. The clean-up kills those that still run. */
import { AsyncLocalStorage } from "node:async_hooks";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { onCleanUp } from "../runner/clean_up.ts";
import { makeTempDir } from "./temporary.ts";
import { until } from "../wait.ts";
import { reportToWatchdog } from "../runner/watchdog.ts";

/** The result of a process. */
export interface Finished {
  /** As in a shell: 128 plus the signal's number if a signal ended it, 127 if it could not be started. */
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface RunOptions {
  readonly cwd?: string;
  /** Added to the environment of this process. An undefined value removes a variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** If true, `env` is the whole environment. */
  readonly replacesEnv?: boolean;
  /** Standard input (default: empty). */
  readonly input?: string | Uint8Array;
  /** The process is killed after this time (default: never). */
  readonly timeoutMs?: number;
  /** If true, a code other than 0 is an error that shows the output. */
  readonly mustSucceed?: boolean;
  /**
   * Where stdout and stderr go (default: "pipes"). "files" never hold the process up. "inherit" passes on the
   * streams of this process, stdin too, and leaves `out` and `err` empty.
   */
  readonly output?: "pipes" | "files" | "inherit";
}

export interface StartOptions extends RunOptions {
  /** If true, stdin stays open after `input`: write to `child.stdin`. */
  readonly keepsInputOpen?: boolean;
  /** If true, the process leads a process group, and signals go to the whole group. */
  readonly ownGroup?: boolean;
}

/** A process, as the error of a failed test shows it. */
export interface Started {
  readonly command: readonly string[];
  readonly err: string;
}

/** The processes that the current test has started: see test_with_stderr.ts. */
export const startedByTest: AsyncLocalStorage<Started[]> = new AsyncLocalStorage();

/** Starts a program. @param command The program and its arguments. */
export function startProcess(command: readonly string[], options: StartOptions = {}): RunningProcess {
  return new RunningProcess(command, options);
}

/** Runs a program to its end. */
export function runProcess(command: readonly string[], options: RunOptions = {}): Promise<Finished> {
  return startProcess(command, options).ended;
}

/** Like {@linkcode runProcess}, but blocks this process: its clients and proxies stand still meanwhile. */
export function runProcessSync(command: readonly string[], options: RunOptions = {}): Finished {
  const { status, signal, stdout, stderr, error } = spawnSync(command[0], command.slice(1), {
    cwd: options.cwd,
    env: buildEnv(options),
    input: options.input,
    timeout: options.timeoutMs,
    killSignal: "SIGKILL",
    stdio: options.output === "inherit" ? "inherit" : "pipe",
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  const err = (stderr ?? "") + (error?.message ?? "");
  startedByTest.getStore()?.push({ command, err });
  return checkResult(command, options, { code: toCode(status, signal), out: stdout ?? "", err });
}

export class RunningProcess implements AsyncDisposable {
  /** For what this class does not offer, such as writing to stdin or closing stdout. */
  readonly child: ChildProcess;
  /** Resolves when the process has ended and its output is complete. */
  readonly ended: Promise<Finished>;
  readonly command: readonly string[];
  readonly #ownGroup: boolean;
  readonly #files: readonly string[] | undefined;
  readonly #texts = ["", ""];
  #hasEnded = false;

  constructor(command: readonly string[], options: StartOptions) {
    this.command = command;
    startedByTest.getStore()?.push(this);
    this.#ownGroup = options.ownGroup === true && process.platform !== "win32";
    const directory = options.output === "files" ? makeTempDir() : undefined;
    this.#files = directory === undefined ? undefined : [join(directory, "out"), join(directory, "err")];
    const descriptors = this.#files?.map((file) => openSync(file, "a"));
    const hasInput = options.input !== undefined || options.keepsInputOpen;
    const child = this.child = spawn(command[0], command.slice(1), {
      cwd: options.cwd,
      env: buildEnv(options),
      detached: this.#ownGroup,
      stdio: options.output === "inherit"
        ? "inherit"
        : [hasInput ? "pipe" : "ignore", ...descriptors ?? ["pipe", "pipe"] as const],
    });
    if (child.pid !== undefined) {
      // A group may outlive its leader.
      if (this.#ownGroup) child.once("close", reportToWatchdog(-child.pid));
      else child.once("exit", reportToWatchdog(child.pid));
    }
    for (const descriptor of descriptors ?? []) closeSync(descriptor);
    for (const [index, stream] of [child.stdout, child.stderr].entries()) {
      stream?.setEncoding("utf8").on("data", (text: string) => this.#texts[index] += text);
    }
    // A process may end without reading all of its input.
    child.stdin?.on("error", () => {});
    if (options.input !== undefined) child.stdin?.write(options.input);
    if (!options.keepsInputOpen) child.stdin?.end();

    const kill = () => this.signal("SIGKILL");
    const cancelCleanUp = onCleanUp(kill);
    const timer = options.timeoutMs === undefined ? undefined : setTimeout(kill, options.timeoutMs);
    this.ended = new Promise<Finished>((resolve) => {
      child.once("error", ({ message }) => resolve({ code: 127, out: "", err: this.#texts[1] += message }));
      child.once(
        "close",
        (code, signal) => resolve({ code: toCode(code, signal), out: this.out, err: this.err }),
      );
    }).then((finished) => {
      if (this.#ownGroup) kill();
      this.#hasEnded = true;
      clearTimeout(timer);
      cancelCleanUp();
      return checkResult(command, options, finished);
    });
  }

  get pid(): number {
    return this.child.pid!;
  }

  /** Stdout so far. */
  get out(): string {
    return this.#read(0);
  }

  /** Stderr so far. */
  get err(): string {
    return this.#read(1);
  }

  /** Waits until `look` returns something other than undefined or false. Fails if the process ends first. */
  until<T>(
    what: string,
    look: () => Promise<T | undefined | false> | T | undefined | false,
    maxMs?: number,
  ): Promise<T> {
    const describe = () =>
      `${what}. Output of ${this.command.join(" ")}:\n${this.out.slice(-4000)}${this.err.slice(-4000)}`;
    return until(describe, async () => {
      const hadEnded = this.#hasEnded;
      const found = await look();
      if (!hadEnded || (found !== undefined && found !== false)) return found;
      throw new Error(`The process ended with code ${(await this.ended).code} before ${describe()}`);
    }, maxMs);
  }

  /** Waits until stdout contains a text. */
  async printed(text: string): Promise<void> {
    await this.until(`the text ${JSON.stringify(text)}`, () => this.out.includes(text));
  }

  /** Waits for the first whole line of stdout that matches. */
  line(pattern: RegExp, maxMs?: number): Promise<RegExpExecArray> {
    const find = () => this.out.split("\n").slice(0, -1).map((line) => pattern.exec(line)).find(Boolean);
    return this.until(`a line that matches ${pattern}`, () => find() ?? undefined, maxMs);
  }

  signal(name: NodeJS.Signals): void {
    if (this.#hasEnded || this.child.pid === undefined) return;
    if (!this.#ownGroup) return void this.child.kill(name);
    try {
      process.kill(-this.pid, name);
    } catch { /* No process of the group is left. */ }
  }

  /** Sends a signal, and waits until the process has ended. */
  stop(signal: NodeJS.Signals = "SIGTERM"): Promise<Finished> {
    this.signal(signal);
    return this.ended;
  }

  kill(): Promise<Finished> {
    return this.stop("SIGKILL");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  #read(index: number): string {
    if (this.#files === undefined) return this.#texts[index];
    try {
      return readFileSync(this.#files[index], "utf8");
    } catch {
      // The clean-up has removed the file.
      return "";
    }
  }
}

function buildEnv({ env, replacesEnv }: RunOptions): NodeJS.ProcessEnv {
  const entries = Object.entries({ ...replacesEnv ? {} : process.env, ...env });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

function toCode(status: number | null, signal: NodeJS.Signals | null): number {
  return status ?? (signal ? 128 + constants.signals[signal] : 127);
}

function checkResult(command: readonly string[], { mustSucceed }: RunOptions, finished: Finished): Finished {
  const { code, out, err } = finished;
  if (mustSucceed && code !== 0) {
    throw new Error(`${command.join(" ")} ended with code ${code}:\n${out}${err}`);
  }
  return finished;
}
