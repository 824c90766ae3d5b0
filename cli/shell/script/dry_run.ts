/**
 * The shell on which a script is checked. The same interpreter walks the script twice: first on this shell,
 * which has no server and writes nothing, then on the real one. So both agree on variables, transactions, the
 * current znode and the history. A result that only a server can tell is a placeholder here.
 */
import { accessSync, constants, statSync } from "node:fs";
import { dirname, resolve, sep } from "node:path";
import { isStdinName, readWholeInput } from "../../../src/io/disk/read_input.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import type { Call } from "../call/command_syntax.ts";
import { isStreamName } from "../call/operands.ts";
import { withFileData } from "../call/parse_call.ts";
import type { Step } from "../session/send_steps.ts";
import type { Answer, DryRun, RunnerSession, ShellCommand } from "../session/shell_command.ts";
import { type ShellHost, ShellState } from "../session/shell_state.ts";

const noOutput = { isLost: false, problem: null, print() {}, warn() {}, keepUp() {} };

export class DryRunShell extends ShellState implements DryRun {
  /** The warnings for the current line. The caller clears the list after each line. */
  readonly warnings: string[] = [];
  /** Local files that earlier lines of the script would write. */
  readonly #written = new Set<string>();
  #hasWaited = false;
  #pending: readonly string[] = [];
  #placeholders = 0;

  constructor(commands: readonly ShellCommand[], source: ShellHost["source"]) {
    super(commands, new NoSession(), {
      source,
      output: noOutput,
      screen: null,
      showsProgress: false,
      json: false,
    });
  }

  override async run(command: ShellCommand, call: Call): Promise<Answer | null> {
    await this.withInput(command, call);
    if (command.needsSession && this.session.closed) {
      throw failure("Not connected: an earlier line closes the session; use connect to open another");
    }
    if (command.dryRun === "runs") return await command.run!(call, this);
    return this.#makePlaceholderAnswer(command, call);
  }

  /** Assumes that a failed `cd` went to the root, so that later relative paths are not reported too. */
  override onFailure({ name }: ShellCommand): void {
    if (name === "cd") this.currentZnode ??= "/";
  }

  override commit(steps: readonly Step[]): Promise<Answer[]> {
    return Promise.resolve(steps.map(({ command, call }) => this.#makePlaceholderAnswer(command, call)));
  }

  /** Unlike `run`, this method is also called for the steps of a transaction. */
  override async withInput(command: ShellCommand, call: Call): Promise<Call> {
    this.#pending = call.pending;
    if (command.dryRun !== "runs") await command.dryRun?.(call, this);
    return await super.withInput(command, call);
  }

  protected override async withFile(call: Call, file: string): Promise<Call> {
    const bytes = await this.peekInput(file);
    // Only validate the data. Do not attach it to the call, since a transaction keeps its calls in memory.
    if (bytes !== null) withFileData(call, bytes);
    return call;
  }

  async peekInput(file: string, bytesMax?: number): Promise<Uint8Array | null> {
    if (isStdinName(file)) this.takeStdin();
    if (file === "-" || !this.#isFileNameKnown(file) || this.#isWritten(file)) return null;
    try {
      // A pipe can be read only once, and so can /dev/stdin.
      const stats = statSync(file);
      if (isStreamName(file) || !(stats.isFile() || stats.isDirectory())) return null;
      const bytes = await readWholeInput(file, bytesMax);
      return this.#hasWaited ? null : bytes;
    } catch (error) {
      this.#onFileProblem(`Cannot read ${file}: ${describeFileError(error)}`);
      return null;
    }
  }

  isSettled(file: string): boolean {
    return this.#isFileNameKnown(file) && !this.#isWritten(file) && !this.#hasWaited;
  }

  willWrite(file: string): void {
    // The name is unknown, so the line could write any file.
    if (!this.#isFileNameKnown(file)) return this.willWait();
    this.#written.add(resolve(file));
    // A directory is created with its parents.
    if (file.endsWith("/")) return;
    try {
      accessSync(dirname(file), constants.X_OK);
    } catch (error) {
      this.#onFileProblem(`Cannot write ${file}: ${describeFileError(error)}`);
    }
  }

  willWait(): void {
    this.#hasWaited = true;
  }

  /** True if an earlier line writes this path, a directory above it, or a file below it. */
  #isWritten(file: string): boolean {
    const path = resolve(file) + sep;
    return this.#written.values().some((each) => path.startsWith(each + sep) || each.startsWith(path));
  }

  /** @returns False if the file name contains a placeholder, or the line comes after a `quit`. */
  #isFileNameKnown(file: string): boolean {
    return !this.quitting && !this.#pending.some((word) => word.endsWith(file));
  }

  #onFileProblem(problem: string): void {
    if (!this.#hasWaited) throw wrongUsage(problem);
    this.warnings.push(`${problem}. The script fails here unless that changes while it runs`);
  }

  /** Each result gets a unique placeholder, so that no two compare as equal. */
  #makePlaceholderAnswer({ keeps }: ShellCommand, call: Call): Answer {
    const unknown = `<value ${++this.#placeholders}>`;
    const data = keeps === "path"
      ? `${call.text(0)}${call.flags.sequential === true ? unknown : ""}`
      : unknown;
    const hasStat = keeps === "path" || keeps === "data";
    return { text: null, value: { data, stat: hasStat ? null : undefined, isPending: true } };
  }
}

/** A stand-in session that only tracks whether the script has closed it. */
class NoSession implements RunnerSession {
  readonly servers = "";
  readonly ready = null;
  closed = false;

  client(): Promise<never> {
    return Promise.reject(new Error("A script is checked without a server"));
  }

  connect(): Promise<void> {
    this.closed = false;
    return Promise.resolve();
  }

  close(): Promise<void> {
    this.closed = true;
    return Promise.resolve();
  }

  addAuth(): Promise<void> {
    return this.client();
  }
}
