import type { FileHandle } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type DiskWork, fileCall } from "../disk_work.ts";
import { type Compression, joinPath, partialName, snapshotName } from "../file_names.ts";
import { discardFile, renameDurably } from "../small_files.ts";
import { ChunkQueue } from "../chunk_queue.ts";

/** Compresses data in pieces. The header followed by the pieces forms a valid compressed stream. */
export interface SnapshotPacker {
  /** Bytes that come before the first piece. */
  readonly header: Uint8Array;
  /** @returns One compressed piece: a gzip member, or a length-prefixed snappy block. */
  pack(bytes: Uint8Array): Uint8Array;
}

/** Where a snapshot is written, and how. */
export interface SnapshotTarget {
  /** The version-2 directory of the snapshots. */
  readonly directory: string;
  readonly compression: Compression;
  /** Null while `compression` is "none". */
  readonly packer: SnapshotPacker | null;
}

/**
 * A snapshot file that is being written. It gets its name when it is complete and durable. Its work must run
 * one piece at a time, and may throw a `DiskError`.
 */
export class SnapshotFile {
  /** Path of the finished file. */
  readonly path: string;
  /** Bytes written so far. */
  length = 0;
  readonly #packer: SnapshotPacker | null;
  readonly #partialPath: string;
  readonly #collected = new ChunkQueue();
  #file: FileHandle | null = null;

  constructor({ directory, compression, packer }: SnapshotTarget, zxid: Zxid) {
    const name = snapshotName(zxid, compression);
    this.path = joinPath(directory, name);
    this.#partialPath = joinPath(directory, partialName(name));
    this.#packer = packer;
    if (packer !== null) this.#collected.push(packer.header);
  }

  /** Bytes in memory that are not written yet. */
  get waitingBytes(): number {
    return this.#collected.length + this.#collected.takenBytes;
  }

  /** Buffers bytes in memory until the next {@link write}. */
  collect(bytes: Uint8Array): void {
    this.#collected.push(this.#packer?.pack(bytes) ?? bytes);
  }

  /** Writes the buffered bytes to the file. */
  *write(): DiskWork {
    const collected = this.#collected;
    this.#file ??= yield* fileCall({ op: "open", path: this.#partialPath, mode: "create" });
    if (collected.length === 0) return;
    yield { op: "write", file: this.#file, chunks: collected.take(), position: this.length };
    this.length += collected.takenBytes;
    collected.release();
  }

  /** Makes what was written durable. It may run in parallel with {@link write}. */
  *fsync(): DiskWork {
    yield { op: "fsync", file: this.#file! };
  }

  /** Writes the buffered bytes, and fsyncs the file. */
  *flush(): DiskWork {
    yield* this.write();
    yield* this.fsync();
  }

  /** Gives the file its final name, durably. Its content must be durable already. */
  *publishInSteps(): DiskWork {
    yield { op: "close", file: this.#file! };
    yield* renameDurably(this.#partialPath, this.path);
  }

  /** Frees the buffered bytes immediately. @returns Disk work that removes the unfinished file. */
  discard(): DiskWork {
    this.#collected.clear();
    return this.#remove();
  }

  *#remove(): DiskWork {
    this.#file?.close();
    yield* discardFile(this.#partialPath);
  }
}
