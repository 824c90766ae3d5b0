import { ZkError } from "../client/errors.ts";

/** Codes of the errors below, local to this package. */
const codes = {
  waitTimeout: -10_002,
  lockLost: -10_003,
  notHeld: -10_004,
  selfDeadlock: -10_005,
  invalidData: -10_006,
} as const;

/** A {@linkcode ZkError} that no server sent: its message carries no code of the protocol. */
class RecipeError extends ZkError {
  override name = "RecipeError";

  constructor(code: number, op: string, path: string, reason: string, cause?: unknown) {
    super(code, { op, path, reason, cause });
    this.message = `${op} ${JSON.stringify(path)}: ${reason}`;
  }
}

/**
 * The call took longer than `timeoutMs` (local code -10002). With `mayHaveHappened`, its write may have been
 * done, or may still be done.
 */
export class WaitTimeoutError extends RecipeError {
  override name = "WaitTimeoutError";

  constructor(op: string, path: string, reason: string) {
    super(codes.waitTimeout, op, path, reason);
  }
}

/** Other clients held the lock for all of `timeoutMs`. */
export class LockTimeoutError extends WaitTimeoutError {
  override name = "LockTimeoutError";
  /** Number of clients that were ahead in line when the wait last checked. */
  readonly ahead: number;
  /** Data of the holder's znode, often a name; null if it has none. */
  readonly holder: string | null;

  constructor(op: string, path: string, timeoutMs: number, ahead: number, holder: string | null) {
    const who = holder === null ? "" : `, the first is ${JSON.stringify(holder)}`;
    super(op, path, `not free within ${timeoutMs} ms: ${ahead} ahead in line${who}`);
    this.ahead = ahead;
    this.holder = holder;
  }
}

/**
 * Why a lock ended before its holder released it.
 *
 * - `disconnected`: no server confirmed the session in time, so somebody else may get the lock soon.
 * - `expired`, `closed`: the session ended.
 * - `deleted`: somebody deleted the lock's znode.
 */
export type LossReason = "disconnected" | "expired" | "closed" | "deleted";

/**
 * A lock, leadership or queue item was lost before it was released. This is the reason of its `signal`, and
 * a lock's `run()` throws it if `work` does not watch for a loss (local code -10003).
 */
export class LockLostError extends RecipeError {
  override name = "LockLostError";
  readonly why: LossReason;

  constructor(path: string, why: LossReason) {
    super(codes.lockLost, "lock", path, `no longer held: ${meanings[why]}`);
    this.why = why;
  }
}

const meanings: Readonly<Record<LossReason, string>> = {
  disconnected: "no server confirmed the session in time, so somebody else may get the lock",
  expired: "the session has expired",
  closed: "the client was closed",
  deleted: "somebody deleted its znode",
};

/** The lock is not held any more, so nothing was written (local code -10004). */
export class NotHeldError extends RecipeError {
  override name = "NotHeldError";

  constructor(path: string, reason: string, cause?: unknown) {
    super(codes.notHeld, "lock", path, reason, cause);
  }
}

/** The caller holds this lock already and would wait for itself (local code -10005). */
export class SelfDeadlockError extends RecipeError {
  override name = "SelfDeadlockError";

  constructor(op: string, path: string, reason: string) {
    super(codes.selfDeadlock, op, path, reason);
  }
}

/** A znode's data is not what the recipe or the schema expects (local code -10006). */
export class InvalidDataError extends RecipeError {
  override name = "InvalidDataError";

  constructor(op: string, path: string, reason: string, cause?: unknown) {
    super(codes.invalidData, op, path, reason, cause);
  }
}
