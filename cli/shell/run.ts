import { fstatSync } from "node:fs";
import { ExitCode, wrongUsage } from "../lib/kit/errors.ts";
import { describeFailure } from "../lib/kit/error_text.ts";
import { isTerminal } from "../../src/io/process/is_terminal.ts";
import { isStdinName, readWholeInput } from "../../src/io/disk/read_input.ts";
import { describeFileError } from "../lib/kit/files/file_reason.ts";
import { decodeLines } from "../lib/kit/text/lines.ts";
import { printedWarnings, writeErr, writeOut } from "../lib/kit/output.ts";
import { createBatchHost, runBatch } from "./session/batch.ts";
import { commandTable } from "./commands/command_table.ts";
import { findCommand } from "./call/find_command.ts";
import { streamHistoryBytesMax } from "./session/line_history.ts";
import type { Line } from "./session/line_runner.ts";
import { findMisplacedWords, notWaitsTimeout } from "./call/misplaced_words.ts";
import type { Finding } from "./script/check_script.ts";
import { Interpreter } from "./script/interpreter.ts";
import { runAll, runUntilFailure } from "./script/run_script.ts";
import { streamScript } from "./script/stream_script.ts";
import type { Statement } from "./script/statement.ts";
import { findNamesWithFields } from "./script/variables.ts";
import type { ShellOptions } from "./session/shell_options.ts";
import { ShellSession } from "./session/shell_session.ts";
import { type ShellHost, ShellState } from "./session/shell_state.ts";

/**
 * Runs one command, a script, or a prompt.
 *
 * @param words The command; empty for a script or a prompt.
 * @returns The exit code. @throws {CliError} The script cannot be read.
 */
export async function runShell(options: ShellOptions, words: readonly string[]): Promise<number> {
  const { files, checkOnly, isZkCli } = options;
  if (words.length === 0 && files.length === 0 && !checkOnly && isTerminal(0) && isTerminal(1)) {
    return await (await import("./prompt/interactive.ts")).runInteractive(options);
  }
  if (words.length === 0 && files.length === 0 && fstatSync(0).isDirectory()) {
    throw wrongUsage("cannot read stdin: it is a directory, not a script");
  }
  if (isZkCli) return await (await import("./zkcli/run.ts")).runZkCli(options, words);
  if (words.length > 0) return await runOneCommand(options, words);
  if (files.length === 0 && !checkOnly && !options.isStrict) {
    return await runScripts(options, [{ name: "stdin" }], { historyBytesMax: streamHistoryBytesMax });
  }
  if (files.filter(isStdinName).length > 1) {
    throw wrongUsage("-f - can read standard input only once");
  }
  const scripts = await Promise.all((files.length === 0 ? ["-"] : files).map(async (file) => ({
    name: file === "-" ? "stdin" : file,
    lines: await Array.fromAsync(decodeLines([await readScript(file)])),
  })));
  if (!await passesCheck(options, scripts)) return ExitCode.usage;
  if (checkOnly) return ExitCode.done;
  const namesWithFields = findNamesWithFields(scripts.flatMap(({ lines }) => lines));
  return await runScripts(options, scripts, { namesWithFields });
}

interface Script {
  /** The script's name in messages. */
  readonly name: string;
  /** Absent if the lines of standard input run as they arrive. */
  readonly lines?: readonly string[];
}

function readScript(file: string): Promise<Uint8Array> {
  return readWholeInput(file).catch((error: unknown) => {
    throw wrongUsage(`cannot read ${file === "-" ? "stdin" : file}: ${describeFileError(error)}`);
  });
}

function chooseScriptSource({ files }: ShellOptions): "file" | "stdin" {
  return files.length === 0 || files.some(isStdinName) ? "stdin" : "file";
}

async function runOneCommand(options: ShellOptions, words: readonly string[]): Promise<number> {
  const command = findCommand(commandTable, words[0]);
  const note = command === null ? null : findMisplacedWords(command, words, options);
  if (note !== null && options.isStrict) {
    throw wrongUsage(`${note}\n--strict refuses a command with a warning`);
  }
  if (note !== null) writeErr(`${note}\n`);
  const failureCode = command?.isQuestion === true ? ExitCode.unknown : ExitCode.failed;
  return await withShell(
    options,
    "words",
    failureCode,
    (shell) => new Interpreter(shell, options).runWords(words),
  );
}

/** Runs scripts one after the other, in one session. */
function runScripts(
  options: ShellOptions,
  scripts: readonly Script[],
  { historyBytesMax = Infinity, namesWithFields }: {
    historyBytesMax?: number;
    namesWithFields?: Set<string>;
  },
): Promise<number> {
  return withShell(options, chooseScriptSource(options), ExitCode.failed, async (shell) => {
    shell.history.bytesMax = historyBytesMax;
    shell.isPipeline = options.isPipeline;
    let script: Script;
    const onWarning = (message: string, line: number | null) => {
      const text = formatFinding(script.name, { line, message, isMistake: false });
      // The check of the script may have printed this warning already.
      if (!printedWarnings.has(text)) shell.warn(text);
    };
    let mustExplainTimeout = options.hasTimeoutFlag;
    // This warning does not fail --strict: a script may need both a session timeout and an unlimited
    // `wait`.
    const onRun = ({ command, call }: Statement, { number }: Line) => {
      if (!mustExplainTimeout || command.name !== "wait" || call.flags.timeout !== undefined) return;
      mustExplainTimeout = false;
      onWarning(notWaitsTimeout, number);
    };
    const interpreter = new Interpreter(shell, { ...options, namesWithFields, onWarning, onRun });
    let result = 0;
    for (script of scripts) {
      interpreter.beginScript();
      const run = options.keepGoing ? runAll : runUntilFailure;
      const lines = script.lines ??
        decodeLines(streamScript((arrivedMs) => shell.parentAcls.onInput(arrivedMs)));
      const exitCode = await run(interpreter, lines, scripts.length > 1 ? script.name : undefined);
      if (result === 0 || exitCode === ExitCode.unknown) result = exitCode;
      if (exitCode !== 0 && (!options.keepGoing || interpreter.hasGivenUp)) return result;
    }
    interpreter.warnOfUnused();
    return result;
  });
}

/** @param failureCode The exit code if `--wait-for-connection` finds no server. */
function withShell(
  options: ShellOptions,
  source: ShellHost["source"],
  failureCode: number,
  run: (shell: ShellState) => Promise<number>,
): Promise<number> {
  const host = createBatchHost(source, options.json);
  const session = new ShellSession(options, { interactive: false, onNotice: (text) => shell.warn(text) });
  const shell = new ShellState(commandTable, session, host);
  return runBatch(shell, host, async () => {
    try {
      // Scripts use `--wait-for-connection quit` to wait for a server.
      if (options.waitForConnection) await session.client();
    } catch (error) {
      const { message, exitCode, json } = describeFailure(error);
      shell.warn(message);
      if (options.json) shell.printLine(JSON.stringify({ error: json }));
      return exitCode === ExitCode.failed ? failureCode : exitCode;
    }
    return await run(shell);
  });
}

/** Checks the scripts, and prints their errors and warnings. @returns True if the scripts may run. */
async function passesCheck(options: ShellOptions, scripts: readonly Required<Script>[]): Promise<boolean> {
  const { variables, checkOnly, isStrict, json } = options;
  const { checkScripts } = await import("./script/check_script.ts");
  const found = await checkScripts(
    scripts.map(({ lines }) => lines),
    commandTable,
    variables,
    chooseScriptSource(options),
    checkOnly,
  );
  const findings = scripts.flatMap(({ name }, at) => found[at].map((finding) => ({ name, ...finding })));
  const isRefused = ({ isMistake, passesStrict }: Finding) => isMistake || (isStrict && !passesStrict);
  for (const finding of findings) {
    const { name, line, message } = finding;
    const text = formatFinding(name, finding);
    printedWarnings.add(text);
    writeErr(`${text}\n`);
    if (json && isRefused(finding)) {
      writeOut(`${JSON.stringify({ error: { code: "USAGE", path: null, message, line } })}\n`);
    }
  }
  const hasMistake = findings.some(({ isMistake }) => isMistake);
  if (!findings.some(isRefused)) return true;
  if (!checkOnly) {
    writeErr(`Nothing was run${hasMistake ? "" : ", since --strict refuses a script with a warning"}\n`);
  }
  return false;
}

function formatFinding(name: string, { line, message, isMistake }: Finding): string {
  const where = line === null ? name : `${name}, line ${line}`;
  return `${where}: ${isMistake ? "" : "warning: "}${message.replaceAll("\n", "\n  ")}`;
}
