import { assert } from "../../base/assert.ts";
import type { Timer } from "../../base/clock.ts";
import { DiskError } from "../../base/disk.ts";
import { upTo, withEntries } from "../../consensus/history.ts";
import type { History } from "../../protocol/data_summary.ts";
import { counterOf, epochOf, makeZxid, type Zxid } from "../../protocol/zxid.ts";
import { DiskQueue, type DiskWork, namesIn, runLater, trying } from "../disk_work.ts";
import { joinPath, partialName } from "../file_names.ts";
import { creating } from "../small_files.ts";
import { StagedFile } from "../staged_file.ts";
import {
  type EpochName,
  type Epochs,
  epochText,
  raisingEpochs,
  readingEpoch,
  writingEpoch,
} from "./epoch_files.ts";
import {
  noHistory,
  overwritingHistory,
  type StoredHistory,
  writingHistory,
  writingHistoryCopy,
} from "./history_file.ts";
import { readZxidSeen, removingZxidSeen, writingZxidSeen } from "./zxid_seen.ts";
import type { SmallFiles } from "./inspect.ts";
import { removingLeftovers } from "./prepare.ts";
import type { LogStep, ServerLogParts } from "../log/server_log.ts";
import type { DataVerdict, HistoryVerdict } from "./verdict.ts";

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
  /** See {@link DataVerdict.isAcceptedKnown}. */
  isAcceptedKnown = true;
  /** False if the accepted epoch is a guess that its file does not have yet. */
  isAcceptedSaved = true;
  /** For an empty server: the highest zxid seen from clients and members; 0 for none. */
  highestZxidSeen: Zxid = 0;
  readonly #parts: ServerLogParts;
  readonly #committedZxid: () => Zxid;
  readonly #epochFiles: Record<EpochName, StagedFile<string>>;
  /** For the files of the history, and `.zoon.heard`. */
  readonly #queue: DiskQueue;
  /** What `.zoon.epochs` has. */
  #written: StoredHistory = noHistory;
  /** Its length, if that is known. */
  #writtenBytes: number | undefined;
  /** The entries that its copy has; null if it has to be written. */
  #copied: History | null = noHistory.history;
  /** What {@link repairing} has to do. */
  #repair: "nothing" | "leftovers" | "history" = "nothing";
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
    this.#queue = new DiskQueue(parts.disk);
    const fileOf = (name: EpochName) =>
      new StagedFile<string>(parts.disk, joinPath(parts.dirs.snapshots, partialName(name)), creating);
    this.#epochFiles = { acceptedEpoch: fileOf("acceptedEpoch"), currentEpoch: fileOf("currentEpoch") };
  }

  /** Begins with what the files have. {@link repairing} must follow. */
  open(verdict: DataVerdict, { stored, problem, isLost, isCopied }: HistoryVerdict, small: SmallFiles): void {
    const { disk, dirs, logger } = this.#parts;
    const { state, currentEpoch, acceptedEpoch, isAcceptedKnown } = verdict;
    this.epochs = { currentEpoch, acceptedEpoch };
    this.isAcceptedKnown = this.isAcceptedSaved = isAcceptedKnown;
    this.stored = this.#written = stored;
    this.#copied = isCopied ? stored.history : null;
    this.#loggedZxid = small.current.loggedZxid;
    if (!small.hasFiles) this.#repair = "leftovers";
    else if (state === "empty") this.highestZxidSeen = readZxidSeen(disk, dirs);
    if (isLost) {
      logger.warn(
        "This server has lost the history of its data, so servers in an earlier epoch will not take that data",
        { reason: problem, next: "it takes the history of its next leader, or says why it cannot join" },
      );
    } else if (small.histories[1].content === "damaged") {
      // Only the copy counts. `.zoon.epochs` has no fsync, so a power cut may tear it.
      logger.warn("A file of the history is written again", { reason: problem });
    }
    // Without a copy, the next start could not tell Apache's data from data that has lost its history.
    if (state === "whole" && (!isCopied || problem !== null)) this.#repair = "history";
  }

  /**
   * Rewrites or removes the files that {@link open} could not use, unless the data is damaged.
   * @throws {DiskError}
   */
  *repairing(): DiskWork {
    const repair = this.#repair;
    this.#repair = "nothing";
    if (repair === "leftovers") yield* removingLeftovers(this.#parts.dirs);
    if (repair !== "history") return;
    const error = yield* trying(this.#rewriting(this.#writingDurably(this.#written)));
    this.#warnOf(error, "The history of the data could not be written");
  }

  /** A client or a member has told this empty server of a txn. */
  noteZxidSeen(zxid: Zxid): void {
    this.highestZxidSeen = zxid;
    this.#queue.add(
      writingZxidSeen(this.#parts.dirs, zxid),
      (error) => this.#warnOf(error, "That the ensemble has data could not be noted"),
    );
  }

  /** The epochs as they are once all steps of {@link planEpoch} have succeeded. */
  get plannedEpochs(): Epochs {
    return Object.assign({}, this.epochs, ...this.#planned);
  }

  /**
   * Prepares the files for an epoch that will probably begin soon. That halves the fsyncs that a change of
   * leader waits for.
   *
   * @param loggedZxid The newest txn that the log will have by then.
   */
  expectEpoch(epoch: number, loggedZxid: Zxid): void {
    if (epoch > this.plannedEpochs.acceptedEpoch) this.#epochFiles.acceptedEpoch.stage(epochText(epoch, 0));
    this.#epochFiles.currentEpoch.stage(epochText(epoch, loggedZxid));
  }

  /** Waits for the files of {@link expectEpoch}. */
  *awaitingExpectedEpoch(): DiskWork {
    for (const file of Object.values(this.#epochFiles)) yield* file.draining();
  }

  /** Prepares the file for this accepted epoch, unless that is done. @throws {DiskError} */
  *stagingAcceptedEpoch(epoch: number): DiskWork {
    yield* this.#epochFiles.acceptedEpoch.staging(epochText(epoch, 0));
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
        const work = this.#replacingEpoch(name, epochText(epoch, logged = loggedZxid()));
        runLater(this.#parts.disk, work, (error) => done(error as DiskError | null));
      },
      onEnd: (error) => {
        this.#planned.shift();
        if (error === null) this.#onSaved(name, epoch, logged);
        onEnd(error);
      },
    };
  }

  *#replacingEpoch(name: EpochName, text: string): DiskWork {
    const directory = this.#parts.dirs.snapshots;
    yield* this.#epochFiles[name].renaming(joinPath(directory, name), text);
    yield namesIn(directory);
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
    if (isCurrent && this.highestZxidSeen > 0) this.#forgetZxidSeen();
    this.#parts.trace?.({ kind: name, epoch });
  }

  /**
   * Must be called before txns after `zxid` are removed: the files no longer say that they exist.
   *
   * @param history That of the new data, if the old history does not lead to it.
   * @throws {DiskError}
   */
  *forgettingTxnsAfter(zxid: Zxid, history?: History): DiskWork {
    this.#isTruncating = true;
    yield* this.#rewriting(this.#forgettingInHistory(zxid, history));
    // An epoch of another history says nothing about the new data.
    const currentEpoch = Math.min(this.epochs.currentEpoch, history?.length ? epochOf(zxid) : Infinity);
    if (this.#loggedZxid <= zxid && currentEpoch === this.epochs.currentEpoch) return;
    yield* writingEpoch(this.#parts.dirs.snapshots, "currentEpoch", currentEpoch);
    this.#loggedZxid = 0;
    this.epochs = { ...this.epochs, currentEpoch };
  }

  *#forgettingInHistory(zxid: Zxid, history?: History): DiskWork {
    if (history !== undefined || this.stored.committed > zxid) {
      yield* this.#writingDurably({ ...noHistory, history: history ?? this.stored.history });
      this.stored = this.#written;
    } else if (this.#copied === null) {
      // After a crash, a leader's snapshot without any file of the history would look like a lost history.
      yield* this.#copying();
    }
  }

  /** Does work on the files of the history, while nothing else writes them. */
  *#rewriting(work: DiskWork): DiskWork {
    this.#isRewriting = true;
    try {
      yield* this.#queue.draining();
      yield* work;
    } finally {
      this.#isRewriting = false;
    }
  }

  /**
   * The server starts or stops, and has all txns up to `lastZxid`, durably. With that in its files the next
   * start notices if the end of the log is missing. A standalone server needs the epochs only if it joins an
   * ensemble later.
   */
  *notingEnd(lastZxid: Zxid): DiskWork {
    if (lastZxid <= this.#loggedZxid || this.#isTruncating || !this.isAcceptedKnown) return;
    this.#warnOf(yield* trying(this.#writingEnd(lastZxid)), "The end of the txn log could not be noted");
  }

  *#writingEnd(lastZxid: Zxid): DiskWork {
    const directory = this.#parts.dirs.snapshots;
    const currentEpoch = Math.max(this.epochs.currentEpoch, epochOf(lastZxid));
    const acceptedEpoch = Math.max(this.epochs.acceptedEpoch, currentEpoch);
    yield* raisingEpochs(directory, { currentEpoch, acceptedEpoch });
    const { epoch } = yield* readingEpoch(directory, "currentEpoch");
    yield* writingEpoch(directory, "currentEpoch", epoch ?? currentEpoch, lastZxid);
    this.#loggedZxid = lastZxid;
  }

  #warnOf(error: Error | null, message: string): void {
    if (error !== null) this.#parts.logger.warn(message, { error: error.message });
  }

  #forgetZxidSeen(): void {
    this.highestZxidSeen = 0;
    this.#queue.add(removingZxidSeen(this.#parts.dirs));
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
    if (this.#planned.length === 0) {
      for (const file of Object.values(this.#epochFiles)) file.stage(null);
    }
    this.#isPaused = true;
    this.#writeLater();
  }

  /** Notes what is committed, now or soon, and without an fsync. Call it after each fsync of the log. */
  onProgress(): void {
    if (this.#isPaused) return;
    this.noteCommitted();
    this.#isPaused = this.stored !== this.#written;
    if (this.#isPaused && !this.#mustWait) this.#queue.add(this.#updating());
    // The commit of this txn may come later.
    this.#writeLater();
  }

  #writeLater(): void {
    this.#timer ??= this.#parts.clock.setTimer(writeEveryMs, () => {
      this.#timer = null;
      this.#isPaused = false;
      this.noteCommitted();
      if (this.stored !== this.#written && !this.#hasFailed) this.onProgress();
    });
  }

  /** Brings both files of the history up to date. If that fails, the next txn tries again. */
  *#updating(): DiskWork {
    yield* this.#overwriting(false);
    if (this.#copied !== this.#written.history) yield* this.#copying(this.#written);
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

  /** Writes nothing more, and waits for the calls in flight. */
  *abandoning(): DiskWork {
    this.#timer?.cancel();
    this.#timer = null;
    for (const file of Object.values(this.#epochFiles)) yield* file.closing();
    yield* this.#queue.draining();
  }

  /** The server stops. Call it after {@link abandoning}. */
  *notingStop(): DiskWork {
    const isAhead = this.#planned.splice(0).length > 0;
    if (isAhead || (this.stored.isStopped && this.stored === this.#written)) return;
    yield* this.#overwriting(this.stored.committed <= this.#loggedZxid);
    yield* trying(this.#copying());
  }

  /** @throws {DiskError} */
  *#writingDurably(stored: StoredHistory): DiskWork {
    this.#copied = null;
    this.#writtenBytes = undefined;
    yield* writingHistory(this.#parts.dirs.snapshots, stored);
    this.#written = stored;
    this.#copied = stored.history;
  }

  /** @throws {DiskError} */
  *#copying(stored = this.stored): DiskWork {
    yield* writingHistoryCopy(this.#parts.dirs.snapshots, this.#forDisk(stored));
    this.#copied = stored.history;
  }

  *#overwriting(isStopped: boolean): DiskWork {
    const stored = this.stored = { ...this.stored, isStopped };
    const directory = this.#parts.dirs.snapshots;
    try {
      this.#writtenBytes = yield* overwritingHistory(directory, this.#forDisk(stored), this.#writtenBytes);
      this.#written = stored;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#writtenBytes = undefined;
    }
    this.#hasFailed = this.#written !== stored;
  }

  /** True while no write of the history may begin. */
  get #mustWait(): boolean {
    return this.#planned.length > 0 || this.#isRewriting || this.#queue.isBusy;
  }

  /** Without fsyncs a power cut may take committed txns, and that is no damage. */
  #forDisk(stored: StoredHistory): StoredHistory {
    return this.#parts.config.storage.forceSync ? stored : { ...stored, committed: 0 };
  }
}
