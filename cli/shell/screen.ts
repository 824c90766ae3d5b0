import { chooseStyler, isCursorTerminal } from "../lib/kit/text/style.ts";
import type { Screen } from "./shell_command.ts";

/** @returns The terminal at stdout; null if the results go to a pipe or file. */
export function currentScreen(): Screen | null {
  if (!isCursorTerminal()) return null;
  return {
    get columns() {
      return process.stdout.columns || 80;
    },
    paint: chooseStyler(true),
  };
}
