/** Temporary directories, which the clean-up removes. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onCleanUp } from "./clean_up.ts";

/** @returns The real path of a new, empty directory. */
export function makeTempDir(parent = tmpdir()): string {
  mkdirSync(parent, { recursive: true });
  const directory = realpathSync(mkdtempSync(join(parent, "zoon-test-")));
  // A process that was just killed may still write there.
  onCleanUp(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }));
  return directory;
}

/** @returns A path that does not exist yet, in a new temporary directory. */
export function makeTempPath(name = "data"): string {
  return join(makeTempDir(), name);
}
