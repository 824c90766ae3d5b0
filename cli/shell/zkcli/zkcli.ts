/**
 * The shell under the name `zkCli.sh`. Scripts that were written for Apache's shell rely on how it splits a
 * line, on which stream each message appears, and on its exit code, which is that of the last line. So this
 * follows Apache's 3.9 without JLine, oddities included. Commands and flags that Apache's shell refuses and
 * ours has still work, except those of the script language.
 */
import type { ClientState } from "../../../mod.ts";
import { describeFailure } from "../../lib/kit/error_text.ts";
import { CliError, failure, isWrongUsage, wrongUsage } from "../../lib/kit/errors.ts";
import { printedWarnings } from "../../lib/kit/output.ts";
import { ApplyError } from "../../lib/subtrees/plans/apply_plan.ts";
import { type Call, findFlag } from "../call/command_syntax.ts";
import { findCommand } from "../call/find_command.ts";
import { formatStat } from "../output/stat_text.ts";
import { formatWatchEvent } from "../output/watch_text.ts";
import type { Line, LineRunner, Outcome } from "../session/line_runner.ts";
import type { Answer, ShellCommand } from "../session/shell_command.ts";
import type { ShellState } from "../session/shell_state.ts";
import { parseApacheCall, parseAsZoonCall, parseJavaInt, Uncaught } from "./apache_call.ts";
import { type ApacheCommand, apacheCommands, formatApacheUsage } from "./apache_commands.ts";
import { splitAsApache } from "./apache_syntax.ts";

const notFound = 127;

/** Commands that run even if the session is closed. */
const withoutSession = ["connect", "history", "printwatches", "quit", "redo"];

/** Our commands that zkCli mode treats as unknown, in addition to the scripting commands. */
const notForZkCli = ["cd", "pwd", "clear", "help", "status", "sessions", "ensemble"];

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export class ZkCli implements LineRunner {
  readonly shell: ShellState;
  readonly isInTransaction = false;
  /** The exit code of the last line. */
  exitCode = 0;
  readonly #waitsForConnection: boolean;

  constructor(shell: ShellState, waitsForConnection: boolean) {
    this.shell = shell;
    this.#waitsForConnection = waitsForConnection;
  }

  /** Prints a change of the connection as a watch event. */
  onState(state: ClientState): void {
    if (this.shell.printWatches) {
      this.shell.host.output.print(formatWatchEvent({ type: "None", path: "null", state, zxid: -1 }));
    }
  }

  /** Waits for the first connection. Failing to connect is an error only with `-waitforconnection`. */
  async start(): Promise<void> {
    await this.#runAndReportErrors(null, () => this.#awaitConnection(this.shell.session.client()));
  }

  async runLine(line: Line): Promise<Outcome> {
    const words = splitAsApache(line.text);
    if (words.length > 0) {
      this.shell.history.push(line.text);
      await this.runWords(words);
    }
    return { exitCode: this.exitCode, line };
  }

  async runWords([name, ...words]: readonly string[]): Promise<void> {
    const { shell } = this;
    const apache = apacheCommands.get(name);
    const command = findCommand(shell.commands, name);
    if (command === null || (apache === undefined && !isExtension(command, name))) {
      shell.warn(`${formatApacheUsage()}\nCommand not found: Command not found ${name}`);
      this.exitCode = notFound;
    } else if (command.name === "quit") {
      await this.#close();
      shell.quit();
    } else {
      await this.#runAndReportErrors(apache ?? null, async () => {
        const isClosed = shell.session.closed && name !== "connect";
        if (!isClosed || withoutSession.includes(name)) await this.#run(command, apache, words);
        if (isClosed) shell.printLine("Not connected");
        // Apache's shell exits with 0 here, too, although it has done nothing.
        const refusal = isClosed || name === "connect" ? this.#describeLoginFailure() : null;
        if (refusal !== null) throw failure(refusal);
      });
    }
    await shell.host.output.keepUp();
  }

  async #run(command: ShellCommand, apache: ApacheCommand | undefined, words: string[]): Promise<void> {
    const { shell } = this;
    if (command.name === "redo") return await this.#redo(words[0]);
    if (command.name === "close") return await this.#close();
    if (command.name === "connect") {
      await this.#close();
      return await this.#awaitConnection(shell.session.connect(words[0] ?? null));
    }
    // The entry points of some pods end the line with `quit`, and Apache's shell ignores that word.
    const endsInQuit = words.at(-1) === "quit" && findFlag(command, words.at(-2) ?? "")?.value === undefined;
    if (command.name === "reconfig" && endsInQuit) words.pop();
    // An alias has the syntax of its command: `rmr` takes one path, as in Apache's 3.4 and 3.5.
    const syntax = apacheCommands.get(command.name);
    const call = syntax === undefined || command.name === "reconfig"
      ? parseAsZoonCall(command, words)
      : parseApacheCall(command, syntax, words, shell);
    for (const warning of command.findWarnings?.(call) ?? []) {
      printedWarnings.add(warning);
      shell.warn(warning);
    }
    const run = apache?.runOf?.(call) ?? command.run;
    try {
      this.#print(command, call, await shell.run({ ...command, run }, call));
    } catch (error) {
      throw toApacheError(command.name, call, error);
    }
  }

  #print({ name }: ShellCommand, { flags }: Call, answer: Answer | null): void {
    const { shell } = this;
    if (answer === null) return;
    const { text, value, incomplete } = answer;
    // On a terminal, control characters are escaped.
    const isPlainGet = name === "get" && !flags.hex && !flags.base64 && !flags.raw &&
      shell.host.screen === null;
    if (name === "create" && text !== null) shell.warn(String(text));
    else if (isPlainGet && value?.data instanceof Uint8Array) {
      shell.printLine(
        decoder.decode(value.data) + (flags.stat === true ? `\n${formatStat(value.stat!)}` : ""),
      );
    } else shell.printText(answer);
    if (incomplete !== undefined) throw failure(incomplete);
  }

  async #redo(index: string | undefined): Promise<void> {
    if (index === undefined) return;
    const { history } = this.shell;
    const text = history.getEarlier(parseJavaInt(index));
    const words = splitAsApache(text);
    if (words[0] === "redo") throw wrongUsage("No redoing redos");
    history.replaceNewest(text);
    await this.runWords(words);
  }

  async #close(): Promise<void> {
    const { session } = this.shell;
    if (session.closed) return;
    await session.close();
    this.onState("closed");
  }

  async #awaitConnection(connecting: Promise<unknown>): Promise<void> {
    try {
      await connecting;
    } catch (error) {
      if (isWrongUsage(error)) {
        throw new Uncaught(`java.lang.IllegalArgumentException: ${error.message}`);
      }
      if (!this.#waitsForConnection) return;
      await this.#close();
      const exception =
        "java.io.IOException: org.apache.zookeeper.KeeperException$ConnectionLossException: " +
        "KeeperErrorCode = ConnectionLoss";
      const refusal = this.#describeLoginFailure();
      throw refusal === null
        ? new Uncaught(exception, describeFailure(error).message)
        : new Uncaught(`${exception}\n${refusal}`);
    }
  }

  #describeLoginFailure(): string | null {
    const { loginFailure } = this.shell.session;
    return loginFailure === undefined
      ? null
      : `Authentication failed, and the session has ended: ${loginFailure}`;
  }

  /** Runs `work`, prints its error if it fails, and sets the exit code. */
  async #runAndReportErrors(apache: ApacheCommand | null, work: () => Promise<void>): Promise<void> {
    const { shell } = this;
    try {
      await work();
      this.exitCode = 0;
    } catch (error) {
      const { message, json } = describeFailure(error);
      const sentence = json.message === message && error instanceof CliError
        ? message
        : message.split("\n")[0];
      // Advice is for a person. A script may compare all of stderr.
      // What an apply has left is no advice.
      const isOfApply = error instanceof CliError && error.cause instanceof ApplyError;
      shell.warn(shell.host.showsProgress || isOfApply ? message : sentence);
      const cause = (error instanceof CliError ? error.kind : undefined) ?? json.code;
      this.exitCode = cause === apache?.forgiven ? 0 : 1;
      if (error instanceof Uncaught && !shell.isPrompt) shell.quit();
    }
  }
}

function isExtension(command: ShellCommand, typed: string): boolean {
  const isOwnName = typed === command.name || command.aliases?.includes(typed) === true;
  return isOwnName && command.family !== "scripts" && !notForZkCli.includes(command.name);
}

function toApacheError(name: string, call: Call, error: unknown): unknown {
  const { message, json: { code, path } } = describeFailure(error);
  if (code === "CONNECTIONLOSS" && path === null) {
    const where = call.text(0).startsWith("/") ? ` for ${call.text(0)}` : "";
    return failure(message, { sentence: `KeeperErrorCode = ConnectionLoss${where}` });
  }
  if (name === "create" && code === "INVALIDACL") {
    return failure(`KeeperErrorCode = InvalidACL for ${path}\nAcl is not valid : ${path}`);
  }
  return error;
}
