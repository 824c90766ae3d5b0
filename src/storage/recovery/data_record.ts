import { assert } from "../../base/assert.ts";
import type { Timer } from "../../base/clock.ts";
import { type DiskError, diskErrorOf } from "../../base/disk.ts";
import { upTo, withEntries } from "../../consensus/history.ts";
import type { History } from "../../protocol/data_summary.ts";
import { counterOf, epochOf, makeZxid, type Zxid } from "../../protocol/zxid.ts";
import { type DiskQueue, type DiskWork, runNow } from "../disk_work.ts";
import { joinPath } from "../file_names.ts";
import { writingWhole } from "../small_files.ts";
import { StagedFile } from "../staged_file.ts";
import { type EpochName, type Epochs, epochText, raiseEpochs, readEpoch, writeEpoch } from "./epoch_files.ts";
import {
  noHistory,
  overwriteHistory,
  type StoredHistory,
  writeHistoryCopyLater,
  writingHistory,
  writingHistoryCopy,
} from "./history_file.ts";
import { readHeardOf, removeHeardOf, writingHeardOf } from "./heard_of.ts";
import type { SmallFiles } from "./inspect.ts";
import { removeLeftovers } from "./prepare.ts";
import type { LogStep, ServerLogParts } from "../log/server_log.ts";
import type { HistoryVerdict, Verdict } from "./verdict.ts";

/**
 * The history is written at most once in this time, ms. After `kill -9` the file lacks the commits of that
 * time.
 */
const writeEveryMs = 50;

/**
 * What a running server keeps on record about its data: its epochs, its history, and the newest txn that it
 * knows was committed.
 */
export class DataRecord {
  stored: StoredHistory = noHistory;
  /** What the epoch files have. */
  epochs: Epochs = { currentEpoch: 0, acceptedEpoch: 0 };
  /** Epochs that wait for their turn on the disk, oldest first. The history is not written before them. */
  readonly #planned: Partial<Epochs>[] = [];
  /** See {@link Verdict.isAcceptedKnown}. */
  isAcceptedKnown = true;
  /** False if the accepted epoch is a guess that its file does not have yet. */
  isAcceptedSaved = true;
  /** For an empty server: a txn that it has heard of; 0 for none. */
  heardOf: Zxid = 0;
  readonly #parts: ServerLogParts;
  readonly #committedZxid: () => Zxid;
  readonly #epochFiles: Record<EpochName, StagedFile>;
  /** What `.zoon.epochs` has. */
  #written: StoredHistory = noHistory;
  /** The entries that its copy has; null if it has to be written. */
  #copied: History | null = noHistory.history;
  /** What is being written to the copy in the background. */
  #copying: StoredHistory | null = null;
  /** `currentEpoch` says that this server has all txns up to this one. */
  #loggedZxid: Zxid = 0;
  /** Txns are being removed, as a leader lacks them. */
  #isTruncating = false;
  /** The files of the history are being replaced. Nothing else writes them meanwhile. */
  #isRewriting = false;
  #timer: Timer | null = null;
  /** The history was written a moment ago. */
  #isPaused = false;
  /** Its last write failed. The next txn tries again. */
  #hasFailed = false;

  /** @param committedZxid Tells a txn that is committed and durable now; 0 for none. */
  constructor(parts: ServerLogParts, committedZxid: () => Zxid) {
    this.#parts = parts;
    this.#committedZxid = committedZxid;
    const fileOf = (name: EpochName) => new StagedFile(parts.disk, parts.dirs.snapshots, name);
    this.#epochFiles = { acceptedEpoch: fileOf("acceptedEpoch"), currentEpoch: fileOf("currentEpoch") };
  }

  /**
   * Begins with what the files have. Unless the data is damaged, it mends those of the history.
   *
   * @throws {DiskError}
   */
  open(verdict: Verdict, { stored, problem, isLost, isCopied }: HistoryVerdict, small: SmallFiles): void {
    const { disk, dirs, logger } = this.#parts;
    const { state, currentEpoch, acceptedEpoch, isAcceptedKnown } = verdict;
    this.epochs = { currentEpoch, acceptedEpoch };
    this.isAcceptedKnown = this.isAcceptedSaved = isAcceptedKnown;
    this.stored = this.#written = stored;
    this.#copied = isCopied ? stored.history : null;
    this.#loggedZxid = small.current.loggedZxid;
    if (!small.hasFiles) removeLeftovers(disk, dirs);
    if (state === "empty") this.heardOf = readHeardOf(disk, dirs);
    if (isLost) {
      logger.warn(
        "This server has lost the history of its data, so servers in an earlier epoch will not take that data",
        { reason: problem, next: "it takes the history of its next leader, or says why it stays out" },
      );
    } else if (problem !== null) logger.warn("A file of the history is written anew", { reason: problem });
    // Without a copy, the next start could not tell Apache's data from data that has lost its history.
    if (state !== "whole" || (isCopied && problem === null)) return;
    this.#warnIfFails(
      "The history of the data could not be written",
      () => runNow(this.#writingDurably(stored)),
    );
  }

  /** A client or a member has told this empty server of a txn. */
  hearOf(zxid: Zxid, queue: DiskQueue): void {
    const { disk, dirs, logger } = this.#parts;
    this.heardOf = zxid;
    queue.add(writingHeardOf(disk, dirs, zxid), (error) => {
      if (error !== null) {
        logger.warn("That the ensemble has data could not be noted", { error: error.message });
      }
      // This server has got the data meanwhile.
      if (this.heardOf === 0) removeHeardOf(disk, dirs);
    });
  }

  /** The epochs as they are once all steps of {@link planEpoch} have succeeded. */
  get plannedEpochs(): Epochs {
    return Object.assign({}, this.epochs, ...this.#planned);
  }

  /**
   * Prepares the files for an epoch that will probably begin soon. A change of leader writes four epoch
   * files, one after the other, and this halves the fsyncs that it waits for.
   *
   * @param loggedZxid The newest txn that the log will have by then.
   */
  expectEpoch(epoch: number, loggedZxid: Zxid): void {
    if (epoch > this.epochs.acceptedEpoch) this.#epochFiles.acceptedEpoch.stage(epochText(epoch, 0));
    this.#epochFiles.currentEpoch.stage(epochText(epoch, loggedZxid));
  }

  /**
   * @param loggedZxid For the current epoch: this server has all txns up to this one, and they are durable; 0
   *   if that is not sure.
   * @returns A step for the log that writes an epoch, durably. After an error the epoch is unchanged.
   */
  planEpoch(name: EpochName, epoch: number, loggedZxid: () => Zxid, onEnd: LogStep["onEnd"]): LogStep {
    this.#planned.push({ [name]: epoch });
    let logged = 0;
    return {
      run: (done) => {
        this.#assertOrder(name, epoch);
        this.#epochFiles[name].replace(epochText(epoch, logged = loggedZxid()), done);
      },
      onEnd: (error) => {
        this.#planned.shift();
        if (error === null) this.#onSaved(name, epoch, logged);
        onEnd(error);
      },
    };
  }

  #dropStagedEpochs(): void {
    for (const file of Object.values(this.#epochFiles)) file.drop();
  }

  #assertOrder(name: EpochName, epoch: number): void {
    const { acceptedEpoch } = this.epochs;
    assert(
      name === "currentEpoch" ? epoch <= acceptedEpoch : epoch >= acceptedEpoch,
      "the accepted epoch only grows, and is written before the current one",
    );
  }

  #onSaved(name: EpochName, epoch: number, loggedZxid: Zxid): void {
    const isCurrent = name === "currentEpoch";
    this.epochs = { ...this.epochs, [name]: epoch };
    this.isAcceptedKnown = this.isAcceptedSaved = true;
    if (isCurrent) this.#loggedZxid = loggedZxid;
    if (isCurrent) this.#isTruncating = false;
    if (isCurrent && this.heardOf > 0) this.#forgetHeardOf();
    this.#parts.trace?.({ kind: name, epoch });
  }

  /**
   * Must be called before txns after `zxid` are removed: the files no longer say that they exist.
   *
   * @param history That of the new data, if the old history does not lead to it.
   * @throws {DiskError}
   */
  *forgettingTxnsAfter(zxid: Zxid, history?: History): DiskWork {
    const { disk, dirs } = this.#parts;
    this.#isTruncating = this.#isRewriting = true;
    try {
      if (history !== undefined || this.stored.committed > zxid) {
        yield* this.#writingDurably({ ...noHistory, history: history ?? this.stored.history });
      } else if (this.#copied === null) {
        // After a crash, a leader's snapshot without any file of the history would look like a lost history.
        this.#copying = null;
        yield* writingHistoryCopy(disk, dirs.snapshots, this.#forDisk);
        this.#copied = this.stored.history;
      }
    } finally {
      this.#isRewriting = false;
    }
    // An epoch of another history says nothing about the new data.
    const currentEpoch = Math.min(this.epochs.currentEpoch, history?.length ? epochOf(zxid) : Infinity);
    if (this.#loggedZxid <= zxid && currentEpoch === this.epochs.currentEpoch) return;
    yield* writingWhole(disk, joinPath(dirs.snapshots, "currentEpoch"), epochText(currentEpoch, 0));
    this.#loggedZxid = 0;
    this.epochs = { ...this.epochs, currentEpoch };
  }

  /**
   * The server starts or stops, and has all txns up to `lastZxid`, durably. With that in its files the next
   * start notices if the end of the log is missing. A standalone server needs the epochs only if it joins an
   * ensemble later.
   */
  noteEnd(lastZxid: Zxid): void {
    if (lastZxid <= this.#loggedZxid || this.#isTruncating || !this.isAcceptedKnown) return;
    const { disk, dirs } = this.#parts;
    this.#warnIfFails("The end of the txn log could not be noted", () => {
      const currentEpoch = Math.max(this.epochs.currentEpoch, epochOf(lastZxid));
      raiseEpochs(disk, dirs.snapshots, {
        currentEpoch,
        acceptedEpoch: Math.max(this.epochs.acceptedEpoch, currentEpoch),
      });
      const { epoch } = readEpoch(disk, dirs.snapshots, "currentEpoch");
      writeEpoch(disk, dirs.snapshots, "currentEpoch", epoch ?? currentEpoch, lastZxid);
      this.#loggedZxid = lastZxid;
    });
  }

  #warnIfFails(message: string, write: () => void): void {
    const error = diskErrorOf(write);
    if (error !== null) this.#parts.logger.warn(message, { error: error.message });
  }

  #forgetHeardOf(): void {
    this.heardOf = 0;
    removeHeardOf(this.#parts.disk, this.#parts.dirs);
  }

  /**
   * The data, which ends at `lastZxid`, goes on in a new epoch.
   *
   * @param fingerprint Of its first txn; null if there is none yet.
   */
  onEpoch(epoch: number, lastZxid: Zxid, fingerprint: number | null): void {
    this.stored = { ...this.stored, history: this.historyWith(epoch, lastZxid, fingerprint) };
  }

  /** @returns The history after {@link onEpoch}. */
  historyWith(epoch: number, lastZxid: Zxid, fingerprint: number | null): History {
    const known = this.stored.history.find((entry) => entry.epoch === epoch);
    // Epoch 0 is from before the server was in an ensemble.
    if (
      epoch === 0 || known?.decision || known?.isGap ||
      (known !== undefined && (fingerprint === null || fingerprint === known.fingerprint))
    ) {
      return this.stored.history;
    }
    const { history, zxid } = upTo(this.stored.history, lastZxid);
    return withEntries(history, [{ epoch, fingerprint, follows: Math.min(zxid, makeZxid(epoch, 0)) }]);
  }

  /** The data, which ends at `lastZxid`, is that of a leader with this history. */
  adopt(history: History, lastZxid: Zxid): void {
    const own = upTo(this.stored.history, lastZxid).history.filter(({ isGap }) => !isGap);
    this.stored = { ...this.stored, history: withEntries(own, history) };
  }

  /** Clients are served from now on. The first of them does not wait for the file. */
  onServing(): void {
    if (this.#planned.length === 0) this.#dropStagedEpochs();
    this.#isPaused = true;
    this.#writeLater();
  }

  /** Notes what is committed, now or soon, and without an fsync. Call it after each fsync of the log. */
  onProgress(): void {
    if (this.#isPaused) return;
    this.#isPaused = this.#write(false);
    // The commit of this txn may come later.
    this.#writeLater();
  }

  #writeLater(): void {
    this.#timer ??= this.#parts.clock.setTimer(writeEveryMs, () => {
      this.#timer = null;
      this.#isPaused = false;
      this.noteCommitted();
      if (this.stored !== this.#written && !this.#hasFailed) this.onProgress();
      this.#copyLater();
    });
  }

  /** Learns what is committed now. */
  noteCommitted(): void {
    const committed = this.#committedZxid();
    if (committed <= this.stored.committed) return;
    const { history, zxid } = upTo(this.stored.history, committed);
    // The beginning of an epoch is no txn, and other servers do not count it.
    if (counterOf(zxid) === 0 && history.at(-1)?.decision?.begins !== zxid) return;
    if (zxid > this.stored.committed) this.stored = { ...this.stored, committed: zxid };
  }

  /** Writes nothing more. */
  abandon(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#copying = null;
    this.#dropStagedEpochs();
  }

  /** The server stops. */
  close(): void {
    this.abandon();
    const isAhead = this.#planned.splice(0).length > 0;
    if (isAhead || (this.stored.isStopped && this.stored === this.#written)) return;
    this.#write(this.stored.committed <= this.#loggedZxid);
    diskErrorOf(() =>
      runNow(writingHistoryCopy(this.#parts.disk, this.#parts.dirs.snapshots, this.#forDisk))
    );
  }

  /** @throws {DiskError} */
  *#writingDurably(stored: StoredHistory): DiskWork {
    this.#copying = this.#copied = null;
    yield* writingHistory(this.#parts.disk, this.#parts.dirs.snapshots, stored);
    this.stored = this.#written = stored;
    this.#copied = stored.history;
  }

  /** Writes new entries to the copy. If that fails, the next txn tries again. */
  #copyLater(): void {
    if (this.#copying !== null || this.#copied === this.stored.history || this.#mustWait) return;
    const stored = this.#copying = this.#forDisk;
    const isWanted = () => this.#copying === stored;
    const done = (error: DiskError | null) => {
      if (!isWanted()) return;
      this.#copying = null;
      if (error !== null) return;
      this.#copied = stored.history;
    };
    const { disk, dirs } = this.#parts;
    const error = diskErrorOf(() => writeHistoryCopyLater(disk, dirs.snapshots, stored, isWanted, done));
    if (error !== null) done(error);
  }

  /** True while the history must not be written. */
  get #mustWait(): boolean {
    return this.#planned.length > 0 || this.#isRewriting;
  }

  /** Without fsyncs a power cut may take committed txns, and that is no damage. */
  get #forDisk(): StoredHistory {
    return { ...this.stored, committed: this.#parts.config.storage.forceSync ? this.stored.committed : 0 };
  }

  /** @returns False if there was nothing new. */
  #write(isStopped: boolean): boolean {
    const { disk, dirs } = this.#parts;
    if (this.#mustWait) return false;
    this.noteCommitted();
    if (this.stored === this.#written && (!isStopped || this.stored.isStopped)) return false;
    this.stored = { ...this.stored, isStopped };
    this.#hasFailed = diskErrorOf(() => overwriteHistory(disk, dirs.snapshots, this.#forDisk)) !== null;
    if (!this.#hasFailed) this.#written = this.stored;
    return true;
  }
}
