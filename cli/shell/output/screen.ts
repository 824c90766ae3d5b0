import { chooseStyler, type Paint, supportsCursorMovement } from "../../lib/kit/text/style.ts";

/** The terminal on which a person reads the results. */
export interface Screen {
  readonly columns: number;
  readonly paint: Paint;
}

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
