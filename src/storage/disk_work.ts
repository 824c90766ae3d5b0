/**
 * Work on files that takes several calls in a fixed order.
 *
 * Any file call can block for a long time, so a serving process must not wait for one. A start and the
 * offline commands may. So such work is written once, as a generator that yields each call, and there are two
 * ways to run it. {@link runNow} needs a {@link Disk}, which a serving process does not have.
 *
 * A call of a function that returns {@link DiskWork} does nothing by itself: it needs `yield*`,
 * {@link runNow} or {@link runLater}.
 */
import { assert } from "../base/assert.ts";
import { CorruptLogError, RecoveryError } from "./errors.ts";
import {
  type AsyncDisk,
  type CallResults,
  type Disk,
  DiskError,
  type DiskReader,
  type FileCall,
  type ReadCall,
} from "../base/disk.ts";
import { runAndPassResult, runCallBlocking, runReadCallBlocking } from "../base/file_calls.ts";

/** An asynchronous operation, other than a single file call, that disk work can wait for. */
type Wait = (done: WorkDone<unknown>) => void;

/** If a call fails, its `yield` throws the {@link DiskError}. */
export type DiskWork<Result = void> = Generator<FileCall | Wait, Result, unknown>;

/** Disk work that only reads. */
export type ReadWork<Result> = Generator<ReadCall, Result, unknown>;

export type StorageError = DiskError | RecoveryError | CorruptLogError;

/** Called when disk work finishes. `result` is set only if `error` is null. */
export type WorkDone<Result = void> = (error: StorageError | null, result?: Result) => void;

type Starter = Pick<AsyncDisk, "start">;

type ResultOf<Op> = Op extends keyof CallResults ? CallResults[Op] : void;

/** Wraps one file call as disk work. Unlike a plain `yield`, it has the type of the call's result. */
export function* fileCall<const Call extends FileCall>(
  call: Call,
): Generator<Call, ResultOf<Call["op"]>, unknown> {
  return (yield call) as ResultOf<Call["op"]>;
}

/** @returns The call that fsyncs a directory, so that creations, renames and removals in it are durable. */
export function fsyncDirectoryCall(directory: string): FileCall {
  return { op: "fsyncDirectory", path: directory };
}

/** Runs disk work whose failure is harmless. @returns The error, or null on success. */
export function* attempt(work: DiskWork<unknown> | FileCall): DiskWork<DiskError | null> {
  try {
    if ("op" in work) yield work;
    else yield* work;
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error;
    throw error;
  }
}

/** Runs disk work in the background. If the work makes no file call, `done` is called synchronously. */
export function runLater<Result>(disk: Starter, work: DiskWork<Result>, done: WorkDone<Result>): void {
  let failure: StorageError | null = null;
  let value: unknown;
  let hasAnswer = false;
  let isRunning = false;
  // Loop instead of recursing: calls that end at once would overflow the stack.
  const goOn: WorkDone<unknown> = (error, result) => {
    failure = error;
    value = result;
    hasAnswer = true;
    if (isRunning) return;
    for (isRunning = true; hasAnswer;) {
      hasAnswer = false;
      let next: IteratorResult<FileCall | Wait, Result>;
      try {
        next = failure === null ? work.next(value) : work.throw(failure);
      } catch (thrown) {
        if (isStorageError(thrown)) return done(thrown);
        throw thrown;
      }
      if (next.done) return done(null, next.value);
      if (typeof next.value === "function") next.value(goOn);
      else disk.start(next.value, goOn);
    }
    isRunning = false;
  };
  goOn(null);
}

/** {@link runLater} as a promise. @throws {StorageError} */
export function runAsync<Result>(disk: Starter, work: DiskWork<Result>): Promise<Result> {
  return new Promise((resolve, reject) =>
    runLater(disk, work, (error, result) => error === null ? resolve(result!) : reject(error))
  );
}

/** Runs disk work synchronously. @throws {StorageError} */
export function runNow<Result>(disk: Disk, work: DiskWork<Result>): Result {
  return runBlocking(work, (call) => runCallBlocking(disk, call));
}

/** Like {@link runNow}, but for read-only work. @throws {StorageError} */
export function readNow<Result>(disk: DiskReader, work: ReadWork<Result>): Result {
  return runBlocking(work, (call) => runReadCallBlocking(disk, call as ReadCall));
}

function runBlocking<Result>(work: DiskWork<Result>, make: (call: FileCall) => unknown): Result {
  let outcome = null as Parameters<WorkDone<Result>> | null;
  runLater(
    { start: (call, done) => runAndPassResult(() => make(call), done) },
    work,
    (...end) => outcome = end,
  );
  assert(outcome !== null, "synchronous disk work waits only for file calls");
  const [error, result] = outcome;
  if (error !== null) throw error;
  return result!;
}

/**
 * Begins work that runs in parallel with the caller's.
 * @returns What to yield, once, to wait for its end. That throws its error.
 */
export function inParallel(disk: Starter, work: DiskWork | FileCall): Wait {
  let outcome: StorageError | null | undefined;
  let waiter: WorkDone | undefined;
  const done = (error: StorageError | null) => {
    outcome = error;
    waiter?.(error);
  };
  if ("op" in work) disk.start(work, done);
  else runLater(disk, work, done);
  return (goOn) => outcome === undefined ? waiter = goOn : goOn(outcome);
}

function isStorageError(error: unknown): error is StorageError {
  return error instanceof DiskError || error instanceof RecoveryError || error instanceof CorruptLogError;
}

/**
 * Runs one piece of work after another, without blocking. Calls on threads have no order of their own, so all
 * work on one file goes through one queue. On a disk that hangs, a queue occupies one thread.
 */
export class DiskQueue {
  readonly #disk: Starter;
  /** The queued work. The first entry is running. */
  readonly #waiting: { readonly work: DiskWork | null; readonly done?: WorkDone }[] = [];

  constructor(disk: Starter) {
    this.#disk = disk;
  }

  get isBusy(): boolean {
    return this.#waiting.length > 0;
  }

  /**
   * @param work Null only waits for the work before it.
   * @param done Without it, an error is ignored.
   */
  add(work: DiskWork | null, done?: WorkDone): void {
    if (this.#waiting.push({ work, done }) === 1) this.#runFirst();
  }

  /** Queues `work` like {@link add}, and waits for it to finish. @throws {StorageError} */
  *addAndWait(work: DiskWork | null): DiskWork {
    yield (done) => this.add(work, done);
  }

  /** Waits for all work that was added so far. */
  drainInSteps(): DiskWork {
    return this.addAndWait(null);
  }

  #runFirst(): void {
    const [{ work, done }] = this.#waiting;
    const onEnd: WorkDone = (error) => {
      this.#waiting.shift();
      const hasMore = this.isBusy;
      done?.(error);
      if (hasMore) this.#runFirst();
    };
    if (work === null) onEnd(null);
    else runLater(this.#disk, work, onEnd);
  }
}
