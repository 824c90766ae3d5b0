/**
 * Changes of files that need several fsyncs in a fixed order.
 *
 * A running server must not block for an fsync, while a start, a stop and the commands may. So such a change
 * is written once, as a generator that yields each fsync, and the caller runs it in one of two ways.
 *
 * The names of these generators end in -ing, such as `writingWhole`. A call alone does nothing: it needs
 * `yield*`, {@link runNow} or {@link runLater}.
 */
import { type Disk, DiskError, diskErrorOf, type DiskFile } from "../base/disk.ts";
import { CorruptLogError, RecoveryError } from "./errors.ts";

/** A file or directory to fsync. If that fails, the `yield` throws the {@link DiskError}. */
type Fsync = Pick<DiskFile, "fsync" | "fsyncLater">;

export type DiskWork<Result = void> = Generator<Fsync, Result, void>;

export type StorageError = DiskError | RecoveryError | CorruptLogError;

/** Gets the end of some work. There is a result only without an error. */
export type WorkDone<Result = void> = (error: StorageError | null, result?: Result) => void;

/** @returns What to yield to make created, renamed and removed names durable. */
export function namesIn(disk: Disk, directory: string): Fsync {
  return {
    fsync: () => disk.fsyncDirectory(directory),
    fsyncLater: (done) => disk.fsyncDirectoryLater(directory, done),
  };
}

/** Does the work, and blocks for its fsyncs. @throws {StorageError} */
export function runNow<Result>(work: DiskWork<Result>): Result {
  for (let next = work.next();;) {
    if (next.done) return next.value;
    const { value: target } = next;
    const error = diskErrorOf(() => target.fsync());
    next = error === null ? work.next() : work.throw(error);
  }
}

/** Begins the work, whose fsyncs run on a thread. Without an fsync, `done` is called at once. */
export function runLater<Result>(work: DiskWork<Result>, done: WorkDone<Result>): void {
  const goOn = (fsyncError: DiskError | null): void => {
    let next: IteratorResult<Fsync, Result>;
    try {
      next = fsyncError === null ? work.next() : work.throw(fsyncError);
    } catch (error) {
      if (isStorageError(error)) return done(error);
      throw error;
    }
    if (next.done) return done(null, next.value);
    const { value: target } = next;
    const error = diskErrorOf(() => target.fsyncLater(goOn));
    if (error !== null) goOn(error);
  };
  goOn(null);
}

/** {@link runLater} as a promise. @throws {StorageError} */
export function runAsync<Result>(work: DiskWork<Result>): Promise<Result> {
  return new Promise((resolve, reject) =>
    runLater(work, (error, result) => error === null ? resolve(result!) : reject(error))
  );
}

function isStorageError(error: unknown): error is StorageError {
  return error instanceof DiskError || error instanceof RecoveryError || error instanceof CorruptLogError;
}

/** Runs one piece of work after another, without blocking. */
export class DiskQueue {
  /** The first one is running. */
  readonly #waiting: { readonly work: DiskWork | null; readonly done: WorkDone }[] = [];

  get isBusy(): boolean {
    return this.#waiting.length > 0;
  }

  /** @param work Null only waits for the work before it. */
  add(work: DiskWork | null, done: WorkDone): void {
    if (this.#waiting.push({ work, done }) === 1) this.#runFirst();
  }

  #runFirst(): void {
    const [{ work, done }] = this.#waiting;
    const onEnd: WorkDone = (error) => {
      this.#waiting.shift();
      const hasMore = this.isBusy;
      done(error);
      if (hasMore) this.#runFirst();
    };
    if (work === null) onEnd(null);
    else runLater(work, onEnd);
  }
}
