import { ExitCode } from "./errors.ts";
import { writeErr, writeOut } from "./output.ts";
import { chooseStyler, supportsCursorMovement } from "./text/style.ts";
import type { TableOptions } from "./text/table.ts";

/** The result of `status` and `ensemble`, which are commands of both `zoon` and its shell. */
export interface ServersAnswer {
  /** The text for stdout, with a line feed after each line. */
  text(options: Required<TableOptions>): string;
  readonly json: object;
  /** True if the command exits with 0, false if it exits with 1. */
  readonly isGood: boolean;
  /** Messages for stderr about what was not done. */
  readonly problems?: readonly string[];
}

/** Prints an answer outside the shell. @returns The exit code. */
export function printAnswer({ text, json, isGood, problems = [] }: ServersAnswer, isJson: boolean): ExitCode {
  if (isJson) writeOut(`${JSON.stringify(json)}\n`);
  else {
    const screen = supportsCursorMovement();
    writeOut(text({ paint: chooseStyler(screen), width: screen && process.stdout.columns || Infinity }));
    for (const problem of problems) writeErr(`zoon: ${problem}\n`);
  }
  return isGood ? ExitCode.done : ExitCode.failed;
}
