import { type Disk, type DiskError, diskErrorOf } from "../base/disk.ts";
import { joinPath, parentOf, partialName } from "./file_names.ts";
import { removeQuietly } from "./small_files.ts";

/** A disk is sick if an fsync takes this long, ms. */
const slowMs = 1000;

type Done = (error: DiskError | null) => void;

/** An fsync on a thread. */
export interface TimedFsync {
  readonly directory: string;
  ms: number;
}

/**
 * Times the fsyncs that run on threads, while they last. A directory is slow from an fsync of 1 s or more
 * until the next one that is quicker.
 */
export class FsyncTimer {
  /** The given disk, with its fsyncs timed. */
  readonly disk: Disk;
  /** Oldest first. */
  readonly #inFlight = new Set<TimedFsync>();
  /** The last fsync of each directory, if it was slow. */
  readonly #slow = new Map<string, TimedFsync>();

  constructor(disk: Disk) {
    this.disk = {
      list: (directory) => disk.list(directory),
      exists: (path) => disk.exists(path),
      makeDirectory: (path) => disk.makeDirectory(path),
      sizeOf: (path) => disk.sizeOf(path),
      rename: (from, to) => disk.rename(from, to),
      remove: (path) => disk.remove(path),
      removeDirectory: (path) => disk.removeDirectory(path),
      fsyncDirectory: (path) => disk.fsyncDirectory(path),
      // On many file systems that is quick although the disk is slow, so it proves no recovery.
      fsyncDirectoryLater: (path, done) => disk.fsyncDirectoryLater(path, this.#time(path, done, false)),
      open: (path, mode) => {
        const file = disk.open(path, mode);
        const [directory, fsyncLater] = [parentOf(path), file.fsyncLater.bind(file)];
        file.fsyncLater = (done) => fsyncLater(this.#time(directory, done, true));
        return file;
      },
    };
  }

  /** The fsync that shows that the disk is sick; undefined if there is none. */
  get slow(): (TimedFsync & { readonly hasEnded: boolean }) | undefined {
    const [[oldest], [last]] = [this.#inFlight, this.#slow.values()];
    if (oldest !== undefined && oldest.ms >= Math.max(slowMs, last?.ms ?? 0)) {
      return { ...oldest, hasEnded: false };
    }
    return last && { ...last, hasEnded: true };
  }

  /** The process has run for `ms`. The time in which it stood still is not the disk's. */
  onTime(ms: number): void {
    for (const fsync of this.#inFlight) fsync.ms += ms;
  }

  /**
   * Fsyncs a small file in each slow directory. Otherwise an idle server would not learn that its disk has
   * recovered.
   */
  probe(): void {
    if (this.#inFlight.size > 0) return;
    for (const directory of this.#slow.keys()) {
      const path = joinPath(directory, partialName("probe"));
      const error = diskErrorOf(() => {
        using file = this.disk.open(path, "create");
        file.writeAt(new Uint8Array(1), 0);
        file.fsyncLater(() => removeQuietly(this.disk, path));
      });
      if (error === null) continue;
      removeQuietly(this.disk, path);
      // The log reports a disk that refuses writes.
      this.#slow.delete(directory);
    }
  }

  #time(directory: string, done: Done, provesRecovery: boolean): Done {
    const fsync = { directory, ms: 0 };
    this.#inFlight.add(fsync);
    return (error) => {
      this.#inFlight.delete(fsync);
      if (fsync.ms >= slowMs) this.#slow.set(directory, fsync);
      else if (provesRecovery) this.#slow.delete(directory);
      done(error);
    };
  }
}
