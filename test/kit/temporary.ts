/** Temporary directories, which the clean-up removes. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onCleanUp } from "./clean_up.ts";

const kept = new Set<string>();

/** @returns The real path of a new, empty directory. */
export function makeTempDir(parent = tmpdir()): string {
  mkdirSync(parent, { recursive: true });
  const directory = realpathSync(mkdtempSync(join(parent, "zoon-test-")));
  onCleanUp(() => {
    // A process that was just killed may still write there, hence the retries.
    if (!kept.has(directory)) rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  });
  return directory;
}

/** Leaves a temporary directory in place, so that a person can examine a failure. */
export function keepTempDir(directory: string): void {
  kept.add(directory);
}

/** @returns A path that does not exist yet, in a new temporary directory. */
export function makeTempPath(name = "data"): string {
  return join(makeTempDir(), name);
}
