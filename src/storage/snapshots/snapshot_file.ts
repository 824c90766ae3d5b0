import { type Disk, type DiskError, type DiskFile } from "../../base/disk.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type DiskWork, namesIn } from "../disk_work.ts";
import { type Compression, joinPath, partialName, snapshotName } from "../file_names.ts";
import { removeQuietly } from "../small_files.ts";

/** Compresses bytes piece by piece. Header and pieces together are a valid stream. */
export interface SnapshotPacker {
  /** Bytes that come before the first piece. */
  readonly header: Uint8Array;
  /** @returns One piece: for gzip a member, for snappy a block with its length. */
  pack(bytes: Uint8Array): Uint8Array;
}

/** Where a snapshot is written, and how. */
export interface SnapshotTarget {
  readonly disk: Disk;
  /** The version-2 directory of the snapshots. */
  readonly directory: string;
  readonly compression: Compression;
  /** Null while `compression` is "none". */
  readonly packer: SnapshotPacker | null;
}

/** A snapshot file that is being written. It gets its name when it is complete and durable. */
export class SnapshotFile {
  /** Path of the finished file. */
  readonly path: string;
  readonly #target: SnapshotTarget;
  readonly #partialPath: string;
  #file: DiskFile | null = null;
  #position = 0;
  #isDiscarded = false;
  /** Bytes for the next {@link flushLater}, and those that the last one took. */
  #collected = new JuteWriter();
  #flushed = new JuteWriter();

  constructor(target: SnapshotTarget, zxid: Zxid) {
    this.#target = target;
    const name = snapshotName(zxid, target.compression);
    this.path = joinPath(target.directory, name);
    this.#partialPath = joinPath(target.directory, partialName(name));
  }

  /** Must be called before all others. @throws {DiskError} */
  open(): void {
    this.#file = this.#target.disk.open(this.#partialPath, "create");
    const header = this.#target.packer?.header;
    if (header !== undefined) this.#file.writeAt(header, this.#advance(header));
  }

  /** Writes the next bytes. @throws {DiskError} */
  append(bytes: Uint8Array): void {
    const packed = this.#pack(bytes);
    this.#file!.writeAt(packed, this.#advance(packed));
  }

  /** Keeps the next bytes in memory, until {@link flushLater}. */
  collect(bytes: Uint8Array): void {
    this.#collected.raw(this.#pack(bytes));
  }

  /** Writes what was collected and makes it durable, without blocking. One call at a time. */
  flushLater(done: (error: DiskError | null) => void): void {
    [this.#flushed, this.#collected] = [this.#collected, this.#flushed];
    this.#collected.reset();
    const bytes = this.#flushed.view();
    this.#file!.writeLater(bytes, this.#advance(bytes), (error) => {
      if (error !== null || this.#isDiscarded) done(error);
      else this.fsyncLater(done);
    });
  }

  /** Makes what was written durable. @throws {DiskError} */
  fsync(): void {
    this.#file!.fsync();
  }

  /** The same without blocking. */
  fsyncLater(done: (error: DiskError | null) => void): void {
    this.#file!.fsyncLater(done);
  }

  /** Gives the file its name, durably. All of it must be durable. @throws {DiskError} */
  *publishing(): DiskWork {
    this.#file!.close();
    this.#target.disk.rename(this.#partialPath, this.path);
    yield namesIn(this.#target.disk, this.#target.directory);
  }

  /** Removes the unfinished file. */
  discard(): void {
    this.#file?.close();
    this.#isDiscarded = true;
    removeQuietly(this.#target.disk, this.#partialPath);
  }

  #pack(bytes: Uint8Array): Uint8Array {
    const { packer } = this.#target;
    return packer === null ? bytes : packer.pack(bytes);
  }

  /** @returns Where the bytes go. */
  #advance(bytes: Uint8Array): number {
    const at = this.#position;
    this.#position += bytes.length;
    return at;
  }
}
