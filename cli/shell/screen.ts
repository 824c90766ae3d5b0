import { chooseStyler, supportsCursorMovement } from "../lib/kit/text/style.ts";
import type { Screen } from "./shell_command.ts";

/** @returns The terminal at stdout; null if the results go to a pipe or file. */
export function getStdoutScreen(): Screen | null {
  if (!supportsCursorMovement()) return null;
  return {
    get columns() {
      return process.stdout.columns || 80;
    },
    paint: chooseStyler(true),
  };
}
