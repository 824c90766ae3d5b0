/**
 * Walks a whole script without a server, so that a mistake in its last line is found before its first line
 * writes.
 */
import type { ShellCommand } from "../shell_command.ts";
import { Interpreter } from "./interpreter.ts";
import { RehearsalShell } from "./rehearsal.ts";

/** Something about a script. */
export interface Finding {
  /** From 1; null if it is about no line. */
  readonly line: number | null;
  readonly message: string;
  /** False: the script can run, but may not do what its writer meant. */
  readonly isMistake: boolean;
}

/** @param variables The values of `--var`. @returns Findings in the order of their lines. */
export async function checkScript(
  lines: readonly string[],
  commands: readonly ShellCommand[],
  variables: ReadonlyMap<string, string>,
  source: "file" | "stdin" = "file",
): Promise<Finding[]> {
  const findings: Finding[] = [];
  const onWarning = (message: string, line: number | null) =>
    void findings.push({ line, message, isMistake: false });
  const shell = new RehearsalShell(commands, source);
  const interpreter = new Interpreter(shell, { variables, onWarning });
  let withoutCommit: number | undefined;
  for (const [index, text] of lines.entries()) {
    const number = index + 1;
    const { line, failure } = await interpreter.runLine({ number, text });
    for (const message of shell.warnings.splice(0)) onWarning(message, number);
    // A commit that fails names a line that was reported before.
    if (failure !== undefined && line.number === number) {
      findings.push({ line: number, message: failure.message, isMistake: true });
    }
    // The lines after a quit are checked, but never run.
    if (shell.quitting || number === lines.length) withoutCommit ??= interpreter.begin?.number ?? 0;
  }
  if (withoutCommit) {
    findings.push({ line: withoutCommit, message: "This begin has no commit", isMistake: true });
  }
  interpreter.warnOfUnused();
  return findings.sort((one, other) => (one.line ?? 0) - (other.line ?? 0));
}
