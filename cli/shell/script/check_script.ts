/**
 * Walks a whole script without a server, so that a mistake in its last line is found before its first line
 * writes.
 */
import type { ShellCommand } from "../session/shell_command.ts";
import { Interpreter } from "./interpreter.ts";
import { DryRunShell } from "./dry_run.ts";

/** A mistake or a warning in a script. */
export interface Finding {
  /** The line number, from 1; null if the finding is not about a line. */
  readonly line: number | null;
  readonly message: string;
  /** False if the script can run, but may not do what the user intended. */
  readonly isMistake: boolean;
  /** True for a warning that `--strict` accepts. */
  readonly passesStrict?: true;
}

/**
 * @param scripts The lines of scripts that run one after the other, and share their variables.
 * @param variables The values of `--var`.
 * @param checkOnly False if the check is part of a run, whose errors repeat no data.
 * @returns The findings of each script, in the order of their lines.
 */
export async function checkScripts(
  scripts: readonly (readonly string[])[],
  commands: readonly ShellCommand[],
  variables: ReadonlyMap<string, string>,
  source: "file" | "stdin" = "file",
  checkOnly = true,
): Promise<Finding[][]> {
  const all: Finding[][] = [];
  const add = (message: string, line: number | null, isMistake = false) =>
    void all.at(-1)!.push({ line, message, isMistake });
  const shell = new DryRunShell(commands, source);
  const interpreter = new Interpreter(shell, {
    variables,
    checkOnly,
    onWarning: (message, line, passesStrict) =>
      all.at(-1)!.push({ line, message, isMistake: false, passesStrict }),
  });
  let hasSkippedLines = false;
  for (const lines of scripts) {
    all.push([]);
    interpreter.beginScript();
    let withoutCommit: number | undefined;
    let openQuoteLine: number | undefined;
    for (const [index, text] of lines.entries()) {
      const number = index + 1;
      const { line, failure, hasOpenQuote, lacksCommand } = await interpreter.runLine({ number, text });
      for (const message of shell.warnings.splice(0)) add(message, number);
      if (lacksCommand && openQuoteLine !== undefined) {
        // It may be a line of a private key, so it is not shown.
        add(`This is no command. It may belong to the open quote in line ${openQuoteLine}`, number, true);
      } else if (failure !== undefined) {
        // A failed commit refers to a line that has already been reported.
        if (line.number === number) add(failure.message, number, true);
        if (hasOpenQuote) openQuoteLine = number;
      }
      // The next lines may be the rest of that word, which the errors of a run must not repeat.
      if (hasOpenQuote && !checkOnly) {
        hasSkippedLines = true;
        break;
      }
      // The lines after a quit are checked, but never run.
      if (shell.quitting || number === lines.length) withoutCommit ??= interpreter.begin?.number ?? 0;
    }
    if (withoutCommit) add("This begin has no commit", withoutCommit, true);
  }
  if (!hasSkippedLines) interpreter.warnOfUnused();
  return all.map((findings) => findings.sort((one, other) => (one.line ?? 0) - (other.line ?? 0)));
}
