import { fstatSync, statSync } from "node:fs";
import {
  type AddWatchMode,
  BadVersionError,
  NoAuthError,
  type WatchEvent,
  type WatchListener,
  type ZooKeeper,
} from "../../../mod.ts";
import { isStdinName, readWholeInput } from "../../../src/io/disk/read_input.ts";
import { explainRefusal } from "../../lib/connect/explain_refusal.ts";
import { checkDataSize, needsRaisedMaxBuffer } from "../../lib/connect/large_requests.ts";
import type { Failure } from "../../lib/kit/error_text.ts";
import { ExitCode, failure, interrupted, wrongUsage } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import { pause } from "../../lib/kit/pause.ts";
import { interruptedTooLate, Interruption } from "../../lib/kit/process/interruption.ts";
import { Progress } from "../../lib/kit/text/progress.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { truncateToWidth } from "../../lib/kit/text/table.ts";
import type { Call } from "../call/command_syntax.ts";
import { withFileData } from "../call/parse_call.ts";
import type { ShellOutput } from "../output/output.ts";
import type { Screen } from "../output/screen.ts";
import {
  formatTimedWatchEvent,
  formatWatchEndNotice,
  formatWatchEvent,
  watchEventToJson,
} from "../output/watch_text.ts";
import { notAPattern } from "../words/word_mistakes.ts";
import { LineHistory } from "./line_history.ts";
import { ParentAcls } from "./parent_acls.ts";
import { withRepeatedReads } from "./repeat_reads.ts";
import { sendSteps, type Step } from "./send_steps.ts";
import type { Answer, RunnerSession, Shell, ShellCommand } from "./shell_command.ts";

/** A long result is written in pieces of this number of characters. */
const chunkChars = 64 * 1024;

/** After a second interruption, how long a command has to report its unfinished work, in ms. */
const lastWordsMs = 1_500;

/** The environment in which a shell runs. */
export interface ShellHost {
  /** Where the shell reads its commands: the command line, a file, standard input, or the prompt. */
  readonly source: "words" | "file" | "stdin" | "prompt";
  /**
   * True if the shell is to behave as Apache's, which prints no notes of its own, and the same for a terminal
   * as for a pipe.
   */
  readonly isZkCli?: boolean;
  readonly output: ShellOutput;
  readonly screen: Screen | null;
  /** True if stderr is a terminal. */
  readonly showsProgress: boolean;
  /** True if all results are printed as JSON. */
  readonly json: boolean;
  /** Stops reading from the terminal; the returned function resumes it. */
  readonly pauseTerminal?: () => () => void;
}

/** @returns The size of the path and the data of a write; 0 for any other call. */
export function countWrittenBytes({ writes }: ShellCommand, call: Call): number {
  return writes === true ? Buffer.byteLength(call.text(0)) + (call.data?.length ?? 0) : 0;
}

/**
 * What lasts from one command to the next. It runs calls that have been parsed, whatever the syntax of their
 * lines.
 */
export class ShellState implements Shell {
  readonly commands: readonly ShellCommand[];
  readonly session: RunnerSession;
  readonly host: ShellHost;
  readonly history = new LineHistory();
  currentZnode: string | null;
  previousZnode: string | null = null;
  printWatches = true;
  addWatchMode: AddWatchMode = "persistentRecursive";
  isPipeline = false;
  readonly parentAcls = new ParentAcls();
  /** True if `quit` was run. */
  quitting = false;
  /** True if a watch was set: its events may then come between any two results. */
  hasWatched = false;
  /** Set when a server fault is injected, and cleared once the connection has been tested. */
  mayBeDisconnected = false;
  interruption = new Interruption((line) => this.warn(line));
  /** Resolves when the running command has ended or been abandoned. */
  idle: Promise<void> = Promise.resolve();
  /** The session's client, and the wrapper around it that commands use to retry reads. */
  #client: { readonly plain: ZooKeeper; readonly used: ZooKeeper } | null = null;
  #writesSent = 0;
  #hasTakenStdin = false;
  #progress: Progress | null = null;
  /** An ephemeral znode that the script has created, and the client whose session owns it. */
  #ephemeral: { readonly path: string; readonly owner: ZooKeeper } | null = null;

  constructor(commands: readonly ShellCommand[], session: RunnerSession, host: ShellHost) {
    this.commands = commands;
    this.session = session;
    this.host = host;
    this.currentZnode = this.isPrompt && !this.isZkCli ? "/" : null;
  }

  get client(): ZooKeeper {
    return this.#client!.used;
  }

  get signal(): AbortSignal {
    return this.interruption.signal;
  }

  get screen(): Screen | null {
    return this.isZkCli ? null : this.host.screen;
  }

  get isZkCli(): boolean {
    return this.host.isZkCli === true;
  }

  get isPrompt(): boolean {
    return this.host.source === "prompt";
  }

  /** True if a command has had a connection. */
  get hasConnected(): boolean {
    return this.#client !== null;
  }

  get isScript(): boolean {
    return this.host.source === "file" || this.host.source === "stdin";
  }

  /**
   * With `--keep-going`, the lines after a failed `cd` or `connect` must not act at the old znode or servers.
   */
  onFailure({ name }: ShellCommand, { exitCode, json }: Failure): void {
    // Apache's servers close the connection after their reply to an unknown request.
    if (json.code === "UNIMPLEMENTED") this.onFault();
    if (this.isScript && name === "cd") this.currentZnode = null;
    if (this.isScript && name === "connect" && exitCode === ExitCode.usage) void this.session.close();
  }

  /** Interrupts the running command. Wait for {@link idle} before the process ends. */
  interrupt(): void {
    this.interruption.request();
  }

  /** Runs a command, and waits for it until it is interrupted. @throws {CliError} @throws {ZkError} */
  run(command: ShellCommand, call: Call): Promise<Answer | null> {
    return this.perform(async () => {
      const loaded = await this.withInput(command, call);
      const isLocal = this.#client?.plain.state === "disconnected" && command.worksDisconnected?.(call);
      if (command.needsSession && !isLocal) await this.connect();
      this.parentAcls.expire();
      return await this.send(command, loaded);
    });
  }

  /** Commits a transaction. @returns The answer of each step. @throws The errors of {@link sendSteps}. */
  commit(steps: readonly Step[]): Promise<Answer[]> {
    return this.perform(async () => {
      await this.connect();
      return await sendSteps(steps, this);
    });
  }

  /** True if a call has to read the ACL of a parent before it can be sent. The session must be ready. */
  lacksParentAcl({ creates }: ShellCommand, call: Call): boolean {
    const creation = creates?.(call) ?? null;
    if (creation === null) return false;
    this.#useClient(this.session.ready);
    return !this.parentAcls.knows(this.client, creation);
  }

  /** Starts a command at once, on the current connection. @throws {CliError} @throws {ZkError} */
  async send(command: ShellCommand, call: Call): Promise<Answer | null> {
    this.#useClient(this.session.ready);
    if (command.writes === true) this.#writesSent++;
    if (command.creates === undefined) {
      if (command.sendsAtOnce?.(call, true) !== true) this.parentAcls.forget();
      else if (command.writes === true) this.parentAcls.forget(call.text(0));
    }
    const writesSent = this.#writesSent;
    try {
      const bytes = countWrittenBytes(command, call);
      if (needsRaisedMaxBuffer(bytes)) {
        await checkDataSize(this.session.ready ?? this.client, truncateToWidth(call.text(0), 1_000), bytes);
      }
      return await command.run!(call, this);
    } catch (error) {
      // The error's advice names the current version, which a pipelined line may have changed.
      const isOutdated = error instanceof BadVersionError && writesSent !== this.#writesSent;
      throw await explainRefusal(error, isOutdated ? null : this.session.ready, "parents" in command.flags);
    }
  }

  /** Waits for `work`, or for a Ctrl-C that is not deferred. `work` may continue in the background. */
  async perform<T>(work: () => Promise<T>): Promise<T> {
    if (this.signal.aborted) this.interruption = new Interruption((line) => this.warn(line));
    if (this.isPrompt) this.parentAcls.onInput(performance.now());
    const { interruption, interruption: { signal, abandon } } = this;
    const aborted = Promise.withResolvers<never>();
    const idle = Promise.withResolvers<void>();
    this.idle = idle.promise;
    const stopWaiting = () => aborted.reject(interrupted());
    const onAbort = () => interruption.isDelayed || stopWaiting();
    const onAbandon = () => setTimeout(stopWaiting, lastWordsMs).unref();
    signal.addEventListener("abort", onAbort);
    abandon.addEventListener("abort", onAbandon);
    try {
      const result = await Promise.race([work(), aborted.promise]);
      if (signal.aborted && interruption.isDelayed) this.warn(interruptedTooLate);
      return result;
    } finally {
      signal.removeEventListener("abort", onAbort);
      abandon.removeEventListener("abort", onAbandon);
      interruption.isDelayed = false;
      this.#progress?.end();
      // After an interruption, let the command's result or error be printed before the shell becomes idle.
      if (signal.aborted) setImmediate(idle.resolve);
      else idle.resolve();
    }
  }

  async connect(): Promise<void> {
    const { signal } = this;
    this.#useClient(await this.session.client());
    if (this.mayBeDisconnected) {
      // Test the connection with a read, which is retried after a reconnect. A write would be lost.
      await this.client.sync("/").catch(() => {});
      this.mayBeDisconnected = signal.aborted;
      this.#useClient(await this.session.client());
    }
    // A command interrupted while waiting for a server must not run once a server appears.
    if (signal.aborted) throw interrupted();
    this.checkEphemerals();
  }

  /** @returns The call with the data of its `--file`, if it has one. @throws {CliError} */
  async withInput({ name, operands }: ShellCommand, call: Call): Promise<Call> {
    const { file } = call.flags;
    if (typeof file !== "string" || !operands.some(({ kind }) => kind === "data")) return call;
    return await this.withFile(call, file, name);
  }

  protected async withFile(call: Call, file: string, commandName: string): Promise<Call> {
    const bytes = await this.readInput(file);
    const loaded = withFileData(call, bytes);
    // `echo "$UNSET"` writes a line feed.
    const isLineEnd = !this.isZkCli && bytes.length <= 2 && /^\r?\n$/.test(Buffer.from(bytes).toString());
    // A command that fails leaves its pipe empty. An empty file is meant, and so is /dev/null by its name.
    if ((loaded.data!.length > 0 && !isLineEnd) || file === "/dev/null") return loaded;
    if ((isStdinName(file) ? fstatSync(0) : statSync(file)).isFile()) return loaded;
    const [source, path] = [file === "-" ? "Standard input" : file, call.text(0)];
    const advice = "check the command that supplies the data";
    const [state, used] = loaded.data!.length > 0
      ? ["had only a line feed", "that"]
      : ["was empty", "empty data"];
    if (commandName === "set" && !this.isZkCli && await this.#mayHaveData(path)) {
      throw failure(
        `${source} ${state}, so ${path} keeps its data: ${advice}. To empty the znode, write "" as the data`,
        { path },
      );
    }
    this.warn(`${source} ${state}, so ${used} is used for ${path}. If that is not intended, ${advice}`);
    return loaded;
  }

  async #mayHaveData(path: string): Promise<boolean> {
    await this.connect();
    try {
      await this.client.sync(path);
      return Boolean((await this.client.exists(path))?.dataLength);
    } catch (error) {
      if (error instanceof NoAuthError) return true;
      throw error;
    }
  }

  watcher(path: string): WatchListener {
    this.hasWatched = true;
    if (this.host.source === "words" && !this.isZkCli) this.warn(formatWatchEndNotice(path));
    return this.#onEvent;
  }

  onMissing(path: string): void {
    // A line gets this warning from its quotes. The words of a single command have lost theirs.
    if (this.host.source === "words" && path.includes("*")) {
      this.warn(`${notAPattern}; ${showText(path)} does not exist`);
    }
  }

  onEphemeral(path: string): void {
    if (this.isPrompt || this.isZkCli) return;
    if (this.host.source === "words") {
      this.warn(`${path} is ephemeral: it is deleted now, because the session ends with this command`);
    } else {
      this.#ephemeral = { path, owner: this.client };
    }
  }

  checkEphemerals(): void {
    if (this.#ephemeral?.owner.state !== "expired") return;
    const { path } = this.#ephemeral;
    this.#ephemeral = null;
    throw failure(
      `The session has expired, so this script has lost its ephemeral znodes, such as ${path}`,
      {
        code: "SESSIONEXPIRED",
        path,
        sentence: `KeeperErrorCode = Session expired for ${path}`,
      },
    );
  }

  onFault(): void {
    this.mayBeDisconnected = true;
  }

  quit(): void {
    this.quitting = true;
  }

  printLine(text: string): void {
    this.host.output.print(`${text}\n`);
  }

  /** Prints the text of an answer, if it has one. */
  printText({ text, isExact }: Answer): void {
    if (text === null) return;
    if (isExact === true) this.host.output.print(text);
    else if (typeof text === "string") this.printLine(text);
    // Use a single write, so that lines do not interleave when several shells share a pipe.
    else this.host.output.print(Buffer.concat([text, Buffer.from("\n")]));
  }

  async printAll(pieces: Iterable<string | Uint8Array> | AsyncIterable<string | Uint8Array>): Promise<void> {
    const { output } = this.host;
    const { signal } = this;
    let length = 0;
    for await (const piece of pieces) {
      if (output.isLost || signal.aborted) return;
      this.#progress?.clear();
      output.print(piece);
      length += piece.length;
      if (length < chunkChars) continue;
      length = 0;
      await output.keepUp();
      await pause();
    }
  }

  async readInput(file: string, bytesMax?: number): Promise<Uint8Array> {
    if (isStdinName(file)) this.takeStdin();
    try {
      return await readWholeInput(file, bytesMax);
    } catch (error) {
      throw wrongUsage(`Cannot read ${file === "-" ? "stdin" : file}: ${describeFileError(error)}`);
    }
  }

  /** @throws {CliError} If standard input holds the commands, or has already been read. */
  protected takeStdin(): void {
    if (this.host.source === "stdin" || this.isPrompt) {
      throw wrongUsage(
        "Standard input holds the commands, so data cannot be read from it; run the script with -f",
      );
    }
    if (this.#hasTakenStdin) {
      throw wrongUsage("An earlier line has read all of standard input; put the data in a file");
    }
    this.#hasTakenStdin = true;
  }

  async lendTerminal<T>(work: () => Promise<T>): Promise<T> {
    const resume = this.host.pauseTerminal?.();
    try {
      return await work();
    } finally {
      resume?.();
    }
  }

  warn(line: string): void {
    this.#progress?.clear();
    this.host.output.warn(`${line}\n`);
  }

  progress(): Progress {
    const { output, showsProgress } = this.host;
    this.#progress?.end();
    return this.#progress = new Progress(
      showsProgress ? (text) => output.warn(text) : null,
      () => performance.now(),
    );
  }

  #useClient(plain: ZooKeeper | null): void {
    if (plain === null || plain === this.#client?.plain) return;
    this.parentAcls.forget();
    // Apache's shell never retries a request.
    const used = this.isZkCli ? plain : withRepeatedReads(plain, () => this.#writesSent);
    this.#client = { plain, used };
  }

  readonly #onEvent = (event: WatchEvent): void => {
    // The prompt and notices report changes of the connection.
    if (!this.printWatches || event.type === "None") return;
    const { screen, host: { json, output } } = this;
    if (json) this.printLine(JSON.stringify(watchEventToJson(event)));
    else if (screen === null) output.print(formatWatchEvent(event));
    else output.print(formatTimedWatchEvent(event, new Date(), screen.paint));
  };
}
