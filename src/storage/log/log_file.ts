import type { FileCall, FileHandle } from "../../base/disk.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { counterOf, type Zxid } from "../../protocol/zxid.ts";
import { computePaddedLogBytes, logHeader, logHeaderBytes, zxidBeforeOffset } from "./txn_log_format.ts";
import { attempt, type DiskWork, fileCall } from "../disk_work.ts";
import type { LogBatch } from "./log_entry_buffer.ts";

const oneZero = new Uint8Array(1);
const zeros = new Uint8Array(256 * 1024);

/**
 * Writes up to this size get zeros behind them. Larger ones would have twice the bytes to fsync, and gain
 * nothing.
 */
const smallWriteMax = 32 * 1024;

/** How a log file is padded with zeros. */
export interface Padding {
  /** The file grows in steps of this many bytes (`preAllocSize`). 0 or less for no padding. */
  readonly stepBytes: number;
  /** The size at which the log rolls. The padding ends there, since it takes space without sparse files. */
  readonly bytesMax: number;
}

export const noPadding: Padding = { stepBytes: 0, bytesMax: 0 };

/**
 * The txn log file that is being written. An fsync is faster if the file system has only content to store,
 * and neither a new length nor the places of new blocks. So the file gets a new length before it is full, and
 * small writes go where zeros were written before.
 */
export class LogFile {
  readonly #file: FileHandle;
  readonly #padding: Padding;
  /** File offset of the end of the last complete entry. */
  #endBytes = logHeaderBytes;
  #fileBytes: number;
  /** Disk blocks are allocated up to this offset. The rest of the file may be sparse. */
  #blocksEnd = logHeaderBytes;

  /** @param file A file that {@link createLog} created. */
  constructor(file: FileHandle, padding: Padding) {
    this.#file = file;
    this.#fileBytes = computeLength(logHeaderBytes, logHeaderBytes, padding);
    this.#padding = padding;
  }

  get path(): string {
    return this.#file.path;
  }

  /** Length of the file without the zeros after the last entry. */
  get usedBytes(): number {
    return this.#endBytes;
  }

  get isEmpty(): boolean {
    return this.#endBytes === logHeaderBytes;
  }

  /**
   * Writes whole entries to the end, and fsyncs them if `forceSync` is true.
   *
   * @param zxidBefore The txn before them. A log that begins an epoch names it: see txn_log_format.ts.
   * @throws {DiskError} Some of them may have been written: see {@link truncate}.
   */
  *append({ chunks, bytes, firstZxid }: LogBatch, zxidBefore: Zxid, forceSync: boolean): DiskWork {
    const file = this.#file;
    // Counter 0 marks the beginning of an epoch, and is not a txn.
    if (this.isEmpty && counterOf(firstZxid) === 1 && zxidBefore > 0 && counterOf(zxidBefore) > 0) {
      const field = new JuteWriter(8);
      field.longNumber(zxidBefore);
      yield { op: "write", file, chunks: [field.view()], position: zxidBeforeOffset };
    }
    const position = this.#endBytes;
    const end = position + bytes;
    const padded = computeLength(end, this.#fileBytes, this.#padding);
    if (padded > this.#fileBytes) {
      yield extendFile(file, padded);
      this.#fileBytes = padded;
    }
    if (end > this.#blocksEnd && end < padded && bytes <= smallWriteMax) {
      const ahead = zeros.subarray(0, padded - position);
      this.#blocksEnd = position + ahead.length;
      // Writing zeros ahead is optional, so ignore a failure: the disk may be nearly full.
      yield* attempt({ op: "write", file, chunks: [ahead], position });
    }
    yield { op: forceSync ? "writeAndFsync" : "write", file, chunks, position };
    this.#endBytes = end;
    this.#fileBytes = Math.max(padded, end);
  }

  /**
   * Removes what a failed write left, and the padding.
   * @throws {DiskError} The content is unknown then.
   */
  *truncate(forceSync: boolean): DiskWork {
    yield { op: "truncate", file: this.#file, bytes: this.#endBytes };
    this.#fileBytes = this.#blocksEnd = this.#endBytes;
    // Without an fsync, a crash could bring back the refused txns.
    if (forceSync) yield { op: "fsync", file: this.#file };
  }

  close(): void {
    this.#file.close();
  }
}

/**
 * Creates a log without txns, and extends it to its first length without using disk space for that.
 *
 * @param path Not the name of a log. Apache would not start with a log without a header, which a crash could
 *   leave.
 * @throws {DiskError}
 */
export function* createLog(path: string, padding: Padding, forceSync: boolean): DiskWork {
  using file = yield* fileCall({ op: "open", path, mode: "create" });
  yield { op: "write", file, chunks: [logHeader as Uint8Array], position: 0 };
  const padded = computeLength(logHeaderBytes, logHeaderBytes, padding);
  if (padded > logHeaderBytes) yield extendFile(file, padded);
  if (forceSync) yield { op: "fsync", file };
  // Windows cannot rename an open file.
  yield { op: "close", file };
}

/** @returns The length to which a file of `fileBytes` is padded, for a write that ends at `endBytes`. */
function computeLength(endBytes: number, fileBytes: number, { stepBytes, bytesMax }: Padding): number {
  return Math.max(fileBytes, Math.min(bytesMax, computePaddedLogBytes(endBytes, fileBytes, stepBytes)));
}

function extendFile(file: FileHandle, bytes: number): FileCall {
  return { op: "write", file, chunks: [oneZero], position: bytes - 1 };
}
