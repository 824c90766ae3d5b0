import type { LoggedEntry } from "../../consensus/committed_log.ts";
import type { AsyncDisk } from "../../base/disk.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { Adler32 } from "../adler32.ts";
import { DiskQueue, type DiskWork, type StorageError, type WorkDone } from "../disk_work.ts";
import { encodeTrailerParts, type SnapshotSource, writeTrailer } from "./snapshot_bytes.ts";
import { SnapshotFile, type SnapshotTarget } from "./snapshot_file.ts";
import { snapshotHeader } from "./snapshot_format.ts";
import type { MemoryBudget } from "../../base/memory_budget.ts";

/** An fsync begins after this many bytes, unless one is running. That keeps the final fsync short. */
const fsyncEveryBytes = 16 * 1024 * 1024;

export interface ReceivedSnapshotOptions extends SnapshotSource, SnapshotTarget {
  readonly disk: AsyncDisk;
  readonly queue: DiskQueue;
  /** Limits how many bytes may be queued for the disk. If the limit is exceeded, the file is discarded. */
  readonly budget: Pick<MemoryBudget, "logQueueBytesMax">;
}

/**
 * Writes the tree of a leader to a snapshot file while it arrives. To write it afterwards would take 10 s for
 * 10^7 znodes, in which the server can do nothing else.
 *
 * The leader serves while it sends its tree, so the file may have parts of later txns, which the leader sends
 * next. They must be in the log before the file is used: see {@link txns}.
 */
export class ReceivedSnapshot {
  /** The file contains all txns up to this zxid. */
  readonly zxid: Zxid;
  /** Committed txns after {@link zxid}. */
  readonly txns: LoggedEntry[] = [];
  /** True if the file was discarded. The tree must then be written to disk once all of it has arrived. */
  isDiscarded = false;
  readonly #options: ReceivedSnapshotOptions;
  readonly #file: SnapshotFile;
  readonly #sum = new Adler32();
  /** Background fsyncs of the file. Writes do not wait for them. */
  readonly #fsyncs: DiskQueue;
  #fsyncedBytes = 0;
  #isWriting = false;
  #error: StorageError | null = null;

  constructor(options: ReceivedSnapshotOptions, zxid: Zxid) {
    this.zxid = zxid;
    this.#options = options;
    this.#file = new SnapshotFile(options, zxid);
    this.#fsyncs = new DiskQueue(options.disk);
    this.push(snapshotHeader as Uint8Array, 0, snapshotHeader.length);
  }

  /**
   * Writes the next bytes of the leader's tree, `bytes[start, end)`. {@link complete} throws the error.
   */
  push(bytes: Uint8Array, start: number, end: number): void {
    if (this.#file.waitingBytes > this.#options.budget.logQueueBytesMax) this.discard();
    if (this.isDiscarded || this.#error !== null) return;
    this.#sum.update(bytes, start, end);
    this.#file.collect(bytes.subarray(start, end));
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#options.queue.add(this.#write(), this.#noteError);
  }

  /**
   * The leader committed a txn, and the tree has it. Apache's leaders repeat txns that were in their tree
   * already.
   */
  addTxn(entry: LoggedEntry): void {
    if (entry.zxid > this.zxid) this.txns.push(entry);
  }

  /**
   * Writes the end of the file and makes all of it durable. The tree must have {@link txns}.
   * @throws {DiskError}
   */
  *complete(): DiskWork {
    const end = new JuteWriter();
    writeTrailer(end, this.#sum, encodeTrailerParts(this.#options));
    yield* this.#options.queue.drainInSteps();
    if (this.#error !== null) throw this.#error;
    this.#file.collect(end.view());
    yield* this.#file.flush();
    yield* this.#fsyncs.drainInSteps();
    if (this.#error !== null) throw this.#error;
  }

  /** Gives the file its final name, durably. @throws {DiskError} */
  publishInSteps(): DiskWork {
    return this.#file.publishInSteps();
  }

  /** Removes the unfinished file. */
  discard(): void {
    if (this.isDiscarded) return;
    this.isDiscarded = true;
    this.#options.queue.add(this.#file.discard());
    this.#options.queue.add(this.#fsyncs.drainInSteps());
  }

  *#write(): DiskWork {
    const file = this.#file;
    while (file.waitingBytes > 0) {
      yield* file.write();
      if (file.length < this.#fsyncedBytes + fsyncEveryBytes || this.#fsyncs.isBusy) continue;
      this.#fsyncedBytes = file.length;
      this.#fsyncs.add(file.fsync(), this.#noteError);
    }
    this.#isWriting = false;
  }

  readonly #noteError: WorkDone = (error) => this.#error ??= error;
}
