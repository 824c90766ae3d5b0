#!/usr/bin/env bun
import { addPriority } from "../src/io/process/journal.ts";
import { changingCommands, isUnknown, loadCommands } from "./command_table.ts";
import { ExitCode } from "./lib/kit/errors.ts";
import { continueIfOutputFails, hasOutputFailed, printedWarnings, writeErr } from "./lib/kit/output.ts";
import { failIfUnfinished } from "./lib/kit/process/unfinished.ts";
import { buildProgram, runProgram } from "./lib/kit/program.ts";
import { scriptFlag, sourcesEnvFiles, translateScriptCall } from "./setup/zk_scripts/names.ts";

// The runtime would add its process id and a hint for developers to the client's warnings.
process.removeAllListeners("warning");
process.on("warning", ({ name, message }) => {
  if (!printedWarnings.has(message)) writeErr(`${name === "ZoonWarning" ? "" : `${name}: `}${message}\n`);
});

/** @returns The arguments. If run as one of ZooKeeper's scripts, the equivalent command comes first. */
async function readWords(calledAs: string, given: readonly string[]): Promise<string[]> {
  if (given[0] === scriptFlag && given.length > 1) return translateScriptCall(given[1], given.slice(2));
  if (!sourcesEnvFiles(calledAs)) return translateScriptCall(calledAs, given);
  return translateScriptCall(
    calledAs,
    (await import("./setup/zk_scripts/link.ts")).translateLinkInvocation(calledAs, given),
  );
}

/** @returns The arguments, changed if they ask `help` for a page of the manual and not for a command. */
async function routeHelp(words: string[]): Promise<string[]> {
  if (words[0] !== "help" || !isUnknown(words[1])) return words;
  return (await import("./setup/guide/command.ts")).toGuideCall(words.slice(1)) ?? words;
}

async function main(): Promise<void> {
  const words = await routeHelp(await readWords(process.argv0, process.argv.slice(2)));
  if (changingCommands.has(words[0])) continueIfOutputFails();
  const { groups, hidden } = await loadCommands(words[0]);
  const advice = isUnknown(words[0])
    ? (await import("./first_guesses.ts")).adviseOnUnknownCommand(words)
    : null;
  if (advice !== null) {
    writeErr(`zoon: ${advice}\n`);
    process.exitCode = ExitCode.usage;
    return;
  }
  const exitCode = await runProgram(
    buildProgram(groups, hidden),
    words,
    (message) => writeErr(addPriority("error", `zoon: ${message}\n`)),
  );
  // Not process.exit: what was written to a pipe must still go out.
  if (exitCode !== undefined) process.exitCode = exitCode;
  if (hasOutputFailed()) process.exitCode ||= ExitCode.failed;
}

void failIfUnfinished(main());
