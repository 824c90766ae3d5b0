import type { EpochName, Epochs } from "../storage/recovery/epoch_files.ts";
import { Database } from "../storage/database.ts";
import type { WorkDone } from "../storage/disk_work.ts";

/**
 * The state of a worker process, which keeps nothing on disk: after a restart it gets everything from the
 * main process. It never reads or writes the disk it is given.
 */
export class VolatileDatabase extends Database {
  /** The tree is empty or incomplete: a snapshot is needed. */
  needsTree = true;
  #epochs: Epochs = { acceptedEpoch: 0, currentEpoch: 0 };

  override get acceptedEpoch(): number {
    return this.#epochs.acceptedEpoch;
  }

  override get currentEpoch(): number {
    return this.#epochs.currentEpoch;
  }

  override saveEpochLater(name: EpochName, epoch: number): void {
    this.#epochs = { ...this.#epochs, [name]: epoch };
  }

  /** Requests a new snapshot: a worker has no files from which to reload its tree. */
  override reload(): void {
    this.needsTree = true;
  }

  override truncate(_zxid: unknown, _leader: unknown, done: WorkDone<boolean>): void {
    this.needsTree = true;
    done(null, false);
  }

  override beginReceiving(): void {
    this.needsTree = true;
  }

  override receiveTree(): null {
    return null;
  }

  override replaceWithLeaderTree(_leader: unknown, done: WorkDone): void {
    this.needsTree = false;
    done(null);
  }

  override openCatchUpLog(): null {
    return null;
  }
}
