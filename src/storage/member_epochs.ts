import { type Disk, DiskError } from "../base/disk.ts";
import type { Logger } from "../base/log.ts";
import type { Trace } from "../base/trace.ts";
import type { Zxid } from "../protocol/zxid.ts";
import {
  type EpochName,
  type Epochs,
  findEpochs,
  type FoundEpochs,
  raiseEpochs,
  writeCurrentEpoch,
  writeEpoch,
  writeEpochs,
} from "./epoch_files.ts";
import { RecoveryError } from "./errors.ts";

/** The epochs of a running server, in memory and in its files. */
export class MemberEpochs {
  readonly #disk: Disk;
  /** The version-2 directory of the snapshots. */
  readonly #directory: string;
  readonly #trace: Trace | undefined;
  #epochs: Epochs = { currentEpoch: 0, acceptedEpoch: 0 };
  /** The files say that this server has all txns up to this one. */
  #loggedZxid: Zxid = -1;
  /** Txns are being removed, as a leader lacks them. */
  #isTruncating = false;

  constructor(disk: Disk, directory: string, trace: Trace | undefined) {
    this.#disk = disk;
    this.#directory = directory;
    this.#trace = trace;
  }

  get current(): number {
    return this.#epochs.currentEpoch;
  }

  get accepted(): number {
    return this.#epochs.acceptedEpoch;
  }

  /** See {@link findEpochs}. {@link take} must follow. */
  find(lastZxid: Zxid): FoundEpochs {
    const found = findEpochs(this.#disk, this.#directory, lastZxid);
    this.#loggedZxid = found.loggedZxid;
    return found;
  }

  /** Begins with these epochs, and writes those that the files lack. @throws {DiskError} */
  take(epochs: Epochs): void {
    writeEpochs(this.#disk, this.#directory, epochs);
    this.#epochs = epochs;
    this.#trace?.({ kind: "acceptedEpoch", epoch: this.accepted });
    this.#trace?.({ kind: "currentEpoch", epoch: this.current });
  }

  /**
   * Writes an epoch, durably.
   *
   * @param loggedZxid For the current epoch: this server has all txns up to this one, and they are durable; -1 if that is not sure.
   * @throws {DiskError} The epoch is unchanged then.
   */
  save(name: EpochName, epoch: number, loggedZxid: Zxid): void {
    if (name === "currentEpoch") {
      writeCurrentEpoch(this.#disk, this.#directory, epoch, loggedZxid);
      this.#loggedZxid = loggedZxid;
      this.#isTruncating = false;
    } else {
      writeEpoch(this.#disk, this.#directory, name, epoch);
    }
    this.#epochs = { ...this.#epochs, [name]: epoch };
    this.#trace?.({ kind: name, epoch });
  }

  /** Must be called before txns after `zxid` are removed: the files no longer say that they exist. @throws {DiskError} */
  forgetTxnsAfter(zxid: Zxid): void {
    this.#isTruncating = true;
    if (this.#loggedZxid <= zxid) return;
    writeCurrentEpoch(this.#disk, this.#directory, this.current, zxid);
    this.#loggedZxid = zxid;
  }

  /**
   * The server starts or stops, and has all txns up to `lastZxid`, durably. With that in its files the next start notices if the end of
   * the log is missing.
   */
  noteEnd(lastZxid: Zxid, logger: Logger): void {
    if (lastZxid <= Math.max(0, this.#loggedZxid) || this.#isTruncating) return;
    try {
      // A standalone server may have no such files yet.
      const found = findEpochs(this.#disk, this.#directory, lastZxid);
      if (found.problem !== null) return;
      writeEpochs(this.#disk, this.#directory, found);
      writeCurrentEpoch(this.#disk, this.#directory, found.currentEpoch, lastZxid);
      this.#loggedZxid = lastZxid;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn("The end of the txn log could not be noted", { error: error.message });
    }
  }

  /** For a standalone server: keeps the files usable in case it joins an ensemble later. */
  raise(lastZxid: Zxid, logger: Logger): void {
    try {
      raiseEpochs(this.#disk, this.#directory, lastZxid);
    } catch (error) {
      if (!(error instanceof DiskError) && !(error instanceof RecoveryError)) throw error;
      logger.warn("The epoch files cannot be updated; only a server that joins an ensemble needs them", {
        error: error.message,
      });
    }
  }
}
