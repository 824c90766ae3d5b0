import { formatCount, groupDigits } from "../../lib/kit/text/quantities.ts";
import { truncateToWidth } from "../../lib/kit/text/table.ts";
import type { Line, Outcome } from "../session/line_runner.ts";
import { redactLine } from "../call/redact_line.ts";
import type { Shell } from "../session/shell_command.ts";
import type { Interpreter, Report } from "./interpreter.ts";
import { LinesAhead } from "./lines_ahead.ts";

/**
 * Lines and bytes that are sent together. The next group is sent while the replies to the previous one are
 * still outstanding.
 */
const groupLinesMax = 1_000;
const groupBytesMax = 2 * 1024 * 1024;

/**
 * Runs the lines of a script until one fails.
 *
 * @param name Of the script, if there are several.
 * @returns Its exit code, or 0.
 */
export async function runUntilFailure(
  interpreter: Interpreter,
  lines: AsyncIterable<string> | Iterable<string>,
  name?: string,
): Promise<number> {
  const { shell } = interpreter;
  let number = 0;
  for await (const text of lines) {
    if (shell.signal.aborted) break;
    const { exitCode, line } = await interpreter.runLine({ number: ++number, text });
    if (exitCode !== 0) {
      shell.warn(`Stopped at ${describeScriptLine(shell, line, name)}`);
      return exitCode;
    }
    if (shell.quitting) break;
  }
  return interpreter.end();
}

/**
 * Runs all lines of a script. No line depends on the success of an earlier one, so most need not wait for it:
 * a server executes the requests of a session in their order. The results are printed in the order of the
 * lines.
 *
 * It gives up if no server answers, since each line would wait anew, and a server that came late would get
 * only the end of the script. Without `--pipeline` a script that has had a session goes on even so, and so
 * does one that chooses its servers with `connect`.
 *
 * @param name Of the script, if there are several.
 * @returns 3 if the reply to a write was lost; else the exit code of the first line that failed, or 0.
 */
export async function runAll(
  interpreter: Interpreter,
  lines: AsyncIterable<string> | Iterable<string>,
  name?: string,
): Promise<number> {
  const { shell } = interpreter;
  let result = 0;
  // A commit reports the line that broke its transaction. That line may already have failed.
  const failed = new Set<number>();
  const note = ({ exitCode, failure, line }: Outcome) => {
    if (exitCode === 0) return;
    if (result === 0 || failure?.json.mayHaveHappened === true) result = exitCode;
    if (!failed.has(line.number)) shell.warn(`Failed at ${describeScriptLine(shell, line, name)}`);
    failed.add(line.number);
  };
  let choosesServers = false;
  let firstUnsent: Line | undefined;
  const pipeline = new Pipeline(note);
  let number = 0;
  let isAssigning = false;
  const ahead = new LinesAhead(lines);
  try {
    for await (const text of ahead) {
      if (shell.signal.aborted) break;
      const line = { number: ++number, text };
      // The line may use a variable whose value is still in flight.
      if (isAssigning && text.includes("$")) {
        await pipeline.printed;
        if (shell.signal.aborted) break;
        isAssigning = false;
      }
      const statement = interpreter.read(line);
      if (statement === null) continue;
      if (interpreter.needsParentAcl(statement)) {
        await interpreter.loadParentAcls(statement, await ahead.look());
        if (shell.signal.aborted) break;
      }
      const sent = interpreter.sendAhead(statement, line);
      isAssigning ||= sent !== null && statement.name !== null;
      if (sent === null) {
        await pipeline.printed;
        if (shell.signal.aborted) break;
        const start = interpreter.begin ?? line;
        const outcome = await interpreter.run(statement, line);
        note(outcome);
        choosesServers ||= statement.command?.name === "connect";
        const mayGoOn = !shell.isPipeline && (shell.hasConnected || choosesServers);
        if (outcome.foundNoServer === true && !mayGoOn) firstUnsent = start;
        if (outcome.hasOpenQuote) {
          interpreter.hasGivenUp = true;
          shell.warn("Stopped, since the lines after a quote that is not closed may be data");
        }
        if (shell.quitting || firstUnsent !== undefined || outcome.hasOpenQuote) break;
      } else if (
        pipeline.add(sent, text.length + ("call" in statement ? statement.call.data?.length ?? 0 : 0))
      ) {
        await pipeline.nextGroup();
        await shell.host.output.keepUp();
      }
    }
  } finally {
    await pipeline.printed;
  }
  await shell.host.output.keepUp();
  const leftUndone = interpreter.end();
  const failures = failed.size;
  if (firstUnsent !== undefined) {
    interpreter.hasGivenUp = true;
    const earlier = failures > 1 ? `; ${formatCount(failures - 1, "earlier line")} failed` : "";
    const location = formatLineLocation(firstUnsent, name);
    shell.warn(`Stopped, since no server answers: nothing was sent from ${location} on${earlier}`);
  } else if (failures > 0) {
    const ofScript = name === undefined ? "" : ` of ${name}`;
    shell.warn(`${groupDigits(failures)} of ${formatCount(number, "line")}${ofScript} failed`);
  }
  return result || leftUndone;
}

/** @returns Text such as `line 3 of a.zk`. */
function formatLineLocation({ number }: Line, name: string | undefined): string {
  return `line ${number}${name === undefined ? "" : ` of ${name}`}`;
}

/** @returns Text such as `line 3 of a.zk: get /a`, without secrets. */
function describeScriptLine({ commands }: Shell, line: Line, name: string | undefined): string {
  const text = truncateToWidth(redactLine(commands, line.text, "data").trim(), 100);
  return `${formatLineLocation(line, name)}: ${text}`;
}

/** Prints the results of pipelined lines, in order. */
class Pipeline {
  /** Resolves when the results of all lines so far are printed. */
  printed: Promise<unknown> = Promise.resolve();
  readonly #onOutcome: (outcome: Outcome) => void;
  #formerGroup: Promise<unknown> = Promise.resolve();
  #lines = 0;
  #bytes = 0;

  constructor(onOutcome: (outcome: Outcome) => void) {
    this.#onOutcome = onOutcome;
  }

  /** Adds a pipelined line to the current group of lines. @returns True if the group is full. */
  add(sent: Promise<Report>, bytes: number): boolean {
    this.printed = this.printed.then(() => sent).then((report) => this.#onOutcome(report()));
    this.#bytes += bytes;
    return ++this.#lines >= groupLinesMax || this.#bytes >= groupBytesMax;
  }

  /** Starts a new group of lines. Resolves once every group before the one just ended has been printed. */
  async nextGroup(): Promise<void> {
    const former = this.#formerGroup;
    this.#formerGroup = this.printed;
    this.#lines = this.#bytes = 0;
    await former;
  }
}
