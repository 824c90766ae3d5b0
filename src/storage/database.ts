import { assert } from "../base/assert.ts";
import type { DiskError } from "../base/disk.ts";
import { limits } from "../base/limits.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { CommittedLog, type LoggedEntry } from "../consensus/committed_log.ts";
import type { HistoryReader } from "../consensus/sync_plan.ts";
import { untrustedZxid } from "../consensus/vote.ts";
import { counterOf, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { truncateLogs } from "./cut_logs.ts";
import { type Doubt, isDamage, removeDoubt, writeDoubt } from "./doubt.ts";
import type { EpochName } from "./epoch_files.ts";
import { CorruptLogError, withoutRemedy } from "./errors.ts";
import type { Compression } from "./file_names.ts";
import { openHistory } from "./log_history.ts";
import { MemberEpochs } from "./member_epochs.ts";
import { moveAllBut, MovedFiles, movedName } from "./moved_files.ts";
import { checkNearbyData } from "./nearby_data.ts";
import type { ReceivedSnapshot } from "./received_snapshot.ts";
import { recover, type Recovered } from "./recovery.ts";
import { fsyncDataDirectory, removeInitializeMarkers, repairDataDirectory } from "./repair.ts";
import { ServerLog, type ServerLogParts, type ServerLogUser } from "./server_log.ts";
import type { SnapshotPacker } from "./snapshot_file.ts";
import { SnapshotKeeper } from "./snapshot_keeper.ts";

/** The server of a {@link Database}, which is told what becomes of its txns. */
export interface DatabaseUser extends ServerLogUser {
  /** The data of a leader replaces all data here. */
  onReplaced?(): void;
}

/** What a {@link Database} is made of. */
export interface DatabaseParts extends ServerLogParts {
  readonly tree: DataTree;
  packerFor(compression: Compression): SnapshotPacker | null;
}

const compressions: Readonly<Record<ServerConfig["storage"]["snapshotCompression"], Compression>> = {
  none: "none",
  gzip: "gz",
  snappy: "snappy",
};

/**
 * A server may have forgotten which epochs it accepted, and vote again because an operator says so. It then accepts nothing before this number
 * of epochs after its current one, so that no epoch gets a second leader.
 */
const forgottenEpochsMax = 100;

/**
 * The state of a server in memory and on disk: the tree, txn log, snapshots and epochs, and the newest committed txns for
 * learners that lag.
 */
export class Database {
  readonly tree: DataTree;
  readonly snapshots: SnapshotKeeper;
  readonly committedLog: CommittedLog;
  readonly #parts: DatabaseParts;
  readonly #user: DatabaseUser;
  readonly #log: ServerLog;
  readonly #epochs: MemberEpochs;
  #doubt: Doubt | null = null;
  #isDeclaredNew = false;
  /** The tree of a leader that is arriving. */
  #received: ReceivedSnapshot | null = null;

  constructor(parts: DatabaseParts, user: DatabaseUser) {
    this.#parts = parts;
    this.#user = user;
    const { config, disk, dirs, tree } = parts;
    const { storage } = config;
    this.tree = tree;
    const compression = compressions[storage.snapshotCompression];
    this.snapshots = new SnapshotKeeper({
      ...parts,
      disk,
      dirs,
      tree,
      compression,
      packer: parts.packerFor(compression),
      withLastZxid: storage.serializeLastProcessedZxid,
    });
    // A standalone server has no learners.
    const countMax = config.ensemble === undefined ? 0 : storage.committedTxnsKept;
    this.committedLog = new CommittedLog(countMax, limits.committedLogBytesMax);
    this.#log = new ServerLog(parts, user, () => this.snapshots.take());
    this.#epochs = new MemberEpochs(disk, dirs.snapshots, parts.trace);
  }

  /** The epoch of the last leader that this server followed, or was. */
  get currentEpoch(): number {
    return this.#epochs.current;
  }

  /** The newest epoch that this server promised to a leader. */
  get acceptedEpoch(): number {
    return this.#epochs.accepted;
  }

  /** Why the data on this server's disk cannot be trusted, until a leader's snapshot has replaced it; null if all is well. */
  get doubt(): Doubt | null {
    return this.#doubt;
  }

  /** True if an operator says by a file named `initialize` that the server is new. The first epoch of a member removes the file. */
  get isDeclaredNew(): boolean {
    return this.#isDeclaredNew;
  }

  /** True while an appended txn is neither durable nor refused. */
  get isLogBusy(): boolean {
    return this.#log.isBusy;
  }

  /** Why the log or the latest snapshot could not be written, as on a full disk; null while all is well. */
  get diskError(): DiskError | null {
    return this.#log.error ?? this.snapshots.error;
  }

  /** See {@link ServerLog.hasFailed}. */
  get hasFailed(): boolean {
    return this.#log.hasFailed;
  }

  /**
   * Reads the state from the disk, after repairs, and writes the first snapshot if there is none.
   *
   * @param beforeFirstSnapshot Adds to the tree what no txn adds, such as the membership.
   * @throws {RecoveryError | CorruptLogError | DiskError}
   */
  load(beforeFirstSnapshot?: () => void): Recovered {
    const { config, disk, dirs, tree, logger, clock, trace } = this.#parts;
    const isMember = config.ensemble !== undefined;
    const isNew = repairDataDirectory({ disk, dirs, logger, isMember });
    const recovered = recover({
      disk,
      dirs,
      tree,
      logger,
      clock,
      trustEmptySnapshot: config.storage.trustEmptySnapshot,
      createDatabase: config.storage.createDatabase || isNew,
      isMember,
      fieldBytesMax: config.limits.fieldBytesMax,
      onSnapshot: (zxid) => this.committedLog.clear(zxid),
      onTxn: (zxid, bytes, start, end) => {
        if (counterOf(zxid) === 1) this.#user.onEpochBegan?.(zxid, bytes, start);
        this.committedLog.append(zxid, bytes, start, end);
      },
    });
    this.#isDeclaredNew = isNew;
    const { digest, sessions } = tree;
    trace?.({ kind: "load", zxid: recovered.lastZxid, from: "disk", digest, sessions: sessions.size });
    this.#setDoubt(recovered.doubt);
    if (config.storage.forceSync && recovered.doubt === null) {
      fsyncDataDirectory(disk, dirs, recovered.snapshotZxid ?? 0);
      trace?.({ kind: "durable", zxid: recovered.lastZxid });
    }
    this.#log.durableZxid = recovered.lastZxid;
    if (!isNew) checkNearbyData(disk, dirs, { ...recovered, isMember }, logger);
    if (recovered.snapshotZxid === null && recovered.lastZxid !== untrustedZxid) {
      beforeFirstSnapshot?.();
      this.snapshots.takeNow();
    }
    return recovered;
  }

  /**
   * Reads the epochs from disk. If they are damaged, the data cannot be trusted, either: see {@link doubt}.
   *
   * @throws {DiskError}
   */
  loadEpochs(): void {
    const { disk, dirs, tree, trace } = this.#parts;
    const known = this.#doubt;
    const lastZxid = known === null ? tree.lastProcessedZxid : known.acknowledgedMax ?? -1;
    const epochs = this.#epochs.find(lastZxid);
    if (epochs.problem !== null) {
      const isEndKnown = epochs.isCurrentKnown && lastZxid >= epochs.loggedZxid;
      const doubt: Doubt = {
        reason: known?.reason ?? epochs.problem,
        acknowledgedMax: isEndKnown ? (known === null ? lastZxid : known.acknowledgedMax) : null,
        hasForgottenEpoch: !epochs.isAcceptedKnown || known?.hasForgottenEpoch === true,
      };
      // The next start finds right files, and must not trust them before a leader has sent its data.
      writeDoubt(disk, dirs, doubt);
      tree.clear();
      tree.lastProcessedZxid = untrustedZxid;
      this.committedLog.clear(untrustedZxid);
      this.#setDoubt(doubt);
      trace?.({ kind: "load", zxid: untrustedZxid, from: "disk", digest: tree.digest });
    }
    const hasForgotten = this.#doubt?.hasForgottenEpoch === true && this.#isDeclaredNew;
    const { currentEpoch } = epochs;
    const acceptedEpoch = Math.max(
      epochs.acceptedEpoch,
      currentEpoch + (hasForgotten ? forgottenEpochsMax : 0),
    );
    this.#epochs.take({ currentEpoch, acceptedEpoch });
    // The files may name no txn: Apache wrote them, or they were damaged.
    this.#noteEnd();
  }

  /** The newest txn that a power cut cannot take; -1 without fsyncs. */
  get #fsyncedZxid(): Zxid {
    return this.#parts.config.storage.forceSync ? this.#log.durableZxid : -1;
  }

  /** For a standalone server: keeps the epoch files usable in case it joins an ensemble later. */
  raiseEpochs(): void {
    this.#epochs.raise(this.tree.lastProcessedZxid, this.#parts.logger);
  }

  /** Writes an epoch, durably. @throws {DiskError} The epoch is unchanged then. */
  saveEpoch(name: EpochName, epoch: number): void {
    const { disk, dirs } = this.#parts;
    this.#epochs.save(name, epoch, this.#fsyncedZxid);
    if (name !== "currentEpoch" || !this.#isDeclaredNew) return;
    removeInitializeMarkers(disk, dirs);
    this.#isDeclaredNew = false;
  }

  /** Adds the txn `bytes[start, end)` to the log, by copy. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    this.#log.append(bytes, start, end, zxid);
  }

  /** Ends an event-loop turn: what was appended is written and fsynced. */
  onTurnEnd(): void {
    this.#log.onTurnEnd();
  }

  /** Writes and fsyncs what was appended, without waiting for more. */
  flush(): void {
    this.#log.flush();
  }

  /** Logs txns, durably, while {@link isLogBusy} is false. @throws {DiskError} None of them is in the log then. */
  logNow(entries: readonly LoggedEntry[]): void {
    this.#log.appendNow(entries);
  }

  /** Keeps a committed txn in memory for learners that lag. Its bytes must not change. */
  remember(entry: LoggedEntry): void {
    this.committedLog.appendKept(entry);
  }

  /** Loads the tree from disk again. @throws {RecoveryError | CorruptLogError | DiskError} */
  reload(): void {
    this.#closeLog();
    try {
      this.load();
    } finally {
      this.#log.reopen();
    }
  }

  /**
   * Removes all txns after `zxid` from the disk and loads the tree again.
   *
   * @returns False if the disk does not have the state at `zxid`, or is damaged. Then this server needs a leader's snapshot.
   * @throws {RecoveryError | CorruptLogError | DiskError}
   */
  truncate(zxid: Zxid): boolean {
    const { config, disk, dirs, logger, trace } = this.#parts;
    this.#epochs.forgetTxnsAfter(zxid);
    this.#closeLog();
    const moved = this.#moveReplaced();
    try {
      const isCut = truncateLogs({
        disk,
        logDirectory: dirs.logs,
        snapshotDirectory: dirs.snapshots,
        afterZxid: zxid,
        logger,
        entryBytesMax: config.limits.fieldBytesMax,
        moved,
      });
      if (!isCut) return false;
      trace?.({ kind: "truncate", zxid });
      // Where logs overlap, as after a restored backup, others may have the same txns.
      for (let loaded = this.load(); loaded.lastZxid > zxid; loaded = this.load()) {
        this.#log.cut(zxid, { searchFrom: loaded.snapshotZxid ?? 0, moved });
      }
      return this.#doubt === null;
    } catch (error) {
      if (!(error instanceof CorruptLogError)) throw error;
      logger.error("The txn log cannot be truncated, as it is damaged", { error: error.message });
      return false;
    } finally {
      this.#log.reopen();
      this.#tellOfOldTxns(moved);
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
   * Replaces everything on disk by the tree, which came from a leader, durably. The old files are moved, not deleted: if the
   * ensemble has lost data, they may be the last copy. A crash leaves the new state or the old one, perhaps without txns that
   * the leader lacks. It leaves a {@link doubt} instead if the old state cannot be trusted, or if txns followed the leader's tree.
   *
   * @throws {DiskError}
   */
  replaceByTree(): void {
    const { disk, dirs, tree, logger, trace } = this.#parts;
    const { lastProcessedZxid: zxid } = tree;
    const received = this.#received;
    const txns = received?.txns ?? [];
    // If this fails, nothing has changed.
    received?.complete();
    this.#received = null;
    this.#epochs.forgetTxnsAfter(zxid);
    this.#closeLog();
    const moved = this.#moveReplaced();
    const writeSnapshot = () =>
      received === null ? this.snapshots.takeNow() : this.snapshots.publish(received);
    try {
      if (this.#doubt === null && txns.length === 0 && this.#cutForTree(moved)) {
        writeSnapshot();
        moveAllBut(zxid, disk, dirs, moved);
      } else {
        writeDoubt(
          disk,
          dirs,
          this.#doubt ?? { acknowledgedMax: this.#log.durableZxid, hasForgottenEpoch: false },
        );
        moveAllBut(null, disk, dirs, moved);
        writeSnapshot();
      }
    } finally {
      this.#log.reopen();
    }
    this.#user.onReplaced?.();
    const snapshotZxid = received?.zxid ?? zxid;
    this.committedLog.clear(snapshotZxid);
    this.#log.durableZxid = snapshotZxid;
    this.logNow(txns);
    for (const entry of txns) this.remember(entry);
    removeDoubt(disk, dirs);
    this.#doubt = null;
    trace?.({ kind: "durable", zxid });
    this.#log.durableZxid = zxid;
    logger.info("The leader's snapshot is on the disk", {
      zxid: `0x${zxidToHex(zxid)}`,
      oldFiles: moved.directories.join(" and ") || "none",
    });
  }

  #setDoubt(doubt: Doubt | null): void {
    this.#doubt = doubt;
    if (doubt === null) return;
    this.#parts.logger.error(
      "The data of this server cannot be trusted: it does not vote, and takes the data of a leader",
      { reason: withoutRemedy(doubt.reason) },
    );
  }

  /** Removes txns that the leader's tree lacks, as replay would apply them to it. @returns False if the log is damaged. */
  #cutForTree(moved: MovedFiles): boolean {
    try {
      this.#log.cut(this.#parts.tree.lastProcessedZxid, { moved });
      this.#tellOfOldTxns(moved);
      return true;
    } catch (error) {
      if (!isDamage(error)) throw error;
      return false;
    }
  }

  /** See {@link openHistory}. */
  openHistory(zxid: Zxid): HistoryReader | null {
    const { config: { storage }, disk, dirs, logger } = this.#parts;
    const { snapshotSizeFactor, logPreallocateBytes: preallocBytes } = storage;
    return openHistory({ disk, dirs, logger, snapshotSizeFactor, preallocBytes }, zxid);
  }

  /** Fsyncs what was appended, and closes the files. */
  close(): void {
    this.#stopSnapshots();
    this.#log.close();
    if (!this.#log.hasFailed) this.#noteEnd();
  }

  #noteEnd(): void {
    if (this.#doubt === null) this.#epochs.noteEnd(this.#fsyncedZxid, this.#parts.logger);
  }

  #moveReplaced(): MovedFiles {
    return new MovedFiles(this.#parts.disk, movedName("replaced", this.#parts.clock.wallMs()));
  }

  /** Usually these txns were never committed. But if the ensemble has lost data, this may be the last copy. */
  #tellOfOldTxns({ directories }: MovedFiles): void {
    if (directories.length === 0) return;
    this.#parts.logger.warn("The leader lacks txns that this server had. They are kept for a week", {
      oldFiles: directories.join(" and "),
    });
  }

  /** Before other code changes the files. */
  #closeLog(): void {
    assert(!this.#log.isBusy, "all txns are durable before the log is changed");
    this.#stopSnapshots();
    this.#log.close();
  }

  #stopSnapshots(): void {
    this.snapshots.stop();
    this.#received?.discard();
    this.#received = null;
  }
}
