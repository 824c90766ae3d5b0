#!/usr/bin/env bun
import { basename } from "node:path";
import { changingCommands, isUnknown, loadCommands } from "./command_table.ts";
import { ExitCode } from "./kit/errors.ts";
import { hasOutputFailed, outputIsOnlyReport, printedWarnings, writeErr } from "./kit/output.ts";
import { buildProgram, runProgram } from "./kit/program.ts";
import { wordsOfScript } from "./zk_scripts/names.ts";

// The runtime would add its process id and a hint for developers to the client's warnings.
process.removeAllListeners("warning");
process.on("warning", ({ name, message }) => {
  if (!printedWarnings.has(message)) writeErr(`${name === "ZoonWarning" ? "" : `${name}: `}${message}\n`);
});

async function main(): Promise<void> {
  const words = wordsOfScript(process.argv0, process.argv.slice(2));
  if (basename(process.argv0) === "zkCli.sh") {
    const { takeClientFlags } = await import("./zk_scripts/client_flags.ts");
    takeClientFlags();
  }
  if (changingCommands.has(words[0])) outputIsOnlyReport();
  const { groups, hidden } = await loadCommands(words[0]);
  const advice = isUnknown(words[0]) ? (await import("./first_guesses.ts")).adviceFor(words) : null;
  if (advice !== null) {
    writeErr(`zoon: ${advice}\n`);
    process.exitCode = ExitCode.usage;
    return;
  }
  const exitCode = await runProgram(
    buildProgram(groups, hidden),
    words,
    (message) => writeErr(`zoon: ${message}\n`),
  );
  // Not process.exit: what was written to a pipe must still go out.
  if (exitCode !== undefined) process.exitCode = exitCode;
  if (hasOutputFailed()) process.exitCode ||= ExitCode.failed;
}

void main();
