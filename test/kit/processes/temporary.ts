/** Temporary directories, which the clean-up removes. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onCleanUp } from "../runner/clean_up.ts";
import { reportToWatchdog } from "../runner/watchdog.ts";

/** For each directory, the functions that take its removal back. */
const cancellations = new Map<string, readonly (() => void)[]>();

/** @returns The real path of a new, empty directory. */
export function makeTempDir(parent = tmpdir()): string {
  mkdirSync(parent, { recursive: true });
  const directory = realpathSync(mkdtempSync(join(parent, "zoon-test-")));
  // A process that was just killed may still write there, hence the retries.
  const remove = () => rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  cancellations.set(directory, [reportToWatchdog(directory), onCleanUp(remove)]);
  return directory;
}

/** Leaves a temporary directory in place, so that a person can examine a failure. */
export function keepTempDir(directory: string): void {
  for (const cancel of cancellations.get(directory) ?? []) cancel();
}

/** @returns A path that does not exist yet, in a new temporary directory. */
export function makeTempPath(name = "data"): string {
  return join(makeTempDir(), name);
}
