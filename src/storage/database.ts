import { assert } from "../base/assert.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { CommittedLog, type LoggedEntry } from "../consensus/committed_log.ts";
import { cutHistoryAt, type HistoryUpTo } from "../consensus/history.ts";
import type { CatchUpLog } from "../consensus/sync_plan.ts";
import { untrustedZxid } from "../consensus/vote.ts";
import type { DataSummary, History } from "../protocol/data_summary.ts";
import { txnHeaderBytes } from "../protocol/txn.ts";
import { counterOf, epochOf, makeZxid, type Zxid } from "../protocol/zxid.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { DiskQueue, type DiskWork, runLater, runNow, type WorkDone } from "./disk_work.ts";
import { EpochRecord } from "./recovery/epoch_record.ts";
import { HistoryRecord } from "./recovery/history_record.ts";
import { type EpochName, raiseEpochs } from "./recovery/epoch_files.ts";
import { NoDatabaseError, RecoveryError } from "./errors.ts";
import { computeFingerprint } from "./recovery/history_file.ts";
import { inspect, readSmallFiles, summarizeData } from "./recovery/inspect.ts";
import { type Compression } from "./file_names.ts";
import { openCatchUpLog } from "./log/catch_up_log.ts";
import { checkNearbyData } from "./recovery/nearby_data.ts";
import type { ReceivedSnapshot } from "./snapshots/received_snapshot.ts";
import { fsyncDataDirectory, prepareDataDirectory, removeInitializeFiles } from "./recovery/prepare.ts";
import { ServerLog, type ServerLogEffects, type ServerLogOptions } from "./log/server_log.ts";
import type { SnapshotPacker } from "./snapshots/snapshot_file.ts";
import { BackgroundSteps } from "./log/background_steps.ts";
import { Snapshotter } from "./snapshots/snapshotter.ts";
import { markOldFilesAsKept } from "./snapshots/keep_old_files.ts";
import type { LoadedSnapshot } from "./recovery/recovery.ts";
import type { DataVerdict } from "./recovery/verdict.ts";
import { FileSurvey } from "./file_survey.ts";
import { NeededFiles } from "./needed_files.ts";
import { type Disk, DiskError } from "../base/disk.ts";
import type { MemoryBudget } from "../base/memory_budget.ts";
import { promoteOrRemovePendingLogs } from "./recovery/pending_log.ts";
import { type DataBeforeSync, type LeaderData, TruncAndSnap } from "./trunc_and_snap.ts";

/** Callbacks through which a {@link Database} tells its server what happened to the txns. */
export type DatabaseEffects =
  & Pick<ServerLogEffects, "onDurable" | "onRefused" | "onFatal">
  & Partial<Pick<ServerLogEffects, "onStepEnd">>;

/** What {@link Database.load} found. */
export interface Recovered {
  /** The loaded snapshot; null if there is none. */
  readonly snapshot: LoadedSnapshot | null;
  /** Newest zxid in the tree; {@link untrustedZxid} for a member without usable data, whose tree is empty. */
  readonly lastZxid: Zxid;
  readonly txnsReplayed: number;
  readonly snapshotMs: number;
  readonly replayMs: number;
}

/** The dependencies of a {@link Database}. */
export interface DatabaseOptions extends ServerLogOptions {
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

/** The state of the data, which decides who may use it. */
type Use =
  /** The files have not been read yet. */
  | { readonly name: "unread" }
  /** The server is between two roles. The tree may have txns that are not committed. */
  | { readonly name: "idle" }
  /** The tree has only committed txns. */
  | { readonly name: "serving" }
  /** A TRUNC or SNAP is changing the files. Until it ends, this server reports its old data to others. */
  | { readonly name: "changing"; readonly old: DataBeforeSync };

/**
 * The state of a server in memory and on disk: the tree, txn log, snapshots and epochs, and the newest
 * committed txns for learners that lag.
 *
 * A member applies a txn when it is committed, so its tree may be ahead of its log. Its files never are:
 * epochs and snapshots wait for the txns before them.
 */
export class Database {
  /** True if txns were applied to the tree but could not be logged. The data must then be reloaded. */
  hasLostTxns = false;
  readonly tree: DataTree;
  readonly log: ServerLog;
  readonly snapshots: Snapshotter;
  readonly survey: FileSurvey;
  readonly committedLog: CommittedLog;
  readonly #options: DatabaseOptions;
  readonly #effects: DatabaseEffects;
  readonly #epochs: EpochRecord;
  readonly #history: HistoryRecord;
  readonly #truncAndSnap: TruncAndSnap;
  readonly #needed: NeededFiles;
  #use: Use = { name: "unread" };
  /** The verdict on damaged data. Null while the data is served. */
  #damage: DataVerdict | null = null;
  /** Why an epoch or a leader's data could not be written; null once clients are served. */
  #epochOrLeaderDataError: DiskError | null = null;
  #isDeclaredNew = false;
  /** The number of txns that were replayed when the files were last read. */
  #txnsReplayed = 0;
  /** The tree's zxid and its newest txn when serving last began; null if this server has not served yet. */
  #servedFrom: { readonly zxid: Zxid; readonly lastTxn: Zxid } | null = null;
  /** Queue for file writes that need not be ordered relative to the txns. */
  readonly #otherFiles: DiskQueue;

  constructor(options: DatabaseOptions, effects: DatabaseEffects) {
    this.#options = options;
    this.#effects = effects;
    this.#otherFiles = new DiskQueue(options.disk);
    const { config, tree } = options;
    const { storage } = config;
    this.tree = tree;
    const compression = compressions[storage.snapshotCompression];
    const steps = new BackgroundSteps(options.clock, () => this.log.isBusy);
    this.snapshots = new Snapshotter({
      ...options,
      compression,
      packer: options.packerFor(compression),
      withLastZxid: storage.serializeLastProcessedZxid,
      purge: storage.purge,
      isServing: () => this.#use.name === "serving",
      schedule: (work) => steps.run(work),
      whenLogged: (onEnd) => {
        if (this.log.isBusy && tree.lastProcessedZxid > this.log.loggedZxid) this.log.add({ onEnd });
        else onEnd(null);
      },
      findLastTxn: () =>
        tree.lastProcessedZxid === this.#servedFrom?.zxid ? this.#servedFrom.lastTxn : tree.lastProcessedZxid,
      prepare: () => this.#history.saveReplayedEpochs(),
      onWritten: (snapshot) => this.#needed.onSnapshot(snapshot),
    });
    // A standalone server has no learners.
    const countMax = config.ensemble === undefined ? 0 : storage.committedTxnsKept;
    this.committedLog = new CommittedLog(countMax, options.budget.committedLogBytesMax);
    this.#epochs = new EpochRecord(options);
    const history = this.#history = new HistoryRecord(options, {
      findCommittedZxid: () =>
        this.#use.name === "serving" ? Math.min(tree.lastProcessedZxid, this.log.loggedZxid) : 0,
      isEpochPlanned: () => this.#epochs.hasPlans,
    });
    this.log = new ServerLog(options, {
      onDurable: (zxid) => {
        this.#needed.onLogged(this.log.fileZxid, zxid);
        effects.onDurable(zxid);
        history.onProgress();
        steps.onDurable();
      },
      onRefused: (zxid, error) => {
        this.hasLostTxns ||= zxid <= tree.lastProcessedZxid;
        if (this.hasLostTxns) this.snapshots.stop();
        effects.onRefused(zxid, error);
      },
      onStepEnd: () => effects.onStepEnd?.(),
      onFatal: (error) => effects.onFatal(error),
      onFirstTxn: (zxid, bytes, start) =>
        history.onEpoch(epochOf(zxid), this.#lastZxid, fingerprintTxn(bytes, start)),
      findLogBytesMax: () => this.survey.logBytesMax,
      onSnapshotWanted: () => this.snapshots.take(),
    });
    this.#truncAndSnap = new TruncAndSnap({
      ...options,
      log: this.log,
      snapshots: this.snapshots,
      committedLog: this.committedLog,
      forgetTxnsAfter: (zxid, history) => this.#forgetTxnsAfter(zxid, history),
      load: () => this.#reloadInSteps(),
      onReplaced: (txns) => {
        this.#damage = null;
        this.#needed.forget();
        this.#needed.watch(this.snapshots.last!);
        for (const { zxid } of txns) this.#needed.onLogged(txns[0].zxid, zxid);
      },
    });
    this.#needed = new NeededFiles({
      ...options,
      log: this.log,
      snapshots: this.snapshots,
      findServedZxid: () => this.#use.name === "serving" && !this.hasLostTxns ? tree.lastProcessedZxid : -1,
      findSnapshotZxidMax: () =>
        Math.max(tree.lastProcessedZxid, this.log.lastZxid, makeZxid(this.currentEpoch, 0)),
    });
    this.survey = new FileSurvey(options, () => this.log.loggedZxid, this.#needed, storage.purge);
  }

  /** The epoch in which this server last followed or led. */
  get currentEpoch(): number {
    return this.#epochs.planned.currentEpoch;
  }

  /** The newest epoch that this server has accepted from a leader. */
  get acceptedEpoch(): number {
    return this.#epochs.planned.acceptedEpoch;
  }

  /** The verdict on damaged data, until a leader's snapshot has replaced it; else null. */
  get damage(): DataVerdict | null {
    return this.#damage;
  }

  /** The data summary that this server sends to other servers. */
  get summary(): DataSummary {
    if (this.#use.name === "changing") return this.#use.old.summary;
    const epochs = this.#epochs.planned;
    const zxid = this.#lastZxid;
    const state = zxid === 0 && epochs.currentEpoch === 0 ? "empty" : "whole";
    return summarizeData(
      { state, zxid, had: zxid, ...this.#damage, ...epochs, isAcceptedKnown: this.#isAcceptedKnown },
      this.#history.stored,
      this.#isDeclaredNew,
    );
  }

  /** @returns The data summary that this server sends to its learners when it leads `epoch`. */
  summarizeAsLeader(epoch: number): DataSummary {
    const history = this.#history.previewEpoch(epoch, this.#lastZxid, null);
    return { ...this.summary, ...cutHistoryAt(history, Math.max(this.#lastZxid, makeZxid(epoch, 0))) };
  }

  get #isAcceptedKnown(): boolean {
    return this.#epochs.acceptedState !== "lost";
  }

  get #lastZxid(): Zxid {
    return Math.max(0, this.log.lastZxid);
  }

  /**
   * True during {@link truncate} and {@link replaceWithLeaderTree}. Nothing else may use the data or its
   * files.
   */
  get isChanging(): boolean {
    return this.#use.name === "changing";
  }

  /** True if the tree contains txns that are not yet durable on this server. */
  get isTreeAhead(): boolean {
    const { lastZxid, loggedZxid } = this.log;
    return loggedZxid < Math.min(lastZxid, this.tree.lastProcessedZxid);
  }

  /** Why the log, an epoch or a leader's data could not be written, as on a full disk; else null. */
  get diskError(): DiskError | null {
    return this.log.error ?? this.#epochOrLeaderDataError;
  }

  /** @returns Directories of old data that may be removed to make room. */
  listReplacedDirectories(): readonly string[] {
    return this.survey.replacedDirectories;
  }

  /**
   * Reads the state from the disk, and writes the first snapshot if there is none. A member with damaged data
   * gets an empty tree, and changes no file: the missing ones may be put back.
   *
   * @param disk The same disk as in the options, with its blocking calls.
   * @param beforeFirstSnapshot Adds to the tree what no txn adds, such as the membership.
   * @throws {RecoveryError | CorruptLogError | DiskError}
   */
  load(disk: Disk, beforeFirstSnapshot?: () => void): Recovered {
    const { config: { ensemble, storage }, dirs, logger, trace } = this.#options;
    this.#isDeclaredNew = prepareDataDirectory({ disk, dirs, logger, isMember: ensemble !== undefined });
    const recovered = this.#read();
    runNow(disk, markOldFilesAsKept(dirs, storage.purge));
    runNow(disk, this.#makeDurable(recovered, beforeFirstSnapshot));
    if (ensemble === undefined) return recovered;
    const [epochs, isAcceptedKnown] = [this.#epochs.planned, this.#isAcceptedKnown];
    if (this.#damage === null && isAcceptedKnown) runNow(disk, raiseEpochs(dirs.snapshots, epochs));
    if (isAcceptedKnown) trace?.({ kind: "acceptedEpoch", epoch: epochs.acceptedEpoch });
    trace?.({ kind: "currentEpoch", epoch: epochs.currentEpoch });
    // The epoch files may not record the log's last txn, if Apache wrote them or they were damaged.
    runNow(disk, this.#recordLogEnd());
    return recovered;
  }

  /** Reads the data from the disk. Call {@link #makeDurable} before acknowledging any of that data. */
  #read(): Recovered {
    const { config: { ensemble, storage }, disk, dirs, tree, logger, trace } = this.#options;
    const isMember = ensemble !== undefined;
    const isNew = this.#isDeclaredNew;
    this.#needed.forget();
    let recovered = this.#damage === null ? this.#inspect(isMember) : noData;
    if (recovered.lastZxid === 0 && recovered.snapshot === null && !storage.createDatabase && !isNew) {
      if (!isMember) throw new NoDatabaseError(explainMissingDatabase(dirs.snapshots));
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
    this.#txnsReplayed = recovered.txnsReplayed;
    if (!isNew) checkNearbyData(disk, dirs, { ...recovered, isMember }, logger);
    return recovered;
  }

  *#makeDurable(recovered: Recovered, beforeFirstSnapshot?: () => void): DiskWork {
    const { config, disk, dirs, trace } = this.#options;
    yield* this.#history.repair();
    if (recovered === noData) return;
    yield* promoteOrRemovePendingLogs(dirs);
    if (config.storage.forceSync) {
      yield* fsyncDataDirectory(disk, dirs, recovered.snapshot?.zxid ?? 0);
      trace?.({ kind: "durable", zxid: recovered.lastZxid });
    }
    if (recovered.snapshot === null) {
      beforeFirstSnapshot?.();
      yield* this.snapshots.takeAtOnce();
    }
    this.#needed.watch(recovered.snapshot ?? this.snapshots.last!);
  }

  /** Loads the tree, and checks the data for damage. @throws If a standalone server's data is damaged. */
  #inspect(isMember: boolean): Recovered {
    const { config, disk, dirs, tree, logger, clock } = this.#options;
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
      onTxn: (zxid, bytes, start, end, logZxid) => {
        this.#needed.onLogged(logZxid, zxid);
        if (counterOf(zxid) === 1) firstTxns.push([epochOf(zxid), lastZxid, fingerprintTxn(bytes, start)]);
        this.committedLog.append(zxid, bytes, start, end);
        lastZxid = zxid;
        txnsReplayed++;
      },
    }, small);
    if (this.#use.name === "unread") {
      this.#epochs.open(verdict, small.current.loggedZxid);
      this.#history.open(verdict.state, history, small);
      this.#use = { name: "idle" };
    }
    if (verdict.state === "damaged") {
      const [reason] = verdict.problems;
      if (!isMember) throw damages[0] ?? new RecoveryError(reason);
      this.#damage = verdict;
      logger.error(
        "The data of this server cannot be trusted: it is not a candidate, and will copy the leader's data",
        { reason },
      );
      return noData;
    }
    if (!this.#isAcceptedKnown) {
      logger.warn("This server may have forgotten an epoch, so it votes only when all voters are present", {
        reason: verdict.epochsText,
      });
    }
    for (const first of firstTxns) this.#history.onReplayedEpoch(...first);
    const times = { snapshotMs: loadedMs - startMs, replayMs: clock.monotonicMs() - loadedMs };
    return { snapshot, lastZxid: verdict.zxid, txnsReplayed, ...times };
  }

  /** The newest txn that survives a power cut; 0 without fsyncs. */
  get #fsyncedZxid(): Zxid {
    return this.#options.config.storage.forceSync ? Math.max(0, this.log.loggedZxid) : 0;
  }

  /**
   * Writes an epoch without blocking, behind the txns that were appended. {@link acceptedEpoch} and
   * {@link currentEpoch} show it at once, and the old one again after an error.
   */
  saveEpochLater(name: EpochName, epoch: number, done: (error: DiskError | null) => void): void {
    assert(name === "acceptedEpoch" || this.#damage === null, "an epoch must begin with intact data");
    const isCurrent = name === "currentEpoch";
    if (isCurrent && this.#epochs.acceptedState !== "saved") {
      this.saveEpochLater("acceptedEpoch", this.acceptedEpoch, () => {});
    }
    this.#stageEpoch(epoch);
    const endsNew = isCurrent && this.#isDeclaredNew;
    this.log.add(
      this.#epochs.planEpochWrite(name, epoch, () => isCurrent ? this.#fsyncedZxid : 0, (error) => {
        if (isCurrent && error === null) this.#history.forgetZxidSeen();
        if (!endsNew) done(error);
      }),
    );
    if (endsNew) {
      this.#queueLogStep(this.#removeInitializeFiles(), (error) => done(error as DiskError | null));
    }
  }

  /** Checks that this accepted epoch can be written. The next {@link saveEpochLater} reports any error. */
  stageAcceptedEpoch(epoch: number, onStaged: () => void): void {
    this.#queueLogStep(this.#epochs.stageAccepted(epoch), (error) => error === null && onStaged());
  }

  #stageEpoch(epoch: number): void {
    this.#epochs.stage(epoch, this.#options.config.storage.forceSync ? this.#lastZxid : 0);
  }

  /** Writes the next epoch's files under temporary names. The log is busy until the writes finish or fail. */
  prepareEpoch(): void {
    this.#stageEpoch(this.acceptedEpoch + 1);
    this.#queueLogStep(this.#epochs.awaitStaged(), () => {});
  }

  /** @throws {DiskError} */
  *#removeInitializeFiles(): DiskWork {
    yield* removeInitializeFiles(this.#options.dirs);
    this.#isDeclaredNew = false;
  }

  /**
   * Another server has accepted this epoch. This one has forgotten its own, which may have been the same: a
   * leader reports its epoch as accepted from the moment that it asks others to accept it.
   */
  recordPeerAcceptedEpoch(epoch: number): void {
    this.#epochs.recordPeerAccepted(epoch);
  }

  /** See {@link HistoryRecord.highestZxidSeen}. */
  get highestZxidSeen(): Zxid {
    return this.#history.highestZxidSeen;
  }

  recordZxidSeen(zxid: Zxid): void {
    this.#history.recordZxidSeen(zxid);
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

  /** Adopts a leader's history, once this server has that leader's data. */
  adoptHistory({ history }: HistoryUpTo): void {
    this.#history.adopt(history, this.#lastZxid);
  }

  /** Called when an epoch or a leader's data could not be written to disk. */
  onEpochOrLeaderDataWriteFailed(error: DiskError): void {
    this.#epochOrLeaderDataError = error;
  }

  /**
   * Enters the "serving" state: until {@link endServing}, the tree contains only committed txns. So the first
   * call begins the snapshot of the start.
   *
   * @param isLogged False for an observer that logs nothing. Its snapshot would be ahead of its log.
   */
  beginServing(isLogged = true): void {
    assert(this.#damage === null, "damaged data is not served");
    assert(this.#use.name === "idle", "the data must be loaded and idle when serving begins");
    const zxid = this.tree.lastProcessedZxid;
    if (counterOf(zxid) === 0) this.#history.onEpoch(epochOf(zxid), this.#lastZxid, null);
    assert(this.log.loggedZxid <= zxid, "all logged txns are applied when serving begins");
    this.#use = { name: "serving" };
    this.#epochOrLeaderDataError = null;
    this.#epochs.unstage();
    this.#history.onServing();
    const isFirst = this.#servedFrom === null;
    this.#servedFrom = { zxid, lastTxn: isLogged ? Math.min(zxid, this.#lastZxid) : zxid };
    if (isFirst && isLogged) this.#takeStartSnapshot();
  }

  #takeStartSnapshot(): void {
    if (this.#txnsReplayed === 0 || this.snapshots.last !== undefined) return;
    this.snapshots.takeAfterReplay(this.#txnsReplayed < this.#options.config.storage.snapshotEveryTxns / 2);
  }

  endServing(): void {
    this.#history.updateCommittedZxid();
    if (this.#use.name === "serving") this.#use = { name: "idle" };
  }

  /** Caches a committed txn for lagging learners. The caller must not modify the txn's bytes afterwards. */
  cacheCommittedTxn(entry: LoggedEntry): void {
    this.committedLog.appendWithoutCopy(entry);
  }

  /** Loads the tree from disk again, as {@link loadLater} does. */
  reload(): void {
    assert(this.#use.name === "idle", "the tree may be reloaded only while the server has no role");
    this.#truncAndSnap.stopSnapshots();
    this.log.releaseFiles();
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
    this.#queueLogStep(this.#makeDurable(recovered), (error) => {
      if (error instanceof DiskError) this.#effects.onFatal(error);
    });
    return recovered;
  }

  /** Queues disk work behind the pending txns and epoch writes. It fails if one of those writes fails. */
  #queueLogStep<Result>(work: DiskWork<Result>, done: WorkDone<Result>): void {
    let outcome: Parameters<WorkDone<Result>> = [null];
    this.log.add({
      run: (end) =>
        runLater(this.#options.disk, work, (...ended) => {
          outcome = ended;
          end(ended[0] instanceof DiskError ? ended[0] : null);
        }),
      onEnd: (error) => error === null ? done(...outcome) : done(error),
    });
  }

  /** Queues a TRUNC or SNAP behind the pending txns, and sets {@link isChanging} until it ends. */
  #queueTruncOrSnap<Result>(
    makeWork: (old: DataBeforeSync) => DiskWork<Result>,
    done: WorkDone<Result>,
  ): void {
    assert(this.#use.name === "idle", "a TRUNC or SNAP begins only while the database is idle");
    const old = { summary: this.summary, damage: this.#damage };
    this.#use = { name: "changing", old };
    this.#needed.forget();
    this.#queueLogStep(makeWork(old), (error, result) => {
      this.#use = { name: "idle" };
      done(error, result);
    });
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
    this.#queueTruncOrSnap(
      (old) => this.#truncAndSnap.truncate(zxid, old, leader),
      (error, isCut) => done(error, isCut && this.#damage === null),
    );
  }

  *#forgetTxnsAfter(zxid: Zxid, history?: History): DiskWork {
    this.#epochs.beginRemoval();
    yield* this.#history.forgetTxnsAfter(zxid, history);
    yield* this.#epochs.forgetTxnsAfter(zxid, history !== undefined && history.length > 0);
  }

  *#reloadInSteps(): DiskWork<Recovered> {
    const loaded = this.#read();
    yield* this.#makeDurable(loaded);
    return loaded;
  }

  /** Aborts any snapshot that is being written. Must be called before a leader's tree is loaded. */
  beginReceiving(): void {
    assert(this.#use.name === "idle", "a leader's tree is received only while the database is idle");
    this.#truncAndSnap.stopSnapshots();
  }

  /**
   * Begins to write the tree of a leader to the disk, after {@link beginReceiving}.
   *
   * @param zxid The leader's tree has all txns up to this one.
   * @returns Takes the bytes of that tree, and then the txns that follow it.
   */
  receiveTree(zxid: Zxid): ReceivedSnapshot | null {
    return this.#truncAndSnap.receive(zxid);
  }

  /** Durably replaces everything on disk with the tree that came from a leader. See `trunc_and_snap.ts`. */
  replaceWithLeaderTree(leader: LeaderData, done: WorkDone): void {
    assert(this.tree.lastProcessedZxid >= 0, "a tree must have been received from the leader");
    this.#queueTruncOrSnap((old) => this.#truncAndSnap.replace(old, leader), done);
  }

  /** See {@link openCatchUpLog}. @param isPreferred Use the log even if a snapshot would be smaller. */
  openCatchUpLog(zxid: Zxid, isPreferred = false): CatchUpLog | null {
    const { config: { storage }, disk, dirs, logger } = this.#options;
    // Reading the log from a stalled disk would block the event loop. A snapshot is sent from memory.
    if (this.#options.isDiskStalled?.()) return null;
    const { logPreallocateBytes: preallocBytes } = storage;
    const snapshotSizeFactor = storage.snapshotSizeFactor * (isPreferred ? Infinity : 1);
    return openCatchUpLog({ disk, dirs, logger, snapshotSizeFactor, preallocBytes }, zxid);
  }

  /**
   * Calls `done` when no file other than the log is being written; never if the log fails first. A stop in
   * the middle of such work would count as a crash.
   */
  whenFilesIdle(done: () => void): void {
    const again = () => this.whenFilesIdle(done);
    if (this.#otherFiles.isBusy) this.#otherFiles.add(null, again);
    else if (!this.log.hasSteps || this.log.hasFailed) done();
    else this.log.add({ onEnd: () => this.#options.clock.endOfTurn(again) });
  }

  /** Fsyncs what was appended, and closes the files. Later txns are ignored. */
  close(done: () => void): void {
    runLater(this.#options.disk, this.#closeAndRecordLogEnd(), () => done());
  }

  /** Like {@link close}, but does not record the log's last zxid, because other data will replace the log. */
  abandon(done: () => void): void {
    this.whenFilesIdle(() => runLater(this.#options.disk, this.#closeFiles(), () => done()));
  }

  *#closeFiles(): DiskWork {
    this.#needed.forget();
    this.#truncAndSnap.stopSnapshots();
    yield* this.log.closeInSteps();
    this.#history.close();
    yield* this.#epochs.close();
    yield* this.#history.drain();
    yield* this.snapshots.drainInSteps();
  }

  *#closeAndRecordLogEnd(): DiskWork {
    yield* this.#closeFiles();
    this.endServing();
    if (!this.log.hasFailed) yield* this.#recordLogEnd();
    if (!this.#epochs.hasPlans) yield* this.#history.recordShutdown(this.#epochs.loggedZxid);
  }

  *#recordLogEnd(): DiskWork {
    if (this.#damage === null) yield* this.#epochs.recordLogEnd(this.#fsyncedZxid);
  }
}

const noData: Recovered = {
  snapshot: null,
  lastZxid: untrustedZxid,
  txnsReplayed: 0,
  snapshotMs: 0,
  replayMs: 0,
};

function explainMissingDatabase(directory: string): string {
  return `There is no database in ${directory}, and db.autocreate=false prevents this server from creating an empty one. ` +
    "Put the data back; or, to start a new database, create an empty file named initialize beside version-2";
}

/**
 * An epoch has one leader, so its first txn is the same on all members. The header has its time and its
 * session.
 */
function fingerprintTxn(bytes: Uint8Array, start: number): number {
  return computeFingerprint(bytes.subarray(start, start + txnHeaderBytes));
}
