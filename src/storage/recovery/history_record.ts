/**
 * Keeps a running server's history, and the newest txn that the server knows was committed (`history_file.ts`
 * has the format of the files).
 *
 * Both values change in memory first. The files are updated in the background, and no request waits for them.
 * So after a crash the files may name an older txn than the newest committed one. That is never wrong,
 * because the older txn was committed too. It only protects less: until this server has a leader again, only
 * ZAB's own rules protect the txns after the named one.
 *
 * The files must never be ahead of the log, or the next start would report missing txns. So before a TRUNC or
 * SNAP removes txns, the server rewrites the files without those txns, and waits until that is durable.
 */
import { assert } from "../../base/assert.ts";
import type { Timer } from "../../base/clock.ts";
import { DiskError } from "../../base/disk.ts";
import { cutHistoryAt, withEntries } from "../../consensus/history.ts";
import type { History } from "../../protocol/data_summary.ts";
import { counterOf, makeZxid, type Zxid } from "../../protocol/zxid.ts";
import { attempt, DiskQueue, type DiskWork } from "../disk_work.ts";
import type { ServerLogOptions } from "../log/server_log.ts";
import {
  noHistory,
  overwriteHistory,
  type StoredHistory,
  writeHistory,
  writeHistoryCopy,
} from "./history_file.ts";
import type { SmallFiles } from "./inspect.ts";
import { removeLeftovers } from "./prepare.ts";
import type { DataVerdict, HistoryVerdict } from "./verdict.ts";
import { readZxidSeen, removeZxidSeen, writeZxidSeen } from "./zxid_seen.ts";

/**
 * The history is written at most once in this time, ms. After `kill -9` the file lacks the commits of that
 * time.
 */
const writeEveryMs = 50;

/** The state of the two files. A background write begins only in "ready" and "failed". */
type Files =
  /** The files belong to data that an operator has removed. {@link HistoryRecord.repair} removes them. */
  | "left over"
  /** A file is missing, damaged or too old. {@link HistoryRecord.repair} writes both. */
  | "outdated"
  | "ready"
  /** The last background write failed. It is retried after the next txn, not by the timer. */
  | "failed"
  /** The files are being replaced or removed. */
  | "rewriting";

/** When the next background write may begin. */
type Pace =
  /** A write may begin at the next fsync of the log. */
  | { readonly name: "idle" }
  /** A write may begin at the next fsync or when the timer fires: the last txn may commit after its fsync. */
  | { readonly name: "watching"; readonly timer: Timer }
  /** A write may begin only when the timer fires. */
  | { readonly name: "paused"; readonly timer: Timer }
  /** No write may begin. */
  | { readonly name: "closed" };

export type HistoryRecordOptions = Pick<ServerLogOptions, "disk" | "dirs" | "logger" | "clock" | "config">;

/** What a {@link HistoryRecord} asks of its database. */
export interface HistorySource {
  /** @returns The zxid of a txn that is both committed and durable; 0 if there is none. */
  findCommittedZxid(): Zxid;
  /** @returns True while a write of an epoch file is pending. The history must not get ahead of that file. */
  isEpochPlanned(): boolean;
}

export class HistoryRecord {
  readonly #options: HistoryRecordOptions;
  readonly #source: HistorySource;
  /** Queue for writes of the history files and `.zoon.heard`. */
  readonly #queue: DiskQueue;
  #files: Files = "ready";
  #pace: Pace = { name: "idle" };
  #stored: StoredHistory = noHistory;
  /** The content of `.zoon.epochs`. `written.committed <= stored.committed`, except during a rewrite. */
  #written: StoredHistory = noHistory;
  /** The length of `.zoon.epochs`, if that is known. */
  #writtenBytes: number | undefined;
  /** The entries in the backup copy of `.zoon.epochs`; null if the copy has to be written. */
  #copied: History | null = noHistory.history;
  /** True if {@link #stored} has fingerprints that a replay has found, and the files may lack them. */
  #hasReplayed = false;
  #highestZxidSeen: Zxid = 0;

  constructor(options: HistoryRecordOptions, source: HistorySource) {
    this.#options = options;
    this.#source = source;
    this.#queue = new DiskQueue(options.disk);
  }

  /** The history that is in the files, or is about to be written. */
  get stored(): StoredHistory {
    return this.#stored;
  }

  /** For an empty server: the highest zxid seen from clients and members; 0 for none. */
  get highestZxidSeen(): Zxid {
    return this.#highestZxidSeen;
  }

  get state(): { readonly files: Files; readonly pace: Pace["name"] } {
    return { files: this.#files, pace: this.#pace.name };
  }

  /** Initializes the record from the files. {@link repair} must follow. */
  open(state: DataVerdict["state"], verdict: HistoryVerdict, small: SmallFiles): void {
    const { disk, dirs, logger } = this.#options;
    const { stored, problem, isLost, isCopied } = verdict;
    this.#stored = this.#written = stored;
    this.#copied = isCopied ? stored.history : null;
    if (!small.hasFiles) this.#files = "left over";
    else if (state === "empty") this.#highestZxidSeen = readZxidSeen(disk, dirs);
    if (isLost) {
      logger.warn(
        "This server has lost the history of its data, so servers in an earlier epoch will not accept that data",
        { reason: problem, next: "it will adopt the history of its next leader, or log why it cannot join" },
      );
    } else if (small.histories[1].content === "damaged") {
      // Warn only about the copy. `.zoon.epochs` is not fsynced, so a power cut may tear it.
      logger.warn("Rewriting a history file", { reason: problem });
    }
    // Make sure that the backup copy exists. Without it, the next start could not distinguish Apache's data
    // from data that has lost its history.
    if (state === "whole" && (!isCopied || problem !== null)) this.#files = "outdated";
  }

  /**
   * Rewrites or removes the files that {@link open} could not use, unless the data is damaged.
   * @throws {DiskError}
   */
  *repair(): DiskWork {
    if (this.#files === "left over") yield* this.#rewrite(removeLeftovers(this.#options.dirs));
    if (this.#files !== "outdated") return;
    const error = yield* attempt(this.#rewrite(this.#writeDurably(this.#written)));
    this.#warn(error, "The history of the data could not be written");
  }

  /** Records a zxid that a client or a member has reported to this empty server. */
  recordZxidSeen(zxid: Zxid): void {
    this.#highestZxidSeen = zxid;
    this.#queue.add(
      writeZxidSeen(this.#options.dirs, zxid),
      (error) => this.#warn(error, "Could not record that the ensemble has data"),
    );
  }

  /** Clears the highest zxid seen. Called once the server has a leader's data, and so is no longer empty. */
  forgetZxidSeen(): void {
    if (this.#highestZxidSeen === 0) return;
    this.#highestZxidSeen = 0;
    this.#queue.add(removeZxidSeen(this.#options.dirs));
  }

  #warn(error: Error | null, message: string): void {
    if (error !== null) this.#options.logger.warn(message, { error: error.message });
  }

  // Methods that change only the state in memory.

  /**
   * The data, which ends at `lastZxid`, goes on in a new epoch.
   *
   * @param fingerprint Of its first txn; null if there is none yet.
   */
  onEpoch(epoch: number, lastZxid: Zxid, fingerprint: number | null): void {
    this.#stored = { ...this.#stored, history: this.previewEpoch(epoch, lastZxid, fingerprint) };
  }

  /** Like {@link onEpoch}, for a txn that a replay has found in the log. */
  onReplayedEpoch(epoch: number, lastZxid: Zxid, fingerprint: number): void {
    const { history } = this.#stored;
    this.onEpoch(epoch, lastZxid, fingerprint);
    this.#hasReplayed ||= this.#stored.history !== history || this.#copied === null;
  }

  /** @returns The history that {@link onEpoch} would produce. */
  previewEpoch(epoch: number, lastZxid: Zxid, fingerprint: number | null): History {
    const known = this.#stored.history.find((entry) => entry.epoch === epoch);
    // Epoch 0 dates from before the server joined an ensemble.
    if (
      epoch === 0 || known?.decision || known?.isGap ||
      (known !== undefined && (fingerprint === null || fingerprint === known.fingerprint))
    ) {
      return this.#stored.history;
    }
    const { history, zxid } = cutHistoryAt(this.#stored.history, lastZxid);
    return withEntries(history, [{ epoch, fingerprint, follows: Math.min(zxid, makeZxid(epoch, 0)) }]);
  }

  /** Adopts a leader's history. The local data must be that leader's, and end at `lastZxid`. */
  adopt(history: History, lastZxid: Zxid): void {
    const own = cutHistoryAt(this.#stored.history, lastZxid).history.filter(({ isGap }) => !isGap);
    this.#stored = { ...this.#stored, history: withEntries(own, history) };
  }

  /** Updates the newest committed txn in memory. */
  updateCommittedZxid(): void {
    const committed = this.#source.findCommittedZxid();
    if (committed <= this.#stored.committed) return;
    const { history, zxid } = cutHistoryAt(this.#stored.history, committed);
    // The beginning of an epoch is not a txn, and other servers do not count it.
    if (counterOf(zxid) === 0 && history.at(-1)?.decision?.begins !== zxid) return;
    if (zxid > this.#stored.committed) this.#stored = { ...this.#stored, committed: zxid };
  }

  // Background writes.

  /** Called when serving begins. Delays the next write, so that the first client does not wait for it. */
  onServing(): void {
    this.#setPaceAndStartTimer("paused");
  }

  /** Records the newest committed txn, now or after a delay. Call it after each fsync of the log. */
  onProgress(): void {
    if (this.#pace.name === "paused" || this.#pace.name === "closed") return;
    this.updateCommittedZxid();
    const hasNews = this.#stored !== this.#written;
    if (hasNews && this.#mayWrite) this.#queue.add(this.#update());
    this.#setPaceAndStartTimer(hasNews ? "paused" : "watching");
  }

  get #mayWrite(): boolean {
    const isFree = this.#files === "ready" || this.#files === "failed";
    return isFree && !this.#queue.isBusy && !this.#source.isEpochPlanned();
  }

  /** Switches to the given pace, and starts the timer unless it is already running. */
  #setPaceAndStartTimer(name: "watching" | "paused"): void {
    const pace = this.#pace;
    if (pace.name === "closed" || pace.name === name) return;
    const timer = "timer" in pace
      ? pace.timer
      : this.#options.clock.setTimer(writeEveryMs, () => this.#onTimer());
    this.#pace = { name, timer };
  }

  #onTimer(): void {
    this.#pace = { name: "idle" };
    this.updateCommittedZxid();
    if (this.#stored !== this.#written && this.#files !== "failed") this.onProgress();
  }

  *#update(): DiskWork {
    yield* this.#overwrite(false);
    if (this.#copied !== this.#written.history) yield* this.#writeBackupCopy(this.#written);
  }

  *#overwrite(isStopped: boolean): DiskWork {
    assert(this.#written.committed <= this.#stored.committed, "only a rewrite lowers the committed zxid");
    const stored = this.#stored = { ...this.#stored, isStopped };
    const directory = this.#options.dirs.snapshots;
    try {
      this.#writtenBytes = yield* overwriteHistory(
        directory,
        this.#clearCommittedIfFsyncOff(stored),
        this.#writtenBytes,
      );
      this.#written = stored;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#writtenBytes = undefined;
    }
    // A rewrite may be waiting for this write.
    if (this.#files !== "rewriting") this.#files = this.#written === stored ? "ready" : "failed";
  }

  /** @throws {DiskError} */
  *#writeBackupCopy(stored = this.#stored): DiskWork {
    yield* writeHistoryCopy(this.#options.dirs.snapshots, this.#clearCommittedIfFsyncOff(stored));
    this.#copied = stored.history;
  }

  /**
   * With `forceSync=no`, stores no committed zxid: a power cut may lose committed txns, and that must not
   * count as damage.
   */
  #clearCommittedIfFsyncOff(stored: StoredHistory): StoredHistory {
    return this.#options.config.storage.forceSync ? stored : { ...stored, committed: 0 };
  }

  // Writes that the caller waits for.

  /**
   * Makes the fingerprints durable that only a replay has found. A snapshot hides their txns from each later
   * replay. Without them, this server could take another history for its own.
   *
   * @throws {DiskError}
   */
  *saveReplayedEpochs(): DiskWork {
    if (this.#hasReplayed) yield* this.#queue.addAndWait(this.#writeEntries());
  }

  *#writeEntries(): DiskWork {
    const { history } = this.#stored;
    yield* this.#writeDurably(this.#clearCommittedIfFsyncOff({ ...this.#written, history }));
    this.#hasReplayed = false;
  }

  /**
   * Makes the files name no txn after `zxid`.
   *
   * @param history That of the new data, if the old history does not lead to it.
   * @throws {DiskError}
   */
  *forgetTxnsAfter(zxid: Zxid, history?: History): DiskWork {
    yield* this.#rewrite(this.#lowerCommitted(zxid, history));
    assert(this.#stored.committed <= Math.max(0, zxid), "nothing is committed during a TRUNC or SNAP");
  }

  *#lowerCommitted(zxid: Zxid, history?: History): DiskWork {
    if (history !== undefined || this.#stored.committed > zxid) {
      yield* this.#writeDurably({ ...noHistory, history: history ?? this.#stored.history });
      this.#stored = this.#written;
    } else if (this.#copied === null) {
      // Write the copy now: after a crash, a leader's snapshot without it would look like a lost history.
      yield* this.#writeBackupCopy();
    }
  }

  /** Runs `work` with exclusive access to the history files. */
  *#rewrite(work: DiskWork): DiskWork {
    assert(this.#files !== "rewriting", "the history files must have only one writer at a time");
    this.#files = "rewriting";
    try {
      yield* this.#queue.drainInSteps();
      yield* work;
    } finally {
      this.#files = "ready";
    }
  }

  /** @throws {DiskError} */
  *#writeDurably(stored: StoredHistory): DiskWork {
    this.#copied = null;
    this.#writtenBytes = undefined;
    yield* writeHistory(this.#options.dirs.snapshots, stored);
    this.#written = stored;
    this.#copied = stored.history;
  }

  /** Prevents further background writes. */
  close(): void {
    if ("timer" in this.#pace) this.#pace.timer.cancel();
    this.#pace = { name: "closed" };
  }

  /** Waits for pending file calls to finish. */
  drain(): DiskWork {
    return this.#queue.drainInSteps();
  }

  /** Records that the server is stopping. @param loggedZxid The txn recorded in `currentEpoch`. */
  *recordShutdown(loggedZxid: Zxid): DiskWork {
    assert(this.#pace.name === "closed", "background writes must be stopped before the final history write");
    if (this.#stored.isStopped && this.#stored === this.#written) return;
    yield* this.#overwrite(this.#stored.committed <= loggedZxid);
    yield* attempt(this.#writeBackupCopy());
  }
}
