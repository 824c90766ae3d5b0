#!/usr/bin/env bun
// Reads the id of the parent process before any command is loaded.
import { stopWithNpmCommand } from "../src/io/process/parent_process.ts";
import { scheduleNormalJitPolicy } from "../src/io/process/jit_policy.ts";
import { addPriority } from "../src/io/process/journal.ts";
import { raiseOpenFilesLimit } from "../src/io/process/open_files_limit.ts";
import { changingCommands, isHiddenCommand, isUnknownCommand, loadCommands } from "./command_table.ts";
import { ExitCode } from "./lib/kit/errors.ts";
import { continueIfOutputFails, hasOutputFailed, printedWarnings, writeErr } from "./lib/kit/output.ts";
import { failIfUnfinished } from "./lib/kit/process/unfinished.ts";
import { buildProgram, runProgram } from "./lib/kit/command_line/program.ts";
import { refuseReplacedBytes } from "./lib/kit/command_line/replaced_bytes.ts";
import { scriptFlag, sourcesEnvFiles, translateScriptCall } from "./setup/zk_scripts/names.ts";

// Replace the runtime's warning handler, which adds a process id and a debugging hint to each warning.
process.removeAllListeners("warning");
process.on("warning", ({ name, message }) => {
  // The shell may have printed the client's warning already, followed by advice.
  if (printedWarnings.values().some((printed) => printed.startsWith(message))) return;
  writeErr(`${name === "ZoonWarning" ? "" : `${name}: `}${message}\n`);
});

/** @returns The arguments, prefixed with the equivalent command if zoon was run as a ZooKeeper script. */
async function resolveArguments(calledAs: string, given: readonly string[]): Promise<string[]> {
  if (given[0] === scriptFlag && given.length > 1) return translateScriptCall(given[1], given.slice(2));
  if (!sourcesEnvFiles(calledAs)) return translateScriptCall(calledAs, given);
  return translateScriptCall(
    calledAs,
    (await import("./setup/zk_scripts/link.ts")).replaceProcessWithScript(calledAs, given),
  );
}

/** Rewrites `help PAGE` to the guide command. @returns Any other arguments unchanged. */
async function routeHelp(words: string[]): Promise<string[]> {
  if (words[0] !== "help" || !isUnknownCommand(words[1])) return words;
  return (await import("./setup/guide/command.ts")).toGuideArguments(words.slice(1)) ?? words;
}

async function main(): Promise<void> {
  scheduleNormalJitPolicy();
  raiseOpenFilesLimit();
  // The runtime reads this path once, at its first use. After an upgrade, Linux would append " (deleted)".
  void process.execPath;
  if (Bun.isMainThread) stopWithNpmCommand();
  const given = process.argv.slice(2);
  // A thread has the name of its process, but arguments of its own.
  const words = await routeHelp(Bun.isMainThread ? await resolveArguments(process.argv0, given) : given);
  if (changingCommands.has(words[0])) continueIfOutputFails();
  const { groups, hidden } = await loadCommands(words[0]);
  const advice = isUnknownCommand(words[0])
    ? (await import("./first_guesses.ts")).adviseOnUnknownCommand(words)
    : null;
  if (advice !== null) {
    writeErr(`zoon: ${advice}\n`);
    process.exitCode = ExitCode.usage;
    return;
  }
  const program = buildProgram(groups, hidden);
  // Apache's zkCli.sh replaces such bytes in silence.
  if (!isHiddenCommand(words[0]) && words[1] !== "--as-zkcli") {
    program.hook("preAction", () => {
      for (const word of given) refuseReplacedBytes("an argument", word, "cmdline");
    });
  }
  const exitCode = await runProgram(
    program,
    words,
    (message) => writeErr(addPriority("error", `zoon: ${message}\n`)),
  );
  // Do not call process.exit, which could discard output that is still buffered for a pipe.
  if (exitCode !== undefined) process.exitCode = exitCode;
  if (hasOutputFailed()) process.exitCode ||= ExitCode.failed;
}

void failIfUnfinished(main());
