import { type DiskError, diskErrorOf } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { TreeSnapshotCursor } from "../../tree/tree_snapshot.ts";
import { partsAfterTree, SnapshotBytes, type SnapshotSource } from "./snapshot_bytes.ts";
import { SnapshotFile, type SnapshotTarget } from "./snapshot_file.ts";

/** What a {@link SnapshotWriter} needs. */
export interface SnapshotWriterOptions extends SnapshotSource, SnapshotTarget {
  /** Runs `work` when the txn log has had its turn. Default: at once. */
  giveWay?(work: () => void): void;
}

/** The file is fsynced each time after this number of bytes. With more, the fsyncs of the txn log would take longer. */
const fsyncEveryBytes = 1024 * 1024;

/**
 * Writes a snapshot while the server serves and the tree changes. It makes a small chunk, writes it on a thread, and then makes the
 * next. So neither the event loop nor the txn log has to wait for long.
 */
export class SnapshotWriter {
  /** The snapshot has all txns up to this one. It may also have parts of later ones. */
  readonly zxid: Zxid;
  readonly #source: SnapshotBytes;
  readonly #file: SnapshotFile;
  readonly #giveWay: (work: () => void) => void;
  readonly #onEnd: (error: DiskError | null) => void;
  #unfsyncedBytes = 0;
  #ended = false;

  /** @param onEnd Called once: with null if the snapshot is durable, or with the error. */
  constructor(options: SnapshotWriterOptions, onEnd: (error: DiskError | null) => void) {
    this.#onEnd = onEnd;
    this.#giveWay = options.giveWay ?? ((work) => work());
    this.#source = sourceOf(options);
    this.zxid = this.#source.zxid;
    this.#file = new SnapshotFile(options, this.zxid);
  }

  /** Path of the finished file. */
  get path(): string {
    return this.#file.path;
  }

  start(): void {
    this.#goOn(diskErrorOf(() => this.#file.open()), this.#writeChunk);
  }

  /** Stops and removes the unfinished file. `onEnd` is not called. */
  abort(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#source.close();
    this.#file.discard();
  }

  /** Writes a whole snapshot, blocking: for a server without clients. @throws {DiskError} */
  static writeNow(options: SnapshotWriterOptions): Zxid {
    const source = sourceOf(options);
    const file = new SnapshotFile(options, source.zxid);
    try {
      file.open();
      while (!source.isDone) file.append(source.next());
      file.fsync();
      file.publish();
    } catch (error) {
      source.close();
      file.discard();
      throw error;
    }
    return source.zxid;
  }

  readonly #writeChunk = (): void => {
    if (this.#ended) return;
    const bytes = this.#source.next();
    this.#unfsyncedBytes += bytes.length;
    this.#file.appendLater(bytes, (error) => this.#goOn(error, this.#onWritten));
  };

  readonly #onWritten = (): void => {
    if (!this.#source.isDone && this.#unfsyncedBytes < fsyncEveryBytes) {
      return this.#giveWay(this.#writeChunk);
    }
    this.#unfsyncedBytes = 0;
    this.#file.fsyncLater((error) => this.#goOn(error, this.#onFsynced));
  };

  readonly #onFsynced = (): void => {
    if (!this.#source.isDone) return this.#giveWay(this.#writeChunk);
    this.#file.publishLater((error) =>
      this.#goOn(error, () => {
        this.#ended = true;
        this.#onEnd(null);
      })
    );
  };

  /** Takes the next step, unless the last one failed or the snapshot was aborted meanwhile. */
  #goOn(error: DiskError | null, step: () => void): void {
    if (this.#ended) return;
    if (error === null) return step();
    this.abort();
    this.#onEnd(error);
  }
}

function sourceOf(options: SnapshotWriterOptions): SnapshotBytes {
  return new SnapshotBytes(new TreeSnapshotCursor(options.tree), () => partsAfterTree(options));
}
