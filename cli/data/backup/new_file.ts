import { existsSync, rmSync } from "node:fs";
import { constants } from "node:os";
import { basename, dirname, join } from "node:path";
import type { DiskFile, FileCall } from "../../../src/base/disk.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { packerFor } from "../../../src/io/disk/packers.ts";
import { parseCompressionFromName, partialName } from "../../../src/storage/file_names.ts";
import type { SnapshotPacker } from "../../../src/storage/snapshots/snapshot_file.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { listStopSignals } from "../../lib/kit/process/stop_signals.ts";
import { fileCall, runAsync } from "../../../src/storage/disk_work.ts";

/**
 * A server on the same disk that fsyncs its log waits for the unwritten bytes of this file, too. So the file
 * is fsynced after few bytes, and writing pauses after each fsync.
 */
const fsyncEveryBytes = 256 * 1024;
/** The pause after an fsync is this multiple of the fsync's duration, up to {@link pauseMsMax}. */
const pauseFactor = 2;
const pauseMsMax = 100;

/**
 * A snapshot file that gets its name when it is complete and durable. The ending of the name sets the
 * compression.
 */
export class NewFile {
  readonly path: string;
  /** The temporary path of the file until it is complete. */
  readonly partialPath: string;
  readonly #file: DiskFile;
  readonly #packer: SnapshotPacker | null;
  #position = 0;
  #unfsyncedBytes = 0;

  /** @throws {CliError} If the file exists, or its directory does not. @throws {DiskError} */
  constructor(path: string) {
    const directory = dirname(path);
    if (existsSync(path)) {
      throw wrongUsage(`${path} exists, and is not overwritten: choose another name, or remove it`);
    }
    if (!existsSync(directory)) {
      throw wrongUsage(`the directory ${directory} does not exist: create it first`);
    }
    // ACLs hold password hashes, and data may be secret.
    process.umask(0o077);
    this.path = path;
    this.partialPath = join(directory, partialName(basename(path)));
    this.#packer = packerFor(parseCompressionFromName(path));
    this.#file = nodeDisk.open(this.partialPath, "create");
    for (const signal of listStopSignals()) {
      process.once(signal, () => {
        this.discard();
        process.exit(128 + constants.signals[signal]);
      });
    }
  }

  /** Truncates the file, so that writing starts over. */
  restart(): void {
    this.#file.truncate(0);
    this.#position = 0;
  }

  /** Appends bytes. The caller must not modify them until the promise resolves. @throws {DiskError} */
  async write(bytes: Uint8Array): Promise<void> {
    if (this.#position === 0 && this.#packer !== null) await this.#append(this.#packer.header);
    await this.#append(this.#packer === null ? bytes : this.#packer.pack(bytes));
    if (this.#unfsyncedBytes < fsyncEveryBytes) return;
    const beganMs = performance.now();
    await this.#fsync();
    await Bun.sleep(Math.min(pauseMsMax, pauseFactor * (performance.now() - beganMs)));
  }

  /** Gives the file its final name. @returns Its length in bytes. @throws {DiskError} */
  async finish(): Promise<number> {
    await this.#fsync();
    this.#file.close();
    nodeDisk.rename(this.partialPath, this.path);
    nodeDisk.fsyncDirectory(dirname(this.path));
    return this.#position;
  }

  /** Removes the incomplete file. Does nothing after {@link finish}. */
  discard(): void {
    rmSync(this.partialPath, { force: true });
  }

  async #append(bytes: Uint8Array): Promise<void> {
    await runFileCall({ op: "write", file: this.#file, chunks: [bytes], position: this.#position });
    this.#position += bytes.length;
    this.#unfsyncedBytes += bytes.length;
  }

  async #fsync(): Promise<void> {
    await runFileCall({ op: "fsync", file: this.#file });
    this.#unfsyncedBytes = 0;
  }
}

function runFileCall(call: FileCall): Promise<unknown> {
  return runAsync(nodeDisk, fileCall(call));
}
