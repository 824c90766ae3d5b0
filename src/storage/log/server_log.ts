import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import { DiskError } from "../../base/disk.ts";
import type { Random } from "../../base/random.ts";
import type { Trace } from "../../base/trace.ts";
import type { ServerConfig } from "../../config/server_config.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { counterOf, type Zxid } from "../../protocol/zxid.ts";
import { cutLogs, type CutOptions } from "./cut_logs.ts";
import type { DataFiles } from "../data_dirs.ts";
import { CorruptLogError } from "../errors.ts";
import { FsyncPacer } from "./fsync_pacer.ts";
import { type LogEffects, LogWriter } from "./log_writer.ts";
import { RollPolicy } from "./roll_policy.ts";

/** Is told what becomes of the txns in a {@link ServerLog}. */
export interface ServerLogUser extends Pick<LogEffects, "onDurable" | "onRefused" | "onFatal"> {
  /** The first txn of an epoch is appended, after {@link ServerLog.lastZxid}. Its entry begins at `bytes[start]`. */
  onFirstTxn(zxid: Zxid, bytes: Uint8Array, start: number): void;
  onSnapshotWanted(): void;
}

/** What a {@link ServerLog} needs. */
export interface ServerLogParts extends DataFiles {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: ServerMetrics;
  readonly trace: Trace | undefined;
}

/**
 * The txn log of a running server, with its errors. Other code may change the log files between {@link close} and {@link reopen}.
 */
export class ServerLog implements LogEffects {
  /** All txns up to here are durable. */
  durableZxid: Zxid = -1;
  /** The newest txn that was appended. `durableZxid <= lastZxid` */
  lastZxid: Zxid = -1;
  readonly #parts: ServerLogParts;
  readonly #user: ServerLogUser;
  #writer: LogWriter;
  #pacer: FsyncPacer;
  /** Why the log refused txns of {@link appendNow}. */
  #refusal: DiskError | null = null;
  #failure: DiskError | null = null;
  /** Why the log refused the latest txns; null if it took them. */
  #refusedBy: DiskError | null = null;

  constructor(parts: ServerLogParts, user: ServerLogUser) {
    this.#parts = parts;
    this.#user = user;
    this.#writer = this.#openWriter();
    this.#pacer = this.#openPacer();
  }

  /** True while an appended txn is neither durable nor refused. */
  get isBusy(): boolean {
    return this.#writer.busy;
  }

  /** Why the log could not be written; null while all is well. */
  get error(): DiskError | null {
    return this.#failure ?? this.#refusedBy;
  }

  /** True after an error that leaves the content of the disk unknown: nothing more is written, and the server stops. */
  get hasFailed(): boolean {
    return this.#failure !== null;
  }

  /** Adds the txn `bytes[start, end)`, by copy. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    this.#parts.trace?.({ kind: "log", zxid });
    if (counterOf(zxid) === 1) this.#user.onFirstTxn(zxid, bytes, start);
    this.lastZxid = zxid;
    this.#pacer.append(bytes, start, end, zxid);
  }

  /** Ends an event-loop turn: what was appended is written and fsynced. */
  onTurnEnd(): void {
    this.#pacer.onTurnEnd();
  }

  /** Writes and fsyncs what was appended, without waiting for more. */
  flush(): void {
    this.#writer.flush();
  }

  /** Adds txns, durably, while {@link isBusy} is false. @throws {DiskError} None of them is in the log then. */
  appendNow(entries: readonly LoggedEntry[]): void {
    const writer = this.#writer;
    assert(!writer.busy, "txns that are waited for are logged alone");
    this.#refusal = null;
    const mode = writer.fsyncMode;
    writer.fsyncMode = "blocking";
    for (const { bytes, start, end, zxid } of entries) this.append(bytes, start, end, zxid);
    writer.flush();
    writer.fsyncMode = mode;
    const error = this.#failure ?? this.#refusal;
    if (error !== null) throw error;
  }

  /** See {@link cutLogs}. @throws {CorruptLogError | DiskError} */
  cut(afterZxid: Zxid, options: CutOptions = {}): void {
    cutLogs(this.#parts, afterZxid, { entryBytesMax: this.#parts.config.limits.fieldBytesMax, ...options });
  }

  /** The data was loaded or replaced, and ends with this txn. */
  continueAfter(zxid: Zxid): void {
    assert(!this.isBusy || this.hasFailed, "the log is at rest when its data is replaced");
    this.durableZxid = this.lastZxid = zxid;
  }

  /** Fsyncs what was appended, and closes the files. */
  close(): void {
    this.#writer.close();
  }

  /** Takes txns again after {@link close}, in a new file. */
  reopen(): void {
    this.#writer = this.#openWriter();
    this.#pacer = this.#openPacer();
  }

  onDurable(lastZxid: Zxid): void {
    this.#parts.trace?.({ kind: "durable", zxid: lastZxid });
    assert(lastZxid <= this.lastZxid, "only what was appended becomes durable");
    this.durableZxid = lastZxid;
    this.#refusedBy = null;
    // The next fsync may start first, so that the disk works while the event loop does.
    this.#pacer.onDurable();
    this.#user.onDurable(lastZxid);
  }

  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.#parts.trace?.({ kind: "refuse", zxid: firstZxid });
    this.lastZxid = Math.max(this.durableZxid, firstZxid - 1);
    this.#refusal = error;
    this.#refusedBy = error;
    this.#user.onRefused(firstZxid, error);
  }

  onSnapshotWanted(): void {
    this.#user.onSnapshotWanted();
  }

  onFatal(error: DiskError): void {
    this.#failure = error;
    this.#cutUncertain();
    this.#user.onFatal(error);
  }

  /**
   * Removes txns that a failed fsync may have left only in the system's memory. The next start could read them, and a successful
   * fsync would not write them any more.
   */
  #cutUncertain(): void {
    try {
      this.cut(this.durableZxid);
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof CorruptLogError)) throw error;
      this.#parts.logger.error("Txns that the failed disk may have lost could not be cut off the txn log", {
        error: error.message,
      });
    }
  }

  #openPacer(): FsyncPacer {
    const { metrics, clock, config } = this.#parts;
    return new FsyncPacer(this.#writer, metrics, clock, config.groupCommit);
  }

  #openWriter(): LogWriter {
    const { config, disk, dirs, logger, clock, random } = this.#parts;
    const { storage } = config;
    return new LogWriter({
      disk,
      directory: dirs.logs,
      logger,
      clock,
      effects: this,
      rollPolicy: new RollPolicy({
        snapCount: storage.snapshotEveryTxns,
        snapSizeLimitBytes: storage.snapshotEveryBytes ?? 0,
      }, random),
      fsyncMode: "thread",
      preallocBytes: storage.logPreallocateBytes,
      forceSync: storage.forceSync,
      fileBytesLimit: storage.logFileBytesMax ?? 0,
      fsyncWarningMs: storage.syncWarningMs,
      durableZxid: () => this.durableZxid,
    });
  }
}
