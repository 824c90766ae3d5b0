/**
 * Runs `zoon shell` as a process: the compiled binary where there is one, else from source. The server is the
 * one named by `ZOON_TEST_SERVER=host:port`, else Zoon's own binary, else an installed Apache 3.8.
 */
import { afterAll, beforeAll } from "bun:test";
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { connect, type ZooKeeper } from "../../mod.ts";
import { type RunningServer, startServer } from "../kit/server.ts";
import { zoonBinary } from "../kit/zoon.ts";

const root = resolve(import.meta.dir, "../..");

/** The words that start zoon. */
export const zoonCommand: readonly string[] = existsSync(zoonBinary)
  ? [zoonBinary]
  : [process.execPath, join(root, "cli", "main.ts")];

/** The words that start the shell. */
export const shellCommand: readonly string[] = [...zoonCommand, "shell"];

const debianJar = "/usr/share/java/zookeeper.jar";

/** True if Apache's own shell is installed; it is never installed for these tests. */
export const haveApache: boolean = existsSync(debianJar) && Bun.which("java") !== null;

/** A server for a test file. */
export interface TestServer {
  readonly address: string;
  /** Null when the server is not ours to stop. */
  readonly own: RunningServer | null;
  stop(): Promise<void>;
}

const cfg = { extendedTypesEnabled: "true", enforceQuota: "true" };

/** The server named by the environment, or one of our own. */
export async function testServer(): Promise<TestServer> {
  const named = process.env.ZOON_TEST_SERVER;
  if (named !== undefined && named !== "") {
    return { address: named, own: null, stop: () => Promise.resolve() };
  }
  const own = await startOwnServer();
  return { address: own.address, own, stop: () => own.stop().then(() => {}) };
}

/** A server that the test may stop and start. */
export function startOwnServer(
  options: { dataDir?: string; clientPort?: number } = {},
): Promise<RunningServer> {
  return startServer({ cfg, ...options });
}

/** What the tests of a file share. `server` and `zk` are set once its tests run. */
export interface ShellFixture {
  readonly server: RunningServer;
  readonly zk: ZooKeeper;
  /** An empty directory for scripts and exports. */
  readonly directory: string;
}

/** Starts a server and a client before the tests of the calling file, and removes them afterwards. */
export function useShellFixture(): ShellFixture {
  const fixture: { server?: RunningServer; zk?: ZooKeeper; directory: string } = {
    directory: mkdtempSync(join(tmpdir(), "zoon-shell-")),
  };
  beforeAll(async () => {
    fixture.server = await startOwnServer();
    fixture.zk = await connect(fixture.server.address);
  });
  afterAll(async () => {
    await fixture.zk?.close();
    await fixture.server?.stop();
    rmSync(fixture.directory, { recursive: true });
  });
  return fixture as ShellFixture;
}

/** What a process left behind. */
export interface Finished {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** @returns The result without the lines of stderr that name what a command has changed. */
export function withoutReport(finished: Finished): Finished {
  const done = "(?:created|deleted|data replaced|ACL replaced|counter advanced|written with the same data)";
  const line = new RegExp(`^(?:${done}  .*|… and .* more changes?|\\d+ ${done}.*)\\n`, "gm");
  return { ...finished, err: finished.err.replace(line, "") };
}

/** How a process is run. */
export interface RunOptions {
  /** All of its standard input; by default nothing. */
  readonly input?: string;
  /** How long to wait between two reads of its output, in ms: a slow reader. */
  readonly readDelayMs?: number;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs `zoon shell` to its end. */
export function runShell(args: readonly string[], options: RunOptions = {}): Promise<Finished> {
  return runProcess([...shellCommand, ...args], options);
}

/** Runs any process to its end. */
export async function runProcess(words: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const child = spawn(words[0], words.slice(1), {
    stdio: ["pipe", "pipe", "pipe"],
    env: { ...process.env, ZOON_HISTORY: "", ...options.env },
  });
  const ended = new Promise<number | null>((done) => child.once("close", (code) => done(code)));
  child.stdin.on("error", () => {});
  child.stdin.end(options.input ?? "");
  const [out, err] = await Promise.all([
    readAll(child, "stdout", options.readDelayMs ?? 0),
    readAll(child, "stderr", 0),
  ]);
  return { code: await ended, out, err };
}

async function readAll(child: ChildProcess, name: "stdout" | "stderr", delayMs: number): Promise<string> {
  const stream = child[name];
  if (stream === null) return "";
  const chunks: Uint8Array[] = [];
  for await (const chunk of stream) {
    chunks.push(chunk);
    if (delayMs > 0) await Bun.sleep(delayMs);
  }
  return new TextDecoder().decode(Buffer.concat(chunks));
}

/** A running process whose output is read line by line. */
export class RunningProcess {
  readonly pid: number;
  /** Its exit code; 128 and the signal's number if a signal ended it. */
  readonly ended: Promise<number>;
  readonly #child: ChildProcess;
  #out = "";
  #err = "";
  #onOutput = () => {};

  constructor(words: readonly string[], options: { readonly env?: Readonly<Record<string, string>> } = {}) {
    this.#child = spawn(words[0], words.slice(1), {
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, ...options.env },
    });
    this.pid = this.#child.pid ?? 0;
    this.#child.stdout?.on("data", (chunk) => this.#take(() => this.#out += chunk));
    this.#child.stderr?.on("data", (chunk) => this.#take(() => this.#err += chunk));
    this.ended = new Promise((done) =>
      this.#child.once("close", (code, signal) => done(code ?? 128 + constants.signals[signal ?? "SIGKILL"]))
    );
  }

  get out(): string {
    return this.#out;
  }

  get err(): string {
    return this.#err;
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  /** Waits until stdout contains a text; fails if the process ends without it. */
  async printed(text: string): Promise<void> {
    const found = Promise.withResolvers<void>();
    this.#onOutput = () => {
      if (this.#out.includes(text)) found.resolve();
    };
    this.#onOutput();
    void this.ended.then((code) => {
      found.reject(new Error(`ended with ${code} before ${JSON.stringify(text)}:\n${this.#out}${this.#err}`));
    });
    await found.promise;
  }

  #take(keep: () => void): void {
    keep();
    this.#onOutput();
  }
}
