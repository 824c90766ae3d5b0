import { ConnectionLossError, SessionExpiredError } from "../../../mod.ts";
import { describeFailure } from "../../lib/kit/error_text.ts";
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { ensembleDirFromEnv } from "../../lib/connect/which_server/default_directories.ts";
import { getSignalExitCode } from "../../lib/kit/process/interruption.ts";
import { isInForeground } from "../../lib/user_command/job_control.ts";
import { listStopSignals } from "../../lib/kit/process/stop_signals.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import { lastCloseMs } from "../session/batch.ts";
import { commandTable } from "../commands/command_table.ts";
import { redactLine } from "../call/redact_line.ts";
import type { LineRunner } from "../session/line_runner.ts";
import type { ShellOutput } from "../output/output.ts";
import { getStdoutScreen } from "../output/screen.ts";
import { Interpreter } from "../script/interpreter.ts";
import type { ShellOptions } from "../session/shell_options.ts";
import { ShellSession } from "../session/shell_session.ts";
import { ShellState } from "../session/shell_state.ts";
import { ZkCli } from "../zkcli/zkcli.ts";
import { complete, type Completion } from "./completion.ts";
import { HistoryFile, historyPath } from "./history_file.ts";
import { LineDisplay } from "./line_display.ts";
import { LineReader } from "./line_reader.ts";

/** How long Tab waits for a reply, in ms. */
const completionTimeoutMs = 2_000;

/** How long the first prompt waits for the connection, in ms, so that it can show CONNECTED. */
const firstPromptMs = 500;

/** @returns The first server, and `,…` in place of the others: a prompt must leave room to type. */
function abbreviateServers(connectionString: string): string {
  return connectionString.replace(/,[^/]*/, ",…");
}

/**
 * The interactive shell: prompt, line editing, history, completion. Events and notices appear above the line
 * being typed.
 */
export async function runInteractive(options: ShellOptions): Promise<number> {
  return await new Terminal(options).run();
}

/**
 * The interactive shell's terminal. The line is drawn through the runtime's streams, so all other output must
 * use them, too.
 */
class Terminal implements ShellOutput {
  isLost = false;
  readonly problem = null;
  readonly #session: ShellSession;
  readonly #shell: ShellState;
  readonly #runner: LineRunner;
  readonly #history = new HistoryFile(historyPath(process.env));
  readonly #display = new LineDisplay(process.stdout, !supportsCursorMovement());
  readonly #reader: LineReader;
  /** True if a failed line drops the rest of a paste. */
  readonly #stopsAtFailure: boolean;
  /** True while another program has the terminal. */
  #isLent = false;
  #ended = false;
  /** True if the last output has no final newline, as with `get --raw`. The prompt would overwrite it. */
  #endsInLine = false;
  readonly #end = Promise.withResolvers<void>();
  readonly #signalled = Promise.withResolvers<void>();
  /** The first signal that has asked this process to end. */
  #signal: NodeJS.Signals | undefined;

  constructor(options: ShellOptions) {
    const { json, isZkCli } = options;
    this.#stopsAtFailure = !isZkCli && !options.keepGoing;
    this.#session = new ShellSession(options, {
      interactive: true,
      onNotice: (text) => this.print(`${text}\n`),
      onState: () => this.#reader.draw(),
    });
    this.#shell = new ShellState(commandTable, this.#session, {
      source: "prompt",
      output: this,
      screen: getStdoutScreen(),
      showsProgress: isTerminal(2) && !this.#display.isDumb,
      json,
      isZkCli,
      pauseTerminal: () => this.#pause(),
    });
    this.#runner = isZkCli ? new ZkCli(this.#shell, false) : new Interpreter(this.#shell, options);
    this.#reader = new LineReader(this.#display, this.#history.load().reverse(), {
      formatPrompt: () => this.#formatPrompt(),
      print: (text) => this.print(text),
      complete: (line) => this.#complete(line),
      onLine: (line) => void this.#onLine(line),
      onInterrupt: () => this.#shell.interrupt(),
      onSuspend: () => this.#suspend(),
      onEnd: () => this.#onEnd(),
    });
  }

  print(text: string | Uint8Array): void {
    this.#reader.printAbove(() => process.stdout.write(text));
    if (text.length > 0) {
      this.#endsInLine = typeof text === "string" ? !/(?:\n|\x1b\[2J)$/.test(text) : text.at(-1) !== 10;
    }
  }

  warn(text: string): void {
    this.#reader.printAbove(() => process.stderr.write(text));
  }

  keepUp(): Promise<void> {
    return new Promise((done) => process.stdout.write("", () => done()));
  }

  async run(): Promise<number> {
    process.stdout.on("error", () => {
      this.isLost = true;
      this.#onEnd();
    });
    // A closed terminal must not end the process while a command finishes its writes.
    for (const stream of [process.stdin, process.stderr]) stream.on("error", () => {});
    for (const signal of listStopSignals()) process.on(signal, () => this.#onSignal(signal));
    process.on("SIGCONT", () => this.#takeTerminal());
    process.stdout.on("resize", () => this.#reader.redraw());
    process.stdin.setRawMode(true);
    process.stdin.on("data", this.#reader.receive).on("end", () => this.#onEnd());
    try {
      await this.#session.start(firstPromptMs);
    } catch (error) {
      const { message, exitCode } = describeFailure(error);
      this.#onEnd();
      await new Promise((done) => process.stderr.write(`${message}\n`, done));
      return exitCode;
    }
    // Greet users of `zoon ensemble -- zoon shell` with some commands to try.
    if (ensembleDirFromEnv !== undefined && this.#runner instanceof Interpreter) {
      this.print("Try: create -e /me, status, ensemble kill leader, stat /me. help lists more.\n");
    }
    this.#nextPrompt();
    await this.#end.promise;
    if (this.#runner.isInTransaction) this.print("There was no commit, so the transaction wrote nothing\n");
    const closed = this.#session.close().then(() => this.keepUp());
    await Promise.race([closed, this.#signalled.promise.then(() => awaitWithTimeout(closed, lastCloseMs))]);
    return this.#signal === undefined ? 0 : getSignalExitCode(this.#signal);
  }

  async #onLine(line: string): Promise<void> {
    if (redactLine(commandTable, line, "passwords") === line) this.#history.append(line);
    const { exitCode, hasOpenQuote } = await this.#runner.runLine({
      number: this.#shell.history.length,
      text: line,
    });
    if (this.#endsInLine) this.print("\n");
    if (exitCode !== 0 && (this.#stopsAtFailure || hasOpenQuote) && await this.#reader.dropHeldKeys()) {
      this.warn("This line failed, so the input after it was dropped\n");
    }
    if (this.#shell.quitting) this.#onEnd();
    else this.#nextPrompt();
  }

  #nextPrompt(): void {
    if (!this.#ended) this.#reader.read();
  }

  /** Handles Ctrl-Z. Like a terminal, it stops the whole job, including a script that started this shell. */
  #suspend(): void {
    if (process.platform === "win32") return;
    this.#display.leave();
    process.stdin.setRawMode(false);
    process.kill(isInForeground() ? 0 : process.pid, "SIGTSTP");
    // Without job control the signal is ignored, and no SIGCONT follows.
    this.#takeTerminal();
  }

  /** The user's shell has reset the terminal while this process was stopped. */
  #takeTerminal(): void {
    if (this.#isLent || this.#ended) return;
    // Turn raw mode off and on again: the runtime ignores the call if it believes the mode is already set.
    process.stdin.setRawMode(false);
    process.stdin.setRawMode(true);
    this.#reader.redraw();
  }

  #onSignal(signal: NodeJS.Signals): void {
    this.#signal ??= signal;
    this.#signalled.resolve();
    this.#shell.interrupt();
    this.#onEnd();
  }

  /** Ends the shell after Ctrl-D, `quit`, a closed terminal, or a signal. */
  #onEnd(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#reader.stop();
    process.stdin.pause();
    process.stdin.setRawMode(false);
    // The end of the input does not count as a second interruption.
    if (!this.#shell.signal.aborted) this.#shell.interrupt();
    void this.#shell.idle.then(this.#end.resolve);
  }

  #pause(): () => void {
    this.#isLent = true;
    process.stdin.pause();
    process.stdin.setRawMode(false);
    return () => {
      this.#isLent = false;
      if (this.#ended) return;
      process.stdin.setRawMode(true);
      process.stdin.resume();
    };
  }

  /**
   * @returns Apache's prompt, with the current znode unless that is the root, and a star while a transaction
   *   is open.
   */
  #formatPrompt(): string {
    const { servers, stateName } = this.#session;
    const { currentZnode, history } = this.#shell;
    const where = currentZnode === null || currentZnode === "/" ? "" : ` ${showText(currentZnode)}`;
    const star = this.#runner.isInTransaction ? "*" : "";
    return `[zk: ${abbreviateServers(servers)}(${stateName})${where} ${history.length}]${star} `;
  }

  /** @returns Null if the server is slow or not connected. */
  async #complete(line: string): Promise<Completion | null> {
    let isAnswered = true;
    const listChildren = async (path: string) => {
      const children = await this.#listChildren(path);
      isAnswered &&= children !== undefined;
      return children ?? [];
    };
    const completion = await complete(line, commandTable, listChildren, this.#shell.currentZnode)
      .catch(() => ({ hits: [], start: "", replaced: "" }));
    return isAnswered ? completion : null;
  }

  /** @returns Undefined if no server answered. A refusal is an answer. */
  async #listChildren(path: string): Promise<readonly string[] | undefined> {
    const listing = this.#session.ready?.getChildren(path).then(
      ({ children }) => children,
      (error) =>
        error instanceof ConnectionLossError || error instanceof SessionExpiredError ? undefined : [],
    );
    return listing && await awaitWithTimeout(listing, completionTimeoutMs);
  }
}
