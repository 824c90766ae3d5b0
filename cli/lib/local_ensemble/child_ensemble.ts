/**
 * An ensemble that lives as long as one job: `zoon ensemble -- COMMAND` or `zoon bench --servers`.
 *
 * It is an ordinary `zoon ensemble` in a child process, which stops when its standard input closes. So it
 * stops its servers and removes their files even if this process gets SIGKILL.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { readLogTail } from "../../../src/local_ensemble/log_tail.ts";
import { CliError, ExitCode, failure } from "../kit/errors.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { writeErr } from "../kit/output.ts";
import { getOwnCommand } from "../kit/self.ts";
import { awaitWithTimeout } from "../kit/await_with_timeout.ts";
import { isInMemory } from "../kit/files/emptied_directory.ts";
import { serverPaths } from "./ensemble_directory.ts";
import { isLeading, isServing } from "../../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "./control_protocol.ts";

const startMaxMs = 60_000;
const logTail = { bytes: 16 * 1024, lines: 20 };

export interface ChildEnsembleOptions {
  /** Arguments of `zoon ensemble`, apart from directory and ports. */
  readonly words: readonly string[];
  /** The first client port. Default: free ports are chosen. */
  readonly basePort?: number;
  readonly dataDir: string;
  /** True to remove the directory at the end. */
  readonly isTemporary: boolean;
  /** Receives each line of `zoon ensemble --json`. */
  onEvent?(line: string): void;
}

/** The events of `zoon ensemble --json` that matter here. */
type Event =
  | { event: "ensemble"; connectionString: string; nodes: { id: number }[] }
  | { event: "node"; node: number } & Pick<LocalServerView, "state" | "reason" | "cause">
  | { event: "notice"; message: string };

export class ChildEnsemble implements AsyncDisposable {
  readonly dataDir: string;
  /** The connection string. It is set by the time {@link ready} resolves. */
  hosts = "";
  /** The id of each server that has become the leader, in order. */
  readonly leaders: number[] = [];
  readonly #isTemporary: boolean;
  readonly #launcher: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  /** Resolves with true once all servers serve, or with the reason why they will not. */
  readonly #started = Promise.withResolvers<true | CliError>();
  readonly #notServing = new Set<number>();

  constructor({ words, basePort = 0, dataDir, isTemporary, onEvent }: ChildEnsembleOptions) {
    this.dataDir = resolve(dataDir);
    this.#isTemporary = isTemporary;
    const [executable, ...args] = [
      ...getOwnCommand(),
      "ensemble",
      ...words,
      `--data-dir=${dataDir}`,
      `--base-port=${basePort}`,
      "--json",
      "--exit-with-stdin",
      ...isTemporary ? ["--temporary"] : [],
    ];
    // Detach the launcher, so that Ctrl-C does not stop the servers while the command still needs them.
    const launcher = this.#launcher = spawn(executable, args, { detached: true, windowsHide: true });
    createInterface({ input: launcher.stdout }).on("line", (line) => {
      onEvent?.(line);
      this.#onEvent(JSON.parse(line));
    });
    let problem = "";
    launcher.stderr.setEncoding("utf8").on("data", (text) => problem += text);
    launcher.on("error", ({ message }) => problem += `cannot start the ensemble: ${message}`);
    launcher.stdin.on("error", () => {});
    this.#ended = new Promise((done) => launcher.once("close", done)).then((code) => {
      const message = problem.replace(/^zoon: /, "").trim() || "the ensemble exited during startup";
      this.#started.resolve(new CliError(code === ExitCode.usage ? code : ExitCode.failed, message));
    });
  }

  /** Environment variables that point commands at this ensemble. */
  get env(): Record<string, string> {
    return { ZOON_SERVER: this.hosts, ZOON_ENSEMBLE_DIR: this.dataDir };
  }

  /**
   * Waits until all servers serve, or until the signal aborts.
   *
   * @throws {CliError} If the ensemble cannot start.
   */
  async ready(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const aborted = new Promise<true>((done) => signal.addEventListener("abort", () => done(true)));
    const result = await awaitWithTimeout(Promise.race([this.#started.promise, aborted]), startMaxMs);
    if (result === true) return;
    if (result !== undefined) throw result;
    for (const id of this.#notServing) this.#showLog(id, "is not serving clients");
    throw failure(`the ensemble did not start within ${startMaxMs / 1000} s`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#launcher.stdin.end();
    await this.#ended;
    // A launcher that exited by itself leaves its files behind, so that its logs can be shown.
    if (this.#isTemporary) rmSync(this.dataDir, { recursive: true, force: true, maxRetries: 3 });
  }

  #onEvent(event: Event): void {
    if (event.event === "notice") writeErr(`zoon: ${event.message}\n`);
    else if (event.event === "ensemble") {
      this.hosts = event.connectionString;
      for (const { id } of event.nodes) this.#notServing.add(id);
    } else if (event.event === "node") {
      const { node: server, state, reason, cause } = event;
      if (isLeading(state)) this.leaders.push(server);
      if (isServing(state)) this.#notServing.delete(server);
      else this.#notServing.add(server);
      if (this.#notServing.size === 0) this.#started.resolve(true);
      if (cause !== "failed") return;
      this.#showLog(server, reason!);
      this.#started.resolve(failure(`the ensemble did not start, because server ${server} failed`));
    }
  }

  #showLog(id: number, problem: string): void {
    const text = readLogTail(serverPaths(this.dataDir, id).log, logTail.bytes);
    const lines = text.split("\n").filter(Boolean).slice(-logTail.lines);
    writeErr(`zoon: server ${id} ${problem}\n${lines.map((line) => `  log ${id}: ${line}\n`).join("")}`);
  }
}

/**
 * Makes a directory for a temporary ensemble.
 *
 * @param parent Default: `TMPDIR`, else the first usual place that is on a disk. Many systems keep /tmp in
 *   memory, where an fsync costs nothing.
 * @throws {CliError}
 */
export function makeTemporaryDirectory(parent = process.env.TMPDIR): string {
  const places = (parent ? [parent] : [tmpdir(), "/var/tmp", "."])
    .sort((one, other) => Number(isInMemory(one)) - Number(isInMemory(other)));
  const problems = [];
  for (const place of places) {
    try {
      return mkdtempSync(resolve(place, "zoon-ensemble-"));
    } catch (error) {
      problems.push(`${place} (${describeFileError(error)})`);
    }
  }
  throw failure(
    `cannot create a directory in ${problems.join(", ")}: choose another location with --data-dir`,
  );
}
