import { type Disk, DiskError, diskErrorOf, type DiskFile } from "../../base/disk.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { joinPath, logName, nextLogName, partialName } from "../file_names.ts";
import { removeQuietly } from "../small_files.ts";
import { logHeader, logHeaderBytes, paddedLogBytes, zxidBeforeOffset } from "./txn_log_format.ts";

const oneZero = new Uint8Array(1);
const zeros = new Uint8Array(256 * 1024);

/**
 * Writes up to this size get zeros behind them. Larger ones would have twice the bytes to fsync, and gain
 * nothing.
 */
const smallWriteMax = 32 * 1024;

/**
 * The txn log file that is being written. An fsync is faster if the file system has only content to store,
 * and neither a new length nor the places of new blocks. So the file gets a new length before it is full, and
 * small writes go where zeros were written before.
 */
export class LogFile {
  readonly #file: DiskFile;
  readonly #preallocBytes: number;
  /** End of the last whole entry. */
  #endBytes = logHeaderBytes;
  #fileBytes: number;
  /** The file has blocks up to here, and possibly a hole behind. */
  #blocksEnd = logHeaderBytes;

  constructor(file: DiskFile, fileBytes: number, preallocBytes: number) {
    this.#file = file;
    this.#fileBytes = fileBytes;
    this.#preallocBytes = preallocBytes;
  }

  get path(): string {
    return this.#file.path;
  }

  /** Its length, including the zeros after the last entry. */
  get fileBytes(): number {
    return this.#fileBytes;
  }

  get isEmpty(): boolean {
    return this.#endBytes === logHeaderBytes;
  }

  /**
   * Names the txn before this log in the header. The fsync of the first entries makes that durable.
   * @throws {DiskError}
   */
  writeZxidBefore(zxid: Zxid): void {
    const field = new JuteWriter(8);
    field.longNumber(zxid);
    this.#file.writeAt(field.view(), zxidBeforeOffset);
  }

  /**
   * Writes whole entries to the end.
   * @throws {DiskError} Some of them may have been written: call {@link cutBack}.
   */
  append(entries: Uint8Array): void {
    const end = this.#endBytes + entries.length;
    const padded = paddedLogBytes(end, this.#fileBytes, this.#preallocBytes);
    if (padded > this.#fileBytes) {
      extend(this.#file, padded);
      this.#fileBytes = padded;
    }
    this.#file.writeAt(entries, this.#endBytes);
    this.#endBytes = end;
    this.#fileBytes = Math.max(this.#fileBytes, end);
    if (end > this.#blocksEnd) this.#writeZeros(entries.length);
  }

  /**
   * Cuts off what a failed {@link append} left, and the padding.
   * @throws {DiskError} The content is unknown then.
   */
  cutBack(): void {
    this.#file.truncate(this.#endBytes);
    this.#fileBytes = this.#endBytes;
    this.#blocksEnd = Math.min(this.#blocksEnd, this.#endBytes);
  }

  /** @throws {DiskError} The content is unknown then. */
  fsync(): void {
    this.#file.fsync();
  }

  /** Fsyncs on a thread. `done` is called once. */
  fsyncLater(done: (error: DiskError | null) => void): void {
    this.#file.fsyncLater(done);
  }

  /** An fsync in flight still finishes. */
  close(): void {
    this.#file.close();
  }

  /** Writes zeros behind the last entry, if that was a small write. */
  #writeZeros(writtenBytes: number): void {
    const start = this.#endBytes;
    const count = writtenBytes > smallWriteMax ? 0 : Math.min(zeros.length, this.#fileBytes - start);
    this.#blocksEnd = start + count;
    // The disk may be nearly full. The entry is written, and the next one does not need the zeros.
    if (count > 0) diskErrorOf(() => this.#file.writeAt(zeros.subarray(0, count), start));
  }
}

/** What a new log file needs. */
export interface NewLogOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly preallocBytes: number;
  readonly forceSync: boolean;
}

/**
 * Creates a log file under another name, and renames it when it has its header. Apache would not start with a
 * log without a header, which a crash could leave. The new name is not durable yet.
 *
 * @throws {DiskError} If it cannot be created. At most a log without txns remains.
 */
export function makeLogFile(options: NewLogOptions, firstZxid: Zxid): LogFile {
  const { disk, directory, preallocBytes, forceSync } = options;
  const partial = joinPath(directory, partialName(logName(firstZxid)));
  const file = disk.open(partial, "create");
  try {
    writeHeader(file, preallocBytes);
    if (forceSync) file.fsync();
  } catch (error) {
    file.close();
    removeQuietly(disk, partial);
    throw error;
  }
  return openAs(options, file, partial, firstZxid);
}

/**
 * The next log file, whose first fsync runs on a thread. It is usually created before it is needed, so that
 * no write waits.
 */
export class NextLogFile {
  readonly #options: NewLogOptions;
  readonly #path: string;
  #file: DiskFile | null = null;
  #state: "none" | "making" | "ready" | "failed" = "none";
  #onMade: ((error: DiskError | null) => void) | null = null;

  constructor(options: NewLogOptions) {
    this.#options = options;
    this.#path = joinPath(options.directory, nextLogName);
  }

  /**
   * Begins to create the file, unless it was begun already. After a failure, nothing happens until
   * {@link take} or {@link drop}.
   */
  prepare(): void {
    if (this.#state !== "none") return;
    this.#state = "making";
    try {
      const file = this.#file = this.#options.disk.open(this.#path, "create");
      writeHeader(file, this.#options.preallocBytes);
      file.fsyncLater((error) => {
        if (this.#file !== file) return;
        this.#onEnd(error);
      });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#onEnd(error);
    }
  }

  get isReady(): boolean {
    return this.#state === "ready";
  }

  /** Like {@link prepare}, also after a failure. `done` is not called if the file is dropped first. */
  whenReady(done: (error: DiskError | null) => void): void {
    this.#onMade = done;
    if (this.#state === "failed") this.#state = "none";
    this.prepare();
  }

  #onEnd(error: DiskError | null): void {
    const done = this.#onMade;
    this.#onMade = null;
    if (error === null) this.#state = "ready";
    else this.#abandon("failed");
    done?.(error);
  }

  /**
   * Gives the file its name, which is not durable yet.
   * @returns Null if the file is not ready.
   * @throws {DiskError}
   */
  take(firstZxid: Zxid): LogFile | null {
    const file = this.#file;
    if (this.#state !== "ready" || file === null) {
      this.drop();
      return null;
    }
    this.#file = null;
    this.#state = "none";
    return openAs(this.#options, file, this.#path, firstZxid);
  }

  /** Removes the file. */
  drop(): void {
    this.#abandon("none");
  }

  #abandon(state: "none" | "failed"): void {
    this.#state = state;
    this.#onMade = null;
    if (this.#file === null) return;
    this.#file.close();
    this.#file = null;
    removeQuietly(this.#options.disk, this.#path);
  }
}

/**
 * Gives a complete file the name of a log. Windows renames no open file, so it is opened anew.
 * @throws {DiskError}
 */
function openAs(options: NewLogOptions, file: DiskFile, path: string, firstZxid: Zxid): LogFile {
  const { disk, directory, preallocBytes } = options;
  const logPath = joinPath(directory, logName(firstZxid));
  let bytes: number;
  try {
    bytes = file.size();
    file.close();
    disk.rename(path, logPath);
  } catch (error) {
    file.close();
    removeQuietly(disk, path);
    throw error;
  }
  return new LogFile(disk.open(logPath, "write"), bytes, preallocBytes);
}

/**
 * Writes the header, and extends the file to its first length without using disk space for it.
 * @throws {DiskError}
 */
function writeHeader(file: DiskFile, preallocBytes: number): void {
  file.writeAt(logHeader, 0);
  const bytes = paddedLogBytes(logHeaderBytes, logHeaderBytes, preallocBytes);
  if (bytes > logHeaderBytes) extend(file, bytes);
}

function extend(file: DiskFile, bytes: number): void {
  file.writeAt(oneZero, bytes - 1);
}
