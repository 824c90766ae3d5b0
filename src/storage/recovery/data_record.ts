import { assert } from "../../base/assert.ts";
import type { Timer } from "../../base/clock.ts";
import { DiskError, diskErrorOf } from "../../base/disk.ts";
import { upTo, withEntries } from "../../consensus/history.ts";
import type { History } from "../../protocol/data_summary.ts";
import { counterOf, epochOf, makeZxid, type Zxid } from "../../protocol/zxid.ts";
import { type EpochName, type Epochs, raiseEpochs, readEpoch, writeEpoch } from "./epoch_files.ts";
import { noHistory, overwriteHistory, type StoredHistory, writeHistory } from "./history_file.ts";
import type { ServerLogParts } from "../log/server_log.ts";
import type { Verdict } from "./verdict.ts";

/** The history is written at most once in this time, ms. After `kill -9` the file lacks the commits of that time. */
const writeEveryMs = 50;

/** What a running server keeps on record about its data: its epochs, its history, and the newest txn that it knows was committed. */
export class DataRecord {
  stored: StoredHistory = noHistory;
  epochs: Epochs = { currentEpoch: 0, acceptedEpoch: 0 };
  /** See {@link Verdict.isPromiseKnown}. */
  isPromiseKnown = true;
  readonly #parts: ServerLogParts;
  readonly #committedZxid: () => Zxid;
  /** What the file of the history has. */
  #written: StoredHistory = noHistory;
  /** `currentEpoch` says that this server has all txns up to this one. */
  #loggedZxid: Zxid = 0;
  /** Txns are being removed, as a leader lacks them. */
  #isTruncating = false;
  #timer: Timer | null = null;
  /** The history was written a moment ago. */
  #isPaused = false;
  /** Its last write failed. The next txn tries again. */
  #hasFailed = false;

  /** @param committedZxid Tells a txn that is committed and durable now; 0 for none. */
  constructor(parts: ServerLogParts, committedZxid: () => Zxid) {
    this.#parts = parts;
    this.#committedZxid = committedZxid;
  }

  /** Begins with what the files have. */
  open(
    { currentEpoch, acceptedEpoch, isPromiseKnown }: Verdict,
    stored: StoredHistory,
    loggedZxid: Zxid,
  ): void {
    this.epochs = { currentEpoch, acceptedEpoch };
    this.isPromiseKnown = isPromiseKnown;
    this.stored = this.#written = stored;
    this.#loggedZxid = loggedZxid;
  }

  /**
   * Writes an epoch, durably.
   *
   * @param loggedZxid For the current epoch: this server has all txns up to this one, and they are durable; 0 if that is not sure.
   * @throws {DiskError} The epoch is unchanged then.
   */
  saveEpoch(name: EpochName, epoch: number, loggedZxid: Zxid): void {
    const isCurrent = name === "currentEpoch";
    if (isCurrent && !this.isPromiseKnown) this.saveEpoch("acceptedEpoch", this.epochs.acceptedEpoch, 0);
    const { acceptedEpoch } = this.epochs;
    assert(
      isCurrent ? epoch <= acceptedEpoch : epoch >= acceptedEpoch,
      "a promise only grows, and comes before its epoch",
    );
    writeEpoch(this.#parts.disk, this.#parts.dirs.snapshots, name, epoch, isCurrent ? loggedZxid : 0);
    this.epochs = { ...this.epochs, [name]: epoch };
    this.isPromiseKnown = true;
    if (isCurrent) this.#loggedZxid = loggedZxid;
    if (isCurrent) this.#isTruncating = false;
    this.#parts.trace?.({ kind: name, epoch });
  }

  /**
   * Must be called before txns after `zxid` are removed: the files no longer say that they exist.
   *
   * @param history That of the new data, if the old history does not lead to it.
   * @throws {DiskError}
   */
  forgetTxnsAfter(zxid: Zxid, history?: History): void {
    const { disk, dirs } = this.#parts;
    this.#isTruncating = true;
    if (history !== undefined || this.stored.committed > zxid) {
      const stored = { ...noHistory, history: history ?? this.stored.history };
      writeHistory(disk, dirs.snapshots, stored);
      this.stored = this.#written = stored;
    }
    // An epoch of another history says nothing about the new data.
    const currentEpoch = Math.min(this.epochs.currentEpoch, history?.length ? epochOf(zxid) : Infinity);
    if (this.#loggedZxid <= zxid && currentEpoch === this.epochs.currentEpoch) return;
    writeEpoch(disk, dirs.snapshots, "currentEpoch", currentEpoch);
    this.#loggedZxid = 0;
    this.epochs = { ...this.epochs, currentEpoch };
  }

  /**
   * The server starts or stops, and has all txns up to `lastZxid`, durably. With that in its files the next start notices if the end of
   * the log is missing. A standalone server needs the epochs only if it joins an ensemble later.
   */
  noteEnd(lastZxid: Zxid): void {
    if (lastZxid <= this.#loggedZxid || this.#isTruncating || !this.isPromiseKnown) return;
    const { disk, dirs, logger } = this.#parts;
    try {
      const currentEpoch = Math.max(this.epochs.currentEpoch, epochOf(lastZxid));
      raiseEpochs(disk, dirs.snapshots, {
        currentEpoch,
        acceptedEpoch: Math.max(this.epochs.acceptedEpoch, currentEpoch),
      });
      const { epoch } = readEpoch(disk, dirs.snapshots, "currentEpoch");
      writeEpoch(disk, dirs.snapshots, "currentEpoch", epoch ?? currentEpoch, lastZxid);
      this.#loggedZxid = lastZxid;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn("The end of the txn log could not be noted", { error: error.message });
    }
  }

  /** The data, which ends at `lastZxid`, goes on in a new epoch. @param mark Of its first txn; null if there is none yet. */
  onEpoch(epoch: number, lastZxid: Zxid, mark: number | null): void {
    this.stored = { ...this.stored, history: this.historyWith(epoch, lastZxid, mark) };
  }

  /** @returns The history after {@link onEpoch}. */
  historyWith(epoch: number, lastZxid: Zxid, mark: number | null): History {
    const known = this.stored.history.find((entry) => entry.epoch === epoch);
    // Epoch 0 is from before the server was in an ensemble.
    if (epoch === 0 || known?.decision || (known !== undefined && (mark === null || mark === known.mark))) {
      return this.stored.history;
    }
    const { history, zxid } = upTo(this.stored.history, lastZxid);
    return withEntries(history, [{ epoch, mark, follows: Math.min(zxid, makeZxid(epoch, 0)) }]);
  }

  /** The data, which ends at `lastZxid`, is that of a leader with this history. */
  adopt(history: History, lastZxid: Zxid): void {
    this.stored = {
      ...this.stored,
      history: withEntries(upTo(this.stored.history, lastZxid).history, history),
    };
  }

  /** Clients are served from now on. The first of them does not wait for the file. */
  onServing(): void {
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

  /** The server stops. */
  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (!this.stored.isStopped || this.stored !== this.#written) {
      this.#write(this.stored.committed <= this.#loggedZxid);
    }
  }

  /** @returns False if there was nothing new. */
  #write(isStopped: boolean): boolean {
    const { config, disk, dirs } = this.#parts;
    this.noteCommitted();
    if (this.stored === this.#written && (!isStopped || this.stored.isStopped)) return false;
    this.stored = { ...this.stored, isStopped };
    // Without fsyncs a power cut may take committed txns, and that is no damage.
    const stored = config.storage.forceSync ? this.stored : { ...this.stored, committed: 0 };
    this.#hasFailed = diskErrorOf(() => overwriteHistory(disk, dirs.snapshots, stored)) !== null;
    if (!this.#hasFailed) this.#written = this.stored;
    return true;
  }
}
