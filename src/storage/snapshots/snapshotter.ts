import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import type { Clock } from "../../base/clock.ts";
import { untrustedZxid } from "../../consensus/vote.ts";
import type { PurgeConfig } from "../../config/server_config.ts";
import type { DiskError } from "../../base/disk.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataFiles } from "../data_dirs.ts";
import { attempt, DiskQueue, type DiskWork, fileCall, runLater } from "../disk_work.ts";
import { type Compression, joinPath, snapshotName } from "../file_names.ts";
import { computeFirstPurgeDelay } from "./first_purge.ts";
import { removeHintFor, replaceInterimSnapshot } from "./interim_snapshots.ts";
import { areOldFilesKept } from "./keep_old_files.ts";
import { purgeFiles, type PurgeRules } from "./purge.ts";
import { SnapshotExport } from "./snapshot_export.ts";
import { ReceivedSnapshot, type ReceivedSnapshotOptions } from "./received_snapshot.ts";
import type { SnapshotPacker } from "./snapshot_file.ts";
import { SnapshotWriter } from "./snapshot_writer.ts";
import { isShortOfSpace, mayPurgeEarly } from "./volume_space.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { MemoryBudget } from "../../base/memory_budget.ts";

/** What a {@link Snapshotter} needs. */
export interface SnapshotterOptions extends DataFiles {
  readonly tree: DataTree;
  readonly budget: MemoryBudget;
  readonly clock: Clock;
  readonly metrics: ServerMetrics;
  readonly compression: Compression;
  readonly packer: SnapshotPacker | null;
  readonly withLastZxid: boolean;
  /** Undefined if purges are off. */
  readonly purge: PurgeConfig | undefined;
  /** False between two roles. No purge comes before a snapshot then: a repair may need the old files. */
  isServing(): boolean;
  /** See SnapshotWriterOptions. */
  schedule(work: () => void): void;
  whenLogged?(done: (error: DiskError | null) => void): void;
  /** @returns The newest txn in the tree. The tree's own zxid may be an epoch's start, which is no txn. */
  findLastTxn(): Zxid;
  /** Runs before a snapshot begins. If it fails, so does the snapshot. */
  prepare(): DiskWork;
  /** Called for each snapshot that is complete and durable. */
  onWritten?(snapshot: LastSnapshot): void;
}

/** A complete snapshot, and when it was finished in ms since 1970. */
export interface LastSnapshot {
  readonly zxid: Zxid;
  readonly path: string;
  readonly timeMs: number;
}

/** The pause after a failed snapshot doubles from the first of these values to the second, in ms. */
const pauseMsMin = 10_000;
const pauseMsMax = 600_000;

/** Takes snapshots in the background, one at a time, and purges old files. */
export class Snapshotter {
  readonly #options: SnapshotterOptions & ReceivedSnapshotOptions;
  readonly #purges: DiskQueue;
  #isPurgeWanted = false;
  /** True while a purge of {@link purge} is running or queued. */
  #isPurging = false;
  /** Why the last snapshot could not be written; null if it was written. */
  error: DiskError | null = null;
  /** The newest complete snapshot since the start; undefined before the first. */
  last: LastSnapshot | undefined;
  #writing: { readonly writer: SnapshotWriter; onEnd(path: string | null): void } | null = null;
  #export: SnapshotExport | null = null;
  /** See {@link isDue}. In monotonic ms; 0 for the snapshot of the start. */
  #dueMs = Infinity;
  #pauseMs = pauseMsMin;
  /** True if the snapshot that is due is an interim one: see `interim_snapshots.ts`. */
  #isInterim = false;

  constructor(options: SnapshotterOptions) {
    this.#options = { ...options, directory: options.dirs.snapshots, queue: new DiskQueue(options.disk) };
    this.#purges = new DiskQueue(options.disk);
  }

  /** True while a snapshot of {@link take} is being written. */
  get isWriting(): boolean {
    return this.#writing !== null;
  }

  /** True while the snapshot of the start is being written. */
  get isWritingAfterReplay(): boolean {
    return this.isWriting && this.#dueMs === 0;
  }

  /** True for the start's snapshot and a postponed one, and once the pause after a failure is over. */
  get isDue(): boolean {
    return this.#dueMs <= this.#options.clock.monotonicMs();
  }

  /** Writes a whole snapshot in one go. A new database needs one before its first txn. @throws {DiskError} */
  *takeAtOnce(): DiskWork {
    yield* this.#options.queue.drainInSteps();
    this.#onWritten(yield* SnapshotWriter.writeAtOnce(this.#options));
  }

  /** Begins a snapshot file that stores a leader's tree as it arrives. */
  receive(zxid: Zxid): ReceivedSnapshot {
    return new ReceivedSnapshot(this.#options, zxid);
  }

  /** Durably gives a snapshot from {@link receive} its final name. @throws {DiskError} */
  *publishInSteps(received: ReceivedSnapshot): DiskWork {
    yield* received.publishInSteps();
    this.#onWritten(received.zxid);
  }

  /**
   * Begins an exact snapshot for a client of the HTTP port. {@link stop} ends it, too.
   *
   * @returns Null while another is being sent.
   */
  export(): SnapshotExport | null {
    if (this.#export !== null) return null;
    const { clock, logger } = this.#options;
    const beganMs = clock.monotonicMs();
    const begun = this.#export = new SnapshotExport(this.#options, (isWhole) => {
      this.#export = null;
      const { zxid, bytesMade: bytes } = begun;
      if (bytes === 0) return;
      const fields = { zxid: `0x${zxidToHex(zxid)}`, bytes, ms: Math.round(clock.monotonicMs() - beganMs) };
      if (isWhole) logger.info("A snapshot was sent to a client of the HTTP port", fields);
      else {
        const reason =
          "the tree changed faster than the client could download it; try again over a faster link";
        logger.warn("A snapshot was not sent completely", { ...fields, ...begun.isTooSlow && { reason } });
      }
    }, this.#options.budget.linkQueueBytesMax);
    return begun;
  }

  /**
   * Begins a snapshot, unless one is being written or there is no data to be trusted.
   * @param onEnd Called with its path and length, or null if none was written.
   */
  take(onEnd?: (path: string | null, bytes?: number) => void): void {
    this.#isInterim &&= this.isWriting;
    this.#begin(this.#options.tree.lastProcessedZxid, onEnd);
  }

  /** Begins the snapshot of a start that has replayed txns. Scripts rely on it, as Apache writes one. */
  takeAfterReplay(isInterim: boolean): void {
    this.#dueMs = 0;
    if (this.isWriting) return;
    this.#isInterim = isInterim;
    this.retry();
  }

  /**
   * Begins the snapshot that {@link isDue}. It is named for the last txn: the start of an epoch would look
   * like a gap in the log.
   */
  retry(): void {
    this.#begin(this.#options.findLastTxn());
  }

  #begin(zxid: Zxid, onEnd: (path: string | null, bytes?: number) => void = () => {}): void {
    const { logger, clock, metrics, tree } = this.#options;
    if (tree.lastProcessedZxid === untrustedZxid) return onEnd(null);
    if (this.#writing !== null) {
      logger.warn("Snapshot skipped, as the previous one is still being written", {
        zxid: `0x${zxidToHex(this.#writing.writer.zxid)}`,
      });
      return onEnd(null);
    }
    const beganMs = clock.monotonicMs();
    const writer = new SnapshotWriter(
      this.#options,
      (error) => {
        this.#writing = null;
        const file = writer.path;
        if (error !== null) {
          this.error = error;
          this.#dueMs = clock.monotonicMs() + this.#pauseMs;
          logger.error("A snapshot could not be written; the server will try again, and no log is purged", {
            error: error.code,
            file: error.path,
            pauseMs: this.#pauseMs,
          });
          this.#pauseMs = Math.min(2 * this.#pauseMs, pauseMsMax);
          return onEnd(null);
        }
        const ms = Math.round(clock.monotonicMs() - beganMs);
        metrics.snapshotTime.record(ms);
        this.#onWritten(zxid);
        logger.info("Snapshot written", { zxid: `0x${zxidToHex(zxid)}`, file, ms });
        if (this.#isInterim) this.#options.queue.add(this.#replaceInterim(this.last!));
        onEnd(file, writer.length);
      },
      this.#options.queue,
      zxid,
    );
    this.#writing = { writer, onEnd };
    // A start alone must not remove the old files that `first_purge.ts` leaves for an hour.
    if (!this.isWritingAfterReplay) this.#makeRoom();
    writer.start(this.#prepare(writer.path));
  }

  *#prepare(path: string): DiskWork {
    yield* this.#options.prepare();
    if (this.#isInterim && (yield* this.#staysForGood(path))) this.#isInterim = false;
    yield* attempt(removeHintFor(path));
  }

  /** True if nothing is purged, or if the snapshot replaces another one of the same name. */
  *#staysForGood(path: string): DiskWork<boolean> {
    const { dirs, purge } = this.#options;
    return purge === undefined || (yield* areOldFilesKept(dirs, purge)) ||
      (yield* fileCall({ op: "exists", path }));
  }

  /** No purge runs meanwhile: it would count both interim snapshots among those that it keeps. */
  *#replaceInterim(snapshot: LastSnapshot): DiskWork {
    const error = yield* attempt(this.#purges.addAndWait(replaceInterimSnapshot(snapshot)));
    if (error === null) return;
    this.#options.logger.warn("The snapshot of a start stays until it is purged", { error: error.message });
  }

  /** Aborts any snapshot that is being written or sent, and any running purge. */
  stop(): void {
    this.#isPurgeWanted = false;
    this.#export?.stop();
    this.#abort();
  }

  /** Aborts the snapshot that is being written, if any, and makes it {@link isDue}. */
  postpone(): void {
    if (this.isWriting) this.#dueMs = Math.min(this.#dueMs, this.#options.clock.monotonicMs());
    this.#abort();
  }

  #abort(): void {
    const writing = this.#writing;
    this.#writing = null;
    writing?.writer.abort();
    writing?.onEnd(null);
  }

  /** Waits for the calls that are still in flight after {@link stop}. */
  *drainInSteps(): DiskWork {
    yield* this.#options.queue.drainInSteps();
    yield* this.#purges.drainInSteps();
  }

  #onWritten(zxid: Zxid): void {
    const { clock, directory, compression, onWritten } = this.#options;
    this.last = { zxid, path: joinPath(directory, snapshotName(zxid, compression)), timeMs: clock.wallMs() };
    [this.error, this.#dueMs, this.#pauseMs] = [null, Infinity, pauseMsMin];
    onWritten?.(this.last);
  }

  /** @param done Called with the delay until the first purge after startup, in ms. */
  planFirstPurge(config: PurgeConfig, done: (inMs: number) => void): void {
    const work = computeFirstPurgeDelay(this.#options, config, this.#makePurgeRules(config));
    runLater(this.#options.disk, work, (_error, inMs) => done(inMs!));
  }

  /** Begins to remove files that no kept snapshot needs, unless the last purge is still running. */
  purge(config: PurgeConfig): void {
    if (this.#isPurging) return;
    this.#isPurging = this.#isPurgeWanted = true;
    this.#purges.add(this.#purge(config, false), (error) => {
      this.#isPurging = false;
      this.#logPurgeError(error);
    });
  }

  /** Purges before the next snapshot, if space is short. That snapshot begins even if the purge fails. */
  #makeRoom(): void {
    const { purge, isServing, queue } = this.#options;
    if (!mayPurgeEarly(purge) || !isServing()) return;
    this.#isPurgeWanted = true;
    queue.add(this.#purgeIfShortOfSpace(purge), (error) => this.#logPurgeError(error));
  }

  /** With enough space, a snapshot does not wait for a purge that is still running. */
  *#purgeIfShortOfSpace(config: PurgeConfig): DiskWork {
    const { dirs } = this.#options;
    if ((yield* areOldFilesKept(dirs, config)) || !(yield* isShortOfSpace(dirs))) return;
    yield* this.#purges.addAndWait(this.#purge(config, true));
  }

  #logPurgeError(error: Error | null): void {
    if (error !== null) {
      this.#options.logger.error("Old files could not be removed", { error: error.message });
    }
  }

  *#purge(config: PurgeConfig, makesRoom: boolean): DiskWork {
    const { dirs, logger } = this.#options;
    if (yield* areOldFilesKept(dirs, config)) return;
    const rules = { ...this.#makePurgeRules(config), makesRoom };
    const { length: files } = yield* purgeFiles(dirs, rules, () => this.#isPurgeWanted);
    if (files === 0) return;
    logger.info("Old snapshots and txn logs removed", {
      files,
      keptSnapshots: config.keepSnapshots,
      ...makesRoom && { reason: "the volume is short of space" },
    });
  }

  #makePurgeRules({ keepSnapshots, keepMs }: PurgeConfig): PurgeRules {
    const nowMs = this.#options.clock.wallMs();
    return { keep: keepSnapshots, sinceMs: keepMs === undefined ? undefined : nowMs - keepMs, nowMs };
  }
}
