/**
 * A semaphore keeps its holders below `PATH/leases`, as in Curator. Locks and elections keep theirs below
 * `PATH`. So the two kinds do not wait for each other, and must not share a path.
 */
import { ConnectionLossError, NoNodeError, type ZooKeeper } from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import type { Lock } from "../../../src/recipes/mod.ts";
import { CliError, ExitCode } from "../kit/errors.ts";

const kinds = {
  lock: { children: /(lock-|latch-|__)[-\d]{10,}$/, name: "a lock without --holders, or by an election" },
  semaphore: { children: /lease-[-\d]{10,}$/, name: "a lock with --holders" },
};

/**
 * To be called with the lock held: of two commands that start together, at least one then sees the other.
 *
 * @throws {CliError} If the other kind uses the path. The caller closes the session, which releases the lock.
 */
export async function refuseMixedLockKinds(
  kind: keyof typeof kinds,
  zk: ZooKeeper,
  path: string,
  lock: Lock,
): Promise<void> {
  const [other, parent] = kind === "lock" ? [kinds.semaphore, childPath(path, "leases")] : [kinds.lock, path];
  if (!(await listChildrenWithRetry(zk, parent, lock)).some((name) => other.children.test(name))) return;
  throw new CliError(
    ExitCode.zoonFailed,
    `${path} is in use by ${other.name}, which this lock would not block: choose another path`,
  );
}

/** Tries again after a connection loss, as long as the lock is held. */
async function listChildrenWithRetry(zk: ZooKeeper, path: string, lock: Lock): Promise<readonly string[]> {
  for (;;) {
    try {
      return (await zk.getChildren(path)).children;
    } catch (error) {
      if (error instanceof NoNodeError) return [];
      if (!(error instanceof ConnectionLossError && lock.held)) throw error;
    }
  }
}
