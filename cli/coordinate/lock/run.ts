import { ZkError, type ZooKeeper } from "../../../mod.ts";
import {
  type Lock,
  type Lockable,
  LockTimeoutError,
  Mutex,
  ReadWriteLock,
  Semaphore,
} from "../../../src/recipes/mod.ts";
import { CliError, ExitCode } from "../../lib/kit/errors.ts";
import { chooseGraceMs, formatHeldLock, HeldRun } from "../../lib/user_command/held_command.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { requireValidPath } from "../../lib/kit/znode_path.ts";
import { refuseMixedLockKinds } from "../../lib/user_command/lock_kinds.ts";
import { formatTimeout } from "../../lib/kit/text/timeouts.ts";
import type { LockFlags } from "./command.ts";

/**
 * Runs a command while it holds a lock.
 *
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runLock(text: string, command: readonly string[], flags: LockFlags): Promise<number> {
  const path = requireValidPath(text);
  const waitMs = flags.try === true ? 0 : flags.timeout ?? Infinity;
  await using run = new HeldRun(flags, waitMs);
  let lock: Lock;
  let graceMs = 0;
  try {
    const deadlineMs = performance.now() + waitMs;
    lock = await run.withSession(async (zk) => {
      graceMs = chooseGraceMs(zk, flags.grace);
      if (waitMs === Infinity) {
        await run.refuseSelfDeadlock(zk, path, flags.shared === true);
      }
      const timeoutMs = Math.max(0, deadlineMs - performance.now());
      const held = await acquire(createLockable(zk, path, flags, graceMs), timeoutMs, run);
      await refuseMixedLockKinds(flags.holders === undefined ? "lock" : "semaphore", zk, path, held);
      return held;
    });
  } catch (error) {
    if (run.signalExitCode !== null) return run.signalExitCode;
    if (error instanceof LockTimeoutError) {
      const waited = waitMs === 0 ? "" : `, and was not free within ${formatTimeout(waitMs)}`;
      if (flags.quiet !== true) writeErr(`zoon: ${path} is locked${describeHolder(error)}${waited}\n`);
      return flags.conflictExitCode ?? ExitCode.timedOut;
    }
    throw error instanceof ZkError
      ? new CliError(ExitCode.zoonFailed, `cannot lock ${path}: ${error.reason}`)
      : error;
  }
  const heldSinceMs = performance.now();
  try {
    if (command.length === 0) writeOut(formatHeldLock(lock, flags.json === true));
    const env = { ZOON_LOCK_PATH: path, ZOON_LOCK_NODE: lock.path, ZOON_LOCK_TOKEN: String(lock.token) };
    const { exitCode, lost } = await run.run(lock, command, { env, graceMs });
    if (lost !== null) writeErr(`zoon: the lock ${path} was lost: ${lost}\n`);
    else await run.hold(lock, heldSinceMs + (flags.hold ?? 0));
    return exitCode;
  } finally {
    // A lost lock is not released, since no server may be reachable. It ends with its session.
    if (lock.held) await lock.release();
  }
}

/** @throws {LockTimeoutError} */
async function acquire(
  lockable: Lockable,
  timeoutMs: number,
  { signal, answerLimits }: HeldRun,
): Promise<Lock> {
  if (timeoutMs > 0) return await lockable.acquire({ timeoutMs, signal });
  const lock = await lockable.tryAcquire(answerLimits);
  if (lock === null) throw new LockTimeoutError("lock", lockable.path, 0, 1, null);
  return lock;
}

function createLockable(zk: ZooKeeper, path: string, flags: LockFlags, graceMs: number): Lockable {
  const { data, layout, strict, holders, shared } = flags;
  const options = { data, layout, graceMs, strict: strict === true };
  if (holders !== undefined) return new Semaphore(zk, path, holders, options);
  return shared === true ? new ReadWriteLock(zk, path, options).read : new Mutex(zk, path, options);
}

function describeHolder({ holder }: LockTimeoutError): string {
  return holder === null || holder === "" ? "" : ` by ${JSON.stringify(holder)}`;
}
