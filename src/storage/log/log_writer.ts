import { logTexts } from "../../admin/log_texts.ts";
import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import type { AsyncDisk, DiskError } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { type LogBatch, LogEntryBuffer } from "./log_entry_buffer.ts";
import { createLog, LogFile, type Padding } from "./log_file.ts";
import type { RecentFsyncs } from "./recent_fsyncs.ts";
import type { RollPolicy } from "./roll_policy.ts";
import {
  attempt,
  type DiskWork,
  fileCall,
  fsyncDirectoryCall,
  inParallel,
  runLater,
  type WorkDone,
} from "../disk_work.ts";
import { joinPath, logName, nextLogName } from "../file_names.ts";
import { discardFile } from "../small_files.ts";
import { StagedFile } from "../staged_file.ts";

/** Callbacks through which the log reports the outcome of a batch to its owner. */
export interface LogEffects {
  /** All txns up to `lastZxid` are durable. */
  onDurable(lastZxid: Zxid): void;
  /**
   * The txns from `firstZxid` on could not be written, usually because the disk is full. The next txn must
   * have that zxid again: neither Zoon nor Apache loads a log with a gap (ZKDatabase.addCommittedProposal of
   * 3.9.5).
   */
  onRefused(firstZxid: Zxid, error: DiskError): void;
  /** Called when the log rolls over to a new file and a snapshot is due. */
  onSnapshotWanted(): void;
  /**
   * Called after an error that leaves it unknown which txns are on disk. The log writes nothing more, and the
   * process must stop and recover.
   */
  onFatal(error: DiskError): void;
}

/** What a {@link LogWriter} needs. */
export interface LogWriterOptions {
  readonly disk: AsyncDisk;
  /** The version-2 directory of the logs. */
  readonly directory: string;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly effects: LogEffects;
  readonly rollPolicy: RollPolicy;
  /** Number of bytes to preallocate when a file is nearly full (`preAllocSize`). 0 or less disables this. */
  readonly preallocBytes: number;
  /** If false, never fsync, and report txns as durable once they are written (`forceSync=no`). */
  readonly forceSync: boolean;
  /** A new file begins after this many bytes of txns (`txnLogSizeLimitInKb`). 0 or less: no limit. */
  readonly fileBytesLimit: number;
  /** An fsync that takes longer than this many ms causes a warning (`fsync.warningthresholdms`). */
  readonly fsyncWarningMs: number;
  /**
   * @returns The server's newest durable zxid, which is stored in the header of a log that begins an epoch.
   */
  loggedZxid?(): Zxid;
  readonly recentFsyncs?: RecentFsyncs;
}

/** Statistics of the txn log since the server started. */
export interface LogCounters {
  fsyncs: number;
  /** Duration of the latest write and its fsync, in ms. */
  lastFsyncMs: number;
  /** Number of txns made durable. */
  txns: number;
}

/**
 * Appends txns to the log files of a directory (FileTxnLog, SyncRequestProcessor).
 *
 * An fsync takes much longer than a write, so many txns share one:
 *
 * 1. `append` copies a txn into a buffer.
 * 2. `flush` gives the buffer to a thread as one batch. The thread writes and fsyncs it.
 * 3. Meanwhile the buffer fills again, for the next batch. Only one batch is in flight.
 *
 * Errors: what a failed write left is truncated, and its txns are refused. After a failed fsync the content
 * of the file is unknown, so the server must stop.
 *
 * A txn is durable only if the name of its file is durable, too.
 */
export class LogWriter {
  readonly counters: LogCounters = { fsyncs: 0, lastFsyncMs: 0, txns: 0 };
  /** The zxid in the name of the file that was begun last; -1 before the first. */
  fileZxid: Zxid = -1;

  readonly #options: LogWriterOptions;
  readonly #buffer: LogEntryBuffer;
  /** The current file; null until the next txn. */
  #file: LogFile | null = null;
  /** The next log file. It is usually created ahead of time, because a file's first fsync is slow. */
  readonly #next: StagedFile<"header">;
  #state: "open" | "closed" | "failed" = "open";
  #inFlight: LogBatch | null = null;
  #startMs = 0;
  #isFlushAsked = false;
  #isCloseAsked = false;
  /** Set while {@link closeInSteps} waits for a batch. */
  #onBatchEnded: WorkDone | null = null;
  #lastAppended: Zxid = -1;

  /** Bytes of txns in the log files that were closed since the last snapshot. */
  #rolledBytes = 0;
  #txnsSinceSnapshot = 0;

  constructor(options: LogWriterOptions) {
    const { disk, directory, forceSync } = this.#options = options;
    this.#buffer = new LogEntryBuffer(forceSync ? "behind the first" : "all");
    const creating = (path: string) => createLog(path, this.#padding, forceSync);
    this.#next = new StagedFile(disk, joinPath(directory, nextLogName), creating);
  }

  get #padding(): Padding {
    const { preallocBytes, rollPolicy } = this.#options;
    return { stepBytes: preallocBytes, bytesMax: rollPolicy.bytesMax };
  }

  /** True while an appended txn is neither durable nor refused. Stays true after a fatal error. */
  get busy(): boolean {
    return this.#buffer.txns > 0 || this.isFsyncInFlight || this.#state === "failed";
  }

  /** True while a batch is being written and fsynced. {@link LogEffects} is told when the batch ends. */
  get isFsyncInFlight(): boolean {
    return this.#inFlight !== null;
  }

  get hasOpenFile(): boolean {
    return this.#file !== null;
  }

  /** Bytes of txns in memory, including the batch in flight. */
  get bufferedBytes(): number {
    return this.#buffer.length;
  }

  /**
   * Adds the txn `bytes[start, end)`. It is written by the next {@link flush}. Does nothing after
   * {@link LogEffects.onFatal}.
   */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    if (this.#state !== "open") return;
    if (zxid <= this.#lastAppended) {
      this.#options.logger.warn("A txn in the log is not newer than the one before it", {
        zxid: `0x${zxidToHex(zxid)}`,
        before: `0x${zxidToHex(this.#lastAppended)}`,
      });
    }
    this.#lastAppended = zxid;
    this.#buffer.append(bytes, start, end, zxid);
  }

  /** Writes and fsyncs the appended txns, now or when the batch in flight ends. */
  flush(): void {
    this.#isFlushAsked = this.isFsyncInFlight;
    if (this.#isFlushAsked || this.#buffer.txns === 0) return;
    this.#inFlight = this.#buffer.take();
    runLater(this.#options.disk, this.#writeBatch(this.#inFlight), this.#onBatchEnd);
  }

  /** Closes the current file, so that other code may change the logs. The next txn starts a new file. */
  roll(): void {
    assert(!this.busy, "all txns are durable before the log is changed");
    this.#closeCurrentFile();
    this.#lastAppended = -1;
  }

  /** Closes the current file, now or when the batch in flight ends. The next batch starts a new file. */
  closeFile(): void {
    if (this.isFsyncInFlight) this.#isCloseAsked = true;
    else this.#closeCurrentFile();
  }

  /** Writes and fsyncs the appended txns, and closes the files. Later txns are ignored. */
  *closeInSteps(): DiskWork {
    if (this.#state === "open") this.#state = "closed";
    this.flush();
    while (this.isFsyncInFlight) yield (done) => this.#onBatchEnded = done;
    this.#closeCurrentFile();
    yield* this.#next.closeInSteps();
  }

  /** @returns Why the batch failed; null if it is durable. @throws {DiskError} If the outcome is unknown. */
  *#writeBatch(batch: LogBatch): DiskWork<DiskError | null> {
    const { disk, directory, clock, forceSync, loggedZxid } = this.#options;
    const isNewFile = this.#file === null;
    const fileError = isNewFile ? yield* attempt(this.#beginFile(batch.firstZxid)) : null;
    if (fileError !== null) return fileError;
    const file = this.#file!;
    this.#startMs = clock.monotonicMs();
    const nameFsync = isNewFile && forceSync ? inParallel(disk, fsyncDirectoryCall(directory)) : null;
    const error = yield* attempt(file.append(batch, loggedZxid?.() ?? -1, forceSync));
    if (nameFsync !== null) yield nameFsync;
    if (error === null) return null;
    if (error.isFromFsync) throw error;
    yield* file.truncate(forceSync);
    if (file.isEmpty) {
      // A file has the zxid of its first txn in its name, and the next txn may have another. If the file
      // cannot be removed, it does no harm.
      this.#closeCurrentFile();
      yield* discardFile(file.path);
    }
    return error;
  }

  /** @throws {DiskError} If the log file cannot be created. At worst, an empty log is left behind. */
  *#beginFile(firstZxid: Zxid): DiskWork {
    const { directory, logger } = this.#options;
    const path = joinPath(directory, logName(firstZxid));
    yield* this.#next.renameTo(path, "header");
    this.#file = new LogFile(yield* fileCall({ op: "open", path, mode: "write" }), this.#padding);
    this.fileZxid = firstZxid;
    logger.debug("Starting a new txn log", { path });
  }

  readonly #onBatchEnd: WorkDone<DiskError | null> = (failure, refusal) => {
    const batch = this.#inFlight!;
    const onEnded = this.#onBatchEnded;
    this.#inFlight = this.#onBatchEnded = null;
    this.#buffer.release();
    if (failure !== null) this.#fail(failure as DiskError);
    else if (refusal) this.#refuse(batch, refusal);
    else this.#onDurable(batch);
    if (this.#isFlushAsked) this.flush();
    onEnded?.(null);
  };

  #onDurable({ txns, lastZxid }: LogBatch): void {
    this.counters.txns += txns;
    this.#txnsSinceSnapshot += txns;
    if (this.#options.forceSync) this.#countFsync();
    if (this.#state === "open") this.#rollIfDue();
    if (this.#isCloseAsked) this.#closeCurrentFile();
    this.#options.effects.onDurable(lastZxid);
  }

  /** Refuses the batch, and all txns appended after it. */
  #refuse({ firstZxid }: LogBatch, error: DiskError): void {
    this.#buffer.clear();
    this.#lastAppended = -1;
    if (this.#isCloseAsked) this.#closeCurrentFile();
    this.#options.effects.onRefused(firstZxid, error);
  }

  #fail(error: DiskError): void {
    this.#state = "failed";
    this.#buffer.clear();
    this.#closeCurrentFile();
    const what = error.isFromFsync
      ? "The txn log could not be fsynced"
      : "A failed write could not be removed from the txn log";
    this.#options.logger.error(`${what}; the server must stop`, { error: error.message });
    this.#options.effects.onFatal(error);
  }

  #rollIfDue(): void {
    const { rollPolicy, fileBytesLimit, forceSync, effects } = this.#options;
    const { usedBytes } = this.#file!;
    const logBytes = this.#rolledBytes + usedBytes;
    if (rollPolicy.isDue(this.#txnsSinceSnapshot, logBytes)) {
      this.#closeCurrentFile();
      this.#rolledBytes = 0;
      this.#txnsSinceSnapshot = 0;
      rollPolicy.randomizeLimits();
      effects.onSnapshotWanted();
    } else if (fileBytesLimit > 0 && usedBytes > fileBytesLimit) {
      this.#closeCurrentFile();
    } else if (
      forceSync && (rollPolicy.isHalfwayToLimit(this.#txnsSinceSnapshot, logBytes) ||
        (fileBytesLimit > 0 && usedBytes > fileBytesLimit / 2))
    ) {
      this.#next.stage("header");
    }
  }

  #closeCurrentFile(): void {
    this.#rolledBytes += this.#file?.usedBytes ?? 0;
    this.#file?.close();
    this.#file = null;
    this.#isCloseAsked = false;
  }

  #countFsync(): void {
    const { clock, fsyncWarningMs, logger, directory } = this.#options;
    const ms = clock.monotonicMs() - this.#startMs;
    this.counters.fsyncs++;
    this.counters.lastFsyncMs = ms;
    this.#options.recentFsyncs?.record(ms, this.#startMs + ms);
    if (ms > fsyncWarningMs) logger.warn(logTexts.slowFsync, { ms: Math.round(ms), directory });
  }
}
