import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { type DiskError, diskErrorOf } from "../../base/disk.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { Adler32 } from "../adler32.ts";
import type { DiskWork } from "../disk_work.ts";
import { partsAfterTree, type SnapshotSource, writeEnd } from "./snapshot_bytes.ts";
import { SnapshotFile, type SnapshotTarget } from "./snapshot_file.ts";
import { snapshotHeader } from "./snapshot_format.ts";

/** An fsync begins after this number of bytes, if none runs. So the last one is short. */
const fsyncEveryBytes = 16 * 1024 * 1024;

/**
 * Writes the tree of a leader to a snapshot file while it arrives. To write it afterwards would take 10 s for
 * 10^7 znodes, in which the server can do nothing else.
 *
 * The leader serves while it sends its tree, so the file may have parts of later txns, which the leader sends
 * next. They must be in the log before the file is used: see {@link txns}.
 */
export class ReceivedSnapshot {
  /** The file has all txns up to this one. */
  readonly zxid: Zxid;
  /** Committed txns after {@link zxid}. */
  readonly txns: LoggedEntry[] = [];
  readonly #source: SnapshotSource;
  readonly #file: SnapshotFile;
  readonly #sum = new Adler32();
  #unfsyncedBytes = 0;
  #isFsyncing = false;
  #error: DiskError | null = null;

  constructor(options: SnapshotSource & SnapshotTarget, zxid: Zxid) {
    this.zxid = zxid;
    this.#source = options;
    this.#file = new SnapshotFile(options, zxid);
    this.#attempt(() => this.#file.open());
    this.push(snapshotHeader as Uint8Array, 0, snapshotHeader.length);
  }

  /**
   * Writes the next bytes of the leader's tree, `bytes[start, end)`. {@link completing} throws the error.
   */
  push(bytes: Uint8Array, start: number, end: number): void {
    this.#sum.update(bytes, start, end);
    this.#attempt(() => this.#file.append(bytes.subarray(start, end)));
    this.#unfsyncedBytes += end - start;
    if (this.#unfsyncedBytes >= fsyncEveryBytes && !this.#isFsyncing) this.#fsync();
  }

  /**
   * The leader committed a txn, and the tree has it. Apache's leaders repeat txns that were in their tree
   * already.
   */
  addTxn(entry: LoggedEntry): void {
    if (entry.zxid > this.zxid) this.txns.push(entry);
  }

  /**
   * Writes the end of the file and makes all of it durable. The tree must have {@link txns}.
   * @throws {DiskError}
   */
  *completing(): DiskWork {
    const end = new JuteWriter();
    writeEnd(end, this.#sum, partsAfterTree(this.#source));
    this.#attempt(() => this.#file.append(end.view()));
    if (this.#error === null) yield this.#file;
    if (this.#error !== null) throw this.#error;
  }

  /** Gives the file its name, durably. @throws {DiskError} */
  publishing(): DiskWork {
    return this.#file.publishing();
  }

  /** Removes the unfinished file. */
  discard(): void {
    this.#file.discard();
  }

  #fsync(): void {
    this.#unfsyncedBytes = 0;
    this.#isFsyncing = true;
    this.#file.fsyncLater((error) => {
      this.#isFsyncing = false;
      this.#error ??= error;
    });
  }

  /** Does nothing after an error: the file is useless then. */
  #attempt(call: () => void): void {
    this.#error ??= diskErrorOf(call);
  }
}
