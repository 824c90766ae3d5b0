import type { AsyncDisk, FileCall } from "../base/disk.ts";
import { hasFsync, pathOf, wrapDisk } from "../base/file_calls.ts";
import { timeouts } from "../base/timeouts.ts";
import { attempt, type DiskWork, runLater } from "./disk_work.ts";
import { joinPath, nameOf, nextLogName, parentOf, parseZxidFromName, partialName } from "./file_names.ts";
import { createFile, discardFile } from "./small_files.ts";

const probeName = partialName("probe");

/** A file call that is taking, or took, too long. */
export interface SlowCall {
  readonly directory: string;
  readonly ms: number;
  readonly hasEnded: boolean;
}

interface TimedCall {
  readonly call: FileCall;
  ms: number;
}

/**
 * Times fsyncs and all other calls that run on threads, while they last. A directory is slow from a call of
 * 1 s or more until the next fsync that is quicker.
 */
export class FsyncTimer {
  /** A wrapper around the given disk that times every call. */
  readonly disk: AsyncDisk;
  /** The calls in flight, oldest first. */
  readonly #inFlight: TimedCall[] = [];
  /** The most recent slow call in each directory that is currently slow. */
  readonly #slow = new Map<string, SlowCall>();
  #slowLog: SlowCall | undefined;

  constructor(disk: AsyncDisk) {
    this.disk = wrapDisk(disk, {
      start: (call, done) => {
        const timed = { call, ms: 0 };
        this.#inFlight.push(timed);
        disk.start(call, (error, result) => {
          this.#onEnd(timed);
          done(error, result);
        });
      },
    });
  }

  /** A pending or recent file call that shows that a disk is slow; undefined if there is none. */
  get slow(): SlowCall | undefined {
    return pickSlowerCall(this.#inFlight[0], this.#slow.values().next().value);
  }

  /** Like {@link slow}, for the txn log alone. */
  get slowLog(): SlowCall | undefined {
    return pickSlowerCall(this.#inFlight.find(({ call }) => isForLog(call)), this.#slowLog);
  }

  /** True if a file call has been pending for so long that a blocking read might hang, too. */
  get isStalled(): boolean {
    return this.#inFlight[0]?.ms >= timeouts.health.stalledDiskMs;
  }

  /** Adds `ms` to the age of the calls in flight. `ms` excludes pauses of the process. */
  addElapsedTime(ms: number): void {
    for (const timed of this.#inFlight) timed.ms += ms;
  }

  /**
   * Fsyncs a small file in each slow directory. Otherwise an idle server would not learn that its disk has
   * recovered.
   */
  probe(): void {
    for (const directory of this.#slow.keys()) {
      const isUsed = this.#inFlight.some(({ call }) => directoryOf(call) === directory);
      if (!isUsed) runLater(this.disk, this.#probeDirectory(directory), () => {});
    }
  }

  *#probeDirectory(directory: string): DiskWork {
    const path = joinPath(directory, probeName);
    // A failed write does not count as slow: the txn log reports a disk that refuses writes.
    if ((yield* attempt(createFile(path, new Uint8Array(1)))) !== null) this.#onRecovered(directory);
    yield* discardFile(path);
  }

  #onEnd(timed: TimedCall): void {
    const { call, ms } = timed;
    this.#inFlight.splice(this.#inFlight.indexOf(timed), 1);
    if (ms >= timeouts.health.slowDiskMs) {
      const slow = { directory: directoryOf(call), ms, hasEnded: true };
      this.#slow.set(slow.directory, slow);
      if (isForLog(call)) this.#slowLog = slow;
    } else if (this.#slow.size > 0 && hasFsync(call) && "file" in call) {
      // Only a file's fsync counts. Other calls, often even a directory's fsync, are quick on a slow disk.
      this.#onRecovered(directoryOf(call));
    }
  }

  #onRecovered(directory: string): void {
    this.#slow.delete(directory);
    if (this.#slowLog?.directory === directory) this.#slowLog = undefined;
  }
}

function pickSlowerCall(running: TimedCall | undefined, ended: SlowCall | undefined): SlowCall | undefined {
  if (running === undefined || running.ms < Math.max(timeouts.health.slowDiskMs, ended?.ms ?? 0)) {
    return ended;
  }
  return { directory: directoryOf(running.call), ms: running.ms, hasEnded: false };
}

function directoryOf(call: FileCall): string {
  const isForDirectory = call.op === "fsyncDirectory" || call.op === "list" || call.op === "volumeOf";
  return isForDirectory ? call.path : parentOf(pathOf(call));
}

/** Removals do not count: no write waits for the removal of an old log. */
function isForLog(call: FileCall): boolean {
  const name = nameOf(pathOf(call));
  return call.op !== "remove" && (name === nextLogName || parseZxidFromName(name, "log") !== null);
}
