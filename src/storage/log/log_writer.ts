import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import { type Disk, DiskError, diskErrorOf } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import { counterOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { LogEntryBuffer } from "./log_entry_buffer.ts";
import { type LogFile, makeLogFile, type NewLogOptions, NextLogFile } from "./log_file.ts";
import type { RecentFsyncs } from "./recent_fsyncs.ts";
import type { RollPolicy } from "./roll_policy.ts";

/** How a log reports to its owner, from within {@link LogWriter.flush} or when an fsync ends. */
export interface LogEffects {
  /** All txns up to `lastZxid` are durable. */
  onDurable(lastZxid: Zxid): void;
  /**
   * The txns from `firstZxid` on could not be written, usually because the disk is full. The next txn must
   * have that zxid again: neither Zoon nor Apache loads a log with a gap (ZKDatabase.addCommittedProposal of
   * 3.9.5).
   */
  onRefused(firstZxid: Zxid, error: DiskError): void;
  /** A snapshot is due, as a new log file begins. */
  onSnapshotWanted(): void;
  /** It is unknown which txns are on the disk. Nothing more is written: the process must stop and recover. */
  onFatal(error: DiskError): void;
}

/** What a {@link LogWriter} needs. */
export interface LogWriterOptions {
  readonly disk: Disk;
  /** The version-2 directory of the logs. */
  readonly directory: string;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly effects: LogEffects;
  readonly rollPolicy: RollPolicy;
  /** Bytes by which a file is extended before it is full (`preAllocSize`). 0 or less: not at all. */
  readonly preallocBytes: number;
  /** False: never fsync, and report txns as durable when they are written (`forceSync=no`). */
  readonly forceSync: boolean;
  /**
   * A new file begins after this length, including the zeros at its end (`txnLogSizeLimitInKb`). 0 or less:
   * no limit.
   */
  readonly fileBytesLimit: number;
  /** A longer fsync causes a warning, in ms (`fsync.warningthresholdms`). */
  readonly fsyncWarningMs: number;
  /** @returns The newest durable txn of the server. A log that begins an epoch names it in its header. */
  durableZxid?(): Zxid;
  readonly recentFsyncs?: RecentFsyncs;
}

/** Totals since the start. */
export interface LogCounters {
  fsyncs: number;
  /** Duration of the latest fsync, in ms. */
  lastFsyncMs: number;
  /** Txns written. */
  txns: number;
}

/**
 * Appends txns to the log files of a directory (FileTxnLog, SyncRequestProcessor).
 *
 * An fsync takes much longer than a write, so many txns share one:
 *
 * 1. `append` copies a txn into a buffer.
 * 2. `flush` writes the buffer with one call, and starts an fsync.
 * 3. During the fsync the buffer fills again. The next fsync covers all of it.
 *
 * Errors: what a failed write left is cut off, and its txns are refused. After a failed fsync the content of
 * the file is unknown, so the server must stop.
 *
 * `durable txns <= written txns <= appended txns`. A txn is durable only if the name of its file is durable,
 * too.
 */
export class LogWriter {
  readonly counters: LogCounters = { fsyncs: 0, lastFsyncMs: 0, txns: 0 };

  readonly #options: LogWriterOptions;
  /** Appended and not written yet. Its size is limited by the number of proposals in flight. */
  readonly #buffer: LogEntryBuffer;
  /** The present file; null until the next txn. */
  #file: LogFile | null = null;
  readonly #next: NextLogFile;
  #state: "open" | "closed" | "failed" = "open";

  /** The present file has txns for which no fsync was started. */
  #isFileDirty = false;
  /** No fsync was started for the name of the present file. */
  #isNameDirty = false;
  /** Earlier files with txns for which no fsync was started. */
  #rolledFiles: LogFile[] = [];

  /** Since the last snapshot: bytes of finished files, and number of txns. */
  #rolledBytes = 0;
  #txnsSinceSnapshot = 0;
  #isRollAsked = false;

  #lastWritten: Zxid = -1;
  /** Number of durable txns since the start: `#txnsDurable <= counters.txns`. */
  #txnsDurable = 0;

  /** Fsyncs in flight on threads: one for each file, and one for the directory. */
  #fsyncsInFlight = 0;
  #fsyncError: DiskError | null = null;
  #fsyncStartMs = 0;
  /** When they end, this number of txns is durable, up to this zxid. */
  #fsyncTxns = 0;
  #fsyncZxid: Zxid = -1;
  /** Earlier files that are being fsynced. They are closed afterwards. */
  #fsyncedFiles: LogFile[] = [];
  #isFlushAsked = false;
  /** The txns in the buffer wait for the fsync of a new file, or of a file that was cut back. */
  #awaitsFile = false;

  readonly #onFileFsynced = (error: DiskError | null): void => {
    this.#fsyncsInFlight--;
    this.#fsyncError ??= error;
    if (this.#fsyncsInFlight === 0) this.#onFsyncEnd();
  };

  constructor(options: LogWriterOptions) {
    this.#options = options;
    this.#buffer = new LogEntryBuffer(options.forceSync ? "behind the first" : "all");
    this.#next = new NextLogFile(options satisfies NewLogOptions);
  }

  /** True while an appended txn is neither durable nor refused. */
  get busy(): boolean {
    return this.#buffer.txns > 0 || this.counters.txns > this.#txnsDurable;
  }

  /**
   * True while a thread runs an fsync, of txns or of the file that they wait for. One of the effects follows.
   */
  get isFsyncInFlight(): boolean {
    return this.#fsyncsInFlight > 0 || this.#awaitsFile;
  }

  get bufferedBytes(): number {
    return this.#buffer.length;
  }

  /** The newest txn in the files of this writer; -1 for none. */
  get lastWritten(): Zxid {
    return this.#lastWritten;
  }

  /**
   * Adds the txn `bytes[start, end)`. It is written by the next {@link flush}. Does nothing after
   * {@link LogEffects.onFatal}.
   */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    if (this.#state !== "open") return;
    const before = this.#buffer.txns > 0 ? this.#buffer.lastZxid : this.#lastWritten;
    if (zxid <= before) {
      this.#options.logger.warn("A txn in the log is not newer than the one before it", {
        zxid: `0x${zxidToHex(zxid)}`,
        before: `0x${zxidToHex(before)}`,
      });
    }
    this.#buffer.append(bytes, start, end, zxid);
  }

  /** Writes and fsyncs the appended txns, now or when the fsync in flight ends. */
  flush(): void {
    if (this.#state !== "open") return;
    this.#isFlushAsked = this.isFsyncInFlight;
    if (this.#isFlushAsked) return;
    const needsFile = this.#file === null && this.#buffer.txns > 0 && !this.#next.isReady;
    if (needsFile && this.#options.forceSync) this.#awaitFile();
    else if (this.#writeBuffer()) this.#fsync();
  }

  /** The fsync of a new file's header must not block the event loop either. */
  #awaitFile(): void {
    this.#awaitsFile = true;
    this.#next.whenReady((error) => {
      this.#awaitsFile = false;
      if (error === null) this.flush();
      else this.#refuseBuffer(error);
    });
  }

  /** Begins a new file with the next txn. Txns that were already appended go into the present file. */
  roll(): void {
    if (this.#state !== "open") return;
    if (this.#buffer.txns > 0) this.#isRollAsked = true;
    else this.#leaveFile();
  }

  /**
   * Writes and fsyncs the appended txns, blocking, and closes the files. If another fsync is in flight, they
   * are not reported as durable: the other one may fail, and this one would not notice.
   */
  close(): void {
    if (this.#state !== "open") return;
    if (this.busy) this.#finishInPlace();
    if (this.#state === "open") this.#state = "closed";
    this.#closeFiles();
  }

  #finishInPlace(): void {
    this.#awaitsFile = false;
    const isAlone = !this.isFsyncInFlight;
    // An entry without a tag is written only after an fsync of all before it: see txn_log_format.ts.
    if (!isAlone && this.#buffer.txns > 0) this.#fsyncInPlace();
    if (this.#writeBuffer(true) && this.#fsyncInPlace() && isAlone) {
      this.#onTxnsDurable(this.counters.txns, this.#lastWritten);
    }
  }

  /** @returns False after a fatal error. */
  #writeBuffer(mayBlock = false): boolean {
    const buffer = this.#buffer;
    if (buffer.txns === 0) return true;
    try {
      const file = this.#file ?? this.#beginFile(buffer.firstZxid);
      if (file.isEmpty && counterOf(buffer.firstZxid) === 1) this.#nameTxnBefore(file);
      file.append(buffer.bytes);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#cutBack(error, mayBlock);
      return this.#state === "open";
    }
    assert(this.#file !== null, "written txns are in the present file");
    this.#isFileDirty = true;
    this.counters.txns += buffer.txns;
    this.#txnsSinceSnapshot += buffer.txns;
    this.#lastWritten = buffer.lastZxid;
    buffer.clear();
    this.#rollIfDue();
    return true;
  }

  /** See txn_log_format.ts. @throws {DiskError} */
  #nameTxnBefore(file: LogFile): void {
    const zxid = this.#options.durableZxid?.() ?? -1;
    // Counter 0 marks the beginning of an epoch, and is no txn.
    if (zxid > 0 && counterOf(zxid) > 0) file.writeZxidBefore(zxid);
  }

  /** Cuts off what a failed write left, and then refuses its txns. */
  #cutBack(error: DiskError, mayBlock: boolean): void {
    const file = this.#file;
    if (file === null) return this.#refuseBuffer(error);
    const onCut = (failure: DiskError | null) => {
      if (this.#state !== "open") return;
      this.#awaitsFile = false;
      if (failure !== null) return this.#fail(failure, "A failed write could not be cut off the txn log");
      // A file has the zxid of its first txn in its name. The next txn may have another.
      if (file.isEmpty) this.#removeFile(file);
      this.#refuseBuffer(error);
    };
    const failure = diskErrorOf(() => file.cutBack());
    if (failure !== null || !this.#options.forceSync) return onCut(failure);
    // Without an fsync, a crash could bring back the refused txns.
    if (mayBlock) return onCut(diskErrorOf(() => file.fsync()));
    this.#awaitsFile = true;
    file.fsyncLater(onCut);
  }

  #refuseBuffer(error: DiskError): void {
    const { firstZxid } = this.#buffer;
    this.#buffer.clear();
    this.#options.effects.onRefused(firstZxid, error);
  }

  #removeFile(file: LogFile): void {
    this.#file = null;
    this.#isFileDirty = false;
    file.close();
    const error = diskErrorOf(() => this.#options.disk.remove(file.path));
    // A log without txns does no harm.
    if (error) this.#options.logger.warn("An empty txn log could not be removed", { error: error.message });
  }

  /** With fsyncs, the next file is ready by now, except when the log closes. @throws {DiskError} */
  #beginFile(firstZxid: Zxid): LogFile {
    const { forceSync, logger } = this.#options;
    const file = this.#file = this.#next.take(firstZxid) ?? makeLogFile(this.#options, firstZxid);
    logger.debug("A new txn log begins", { path: file.path });
    this.#isNameDirty = forceSync;
    return file;
  }

  #rollIfDue(): void {
    const { rollPolicy, fileBytesLimit, forceSync, effects } = this.#options;
    const fileBytes = this.#file?.fileBytes ?? 0;
    const logBytes = this.#rolledBytes + fileBytes;
    if (rollPolicy.isDue(this.#txnsSinceSnapshot, logBytes)) {
      this.#leaveFile();
      this.#rolledBytes = 0;
      this.#txnsSinceSnapshot = 0;
      rollPolicy.redraw();
      effects.onSnapshotWanted();
    } else if (this.#isRollAsked || (fileBytesLimit > 0 && fileBytes > fileBytesLimit)) {
      this.#leaveFile();
    } else if (
      forceSync && (rollPolicy.isNear(this.#txnsSinceSnapshot, logBytes) ||
        (fileBytesLimit > 0 && fileBytes > fileBytesLimit / 2))
    ) {
      this.#next.prepare();
    }
  }

  #leaveFile(): void {
    this.#isRollAsked = false;
    const file = this.#file;
    if (file === null) return;
    if (this.#isFileDirty) this.#rolledFiles.push(file);
    else file.close();
    this.#rolledBytes += file.fileBytes;
    this.#file = null;
    this.#isFileDirty = false;
  }

  #fsync(): void {
    if (!this.#isFileDirty && this.#rolledFiles.length === 0) return;
    if (this.#options.forceSync) return this.#startFsync();
    this.#isFileDirty = false;
    closeAll(this.#rolledFiles);
    this.#onTxnsDurable(this.counters.txns, this.#lastWritten);
  }

  #startFsync(): void {
    assert(!this.isFsyncInFlight, "one fsync of the log at a time");
    const { clock, disk, directory } = this.#options;
    this.#fsyncTxns = this.counters.txns;
    this.#fsyncZxid = this.#lastWritten;
    this.#fsyncError = null;
    this.#fsyncStartMs = clock.monotonicMs();
    const rolled = this.#rolledFiles;
    this.#rolledFiles = this.#fsyncedFiles;
    this.#fsyncedFiles = rolled;
    const current = this.#isFileDirty ? this.#file : null;
    const isNameDirty = this.#isNameDirty;
    this.#isFileDirty = false;
    this.#isNameDirty = false;
    // Counted before the first one starts, as it may end at once.
    this.#fsyncsInFlight = rolled.length + (current === null ? 0 : 1) + (isNameDirty ? 1 : 0);
    if (isNameDirty) disk.fsyncDirectoryLater(directory, this.#onFileFsynced);
    for (const file of rolled) file.fsyncLater(this.#onFileFsynced);
    current?.fsyncLater(this.#onFileFsynced);
  }

  #onFsyncEnd(): void {
    closeAll(this.#fsyncedFiles);
    if (this.#state !== "open") return;
    if (this.#fsyncError !== null) return this.#fail(this.#fsyncError, "The txn log could not be fsynced");
    this.#countFsync();
    // The owner is told first: if the next write is fatal, it cuts off all txns that it does not know to be
    // durable.
    this.#onTxnsDurable(this.#fsyncTxns, this.#fsyncZxid);
    if (this.#isFlushAsked) this.flush();
  }

  /** Fsyncs every file with txns that are not durable, blocking. @returns False after a fatal error. */
  #fsyncInPlace(): boolean {
    const { forceSync, clock, disk, directory } = this.#options;
    if (forceSync) {
      this.#fsyncStartMs = clock.monotonicMs();
      try {
        for (const file of this.#fsyncedFiles) file.fsync();
        for (const file of this.#rolledFiles) file.fsync();
        this.#file?.fsync();
        if (this.#isNameDirty) disk.fsyncDirectory(directory);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        this.#fail(error, "The txn log could not be fsynced");
        return false;
      }
      this.#countFsync();
    }
    this.#isFileDirty = false;
    this.#isNameDirty = false;
    return true;
  }

  #countFsync(): void {
    const { clock, fsyncWarningMs, logger, directory } = this.#options;
    const ms = clock.monotonicMs() - this.#fsyncStartMs;
    this.counters.fsyncs++;
    this.counters.lastFsyncMs = ms;
    this.#options.recentFsyncs?.record(ms, this.#fsyncStartMs + ms);
    if (ms <= fsyncWarningMs) return;
    logger.warn("Slow fsync of the txn log", {
      ms: Math.round(ms),
      directory,
    });
  }

  #onTxnsDurable(txns: number, zxid: Zxid): void {
    assert(txns <= this.counters.txns && zxid <= this.#lastWritten, "only what is written becomes durable");
    if (txns <= this.#txnsDurable) return;
    this.#txnsDurable = txns;
    this.#options.effects.onDurable(zxid);
  }

  #closeFiles(): void {
    this.#next.drop();
    closeAll(this.#rolledFiles);
    // Files with an fsync in flight are closed when it ends.
    if (!this.isFsyncInFlight) closeAll(this.#fsyncedFiles);
    this.#file?.close();
    this.#file = null;
  }

  #fail(error: DiskError, what: string): void {
    if (this.#state === "failed") return;
    this.#state = "failed";
    this.#buffer.clear();
    this.#closeFiles();
    this.#options.logger.error(`${what}; the server must stop`, { error: error.message });
    this.#options.effects.onFatal(error);
  }
}

/** Closes the files and empties the list. */
function closeAll(files: LogFile[]): void {
  for (const file of files) file.close();
  files.length = 0;
}
