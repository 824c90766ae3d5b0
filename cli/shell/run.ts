import { isatty } from "node:tty";
import { ExitCode, wrongUsage } from "../kit/errors.ts";
import { failureOf } from "../kit/error_text.ts";
import { linesOf } from "../kit/text/lines.ts";
import { writeErr, writeOut } from "../kit/output.ts";
import { readNamedFile } from "../kit/files/read_named_file.ts";
import { type BatchHost, batchHost, runBatch } from "./batch.ts";
import { commandTable } from "./command_table.ts";
import { findCommand } from "./find_command.ts";
import { misplacedWords } from "./misplaced_words.ts";
import type { Finding } from "./script/check_script.ts";
import { Interpreter } from "./script/interpreter.ts";
import { runAll, runUntilFailure } from "./script/run_script.ts";
import type { ShellOptions } from "./shell_options.ts";
import { ShellSession } from "./shell_session.ts";
import { ShellState } from "./shell_state.ts";

/**
 * Runs one command, a script, or a prompt.
 *
 * @param words The command; empty for a script or a prompt.
 * @returns The exit code. @throws {CliError} The script cannot be read.
 */
export async function runShell(options: ShellOptions, words: readonly string[]): Promise<number> {
  const { file, checkOnly, isZkCli } = options;
  if (words.length === 0 && file === undefined && !checkOnly && isatty(0) && isatty(1)) {
    return await (await import("./prompt/interactive.ts")).runInteractive(options);
  }
  if (isZkCli) return await (await import("./zkcli/run.ts")).runZkCli(options, words);
  if (words.length > 0) return await runOneCommand(options, words);
  const isStdin = file === undefined || file === "-";
  const script: Script = {
    name: isStdin ? "stdin" : file,
    source: isStdin ? "stdin" : "file",
    printedWarnings: new Set(),
  };
  if (file === undefined && !checkOnly && !options.isStrict) {
    return await runLines(options, script, linesOf(Bun.stdin.stream()));
  }
  const lines = await Array.fromAsync(linesOf([isStdin ? await Bun.stdin.bytes() : readNamedFile(file)]));
  if (!await passesCheck(options, script, lines)) return ExitCode.usage;
  return checkOnly ? ExitCode.done : await runLines(options, script, lines);
}

interface Script {
  /** Its name in messages. */
  readonly name: string;
  readonly source: "file" | "stdin";
  /** The warnings that its check has printed. They are not printed again when their lines run. */
  readonly printedWarnings: Set<string>;
}

async function runOneCommand(options: ShellOptions, words: readonly string[]): Promise<number> {
  const command = findCommand(commandTable, words[0]);
  const note = command === null ? null : misplacedWords(command, words, options.serverSource);
  if (note !== null && options.isStrict) {
    throw wrongUsage(`${note}\n--strict refuses a command with a warning`);
  }
  if (note !== null) writeErr(`${note}\n`);
  const failureCode = command?.isQuestion === true ? ExitCode.unknown : ExitCode.failed;
  return await withShell(
    options,
    batchHost("words", options.json),
    failureCode,
    (shell) => new Interpreter(shell, options).runWords(words),
  );
}

function runLines(
  options: ShellOptions,
  { name, source, printedWarnings }: Script,
  lines: AsyncIterable<string> | Iterable<string>,
): Promise<number> {
  const run = options.keepGoing ? runAll : runUntilFailure;
  return withShell(options, batchHost(source, options.json), ExitCode.failed, (shell) => {
    const onWarning = (message: string, line: number | null) => {
      const text = findingText(name, { line, message, isMistake: false });
      if (!printedWarnings.has(text)) shell.warn(text);
    };
    return run(new Interpreter(shell, { ...options, onWarning }), lines);
  });
}

/** @param failureCode The exit code if `--wait-for-connection` finds no server. */
function withShell(
  options: ShellOptions,
  host: BatchHost,
  failureCode: number,
  run: (shell: ShellState) => Promise<number>,
): Promise<number> {
  const session = new ShellSession(options, { interactive: false, onNotice: (text) => shell.warn(text) });
  const shell = new ShellState(commandTable, session, host);
  return runBatch(shell, host, async () => {
    try {
      // Scripts use `--wait-for-connection quit` to wait for a server.
      if (options.waitForConnection) await session.client();
    } catch (error) {
      const { message, exitCode, json } = failureOf(error);
      shell.warn(message);
      if (options.json) shell.printLine(JSON.stringify({ error: json }));
      return exitCode === ExitCode.failed ? failureCode : exitCode;
    }
    return await run(shell);
  });
}

/** Prints the mistakes and warnings of a script. @returns True if it may run. */
async function passesCheck(
  { variables, checkOnly, isStrict, json }: ShellOptions,
  { name, source, printedWarnings }: Script,
  lines: readonly string[],
): Promise<boolean> {
  const { checkScript } = await import("./script/check_script.ts");
  const findings = await checkScript(lines, commandTable, variables, source);
  for (const finding of findings) {
    const { line, message, isMistake } = finding;
    const text = findingText(name, finding);
    printedWarnings.add(text);
    writeErr(`${text}\n`);
    if (json && (isMistake || isStrict)) {
      writeOut(`${JSON.stringify({ error: { code: "USAGE", path: null, message, line } })}\n`);
    }
  }
  const hasMistake = findings.some(({ isMistake }) => isMistake);
  if (!hasMistake && !(isStrict && findings.length > 0)) return true;
  if (!checkOnly) {
    writeErr(`Nothing was run${hasMistake ? "" : ", since --strict refuses a script with a warning"}\n`);
  }
  return false;
}

function findingText(name: string, { line, message, isMistake }: Finding): string {
  const where = line === null ? name : `${name}, line ${line}`;
  return `${where}: ${isMistake ? "" : "warning: "}${message.replaceAll("\n", "\n  ")}`;
}
