import { assert } from "../base/assert.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { CommittedLog, type LoggedEntry } from "../consensus/committed_log.ts";
import { allCommitted, answerOf, givenUp, type HistoryUpTo, upTo } from "../consensus/history.ts";
import type { HistoryReader } from "../consensus/sync_plan.ts";
import { untrustedZxid } from "../consensus/vote.ts";
import type { DataSummary } from "../protocol/data_summary.ts";
import { txnHeaderBytes } from "../protocol/txn.ts";
import { counterOf, epochOf, makeZxid, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { DiskQueue, type DiskWork, runLater, runNow, type WorkDone } from "./disk_work.ts";
import { truncatingData } from "./log/truncation.ts";
import { DataRecord } from "./recovery/data_record.ts";
import { removingSyncMarker, writingSyncMarker } from "./recovery/sync_marker.ts";
import { type EpochName, raisingEpochs } from "./recovery/epoch_files.ts";
import { CorruptLogError, isDamage, NoDatabaseError, RecoveryError } from "./errors.ts";
import { fingerprintOf } from "./recovery/history_file.ts";
import { inspect, readSmallFiles, summaryOf } from "./recovery/inspect.ts";
import { type Compression, listingDated } from "./file_names.ts";
import { openHistory } from "./log/log_history.ts";
import { MovedFiles, movedName, movingAllBut, redundantEnding } from "./recovery/moved_files.ts";
import { checkNearbyData } from "./recovery/nearby_data.ts";
import type { ReceivedSnapshot } from "./snapshots/received_snapshot.ts";
import { fsyncingDataDirectory, prepareDataDirectory, removingInitializeFiles } from "./recovery/prepare.ts";
import { ServerLog, type ServerLogParts, type ServerLogUser } from "./log/server_log.ts";
import type { SnapshotPacker } from "./snapshots/snapshot_file.ts";
import { BackgroundSteps } from "./log/background_steps.ts";
import { SnapshotKeeper } from "./snapshots/snapshot_keeper.ts";
import type { DataVerdict } from "./recovery/verdict.ts";
import { FileSurvey } from "./file_survey.ts";
import { type Disk, DiskError } from "../base/disk.ts";
import type { MemoryBudget } from "../base/memory_budget.ts";
import { settlingPendingLogs, writingPendingLog } from "./recovery/pending_log.ts";

/** The server of a {@link Database}, which is told what becomes of its txns. */
export type DatabaseUser =
  & Pick<ServerLogUser, "onDurable" | "onRefused" | "onFatal">
  & Partial<Pick<ServerLogUser, "onStepEnd">>;

/** What {@link Database.load} found. */
export interface Recovered {
  /** Zxid of the loaded snapshot; null if there is none. */
  readonly snapshotZxid: Zxid | null;
  /** Newest zxid in the tree; {@link untrustedZxid} for a member without usable data, whose tree is empty. */
  readonly lastZxid: Zxid;
  readonly txnsReplayed: number;
  readonly snapshotMs: number;
  readonly replayMs: number;
}

/** The data of a leader, as it has told it. */
export interface LeaderData {
  /** Undefined from Apache's servers and earlier releases. */
  readonly data: HistoryUpTo | undefined;
  /** By a decision it replaces all data here. */
  readonly replaces: boolean;
}

/** What a {@link Database} is made of. */
export interface DatabaseParts extends ServerLogParts {
  readonly budget: MemoryBudget;
  readonly tree: DataTree;
  packerFor(compression: Compression): SnapshotPacker | null;
  /** See `FsyncTimer.isStalled`. Default: false. */
  isDiskStalled?(): boolean;
}

const compressions: Readonly<Record<ServerConfig["storage"]["snapshotCompression"], Compression>> = {
  none: "none",
  gzip: "gz",
  snappy: "snappy",
};

/**
 * The state of a server in memory and on disk: the tree, txn log, snapshots and epochs, and the newest
 * committed txns for learners that lag.
 *
 * A member applies a txn when it is committed, so its tree may be ahead of its log. Its files never are:
 * epochs and snapshots wait for the txns before them.
 */
export class Database {
  /** True if the disk has refused txns that the tree has. Then the data must be loaded again. */
  hasLostTxns = false;
  readonly tree: DataTree;
  readonly log: ServerLog;
  readonly snapshots: SnapshotKeeper;
  readonly survey: FileSurvey;
  readonly committedLog: CommittedLog;
  readonly #parts: DatabaseParts;
  readonly #user: DatabaseUser;
  readonly #record: DataRecord;
  #damage: DataVerdict | null = null;
  #isLoaded = false;
  #isServing = false;
  /** Why an epoch or a leader's data could not be written; null once clients are served. */
  #syncError: DiskError | null = null;
  #isDeclaredNew = false;
  /** The tree of a leader that is arriving. */
  #received: ReceivedSnapshot | null = null;
  /** Set while a leader's order changes the files: in between they add up to no state worth telling. */
  #summaryBeforeChange: DataSummary | null = null;
  /** For files that have no order with the txns. */
  readonly #otherFiles: DiskQueue;

  constructor(parts: DatabaseParts, user: DatabaseUser) {
    this.#parts = parts;
    this.#user = user;
    this.#otherFiles = new DiskQueue(parts.disk);
    this.survey = new FileSurvey(parts, () => this.log.durableZxid);
    const { config, tree } = parts;
    const { storage } = config;
    this.tree = tree;
    const compression = compressions[storage.snapshotCompression];
    const steps = new BackgroundSteps(parts.clock, () => this.log.isBusy);
    this.snapshots = new SnapshotKeeper({
      ...parts,
      compression,
      packer: parts.packerFor(compression),
      withLastZxid: storage.serializeLastProcessedZxid,
      schedule: (work) => steps.run(work),
      whenLogged: (onEnd) => {
        if (this.log.isBusy && tree.lastProcessedZxid > this.log.durableZxid) this.log.add({ onEnd });
        else onEnd(null);
      },
    });
    // A standalone server has no learners.
    const countMax = config.ensemble === undefined ? 0 : storage.committedTxnsKept;
    this.committedLog = new CommittedLog(countMax, parts.budget.committedLogBytesMax);
    const record = this.#record = new DataRecord(
      parts,
      () => this.#isServing ? Math.min(tree.lastProcessedZxid, this.log.durableZxid) : 0,
    );
    this.log = new ServerLog(parts, {
      onDurable: (zxid) => {
        user.onDurable(zxid);
        record.onProgress();
        steps.onDurable();
      },
      onRefused: (zxid, error) => {
        this.hasLostTxns ||= zxid <= tree.lastProcessedZxid;
        if (this.hasLostTxns) this.snapshots.stop();
        user.onRefused(zxid, error);
      },
      onStepEnd: () => user.onStepEnd?.(),
      onFatal: (error) => user.onFatal(error),
      onFirstTxn: (zxid, bytes, start) =>
        record.onEpoch(epochOf(zxid), this.#lastZxid, fingerprintOfTxn(bytes, start)),
      onSnapshotWanted: () => this.snapshots.take(),
    });
  }

  /** The epoch of the last leader that this server followed, or was. */
  get currentEpoch(): number {
    return this.#record.plannedEpochs.currentEpoch;
  }

  /** The newest epoch that this server has accepted from a leader. */
  get acceptedEpoch(): number {
    return this.#record.plannedEpochs.acceptedEpoch;
  }

  /** The verdict on damaged data, until a leader's snapshot has replaced it; else null. */
  get damage(): DataVerdict | null {
    return this.#damage;
  }

  /** What this server tells others of its data. */
  get summary(): DataSummary {
    if (this.#summaryBeforeChange !== null) return this.#summaryBeforeChange;
    const { plannedEpochs: epochs, isAcceptedKnown, stored } = this.#record;
    const zxid = this.#lastZxid;
    const state = zxid === 0 && epochs.currentEpoch === 0 ? "empty" : "whole";
    return summaryOf(
      { state, zxid, had: zxid, ...this.#damage, ...epochs, isAcceptedKnown },
      stored,
      this.#isDeclaredNew,
    );
  }

  /** @returns What this server tells its learners as the leader of an epoch. */
  summaryIn(epoch: number): DataSummary {
    const history = this.#record.historyWith(epoch, this.#lastZxid, null);
    return { ...this.summary, ...upTo(history, Math.max(this.#lastZxid, makeZxid(epoch, 0))) };
  }

  get #lastZxid(): Zxid {
    return Math.max(0, this.log.lastZxid);
  }

  /** True during {@link truncate} and {@link replaceByTree}. Nothing else may use the data or its files. */
  get isChanging(): boolean {
    return this.#summaryBeforeChange !== null;
  }

  /** True if the tree has txns that wait for this server's disk. */
  get isTreeAhead(): boolean {
    const { lastZxid, durableZxid } = this.log;
    return durableZxid < Math.min(lastZxid, this.tree.lastProcessedZxid);
  }

  /**
   * Why the log, the latest snapshot or a leader's data could not be written, as on a full disk; null while
   * all is well.
   */
  get diskError(): DiskError | null {
    return this.log.error ?? this.snapshots.error ?? this.#syncError;
  }

  /** @returns Directories of old data that may be removed to make room. */
  replacedDirectories(): readonly string[] {
    return this.survey.replacedDirectories;
  }

  /**
   * Reads the state from the disk, and writes the first snapshot if there is none. A member with damaged data
   * gets an empty tree, and changes no file: the missing ones may be put back.
   *
   * @param disk The same disk as in the parts, with its blocking calls.
   * @param beforeFirstSnapshot Adds to the tree what no txn adds, such as the membership.
   * @throws {RecoveryError | CorruptLogError | DiskError}
   */
  load(disk: Disk, beforeFirstSnapshot?: () => void): Recovered {
    const { config: { ensemble }, dirs, logger, trace } = this.#parts;
    this.#isDeclaredNew = prepareDataDirectory({ disk, dirs, logger, isMember: ensemble !== undefined });
    const recovered = this.#read();
    runNow(disk, this.#makingDurable(recovered, beforeFirstSnapshot));
    if (ensemble === undefined) return recovered;
    const { epochs, isAcceptedKnown } = this.#record;
    if (this.#damage === null && isAcceptedKnown) runNow(disk, raisingEpochs(dirs.snapshots, epochs));
    if (isAcceptedKnown) trace?.({ kind: "acceptedEpoch", epoch: epochs.acceptedEpoch });
    trace?.({ kind: "currentEpoch", epoch: epochs.currentEpoch });
    // The files may name no txn: Apache wrote them, or they were damaged.
    runNow(disk, this.#notingEnd());
    return recovered;
  }

  /** Reads the state from the disk. {@link #makingDurable} must follow before any of it is acknowledged. */
  #read(): Recovered {
    const { config: { ensemble, storage }, disk, dirs, tree, logger, trace } = this.#parts;
    const isMember = ensemble !== undefined;
    const isNew = this.#isDeclaredNew;
    let recovered = this.#damage === null ? this.#inspect(isMember) : noData;
    if (recovered.lastZxid === 0 && recovered.snapshotZxid === null && !storage.createDatabase && !isNew) {
      if (!isMember) throw new NoDatabaseError(noDatabase(dirs.snapshots));
      recovered = noData;
    }
    if (recovered === noData) {
      tree.clear();
      tree.lastProcessedZxid = untrustedZxid;
      this.committedLog.clear(untrustedZxid);
    }
    const { digest, sessions } = tree;
    trace?.({ kind: "load", zxid: recovered.lastZxid, from: "disk", digest, sessions: sessions.size });
    this.log.continueAfter(recovered.lastZxid);
    if (!isNew) checkNearbyData(disk, dirs, { ...recovered, isMember }, logger);
    return recovered;
  }

  *#makingDurable(recovered: Recovered, beforeFirstSnapshot?: () => void): DiskWork {
    const { config, disk, dirs, trace } = this.#parts;
    yield* this.#record.repairing();
    if (recovered === noData) return;
    yield* settlingPendingLogs(dirs);
    if (config.storage.forceSync) {
      yield* fsyncingDataDirectory(disk, dirs, recovered.snapshotZxid ?? 0);
      trace?.({ kind: "durable", zxid: recovered.lastZxid });
    }
    if (recovered.snapshotZxid !== null) return;
    beforeFirstSnapshot?.();
    yield* this.snapshots.takingAtOnce();
  }

  /** Loads the tree, and takes the verdict. @throws If the data of a standalone server is damaged. */
  #inspect(isMember: boolean): Recovered {
    const { config, disk, dirs, tree, logger, clock } = this.#parts;
    const small = readSmallFiles(disk, dirs);
    const firstTxns: [epoch: number, lastZxid: Zxid, fingerprint: number][] = [];
    const startMs = clock.monotonicMs();
    let [loadedMs, lastZxid, txnsReplayed] = [startMs, 0, 0];
    const { verdict, damages, snapshot, history } = inspect({
      disk,
      dirs,
      tree,
      logger,
      isMember,
      trustEmptySnapshot: config.storage.trustEmptySnapshot,
      fieldBytesMax: config.limits.fieldBytesMax,
      onSnapshot: () => {
        [loadedMs, lastZxid] = [clock.monotonicMs(), tree.lastProcessedZxid];
        this.committedLog.clear(lastZxid);
      },
      onTxn: (zxid, bytes, start, end) => {
        if (counterOf(zxid) === 1) firstTxns.push([epochOf(zxid), lastZxid, fingerprintOfTxn(bytes, start)]);
        this.committedLog.append(zxid, bytes, start, end);
        lastZxid = zxid;
        txnsReplayed++;
      },
    }, small);
    if (!this.#isLoaded) this.#record.open(verdict, history, small);
    this.#isLoaded = true;
    if (verdict.state === "damaged") {
      const [reason] = verdict.problems;
      if (!isMember) throw damages[0] ?? new RecoveryError(reason);
      this.#damage = verdict;
      logger.error(
        "The data of this server cannot be trusted: it is not a candidate, and takes the data of a leader",
        { reason },
      );
      return noData;
    }
    if (!this.#record.isAcceptedKnown) {
      logger.warn("This server may have forgotten an epoch, so it votes only when all voters are there", {
        reason: verdict.epochsText,
      });
    }
    for (const first of firstTxns) this.#record.onEpoch(...first);
    const times = { snapshotMs: loadedMs - startMs, replayMs: clock.monotonicMs() - loadedMs };
    return { snapshotZxid: snapshot?.zxid ?? null, lastZxid: verdict.zxid, txnsReplayed, ...times };
  }

  /** The newest txn that a power cut cannot take; 0 without fsyncs. */
  get #fsyncedZxid(): Zxid {
    return this.#parts.config.storage.forceSync ? Math.max(0, this.log.durableZxid) : 0;
  }

  /**
   * Writes an epoch without blocking, behind the txns that were appended. {@link acceptedEpoch} and
   * {@link currentEpoch} show it at once, and the old one again after an error.
   */
  saveEpochLater(name: EpochName, epoch: number, done: (error: DiskError | null) => void): void {
    assert(name === "acceptedEpoch" || this.#damage === null, "an epoch begins with whole data");
    if (name === "currentEpoch" && !this.#record.isAcceptedSaved) {
      this.saveEpochLater("acceptedEpoch", this.acceptedEpoch, () => {});
    }
    this.expectEpoch(epoch);
    const endsNew = name === "currentEpoch" && this.#isDeclaredNew;
    this.log.add(
      this.#record.planEpoch(name, epoch, () => this.#loggedZxidFor(name), endsNew ? () => {} : done),
    );
    if (endsNew) this.#addStep(this.#endingNew(), (error) => done(error as DiskError | null));
  }

  /** Tests that the disk takes this accepted epoch. An error goes to the {@link saveEpochLater} behind it. */
  stageAcceptedEpoch(epoch: number, onStaged: () => void): void {
    this.#addStep(this.#record.stagingAcceptedEpoch(epoch), (error) => error === null && onStaged());
  }

  /** See {@link DataRecord.expectEpoch}. */
  expectEpoch(epoch: number): void {
    this.#record.expectEpoch(epoch, this.#parts.config.storage.forceSync ? this.#lastZxid : 0);
  }

  /** Expects the next epoch. The log is busy until the disk has taken or refused the files for that. */
  prepareEpoch(): void {
    this.expectEpoch(this.acceptedEpoch + 1);
    this.#addStep(this.#record.awaitingExpectedEpoch(), () => {});
  }

  #loggedZxidFor(name: EpochName): Zxid {
    return name === "currentEpoch" ? this.#fsyncedZxid : 0;
  }

  /** @throws {DiskError} */
  *#endingNew(): DiskWork {
    yield* removingInitializeFiles(this.#parts.dirs);
    this.#isDeclaredNew = false;
  }

  /**
   * Another server has accepted this epoch. This one has forgotten its own, which may have been the same: a
   * leader reports its epoch as accepted from the moment that it asks others to accept it.
   */
  recallAcceptedEpoch(epoch: number): void {
    const { epochs } = this.#record;
    if (epoch <= epochs.acceptedEpoch) return;
    this.#record.epochs = { ...epochs, acceptedEpoch: epoch };
    this.#record.isAcceptedSaved = false;
  }

  /** See {@link DataRecord.highestZxidSeen}. */
  get highestZxidSeen(): Zxid {
    return this.#record.highestZxidSeen;
  }

  noteZxidSeen(zxid: Zxid): void {
    this.#record.noteZxidSeen(zxid);
  }

  /**
   * Writes files that are no part of the data, such as the membership, in the order of the calls.
   *
   * @param holdsLog Later txns and epochs wait for this work, and are refused if it fails.
   */
  writeOtherFiles(work: DiskWork, holdsLog: boolean, done: WorkDone): void {
    let failure: DiskError | null = null;
    this.#otherFiles.add(work, (error) => {
      if (error instanceof DiskError) failure = error;
      done(error);
    });
    if (holdsLog) this.log.add({ run: (end) => this.#otherFiles.add(null, () => end(failure)), onEnd() {} });
  }

  /** The data here is that of a leader. */
  adoptHistory({ history }: HistoryUpTo): void {
    this.#record.adopt(history, this.#lastZxid);
  }

  /** The disk did not take an epoch or the data of a leader. */
  onSyncFailed(error: DiskError): void {
    this.#syncError = error;
  }

  /** From now on, and until {@link endServing}, the tree has only committed txns. */
  beginServing(): void {
    assert(this.#damage === null, "damaged data is not served");
    const zxid = this.tree.lastProcessedZxid;
    if (counterOf(zxid) === 0) this.#record.onEpoch(epochOf(zxid), this.#lastZxid, null);
    assert(this.log.durableZxid <= zxid, "the tree has all of the log when serving begins");
    this.#isServing = true;
    this.#syncError = null;
    this.#record.onServing();
  }

  endServing(): void {
    this.#record.noteCommitted();
    this.#isServing = false;
  }

  /** Keeps a committed txn in memory for learners that lag. Its bytes must not change. */
  remember(entry: LoggedEntry): void {
    this.committedLog.appendKept(entry);
  }

  /** Loads the tree from disk again, as {@link loadLater} does. */
  reload(): void {
    this.#releaseFiles();
    this.hasLostTxns = false;
    this.loadLater();
  }

  /**
   * Loads the tree without blocking for an fsync. The log is busy until all that was read is durable.
   *
   * @throws {RecoveryError | CorruptLogError | DiskError}
   */
  loadLater(): Recovered {
    const recovered = this.#read();
    this.#addStep(this.#makingDurable(recovered), (error) => {
      if (error instanceof DiskError) this.#user.onFatal(error);
    });
    return recovered;
  }

  /** Runs work in its place among the txns and epochs. A disk error before it is its error, too. */
  #addStep<Result>(work: DiskWork<Result>, done: WorkDone<Result>): void {
    let outcome: Parameters<WorkDone<Result>> = [null];
    this.log.add({
      run: (end) =>
        runLater(this.#parts.disk, work, (...ended) => {
          outcome = ended;
          end(ended[0] instanceof DiskError ? ended[0] : null);
        }),
      onEnd: (error) => error === null ? done(...outcome) : done(error),
    });
  }

  /** Sets {@link isChanging}. @returns What ends that, and then calls `done`. */
  #beginChange<Result>(done: WorkDone<Result>): WorkDone<Result> {
    assert(!this.#isServing && !this.isChanging, "a leader changes data only before clients are served");
    this.#summaryBeforeChange = this.summary;
    return (error, result) => {
      this.#summaryBeforeChange = null;
      done(error, result);
    };
  }

  /**
   * Removes all txns after `zxid` from the disk and loads the tree again.
   *
   * @param leader The leader's data, if it tells. If that has these txns, it only sends them again, and no
   *   copy is kept.
   * @param done Gets false if the disk does not have the state at `zxid`, or is damaged. Then this server
   *   needs a leader's snapshot.
   */
  truncate(zxid: Zxid, leader: HistoryUpTo | undefined, done: WorkDone<boolean>): void {
    this.#addStep(this.#truncating(zxid, leader), this.#beginChange(done));
  }

  *#truncating(zxid: Zxid, leader: HistoryUpTo | undefined): DiskWork<boolean> {
    const { config: { limits: { fieldBytesMax: entryBytesMax } }, logger, trace } = this.#parts;
    const isSentAgain = this.#isContainedIn(leader);
    this.#releaseFiles();
    yield* this.snapshots.draining();
    yield* this.#record.forgettingTxnsAfter(zxid);
    const moved = isSentAgain ? undefined : this.#moveReplaced();
    try {
      if (!(yield* truncatingData(this.#parts, zxid, { entryBytesMax, moved }))) return false;
      trace?.({ kind: "truncate", zxid });
      for (;;) {
        const loaded = this.#read();
        yield* this.#makingDurable(loaded);
        if (loaded.lastZxid <= zxid) return this.#damage === null;
        // Where logs overlap, as after a restored backup, others may have the same txns.
        yield* this.log.truncating(zxid, { searchFrom: loaded.snapshotZxid ?? 0, moved });
      }
    } catch (error) {
      if (!(error instanceof CorruptLogError)) throw error;
      logger.error("The txn log cannot be truncated, as it is damaged", { error: error.message });
      return false;
    } finally {
      if (moved !== undefined) this.#tellOfOldTxns(moved);
    }
  }

  /** Must be called before the tree is loaded from a leader: a snapshot that is being written stops. */
  beginReceiving(): void {
    this.#stopSnapshots();
  }

  /**
   * Begins to write the tree of a leader to the disk, after {@link beginReceiving}.
   *
   * @param zxid The leader's tree has all txns up to this one.
   * @returns Takes the bytes of that tree, and then the txns that follow it.
   */
  receiveTree(zxid: Zxid): ReceivedSnapshot | null {
    return this.#received = this.snapshots.receive(zxid);
  }

  /**
   * Replaces everything on disk by the tree, which came from a leader, durably. The old files are moved, not
   * deleted: if the ensemble has lost data, they may be the last copy. A crash leaves the new state or the
   * old one, perhaps without txns that the leader lacks. It leaves an incomplete-sync marker (sync_marker.ts)
   * instead if the old state does not lead to the new one: it is damaged, or a decision replaces it.
   */
  replaceByTree(leader: LeaderData, done: WorkDone): void {
    assert(this.tree.lastProcessedZxid >= 0, "the tree has come from a leader");
    this.#addStep(this.#replacing(leader), this.#beginChange(done));
  }

  *#replacing(leader: LeaderData): DiskWork {
    const { dirs, tree: { lastProcessedZxid: zxid } } = this.#parts;
    const { data, replaces } = leader;
    const lost = data !== undefined && (replaces || this.#isDeclaredNew) ? givenUp(this.summary, data) : null;
    const moved = this.#moveReplaced(this.#isRedundant(leader));
    const damage = this.#damage;
    const needsMarker = damage !== null || replaces;
    // If this fails, nothing has changed.
    const received = yield* this.#completingReceived(needsMarker);
    if (received === null) this.#stopSnapshots();
    this.snapshots.stop();
    this.log.releaseFiles();
    yield* this.snapshots.draining();
    if (needsMarker) yield* writingSyncMarker(dirs, !replaces && damage!.isExact ? damage!.had : null);
    yield* settlingPendingLogs(dirs);
    const history = data === undefined ? [] : replaces ? data.history : undefined;
    yield* this.#record.forgettingTxnsAfter(zxid, history);
    const { zxid: snapshotZxid, txns } = received ?? { zxid, txns: [] };
    if (!needsMarker && (yield* this.#truncatingForTree(snapshotZxid, moved))) {
      yield* this.#publishing(received);
      yield* movingAllBut(snapshotZxid, dirs, moved);
    } else {
      if (!needsMarker) yield* writingSyncMarker(dirs, this.#lastZxid);
      yield* movingAllBut(null, dirs, moved);
      yield* this.#publishing(received);
    }
    this.committedLog.clear(snapshotZxid);
    this.log.continueAfter(snapshotZxid);
    for (const entry of txns) {
      this.log.adopt(entry);
      this.remember(entry);
    }
    yield* this.#endingReplacement(moved, lost);
  }

  /**
   * @param movesOldFirst The old files will be out of the way when the snapshot gets its name.
   * @returns The snapshot that was written while the tree arrived; null if the tree must be written again.
   */
  *#completingReceived(movesOldFirst: boolean): DiskWork<ReceivedSnapshot | null> {
    const received = this.#received;
    if (received === null || received.isDiscarded) return null;
    if (received.txns.length > 0 && !movesOldFirst) {
      // A pending log needs a snapshot that is newer than all old data.
      const snapshots = yield* listingDated(this.#parts.dirs.snapshots, "snapshot");
      if (Math.max(this.#lastZxid, snapshots.at(-1)?.zxid ?? 0) >= received.zxid) return null;
    }
    yield* received.completing();
    return received;
  }

  /** Makes the leader's tree the data that a start loads. */
  *#publishing(received: ReceivedSnapshot | null): DiskWork {
    const { dirs } = this.#parts;
    if (received === null) return yield* this.snapshots.takingAtOnce();
    if (received.txns.length > 0) yield* writingPendingLog(dirs, received.zxid, received.txns);
    yield* this.snapshots.publishing(received);
    this.#received = null;
    yield* settlingPendingLogs(dirs);
  }

  *#endingReplacement(moved: MovedFiles, lost: ReturnType<typeof givenUp>): DiskWork {
    const { dirs, tree: { lastProcessedZxid: zxid }, logger, trace } = this.#parts;
    yield* removingSyncMarker(dirs);
    this.#damage = null;
    trace?.({ kind: "durable", zxid });
    this.log.continueAfter(zxid);
    const oldFiles = moved.directories.join(" and ") || "none";
    logger.info("The leader's snapshot is on the disk", { zxid: `0x${zxidToHex(zxid)}`, oldFiles });
    if (lost === null) return;
    logger.error("Txns that this server had are given up, as an operator has decided", {
      after: `0x${zxidToHex(lost.after)}`,
      upTo: `0x${zxidToHex(lost.upTo)}`,
      oldFiles,
    });
  }

  /**
   * Removes txns that the leader's tree lacks, as replay would apply them to it.
   * @returns False if the log is damaged.
   */
  *#truncatingForTree(zxid: Zxid, moved: MovedFiles): DiskWork<boolean> {
    try {
      yield* this.log.truncating(zxid, { moved });
      this.#tellOfOldTxns(moved);
      return true;
    } catch (error) {
      if (!isDamage(error)) throw error;
      return false;
    }
  }

  /** See {@link openHistory}. @param isPreferred The log is used even if a snapshot would be smaller. */
  openHistory(zxid: Zxid, isPreferred = false): HistoryReader | null {
    const { config: { storage }, disk, dirs, logger } = this.#parts;
    // The log is read on the event loop. A snapshot comes from memory.
    if (this.#parts.isDiskStalled?.()) return null;
    const { logPreallocateBytes: preallocBytes } = storage;
    const snapshotSizeFactor = storage.snapshotSizeFactor * (isPreferred ? Infinity : 1);
    return openHistory({ disk, dirs, logger, snapshotSizeFactor, preallocBytes }, zxid);
  }

  /**
   * Calls `done` when no file other than the log is being written; never if the log fails first. A stop in
   * the middle of such work would count as a crash.
   */
  whenAtRest(done: () => void): void {
    const again = () => this.whenAtRest(done);
    if (this.#otherFiles.isBusy) this.#otherFiles.add(null, again);
    else if (!this.log.hasSteps || this.log.hasFailed) done();
    else this.log.add({ onEnd: () => this.#parts.clock.endOfTurn(again) });
  }

  /** Fsyncs what was appended, and closes the files. Later txns are ignored. */
  close(done: () => void): void {
    runLater(this.#parts.disk, this.#closing(), () => done());
  }

  /** Like {@link close}, but it does not note the end of the log: other data will replace it. */
  abandon(done: () => void): void {
    this.whenAtRest(() => runLater(this.#parts.disk, this.#abandoning(), () => done()));
  }

  *#abandoning(): DiskWork {
    this.#stopSnapshots();
    yield* this.log.closing();
    yield* this.#record.abandoning();
    yield* this.snapshots.draining();
  }

  *#closing(): DiskWork {
    yield* this.#abandoning();
    this.endServing();
    if (!this.log.hasFailed) yield* this.#notingEnd();
    yield* this.#record.notingStop();
  }

  *#notingEnd(): DiskWork {
    if (this.#damage === null) yield* this.#record.notingEnd(this.#fsyncedZxid);
  }

  /** True if the leader's history proves that the files here are not the last copy of any txn. */
  #isRedundant({ data, replaces }: LeaderData): boolean {
    const lastEpoch = epochOf(this.summary.zxid);
    const isProof = data?.history.some(({ epoch }) => epoch === lastEpoch) === true;
    return isProof && this.#damage === null && !replaces && this.#isContainedIn(data);
  }

  #isContainedIn(leader: HistoryUpTo | undefined): boolean {
    return leader !== undefined && answerOf(allCommitted(this.summary), leader) === "contains";
  }

  #moveReplaced(isRedundant = false): MovedFiles {
    const name = movedName("replaced", this.#parts.clock.wallMs());
    return new MovedFiles(isRedundant ? name + redundantEnding : name);
  }

  /**
   * Usually these txns were never committed. But if the ensemble has lost data, this may be the last copy.
   */
  #tellOfOldTxns({ directories }: MovedFiles): void {
    if (directories.length === 0) return;
    this.#parts.logger.warn("The leader lacks txns that this server had. They are kept for a week", {
      oldFiles: directories.join(" and "),
    });
  }

  /** Before other code changes the files. */
  #releaseFiles(): void {
    this.#stopSnapshots();
    this.log.releaseFiles();
  }

  #stopSnapshots(): void {
    this.snapshots.stop();
    this.#received?.discard();
    this.#received = null;
  }
}

const noData: Recovered = {
  snapshotZxid: null,
  lastZxid: untrustedZxid,
  txnsReplayed: 0,
  snapshotMs: 0,
  replayMs: 0,
};

function noDatabase(directory: string): string {
  return `There is no database in ${directory}, and db.autocreate=false keeps this server from making an empty one. ` +
    "Put the data back; or, if the database is to be new, make an empty file named initialize beside version-2";
}

/**
 * An epoch has one leader, so its first txn is the same on all members. The header has its time and its
 * session.
 */
function fingerprintOfTxn(bytes: Uint8Array, start: number): number {
  return fingerprintOf(bytes.subarray(start, start + txnHeaderBytes));
}
