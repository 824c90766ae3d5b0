/** The default directory of the local ensemble. */
import { resolve } from "node:path";
import { quoteForShell } from "./text/shell_word.ts";

/** The ensemble directory that `zoon ensemble -- COMMAND` passes to COMMAND. */
export const namedDataDir = process.env.ZOON_ENSEMBLE_DIR || undefined;

export const usualDataDir = "./zoon-ensemble";

/** Directory of a new ensemble if no flag names another. */
export const defaultDataDir = namedDataDir ?? usualDataDir;

/** @returns The flag for a directory, with a leading space; empty for the default directory. */
export function formatDataDirFlag(dataDir: string): string {
  if (resolve(dataDir) === resolve(defaultDataDir)) return "";
  return ` --data-dir ${quoteForShell(dataDir)}`;
}
