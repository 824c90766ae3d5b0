/**
 * Keeps the two epoch files of a running server up to date (`epoch_files.ts` has their format).
 *
 * An epoch file is written only after all earlier txns are durable. Otherwise a power cut could leave a new
 * epoch without its txns, which the next start would take for damage. So each write goes into the txn log's
 * queue of disk work, behind those txns.
 *
 * While that write waits for the disk, the epoch is _planned_: the server already reports the new epoch, and
 * goes on synchronizing. That is safe, because no ack that counts towards a quorum is sent before the write
 * is durable. If the write fails, the server falls back to the epoch in the file.
 */
import { assert } from "../../base/assert.ts";
import type { DiskError } from "../../base/disk.ts";
import { epochOf, type Zxid } from "../../protocol/zxid.ts";
import { attempt, type DiskWork, fsyncDirectoryCall, runLater } from "../disk_work.ts";
import { joinPath, partialName } from "../file_names.ts";
import type { LogStep, ServerLogOptions } from "../log/server_log.ts";
import { createFile } from "../small_files.ts";
import { StagedFile } from "../staged_file.ts";
import {
  type EpochName,
  type Epochs,
  formatEpochFile,
  raiseEpochs,
  readEpochInSteps,
  writeEpoch,
} from "./epoch_files.ts";
import type { DataVerdict } from "./verdict.ts";

/** The state of the accepted epoch. Writing an epoch of at least `epoch` changes it to "saved". */
type Accepted =
  /** The file has the accepted epoch. */
  | { readonly name: "saved" }
  /** The file has an older epoch. The server may have accepted `epoch` before it lost its files. */
  | { readonly name: "recalled"; readonly epoch: number }
  /** The file is missing or damaged, so `epoch` is a guess. */
  | { readonly name: "lost"; readonly epoch: number };

/** Whether the server may record the log's last zxid in `currentEpoch` when it starts or stops. */
type LogEnd =
  | "known"
  /**
   * Set from a TRUNC or SNAP until `currentEpoch` is next written. The files may lack txns that the tree has.
   */
  | "moving";

export type EpochRecordOptions = Pick<ServerLogOptions, "disk" | "dirs" | "logger" | "trace">;

export class EpochRecord {
  readonly #options: EpochRecordOptions;
  readonly #files: Record<EpochName, StagedFile<string>>;
  /** The epochs, read from the epoch files or else taken from the verdict. `currentEpoch <= acceptedEpoch` */
  #epochs: Epochs = { currentEpoch: 0, acceptedEpoch: 0 };
  /** Writes that wait for the disk, oldest first. */
  readonly #plans: Partial<Epochs>[] = [];
  #accepted: Accepted = { name: "saved" };
  #logEnd: LogEnd = "known";
  #loggedZxid: Zxid = 0;

  constructor(options: EpochRecordOptions) {
    this.#options = options;
    const stage = (name: EpochName) =>
      new StagedFile<string>(options.disk, joinPath(options.dirs.snapshots, partialName(name)), createFile);
    this.#files = { acceptedEpoch: stage("acceptedEpoch"), currentEpoch: stage("currentEpoch") };
  }

  /** Initializes the record from the files. */
  open(verdict: Pick<DataVerdict, EpochName | "isAcceptedKnown">, loggedZxid: Zxid): void {
    const { currentEpoch, acceptedEpoch, isAcceptedKnown } = verdict;
    this.#setEpochs({ currentEpoch, acceptedEpoch });
    this.#accepted = isAcceptedKnown ? { name: "saved" } : { name: "lost", epoch: acceptedEpoch };
    this.#loggedZxid = loggedZxid;
  }

  /** The epochs that the files will hold once all writes queued by {@link planEpochWrite} have succeeded. */
  get planned(): Epochs {
    const { acceptedEpoch, currentEpoch }: Epochs = Object.assign({}, this.#epochs, ...this.#plans);
    return { acceptedEpoch: Math.max(acceptedEpoch, this.#unsavedEpoch), currentEpoch };
  }

  get #unsavedEpoch(): number {
    return this.#accepted.name === "saved" ? 0 : this.#accepted.epoch;
  }

  get hasPlans(): boolean {
    return this.#plans.length > 0;
  }

  get acceptedState(): Accepted["name"] {
    return this.#accepted.name;
  }

  /** The zxid recorded in the file `currentEpoch`. This server has logged all txns up to it. */
  get loggedZxid(): Zxid {
    return this.#loggedZxid;
  }

  #setEpochs(epochs: Epochs): void {
    assert(epochs.currentEpoch <= epochs.acceptedEpoch, "currentEpoch never exceeds acceptedEpoch");
    this.#epochs = epochs;
  }

  /** Records an epoch that a peer accepted. This server may have accepted it too, before it lost its file. */
  recordPeerAccepted(epoch: number): void {
    if (epoch <= Math.max(this.#epochs.acceptedEpoch, this.#unsavedEpoch)) return;
    this.#accepted = { name: this.#accepted.name === "lost" ? "lost" : "recalled", epoch };
  }

  /**
   * Prepares the files for an epoch that will probably begin soon. That halves the fsyncs that a change of
   * leader waits for.
   *
   * @param loggedZxid The newest txn that the log will have by then.
   */
  stage(epoch: number, loggedZxid: Zxid): void {
    if (epoch > this.planned.acceptedEpoch) this.#files.acceptedEpoch.stage(formatEpochFile(epoch, 0));
    this.#files.currentEpoch.stage(formatEpochFile(epoch, loggedZxid));
  }

  /** Waits until the writes of {@link stage} have succeeded or failed. */
  *awaitStaged(): DiskWork {
    for (const file of Object.values(this.#files)) yield* file.drainInSteps();
  }

  /** Writes `epoch` to the temporary `acceptedEpoch` file, unless it is already there. @throws {DiskError} */
  *stageAccepted(epoch: number): DiskWork {
    yield* this.#files.acceptedEpoch.stageAndWait(formatEpochFile(epoch, 0));
  }

  /** Removes the temporary files that {@link stage} created, unless a pending write needs them. */
  unstage(): void {
    if (this.hasPlans) return;
    for (const file of Object.values(this.#files)) file.stage(null);
  }

  /**
   * @param loggedZxid For the current epoch: this server has all txns up to this one, and they are durable; 0
   *   if that is not sure.
   * @returns A step for the log that writes an epoch, durably. After an error the epoch is unchanged.
   */
  planEpochWrite(name: EpochName, epoch: number, loggedZxid: () => Zxid, onEnd: LogStep["onEnd"]): LogStep {
    assertOrder(name, epoch, this.planned);
    const plan = { [name]: epoch };
    this.#plans.push(plan);
    let logged = 0;
    return {
      run: (done) => {
        assertOrder(name, epoch, this.#epochs);
        const work = this.#replaceFile(name, formatEpochFile(epoch, logged = loggedZxid()));
        runLater(this.#options.disk, work, (error) => done(error as DiskError | null));
      },
      onEnd: (error) => {
        assert(this.#plans.shift() === plan, "the log completes its steps in order");
        if (error === null) this.#onSaved(name, epoch, logged);
        onEnd(error);
      },
    };
  }

  *#replaceFile(name: EpochName, text: string): DiskWork {
    const directory = this.#options.dirs.snapshots;
    yield* this.#files[name].renameTo(joinPath(directory, name), text);
    yield fsyncDirectoryCall(directory);
  }

  #onSaved(name: EpochName, epoch: number, loggedZxid: Zxid): void {
    this.#setEpochs({ ...this.#epochs, [name]: epoch });
    if (name === "currentEpoch") {
      this.#loggedZxid = loggedZxid;
      this.#logEnd = "known";
    } else {
      // Another server may have reported a later accepted epoch while this write waited for the disk.
      const unsaved = this.#unsavedEpoch;
      this.#accepted = epoch >= unsaved ? { name: "saved" } : { name: "recalled", epoch: unsaved };
    }
    this.#options.trace?.({ kind: name, epoch });
  }

  /** Called when a TRUNC or SNAP begins. Call {@link forgetTxnsAfter} before removing any txn. */
  beginRemoval(): void {
    this.#logEnd = "moving";
  }

  /**
   * Makes `currentEpoch` name no txn after `zxid`.
   *
   * @param isOtherHistory The new data does not follow from the old, so the old epoch says nothing about it.
   * @throws {DiskError}
   */
  *forgetTxnsAfter(zxid: Zxid, isOtherHistory: boolean): DiskWork {
    assert(this.#logEnd === "moving", "the end of a log is not recorded while it is being truncated");
    const currentEpoch = Math.min(this.#epochs.currentEpoch, isOtherHistory ? epochOf(zxid) : Infinity);
    if (this.#loggedZxid <= zxid && currentEpoch === this.#epochs.currentEpoch) return;
    yield* writeEpoch(this.#options.dirs.snapshots, "currentEpoch", currentEpoch);
    this.#loggedZxid = 0;
    this.#setEpochs({ ...this.#epochs, currentEpoch });
  }

  /**
   * The server starts or stops, and has all txns up to `lastZxid`, durably. With that in its files the next
   * start notices if the end of the log is missing. A standalone server needs the epochs only if it joins an
   * ensemble later.
   */
  *recordLogEnd(lastZxid: Zxid): DiskWork {
    if (lastZxid <= this.#loggedZxid || this.#logEnd === "moving" || this.acceptedState === "lost") return;
    const error = yield* attempt(this.#writeLogEnd(lastZxid));
    if (error === null) return;
    this.#options.logger.warn("The end of the txn log could not be recorded", { error: error.message });
  }

  *#writeLogEnd(lastZxid: Zxid): DiskWork {
    const directory = this.#options.dirs.snapshots;
    const currentEpoch = Math.max(this.#epochs.currentEpoch, epochOf(lastZxid));
    const acceptedEpoch = Math.max(this.#epochs.acceptedEpoch, this.#unsavedEpoch, currentEpoch);
    yield* raiseEpochs(directory, { currentEpoch, acceptedEpoch });
    const { epoch } = yield* readEpochInSteps(directory, "currentEpoch");
    yield* writeEpoch(directory, "currentEpoch", epoch ?? currentEpoch, lastZxid);
    this.#loggedZxid = lastZxid;
  }

  /** Removes the staged files, and waits for the calls in flight. */
  *close(): DiskWork {
    for (const file of Object.values(this.#files)) yield* file.closeInSteps();
  }
}

function assertOrder(name: EpochName, epoch: number, { acceptedEpoch }: Epochs): void {
  assert(
    name === "currentEpoch" ? epoch <= acceptedEpoch : epoch >= acceptedEpoch,
    "the accepted epoch only grows, and is written before the current one",
  );
}
