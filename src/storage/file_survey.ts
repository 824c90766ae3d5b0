import type { Zxid } from "../protocol/zxid.ts";
import type { DataDirs, DataFiles } from "./data_dirs.ts";
import { calling, DiskQueue, type ReadWork } from "./disk_work.ts";
import { joinPath, listingDated } from "./file_names.ts";
import { findingReplaced } from "./recovery/moved_files.ts";

/** Pause between two surveys, ms: at least this long, and longer for each file. */
const pauseMsMin = 1000;
const pauseMsPerFile = 20;

/**
 * What status commands tell of a server's files. Even a listing can block on a disk that hangs, and that is
 * when monitoring must answer. So the directories are read in the background, and the figures may be a second
 * old.
 */
export class FileSurvey {
  snapshotDirBytes = 0;
  logDirBytes = 0;
  /** The first txn of the oldest log; 0 if there is none. */
  firstLoggedZxid: Zxid = 0;
  /** Directories of old data that may be removed to make room, the newest first. */
  replacedDirectories: readonly string[] = [];
  readonly #dirs: DataDirs;
  readonly #queue: DiskQueue;
  #files = 0;
  #lastMs = -Infinity;

  constructor({ disk, dirs }: DataFiles) {
    this.#dirs = dirs;
    this.#queue = new DiskQueue(disk);
  }

  /** Begins a survey if one is due. If it fails, as when a file is purged meanwhile, the old figures stay. */
  refresh(nowMs: number): void {
    if (this.#queue.isBusy || nowMs < this.#lastMs + Math.max(pauseMsMin, this.#files * pauseMsPerFile)) {
      return;
    }
    this.#lastMs = nowMs;
    this.#queue.add(this.#surveying());
  }

  *#surveying(): ReadWork<void> {
    const { snapshots, logs } = this.#dirs;
    this.#files = 0;
    this.snapshotDirBytes = yield* this.#addingSizes(snapshots);
    this.logDirBytes = logs === snapshots ? this.snapshotDirBytes : yield* this.#addingSizes(logs);
    this.firstLoggedZxid = (yield* listingDated(logs, "log"))[0]?.zxid ?? 0;
    this.replacedDirectories = yield* findingReplaced(this.#dirs);
  }

  *#addingSizes(directory: string): ReadWork<number> {
    let bytes = 0;
    for (const name of yield* calling({ op: "list", path: directory })) {
      bytes += yield* calling({ op: "sizeOf", path: joinPath(directory, name) });
      this.#files++;
    }
    return bytes;
  }
}
