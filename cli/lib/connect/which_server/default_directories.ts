/** The directories that no flag names. */
import { resolve } from "node:path";
import { quoteForShell } from "../../kit/text/shell_word.ts";

/** The ensemble directory that `zoon ensemble -- COMMAND` passes to COMMAND. */
export const ensembleDirFromEnv = process.env.ZOON_ENSEMBLE_DIR || undefined;

export const ensembleDirInCwd = "./zoon-ensemble";

/** The data directory of a server without a zoo.cfg. */
export const singleDataDir = "zoon-data";

/** A command that starts an ensemble, or deletes its data, uses only this directory or that of its flag. */
export const ensembleDirWithoutFlag = ensembleDirFromEnv ?? ensembleDirInCwd;

export function readServersVariable(): string | undefined {
  return process.env.ZOON_SERVER?.trim() || undefined;
}

/** @returns The flag for a directory, with a leading space; empty if commands find it without the flag. */
export function formatDataDirFlag(dataDir: string): string {
  // `ZOON_SERVER` alone would send a fault to the ensemble of those servers.
  const isFound = ensembleDirFromEnv !== undefined || readServersVariable() === undefined;
  if (isFound && resolve(dataDir) === resolve(ensembleDirWithoutFlag)) return "";
  return ` --data-dir ${quoteForShell(dataDir)}`;
}
