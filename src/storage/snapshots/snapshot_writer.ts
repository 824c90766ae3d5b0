import type { AsyncDisk, DiskError } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { TreeSnapshotCursor } from "../../tree/tree_snapshot.ts";
import { DiskQueue, type DiskWork } from "../disk_work.ts";
import { encodeTrailerParts, SnapshotBytes, type SnapshotSource } from "./snapshot_bytes.ts";
import { SnapshotFile, type SnapshotTarget } from "./snapshot_file.ts";

/** What a {@link SnapshotWriter} needs. */
export interface SnapshotWriterOptions extends SnapshotSource, SnapshotTarget {
  readonly disk: AsyncDisk;
  /** Runs `work` at a time when it does not delay the txn log's fsyncs. Default: at once. */
  schedule?(work: () => void): void;
  /** Calls `done` once all txns in the tree are durable in the log. Default: immediately. */
  whenLogged?(done: (error: DiskError | null) => void): void;
}

/**
 * A batch of this size is written and fsynced at once. With more, fsyncs of the txn log would take longer.
 */
const batchBytes = 1024 * 1024;

/**
 * Writes a snapshot while the server serves and the tree changes. It makes one small chunk at a time, so the
 * event loop never waits for long. While a thread writes and fsyncs a batch of chunks, the next batch is
 * made.
 */
export class SnapshotWriter {
  /** The snapshot contains all txns up to this zxid, and possibly parts of later txns. */
  readonly zxid: Zxid;
  readonly #source: SnapshotBytes;
  readonly #file: SnapshotFile;
  readonly #queue: DiskQueue;
  readonly #schedule: (work: () => void) => void;
  readonly #whenLogged: (done: (error: DiskError | null) => void) => void;
  readonly #onEnd: (error: DiskError | null) => void;
  #batchedBytes = 0;
  #isFlushing = false;
  #ended = false;

  /**
   * @param onEnd Called once: with null if the snapshot is durable, or with the error.
   * @param queue Shared with earlier snapshots. An aborted one may still be removing a file of the same name.
   * @param zxid The zxid in the file's name. The tree must have no txn after it.
   */
  constructor(
    options: SnapshotWriterOptions,
    onEnd: (error: DiskError | null) => void,
    queue = new DiskQueue(options.disk),
    zxid = options.tree.lastProcessedZxid,
  ) {
    this.#onEnd = onEnd;
    this.#queue = queue;
    this.#schedule = options.schedule ?? ((work) => work());
    this.#whenLogged = options.whenLogged ?? ((done) => done(null));
    this.#source = openSnapshotBytes(options);
    this.zxid = zxid;
    this.#file = new SnapshotFile(options, this.zxid);
  }

  /** Path of the finished file. */
  get path(): string {
    return this.#file.path;
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#file.length;
  }

  /** @param first Work that must succeed before the file is created. */
  start(first: DiskWork | null = null): void {
    this.#run(first, () => this.#run(this.#file.write(), this.#makeChunk));
  }

  /** Stops writing, and removes the unfinished file. `onEnd` is not called. */
  abort(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#source.close();
    this.#queue.add(this.#file.discard());
  }

  /** Writes a whole snapshot of a tree that does not change meanwhile. @throws {DiskError} */
  static *writeAtOnce(options: SnapshotSource & SnapshotTarget): DiskWork<Zxid> {
    const source = openSnapshotBytes(options);
    const file = new SnapshotFile(options, source.zxid);
    try {
      while (!source.isDone) {
        file.collect(source.next());
        if (file.waitingBytes >= batchBytes) yield* file.write();
      }
      yield* file.flush();
      yield* file.publishInSteps();
    } catch (error) {
      source.close();
      yield* file.discard();
      throw error;
    }
    return source.zxid;
  }

  readonly #makeChunk = (): void => {
    if (this.#ended) return;
    const bytes = this.#source.next();
    this.#file.collect(bytes);
    this.#batchedBytes += bytes.length;
    if (!this.#isBatchFull) this.#schedule(this.#makeChunk);
    else if (!this.#isFlushing) this.#flush();
  };

  get #isBatchFull(): boolean {
    return this.#batchedBytes >= batchBytes || (this.#source.isDone && this.#batchedBytes > 0);
  }

  #flush(): void {
    this.#batchedBytes = 0;
    this.#isFlushing = true;
    this.#run(this.#file.flush(), this.#onFlushed);
    if (!this.#source.isDone) this.#schedule(this.#makeChunk);
  }

  readonly #onFlushed = (): void => {
    this.#isFlushing = false;
    if (this.#isBatchFull) return this.#flush();
    // After a power cut, a snapshot that is ahead of the log would look like damage.
    if (this.#source.isDone) this.#whenLogged((error) => this.#continueWith(error, this.#publish));
  };

  readonly #publish = (): void => {
    this.#run(this.#file.publishInSteps(), () => {
      this.#ended = true;
      this.#onEnd(null);
    });
  };

  #run(work: DiskWork | null, step: () => void): void {
    this.#queue.add(work, (error) => this.#continueWith(error as DiskError | null, step));
  }

  /** Takes the next step, unless the last one failed or the snapshot was aborted meanwhile. */
  #continueWith(error: DiskError | null, step: () => void): void {
    if (this.#ended) return;
    if (error === null) return step();
    this.abort();
    this.#onEnd(error);
  }
}

function openSnapshotBytes(options: SnapshotSource): SnapshotBytes {
  return new SnapshotBytes(new TreeSnapshotCursor(options.tree), () => encodeTrailerParts(options));
}
