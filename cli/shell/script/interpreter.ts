import { needsRaisedMaxBuffer } from "../../lib/connect/large_requests.ts";
import { describeFailure } from "../../lib/kit/error_text.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { printedWarnings } from "../../lib/kit/output.ts";
import { nounFor } from "../../lib/kit/text/quantities.ts";
import { formatCommandHelp } from "../call/help_text.ts";
import { AclNotes } from "../session/acl_notes.ts";
import type { Line, LineRunner, Outcome } from "../session/line_runner.ts";
import { StepError } from "../session/send_steps.ts";
import type { Answer, Kept } from "../session/shell_command.ts";
import { NoServerError } from "../session/shell_session.ts";
import { countWrittenBytes, type ShellState } from "../session/shell_state.ts";
import { Word } from "../words/words.ts";
import { type Mistake, readLine, readWords, type Scope, type Statement } from "./statement.ts";
import { OpenTransaction } from "./transaction.ts";
import { Variables } from "./variables.ts";

export interface InterpreterOptions {
  /** The values of `--var`. */
  readonly variables?: ReadonlyMap<string, string>;
  /** The variables of which some line reads a field. Absent if the lines are not known beforehand. */
  readonly namesWithFields?: ReadonlySet<string>;
  /** True if a warning makes its line fail. */
  readonly isStrict?: boolean;
  /** True if the rest of a paste runs after a line has failed. */
  readonly keepGoing?: boolean;
  /** True if errors may repeat data, as they do at the prompt. */
  readonly checkOnly?: boolean;
  /** Receives a warning and its line number. By default the warning is printed unchanged. */
  readonly onWarning?: (message: string, line: number | null, passesStrict?: true) => void;
  /** Called before a line runs, unless the line is pipelined. */
  readonly onRun?: (statement: Statement, line: Line) => void;
}

/** Prints the result of a pipelined line. */
export type Report = () => Outcome;

/** Runs the language of `zoon shell`: commands, variables and transactions. */
export class Interpreter implements LineRunner {
  readonly shell: ShellState;
  /** True if a script has stopped for lack of a server, or at an open quote. Later scripts do not run. */
  hasGivenUp = false;
  readonly #variables: Variables;
  readonly #options: InterpreterOptions;
  readonly #isStrict: boolean;
  readonly #onWarning: NonNullable<InterpreterOptions["onWarning"]>;
  #transaction: OpenTransaction | null = null;
  #hasToldOfOutput = false;
  readonly #aclNotes = new AclNotes();

  constructor(shell: ShellState, options: InterpreterOptions = {}) {
    this.shell = shell;
    this.#options = options;
    this.#variables = new Variables(options.variables);
    this.#isStrict = options.isStrict === true;
    this.#onWarning = options.onWarning ?? ((message) => shell.warn(message));
  }

  /** The `begin` of the open transaction; null if there is none. */
  get begin(): Line | null {
    return this.#transaction?.begin ?? null;
  }

  get isInTransaction(): boolean {
    return this.#transaction !== null;
  }

  async runLine(line: Line): Promise<Outcome> {
    const statement = this.read(line);
    return statement === null ? { exitCode: 0, line } : await this.run(statement, line);
  }

  /**
   * Runs a command that is given as separate words. They have no quotes, variables or comments.
   * @returns The exit code.
   */
  async runWords(texts: readonly string[]): Promise<number> {
    const statement = readWords(texts.map((text) => new Word(text)), this.#scope(false));
    return (await this.run(statement, { number: 1, text: "" })).exitCode;
  }

  /** Reads the next line, and adds it to the history. @returns Null if it is blank or a comment. */
  read({ text }: Line): Statement | Mistake | null {
    const statement = readLine(text, this.#variables.lookup, this.#scope(true));
    if (statement === null) return null;
    this.shell.history.push(text);
    this.#variables.markVariablesUsed(statement.words);
    return statement;
  }

  /** Runs a parsed line, and waits until its result has been printed. */
  async run(statement: Statement | Mistake, line: Line): Promise<Outcome> {
    let outcome: Outcome;
    try {
      if ("error" in statement) throw statement.error;
      this.#warn(statement, line);
      this.#options.onRun?.(statement, line);
      this.shell.checkEphemerals();
      outcome = await this.#run(statement, line);
    } catch (error) {
      outcome = this.#fail(statement, line, error);
    }
    await this.shell.host.output.keepUp();
    if (!this.#reportOutputFailureOnce()) return outcome;
    return { exitCode: statement.command?.isQuestion === true ? ExitCode.unknown : 1, line };
  }

  /**
   * Sends a line without waiting for the replies to earlier ones, if it needs none of them.
   *
   * @returns Null if the line has to wait for the earlier ones.
   */
  sendAhead(statement: Statement | Mistake, line: Line): Promise<Report> | null {
    const { shell } = this;
    if ("error" in statement || statement.help) return null;
    const { command, call } = statement;
    if (statement.warnings.length > 0 && this.#isStrict) return null;
    if (!this.#mayGoAhead(statement) || shell.lacksParentAcl(command, call)) return null;
    // The client warns as it sends, which is before this line's turn to print.
    for (const message of statement.warnings) printedWarnings.add(message);
    const warned = (report: Report) => () => {
      this.#warn(statement, line);
      return report();
    };
    return shell.send(command, call).then(
      (answer) => warned(() => this.#deliverAnswer(statement, line, answer)),
      (error: unknown) => warned(() => this.#fail(statement, line, error)),
    );
  }

  /** True if only the unknown ACL of a parent keeps a line from being sent ahead. */
  needsParentAcl(statement: Statement | Mistake): statement is Statement {
    if ("error" in statement || statement.help || statement.command.creates === undefined) return false;
    this.shell.parentAcls.expire();
    return this.#mayGoAhead(statement) && this.shell.lacksParentAcl(statement.command, statement.call);
  }

  /** Reads that ACL, and in the same round trip the ACLs that the next lines will probably need. */
  async loadParentAcls(statement: Statement, nextLines: readonly string[]): Promise<void> {
    const { parentAcls, session: { ready } } = this.shell;
    const next = nextLines.map((text) => readLine(text, this.#variables.lookup, this.#scope(true)));
    const creations = [statement, ...next].flatMap((each) =>
      each === null || "error" in each || each.help || mayBeTooLarge(each)
        ? []
        : each.command.creates?.(each.call) ?? []
    );
    // After a failure the line waits for the earlier ones, and then reads by itself.
    if (ready !== null) await parentAcls.load(ready, creations).catch(() => {});
  }

  #mayGoAhead({ command, call }: Statement): boolean {
    const { shell } = this;
    if (this.isInTransaction || shell.hasWatched || shell.session.ready === null) return false;
    if (shell.mayBeDisconnected || call.flags.file !== undefined) return false;
    return command.sendsAtOnce?.(call, shell.isPipeline) === true &&
      !mayBeTooLarge({ command, call });
  }

  /** A `quit` or a transaction ends with its script. The session and variables carry over to the next. */
  beginScript(): void {
    this.shell.quitting = false;
    this.#transaction = null;
  }

  /** Warns about each `--var` that no line has used. Call it after the last script. */
  warnOfUnused(): void {
    for (const name of this.#variables.unused) {
      this.#onWarning(`No line uses the value of --var ${name}`, null);
    }
  }

  /**
   * Reports failures that show only after the last line: lost ephemeral znodes, a `begin` without `commit`,
   * or output that could not be written. Flush the output first, as a write may still fail.
   *
   * @returns The exit code: 1 if there is such a failure, else 0.
   */
  end(): number {
    try {
      this.shell.checkEphemerals();
      if (this.#transaction !== null) {
        const { number } = this.#transaction.begin;
        throw failure(`The begin in line ${number} has no commit, so the transaction wrote nothing`);
      }
    } catch (error) {
      this.shell.warn(describeFailure(error).message);
      return 1;
    }
    return this.#reportOutputFailureOnce() ? 1 : 0;
  }

  #scope(isLine: boolean): Scope {
    const { commands, currentZnode, host, isPrompt } = this.shell;
    return {
      commands,
      currentZnode,
      json: host.json,
      isLine,
      isPrompt,
      hidesData: !isPrompt && this.#options.checkOnly !== true,
      isInTransaction: this.isInTransaction,
      names: this.#variables,
      namesWithFields: this.#options.namesWithFields,
    };
  }

  /** @throws {CliError} With `--strict`. */
  #warn({ warnings, valueWarnings }: Statement, line: Line): void {
    if (warnings.length > 0 && this.#isStrict) {
      throw wrongUsage(`${warnings.join("\n")}\n--strict refuses a line with a warning`);
    }
    for (const message of warnings) {
      printedWarnings.add(message);
      this.#onWarning(message, line.number);
    }
    for (const message of valueWarnings) this.#onWarning(message, line.number, true);
  }

  async #run(statement: Statement, line: Line): Promise<Outcome> {
    const { name, command, call, help } = statement;
    const spec = command.inTransaction;
    if (help) {
      this.shell.printLine(formatCommandHelp(command));
    } else if (this.#transaction !== null && typeof spec === "object") {
      this.#transaction.steps.push({
        ...statement,
        call: await this.shell.withInput(command, call),
        spec,
        line,
      });
      if (name !== null) {
        this.#variables.set(name, { problem: "it is set only if its transaction commits" });
      }
    } else if (command.name === "redo") {
      return await this.#redo(Number(call.text(0)), line);
    } else {
      const answer = command.run === undefined
        ? await this.#runTransactionCommand(command.name, line)
        : await this.shell.run(command, call);
      return this.#deliverAnswer(statement, line, answer);
    }
    return { exitCode: 0, line };
  }

  /** Runs `begin`, `commit` or `rollback`. */
  async #runTransactionCommand(word: string, line: Line): Promise<Answer> {
    const { shell } = this;
    const transaction = this.#transaction;
    if (shell.host.source === "words") {
      throw wrongUsage(
        "A transaction takes several lines: put them in a script, and run it with -f FILE",
      );
    }
    this.#transaction = word === "begin" ? new OpenTransaction(line) : null;
    if (transaction === null) return { text: null, json: () => ({ begun: true }) };
    const { steps } = transaction;
    if (word === "rollback") return { text: null, json: () => ({ discarded: steps.length }) };
    const answers = await shell.commit(transaction.complete());
    for (const [at, step] of steps.entries()) {
      this.#deliverAnswer(step, step.line, { ...answers[at], incomplete: undefined });
    }
    const incomplete = answers.flatMap((answer) => answer.incomplete ?? []).join("\n") || undefined;
    const text = shell.screen === null ? null : `Committed ${steps.length} ${nounFor(steps.length, "step")}`;
    return { text, json: () => ({ committed: steps.length }), incomplete };
  }

  /** Runs a line from the history again. In the history, that line replaces the `redo` command. */
  async #redo(index: number, line: Line): Promise<Outcome> {
    const { history } = this.shell;
    const text = history.getEarlier(index);
    const statement = readLine(text, this.#variables.lookup, this.#scope(true))!;
    if (statement.command?.name === "redo") throw wrongUsage("No redoing redos");
    history.replaceNewest(text);
    return await this.run(statement, line);
  }

  #deliverAnswer(statement: Statement, line: Line, answer: Answer | null): Outcome {
    const { name, call } = statement;
    if (answer === null) return { exitCode: 0, line };
    const { json, value, incomplete, inherited } = answer;
    const note = inherited && this.#aclNotes.take(inherited);
    if (note) this.shell.warn(note);
    if (name !== null) {
      this.#variables.set(
        name,
        value === undefined ? makeFailedEntry(line) : makeVariableEntry(value, statement),
      );
    }
    if (!call.json && name === null) this.shell.printText(answer);
    else if (call.json && json !== undefined) this.shell.printLine(JSON.stringify(json()));
    if (incomplete !== undefined) this.shell.warn(incomplete);
    return { exitCode: incomplete === undefined ? 0 : 1, line };
  }

  #fail(statement: Statement | Mistake, ownLine: Line, error: unknown): Outcome {
    const { shell } = this;
    const isStep = error instanceof StepError;
    const line = isStep ? error.line : ownLine;
    const described = describeFailure(isStep ? error.cause : error);
    const { message, exitCode, json } = described;
    shell.warn(isStep ? `${message}\n${error.message}` : message);
    if (statement.name !== null) this.#variables.set(statement.name, makeFailedEntry(line));
    if (statement.command !== null) shell.onFailure(statement.command, described);
    // With --keep-going, the lines after an invalid begin must not run outside a transaction.
    if (statement.command?.name === "begin" && (shell.isScript || this.#options.keepGoing)) {
      this.#transaction ??= new OpenTransaction(line);
    }
    this.#transaction?.markFailed(line);
    if (this.isInTransaction && shell.isPrompt) {
      shell.warn("This transaction can no longer be committed; type rollback to end it");
    }
    if ("call" in statement ? statement.call.json : shell.host.json) {
      const hasLine = isStep || shell.host.source === "file" || shell.isPipeline;
      shell.printLine(JSON.stringify({ error: hasLine ? { ...json, line: line.number } : json }));
    }
    const isUnanswered = statement.command?.isQuestion === true && exitCode === 1;
    const foundNoServer = error instanceof NoServerError;
    const hasOpenQuote = "error" in statement && statement.hasOpenQuote;
    return {
      exitCode: isUnanswered ? ExitCode.unknown : exitCode,
      line,
      failure: described,
      foundNoServer,
      hasOpenQuote,
      lacksCommand: statement.command === null,
    };
  }

  /** Reports, only once, that results could not be written. @returns True if this call reported it. */
  #reportOutputFailureOnce(): boolean {
    const { problem } = this.shell.host.output;
    if (problem === null || this.#hasToldOfOutput) return false;
    this.shell.warn(`zoon: ${problem}`);
    return this.#hasToldOfOutput = true;
  }
}

/** The server would disconnect at such a line, or at the read of its parent's ACL. */
function mayBeTooLarge({ command, call }: Pick<Statement, "command" | "call">): boolean {
  return needsRaisedMaxBuffer(countWrittenBytes(command, call));
}

/** A variable set by `echo` inherits `isPending` and `emptyPart` from the echoed words. */
function makeVariableEntry(kept: Kept, { command, words }: Statement) {
  const parts = command.literal === true ? words : [];
  const isPending = kept.isPending ?? parts.some((word) => word.isPending);
  const emptyPart = parts.find((word) => word.emptyPart !== undefined)?.emptyPart;
  return {
    value: { ...kept, isPending, emptyPart, isPath: command.keeps === "path" || command.name === "pwd" },
  };
}

function makeFailedEntry({ number }: Line): { readonly problem: string } {
  return { problem: `line ${number}, which should have set it, failed` };
}
