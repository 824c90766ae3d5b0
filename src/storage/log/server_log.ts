import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import { assert } from "../../base/assert.ts";
import type { Clock } from "../../base/clock.ts";
import { Deque } from "../../base/deque.ts";
import type { DiskError } from "../../base/disk.ts";
import type { Random } from "../../base/random.ts";
import type { Trace } from "../../base/trace.ts";
import type { ServerConfig } from "../../config/server_config.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { counterOf, type Zxid } from "../../protocol/zxid.ts";
import { truncateLogs, type TruncateOptions } from "./truncation.ts";
import type { DataFiles } from "../data_dirs.ts";
import { DiskQueue, type DiskWork } from "../disk_work.ts";
import { FsyncPacer } from "./fsync_pacer.ts";
import { type LogEffects, LogWriter } from "./log_writer.ts";
import { RecentFsyncs } from "./recent_fsyncs.ts";
import { RollPolicy } from "./roll_policy.ts";

/** The listener that is told what happens to the txns in a {@link ServerLog}. */
export interface ServerLogEffects extends Pick<LogEffects, "onDurable" | "onRefused" | "onFatal"> {
  /**
   * The first txn of an epoch is appended, after {@link ServerLog.lastZxid}. Its entry begins at
   * `bytes[start]`.
   */
  onFirstTxn(zxid: Zxid, bytes: Uint8Array, start: number): void;
  /** @returns The bytes of txns after which the size of the volume makes a snapshot due. */
  findLogBytesMax(): number;
  onSnapshotWanted(): void;
  /** A {@link LogStep} has ended. */
  onStepEnd(): void;
}

/**
 * Work that keeps its place among the txns: it begins when all before it are durable, and later ones wait for
 * it.
 */
export interface LogStep {
  /** Starts the step's disk work, without blocking. */
  run?(done: (error: DiskError | null) => void): void;
  /**
   * Called later, unless the log is closed or fails first.
   *
   * @param error Of this step, or of a txn or step before it. Nothing behind that is written.
   */
  onEnd(error: DiskError | null): void;
}

/** What a {@link ServerLog} needs. */
export interface ServerLogOptions extends DataFiles {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: ServerMetrics;
  readonly trace: Trace | undefined;
}

/** The txn log of a running server. It also tracks write errors. */
export class ServerLog implements LogEffects {
  /** All txns up to this zxid are in the log. They are also durable, except with `forceSync=no`. */
  loggedZxid: Zxid = -1;
  /** The newest txn that was appended. `loggedZxid <= lastZxid` */
  lastZxid: Zxid = -1;
  /** The highest txn that was refused. A log may have had it for a moment. */
  refusedZxidMax: Zxid = -1;
  readonly recentFsyncs = new RecentFsyncs();
  readonly #options: ServerLogOptions;
  readonly #effects: ServerLogEffects;
  readonly #writer: LogWriter;
  readonly #pacer: FsyncPacer;
  /** The oldest unfinished {@link LogStep}, and the txns and steps queued behind it. */
  #queue = new Deque<LogStep | LoggedEntry>();
  #queuedBytes = 0;
  #isStepRunning = false;
  #failure: DiskError | null = null;
  /** Queue for the clean-up after a fatal error. */
  readonly #cleanUp: DiskQueue;
  /** Why the log refused the latest txns; null if they were written. */
  #refusedBy: DiskError | null = null;

  constructor(options: ServerLogOptions, effects: ServerLogEffects) {
    this.#options = options;
    this.#effects = effects;
    this.#cleanUp = new DiskQueue(options.disk);
    this.#writer = this.#openWriter();
    this.#pacer = new FsyncPacer(this.#writer, options.metrics, options.clock, options.config.groupCommit);
  }

  get lastFsyncMs(): number {
    return this.#writer.counters.lastFsyncMs;
  }

  /** See {@link LogWriter.fileZxid}. */
  get fileZxid(): Zxid {
    return this.#writer.fileZxid;
  }

  /** The zxid in the name of the open file; null if none is open. */
  get openZxid(): Zxid | null {
    return this.#writer.hasOpenFile ? this.fileZxid : null;
  }

  /** True while an appended txn is neither durable nor refused, or a step has not ended. */
  get isBusy(): boolean {
    return this.#writer.busy || this.#queue.length > 0;
  }

  get #hasWaitingTxns(): boolean {
    return this.#writer.busy || this.#queuedBytes > 0;
  }

  get hasSteps(): boolean {
    return this.#queue.length > 0;
  }

  /** Bytes of txns that wait in memory for the disk. */
  get waitingBytes(): number {
    return this.#writer.bufferedBytes + this.#queuedBytes;
  }

  /** Why the log could not be written; null if there is no error. */
  get error(): DiskError | null {
    return this.#failure ?? this.#refusedBy;
  }

  /**
   * True after an error that leaves the content of the disk unknown: nothing more is written, and the server
   * stops.
   */
  get hasFailed(): boolean {
    return this.#failure !== null;
  }

  /** Adds a copy of the txn `bytes[start, end)`. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    this.#recordAppendedTxn(bytes, start, zxid);
    if (this.#queue.length === 0) return this.#pacer.append(bytes, start, end, zxid);
    this.#queue.push({ zxid, bytes: bytes.slice(start, end), start: 0, end: end - start });
    this.#queuedBytes += end - start;
  }

  #recordAppendedTxn(bytes: Uint8Array, start: number, zxid: Zxid): void {
    this.#options.trace?.({ kind: "log", zxid });
    if (counterOf(zxid) === 1) this.#effects.onFirstTxn(zxid, bytes, start);
    this.lastZxid = zxid;
  }

  /** Records the next txn, which other code has already made durable. */
  recordDurableTxn({ bytes, start, zxid }: LoggedEntry): void {
    this.#recordAppendedTxn(bytes, start, zxid);
    this.loggedZxid = zxid;
  }

  /** Queues disk work to run once all txns appended so far are durable. */
  add(step: LogStep): void {
    this.#queue.push(step);
    this.#options.clock.endOfTurn(() => this.#advance());
  }

  /**
   * Writes the queued txns that precede the next {@link LogStep}, and runs the step once they are durable.
   */
  #advance(): void {
    if (this.#isStepRunning || this.hasFailed || this.#queue.length === 0) return;
    let next = this.#queue.peek();
    for (; next !== undefined && "zxid" in next; next = this.#queue.peek()) {
      this.#queue.shift();
      this.#queuedBytes -= next.end;
      this.#pacer.append(next.bytes, next.start, next.end, next.zxid);
    }
    if (next === undefined || this.#writer.busy) this.#writer.flush();
    else this.#run(next);
  }

  #run(step: LogStep): void {
    const queue = this.#queue;
    const done = (error: DiskError | null) => {
      // The log was closed meanwhile.
      if (queue !== this.#queue) return;
      this.#isStepRunning = false;
      if (error !== null) this.#refuseQueue(error);
      else {
        queue.shift();
        step.onEnd(null);
        this.#advance();
      }
      this.#effects.onStepEnd();
    };
    if (step.run === undefined) return done(null);
    this.#isStepRunning = true;
    step.run(done);
  }

  /** Drops everything that is queued. @param firstZxid The first txn that the writer refused, if any. */
  #refuseQueue(error: DiskError, firstZxid = Infinity): void {
    const steps: LogStep[] = [];
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      if ("zxid" in next) firstZxid = Math.min(firstZxid, next.zxid);
      else steps.push(next);
    }
    this.#queuedBytes = 0;
    if (firstZxid < Infinity) {
      this.#options.trace?.({ kind: "refuse", zxid: firstZxid });
      this.refusedZxidMax = Math.max(this.refusedZxidMax, this.lastZxid);
      this.lastZxid = this.loggedZxid;
      this.#refusedBy = error;
      this.#effects.onRefused(firstZxid, error);
    }
    for (const step of steps) step.onEnd(error);
  }

  /** Called at the end of an event-loop turn, to write and fsync the appended txns. */
  onTurnEnd(): void {
    this.#pacer.onTurnEnd();
  }

  /** Writes and fsyncs the appended txns without waiting for more txns to batch. */
  flush(): void {
    this.#writer.flush();
  }

  /** See {@link truncateLogs}. @throws {CorruptLogError | DiskError} */
  truncate(afterZxid: Zxid, options: TruncateOptions = {}): DiskWork {
    const entryBytesMax = this.#options.config.limits.fieldBytesMax;
    return truncateLogs(this.#options, afterZxid, { entryBytesMax, ...options });
  }

  /** Sets the log's last zxid after the data was loaded or replaced. */
  continueAfter(zxid: Zxid): void {
    assert(!this.#hasWaitingTxns || this.hasFailed, "the log is idle when its data is replaced");
    this.loggedZxid = this.lastZxid = zxid;
  }

  /** Fsyncs the appended txns, and closes the files. Txns that wait for a {@link LogStep} are dropped. */
  *closeInSteps(): DiskWork {
    this.#queue = new Deque();
    this.#queuedBytes = 0;
    this.#isStepRunning = false;
    yield* this.#writer.closeInSteps();
    yield* this.#cleanUp.drainInSteps();
  }

  /** Closes the log files, so that other code may change them. The next txn starts a new file. */
  releaseFiles(): void {
    assert(!this.#hasWaitingTxns, "all txns are durable before the log is changed");
    this.#writer.roll();
  }

  /** See {@link LogWriter.closeFile}. The log may be busy. */
  closeFile(): void {
    this.#writer.closeFile();
  }

  onDurable(lastZxid: Zxid): void {
    this.#options.trace?.({ kind: "durable", zxid: lastZxid });
    assert(lastZxid <= this.lastZxid, "only appended txns can become durable");
    this.loggedZxid = lastZxid;
    this.#refusedBy = null;
    // Let the next fsync start first, so that the disk works while the event loop applies these txns.
    this.#pacer.onDurable();
    this.#effects.onDurable(lastZxid);
    this.#advance();
  }

  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.#refuseQueue(error, firstZxid);
  }

  onSnapshotWanted(): void {
    this.#effects.onSnapshotWanted();
  }

  /**
   * Before the server stops, removes txns that a failed fsync may have left only in the system's memory. The
   * next start could read them, and a successful fsync would not write them any more.
   */
  onFatal(failure: DiskError): void {
    this.#failure = failure;
    this.#cleanUp.add(this.truncate(this.loggedZxid), (error) => {
      if (error !== null) {
        this.#options.logger.error(
          "After a disk failure, the txns that may not be durable could not be removed from the txn log",
          {
            error: error.message,
          },
        );
      }
      this.#effects.onFatal(failure);
    });
  }

  #openWriter(): LogWriter {
    const { config, disk, dirs, logger, clock, random } = this.#options;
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
        findLogBytesMax: () => this.#effects.findLogBytesMax(),
      }, random),
      preallocBytes: storage.logPreallocateBytes,
      forceSync: storage.forceSync,
      fileBytesLimit: storage.logFileBytesMax ?? 0,
      fsyncWarningMs: storage.syncWarningMs,
      loggedZxid: () => this.loggedZxid,
      recentFsyncs: this.recentFsyncs,
    });
  }
}
