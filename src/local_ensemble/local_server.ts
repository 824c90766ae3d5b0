import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, fstatSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setPaused } from "../io/process/windows_processes.ts";
import { escapeValue, parseProperties } from "../base/properties_file.ts";
import { fourLetterWord } from "./four_letter_word.ts";
import { readLogTail } from "./log_tail.ts";
import type { ServerPorts } from "./proxy_network.ts";

/** Keys of zoo.cfg. A key whose value is undefined is left out. */
export type Cfg = Readonly<Record<string, string | undefined>>;

/** The modes that `srvr` reports for a serving server. */
export type Mode = "leader" | "follower" | "observer" | "standalone" | "read-only";

/** The signals that end a server. */
export type EndSignal = "SIGKILL" | "SIGTERM";

/** A server's id, ports and paths. */
export interface ServerPlace {
  readonly id: number;
  readonly isObserver: boolean;
  /** Directory for the server's zoo.cfg and data. */
  readonly home: string;
  /** File to which the server's stderr is appended. */
  readonly logFile: string;
  readonly ports: ServerPorts;
  /** `host:port` of the server's client proxy, if the ensemble has proxies. */
  readonly proxy?: string;
}

/** How a server's process is run. */
export interface ServerProgram {
  /** @returns The command line. Called at each start. */
  command(zooCfg: string): readonly string[];
  /** True if the command has `--faults-by-stdin`. */
  readonly hasInput?: boolean;
  /** True to run the server in its own process group, so that Ctrl-C does not reach it. */
  readonly isDetached?: boolean;
  /**
   * Called when the process has ended.
   * @param sent The hardest signal that it was sent; undefined if it ended by itself.
   * @param exitCode Null if a signal ended it, or it could not start.
   */
  onEnd?(how: string, sent: EndSignal | undefined, exitCode: number | null): void;
}

/**
 * One server of a `LocalEnsemble`: a child process that can be paused, killed and started again, with its
 * files and ports.
 */
export class LocalServer {
  readonly id: number;
  readonly isObserver: boolean;
  readonly host = "127.0.0.1";
  ports: ServerPorts;
  readonly home: string;
  readonly zooCfg: string;
  readonly dataDir: string;
  readonly logFile: string;
  /** The zoo.cfg keys that {@linkcode configure} last wrote. */
  protected cfg: Cfg = {};
  readonly #proxy: string | undefined;
  readonly #program: ServerProgram;
  #child: ChildProcess | undefined;
  #ended: Promise<void> = Promise.resolve();
  #ready: Promise<boolean> = Promise.resolve(false);
  #isPaused = false;
  #fsyncDelayMs = 0;
  #sent: EndSignal | undefined;
  /** Where the log of this run begins, in bytes. */
  #logStart = 0;

  /** The constructor touches no file, and starts nothing. */
  constructor({ id, isObserver, home, logFile, ports, proxy }: ServerPlace, program: ServerProgram) {
    this.id = id;
    this.isObserver = isObserver;
    this.ports = ports;
    this.home = home;
    this.zooCfg = join(home, "zoo.cfg");
    this.dataDir = join(home, "data");
    this.logFile = logFile;
    this.#proxy = proxy;
    this.#program = program;
  }

  /** The server's name in messages. */
  get label(): string {
    return String(this.id);
  }

  /** The server's own client port, which answers even if the server is cut off. */
  get port(): number {
    return this.ports.client;
  }

  /** `host:port` for clients. */
  get address(): string {
    return this.#proxy ?? `${this.host}:${this.port}`;
  }

  /** The process id; undefined if the server is not running. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /**
   * Resolves with true when it serves clients, which its first output on stdout says, and with false if it
   * ended before.
   */
  get ready(): Promise<boolean> {
    return this.#ready;
  }

  /** Merges these keys into the server's zoo.cfg, for its next start. */
  configure(cfg: Cfg): void {
    this.cfg = { ...this.cfg, ...cfg };
    const lines = Object.entries(this.cfg)
      .map(([key, value]) => value === undefined ? "" : `${key}=${escapeValue(value)}\n`);
    writeFileSync(this.zooCfg, lines.join(""));
  }

  /** Gives a server that is down an empty data directory. */
  wipe(): void {
    if (this.isRunning) throw new Error(`Server ${this.label} is still running`);
    rmSync(this.dataDir, { recursive: true, force: true });
    mkdirSync(this.dataDir, { recursive: true });
    writeFileSync(join(this.dataDir, "myid"), `${this.id}\n`);
  }

  /** Starts the server if it is not running. @throws {Error} If the log cannot be written. */
  start(): void {
    if (this.isRunning) return;
    const { command, hasInput, isDetached, onEnd } = this.#program;
    const [executable, ...args] = command(this.zooCfg);
    const output = openSync(this.logFile, "a");
    this.#logStart = fstatSync(output).size;
    const child = spawn(executable, args, {
      cwd: this.home,
      stdio: [hasInput ? "pipe" : "ignore", "pipe", output],
      detached: isDetached,
      windowsHide: true,
    });
    closeSync(output);
    child.stdin?.on("error", () => {});
    this.#child = child;
    this.#sent = undefined;
    this.#ended = new Promise((done) => {
      const end = (how: string, exitCode: number | null) => {
        if (this.#child !== child) return;
        this.#child = undefined;
        this.#isPaused = false;
        this.#fsyncDelayMs = 0;
        onEnd?.(how, this.#sent, exitCode);
        done();
      };
      child.once("error", (error) => end(`cannot start: ${error.message}`, null));
      child.once(
        "exit",
        (code, signal) => end(signal === null ? `ended with code ${code}` : `ended by ${signal}`, code),
      );
    });
    const served = new Promise<boolean>((done) => child.stdout?.once("data", () => done(true)));
    this.#ready = Promise.race([served, this.#ended.then(() => false)]);
  }

  /** Sends the server a signal (default: SIGKILL). Resolves when the server has exited. */
  async end(signal: EndSignal = "SIGKILL"): Promise<void> {
    if (this.#sent !== "SIGKILL") this.#sent = signal;
    // On Windows every signal kills.
    if (signal === "SIGTERM" && process.platform === "win32" && this.#program.hasInput) this.tell("stop");
    else this.#child?.kill(signal);
    // A paused process reacts to no signal but SIGKILL.
    if (this.#isPaused && signal !== "SIGKILL") this.resume();
    await this.#ended;
  }

  /** Asks the server to end, and kills it after `graceMs`. @returns False if it had to be killed. */
  async stop(graceMs: number): Promise<boolean> {
    this.delayFsyncs(0);
    let isLate = false;
    const late = setTimeout(() => {
      isLate = true;
      void this.end();
    }, graceMs);
    await this.end("SIGTERM");
    clearTimeout(late);
    return !isLate;
  }

  /**
   * Freezes the server: connections stay open, and nobody answers. {@linkcode isPaused} tells whether that
   * worked.
   */
  pause(): void {
    this.#isPaused ||= this.#setPaused(true);
  }

  resume(): void {
    this.#setPaused(false);
    this.#isPaused = false;
  }

  /** Delay that is added to each fsync; 0 if the disk is not slow. */
  get fsyncDelayMs(): number {
    return this.#fsyncDelayMs;
  }

  /** False if `forceSync=no` keeps writes from waiting for the disk. A slow disk then has no effect. */
  get waitsForDisk(): boolean {
    const cfg = parseProperties(readFileSync(this.zooCfg, "latin1"));
    return (cfg.get("forceSync") ?? cfg.get("zookeeper.forceSync"))?.value !== "no";
  }

  /** Makes the disk of a running server slow, or fast again with 0. A new process has a fast disk. */
  delayFsyncs(delayMs: number): void {
    if (!this.isRunning || delayMs === this.#fsyncDelayMs) return;
    this.tell(`slow ${delayMs}`);
    this.#fsyncDelayMs = delayMs;
  }

  /** @returns The server's log since its last start, limited to the last `tailBytes`; "" if unreadable. */
  log(tailBytes = Infinity): string {
    return readLogTail(this.logFile, tailBytes, this.#logStart);
  }

  /** @returns The server's reply to a four-letter word; "" if it does not reply. */
  async word(word: string, timeoutMs = 2_000): Promise<string> {
    if (!this.isRunning || this.isPaused) return "";
    return await fourLetterWord(this, word, timeoutMs).catch(() => "");
  }

  /** @returns The server's mode; undefined while it is not serving. */
  async mode(): Promise<Mode | undefined> {
    // Apache never answers a four-letter word that arrives while it starts, so the timeout is short.
    return /^Mode: (\S+)$/m.exec(await this.word("srvr", 500))?.[1] as Mode | undefined;
  }

  /** Writes a line to the server's stdin. */
  protected tell(line: string): void {
    this.#child?.stdin?.write(`${line}\n`);
  }

  #setPaused(isPaused: boolean): boolean {
    if (this.pid === undefined) return false;
    if (process.platform === "win32") return setPaused(this.pid, isPaused);
    return this.#child!.kill(isPaused ? "SIGSTOP" : "SIGCONT");
  }
}
