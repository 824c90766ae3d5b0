import { type DiskReader, ignoreDiskError } from "../../base/disk.ts";
import { counterOf, epochOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { MissingTxnsError } from "../errors.ts";
import { type DatedFile, listByZxid } from "../file_names.ts";
import { LogFileReader, type LogFileReaderOptions, logRemedy } from "./log_file_reader.ts";

/** What a {@link LogReader} needs. */
export interface LogReaderOptions extends LogFileReaderOptions {
  /** The version-2 directory of the logs. */
  readonly directory: string;
  /** Skip txns before this zxid. */
  readonly fromZxid: Zxid;
  /**
   * If true, txns count as missing unless the first txn has `fromZxid` or begins a new epoch. Default: false.
   */
  readonly gapless?: boolean;
  /** A log that is read after the logs of the directory: see pending_log.ts. */
  readonly pendingLog?: DatedFile;
  /** Called when the reader skips the txn directly before `fromZxid`. */
  readonly onTxnBefore?: (reader: LogFileReader) => void;
}

/**
 * Reads the txns of all logs of a directory in order, each of them once.
 *
 * If files overlap, txns that were already read are skipped, as they would undo newer ones. Missing zxids are
 * an error.
 */
export class LogReader extends LogFileReader {
  /** Zxid of the txn before the current one, even if it was skipped; -1 for none. */
  previousZxid: Zxid = -1;
  readonly #files: readonly DatedFile[];
  readonly #options: LogReaderOptions;
  #nextFile = 0;
  /** The zxid that the next txn must directly follow; -1 allows any txn. */
  #follows: Zxid;
  #newest: Zxid = -1;
  /** True once the warning about repeated txns was logged for the current file. */
  #isRepeatLogged = false;

  constructor(options: LogReaderOptions) {
    super(options);
    this.#options = options;
    this.#follows = options.gapless === true ? options.fromZxid - 1 : -1;
    this.#files = listLogsFrom(options.disk, options.directory, options.fromZxid).concat(
      options.pendingLog ?? [],
    );
  }

  /** The zxid in the name of the log that has the current txn. */
  get fileZxid(): Zxid {
    return this.#files[this.#nextFile - 1].zxid;
  }

  /**
   * Moves to the next txn.
   *
   * @returns False if there is none.
   * @throws {CorruptLogError} If a log is damaged or lacks txns.
   * @throws {DiskError} If a file cannot be read.
   */
  override next(): boolean {
    for (;;) {
      while (super.next()) if (this.#isNew(this.zxid)) return true;
      this.close();
      if (this.#nextFile === this.#files.length) return false;
      this.#isRepeatLogged = false;
      this.open(this.#files[this.#nextFile++].path, this.#nextFile === this.#files.length);
    }
  }

  /**
   * @returns False for a txn that was read already or is older than the first one wanted.
   * @throws {MissingTxnsError}
   */
  #isNew(zxid: Zxid): boolean {
    if (zxid <= this.#newest) {
      this.#logRepeat(zxid);
      return false;
    }
    if (lacksTxns(this.#follows, this)) {
      const where = { file: this.path, offset: this.offset };
      this.report(new MissingTxnsError({ before: this.#follows, after: zxid }, where, logRemedy));
    }
    this.previousZxid = this.#newest;
    this.#newest = zxid;
    if (zxid === this.#options.fromZxid - 1) this.#options.onTxnBefore?.(this);
    if (zxid < this.#options.fromZxid) return false;
    this.#follows = zxid;
    return true;
  }

  #logRepeat(zxid: Zxid): void {
    if (this.#isRepeatLogged) return;
    this.#isRepeatLogged = true;
    this.#options.logger.warn(
      "A txn log repeats txns that were read from an earlier file; they are skipped",
      {
        file: this.path,
        offset: this.offset,
        zxid: `0x${zxidToHex(zxid)}`,
        newest: `0x${zxidToHex(this.#newest)}`,
      },
    );
  }
}

/**
 * The counters of an epoch are 1, 2, 3 and so on, so a gap shows that txns are missing. There is also a gap
 * where the server got a snapshot from its leader. But then replay begins after it. Where an epoch ended,
 * only the header of the next log tells.
 *
 * @param before The txn that was read before the reader's present one; -1 if there is none.
 * @returns True if txns are missing between the two.
 */
export function lacksTxns(before: Zxid, { zxid, zxidBefore }: LogFileReader): boolean {
  if (before < 0 || zxid <= before + 1) return false;
  if (epochOf(zxid) === epochOf(before) || counterOf(zxid) > 1) return true;
  return before < zxidBefore && zxidBefore < zxid;
}

/**
 * @returns The logs that may have txns from `zxid` on: those that begin at `zxid` or later, and the one
 *   before.
 * @throws {DiskError}
 */
export function listLogsFrom(disk: DiskReader, directory: string, zxid: Zxid): DatedFile[] {
  const files = listByZxid(disk, directory, "log");
  return files.slice(Math.max(0, files.findLastIndex((file) => file.zxid < zxid)));
}

/**
 * @returns Bytes of the logs with txns from `zxid` on, to compare them with a snapshot.
 * @throws {DiskError}
 */
export function sumLogBytesFrom(disk: DiskReader, directory: string, zxid: Zxid): number {
  // A log may have been purged since the directory was listed.
  const sizeOf = ({ path }: DatedFile) => ignoreDiskError(() => disk.sizeOf(path), "ENOENT") ?? 0;
  return listLogsFrom(disk, directory, zxid).reduce((bytes, log) => bytes + sizeOf(log), 0);
}
