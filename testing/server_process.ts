import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import process from "node:process";
import { setPaused } from "../src/io/process/windows_pause.ts";

/** Options of a {@linkcode ServerProcess}. */
export interface ServerProcessOptions {
  /** @returns The command line. Called at each start. */
  readonly command: () => readonly string[];
  readonly cwd: string;
  /** File to which it appends the server's stderr. The first output on stdout says that the server serves. */
  readonly log: string;
  /** True if the server reads commands from stdin. It then has a process group of its own, so that Ctrl-C does not reach it. */
  readonly hasInput?: boolean;
  /** Called when the process has ended. @param isAsked False if it ended by itself. */
  readonly onEnd?: (how: string, isAsked: boolean) => void;
}

/** A server as a child process that can be paused, killed and started again. */
export class ServerProcess {
  readonly #options: ServerProcessOptions;
  #child: ChildProcess | null = null;
  #ended: Promise<void> = Promise.resolve();
  #ready: Promise<boolean> = Promise.resolve(false);
  #isPaused = false;
  #isAsked = false;

  constructor(options: ServerProcessOptions) {
    this.#options = options;
  }

  /** Undefined if it does not run. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    return this.#child !== null;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Resolves with true when it serves clients, and with false if it ended before. */
  get ready(): Promise<boolean> {
    return this.#ready;
  }

  /** Resolves when it has ended; at once if it does not run. */
  get ended(): Promise<void> {
    return this.#ended;
  }

  /** Starts the server if it does not run. @throws {Error} The log cannot be written. */
  start(): void {
    if (this.#child !== null) return;
    const { command, cwd, log, hasInput, onEnd } = this.#options;
    const [executable, ...args] = command();
    const output = openSync(log, "a");
    const child = spawn(executable, args, {
      cwd,
      stdio: [hasInput ? "pipe" : "ignore", "pipe", output],
      detached: hasInput,
      windowsHide: true,
    });
    closeSync(output);
    child.stdin?.on("error", () => {});
    this.#child = child;
    this.#isAsked = false;
    this.#ended = new Promise((done) => {
      const end = (how: string) => {
        if (this.#child !== child) return;
        this.#child = null;
        this.#isPaused = false;
        onEnd?.(how, this.#isAsked);
        done();
      };
      child.once("error", (error) => end(`cannot start: ${error.message}`));
      child.once(
        "exit",
        (code, signal) => end(signal === null ? `ended with code ${code}` : `ended by ${signal}`),
      );
    });
    const served = new Promise<boolean>((done) => child.stdout?.once("data", () => done(true)));
    this.#ready = Promise.race([served, this.#ended.then(() => false)]);
  }

  /** Ends the server with SIGKILL, or asks it to end. Resolves when it has ended. */
  async end(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    this.#isAsked = true;
    this.#child?.kill(signal);
    // A paused process takes no other signal.
    if (this.#isPaused && signal !== "SIGKILL") this.resume();
    await this.#ended;
  }

  /** Writes a line to its stdin. */
  protected tell(line: string): void {
    this.#child?.stdin?.write(`${line}\n`);
  }

  /** Freezes the server: connections stay open, and nobody answers. {@linkcode isPaused} tells whether that worked. */
  pause(): void {
    this.#isPaused ||= this.#setPaused(true);
  }

  resume(): void {
    this.#setPaused(false);
    this.#isPaused = false;
  }

  #setPaused(isPaused: boolean): boolean {
    if (this.pid === undefined) return false;
    if (process.platform === "win32") return setPaused(this.pid, isPaused);
    return this.#child!.kill(isPaused ? "SIGSTOP" : "SIGCONT");
  }
}
