/** Makes test files take turns with what exists only once. */
import { afterAll, beforeAll } from "bun:test";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tryLock } from "../../../packaging/file_lock.ts";
import { root } from "../../../packaging/repository.ts";
import { until } from "../wait.ts";

const lockFiles = {
  /** For tests that listen on a default port, or expect it to be free. All clones of a user share it. */
  "port 2181": join(tmpdir(), `zoon-port-2181-${process.getuid?.() ?? 0}.lock`),
  /** For tests that run `npm pack`, which builds this folder again. */
  "lib/": join(root, ".cache", "lib.lock"),
};

const waitMaxMs = 900_000;

/** Waits for a lock. It lasts until the result is disposed of. */
export function takeLock(what: keyof typeof lockFiles): Promise<Disposable> {
  return until(`another test to release ${what}`, () => tryLock(lockFiles[what], 0), waitMaxMs);
}

/** Holds a lock during the tests of this file, or of the enclosing `describe`. Call it before other hooks. */
export function reserve(what: keyof typeof lockFiles): void {
  let lock: Disposable | undefined;
  beforeAll(async () => {
    lock = await takeLock(what);
  }, waitMaxMs + 1000);
  afterAll(() => lock?.[Symbol.dispose]());
}
