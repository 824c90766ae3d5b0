import type { Zxid } from "../protocol/zxid.ts";
import type { DataDirs, DataFiles } from "./data_dirs.ts";
import { DiskQueue, type DiskWork, type ReadWork } from "./disk_work.ts";
import { listByZxidInSteps } from "./file_names.ts";
import { addFileSizes, listPaths } from "./file_sizes.ts";
import { findReplacedDirectories } from "./recovery/moved_files.ts";
import type { PurgeConfig } from "../config/server_config.ts";
import { areOldFilesKept } from "./snapshots/keep_old_files.ts";
import { findLogBytesMax, mayPurgeEarly } from "./snapshots/volume_space.ts";
import type { NeededFiles } from "./needed_files.ts";

/** Pause between two scans of the data directories, in ms: a minimum, plus some time for each file. */
const pauseMsMin = 1000;
const pauseMsPerFile = 20;
/** Factor by which the pause between scans grows if no txn was logged since the last scan. */
const idleFactor = 10;

/**
 * What status commands tell of a server's files. Even a listing can block on a disk that hangs, and that is
 * when monitoring must answer. So the directories are read in the background, and the figures may be some
 * seconds old. Each scan begins with a look for the files that the next start needs.
 */
export class FileSurvey {
  snapshotDirBytes = 0;
  logDirBytes = 0;
  /** The first txn of the oldest log; 0 if there is none. */
  firstLoggedZxid: Zxid = 0;
  /** Directories of old data that may be removed to make room, the newest first. */
  replacedDirectories: readonly string[] = [];
  /** The limit for a log by `volume_space.ts`; Infinity until it is read, or if that rule does not apply. */
  logBytesMax = Infinity;
  readonly #dirs: DataDirs;
  readonly #purge: PurgeConfig | undefined;
  readonly #queue: DiskQueue;
  #files = 0;
  #lastMs = -Infinity;
  readonly #loggedZxid: () => Zxid;
  #lastZxid: Zxid = -1;
  readonly #needed: Pick<NeededFiles, "look" | "hasWork">;

  constructor(
    { disk, dirs }: DataFiles,
    loggedZxid: () => Zxid,
    needed: Pick<NeededFiles, "look" | "hasWork">,
    purge?: PurgeConfig,
  ) {
    this.#purge = purge;
    this.#needed = needed;
    this.#loggedZxid = loggedZxid;
    this.#dirs = dirs;
    this.#queue = new DiskQueue(disk);
  }

  /** Starts a scan of the data directories if one is due. If the scan fails, the old figures stay. */
  refresh(nowMs: number): void {
    const zxid = this.#loggedZxid();
    const pauseMs = Math.max(pauseMsMin, this.#files * pauseMsPerFile);
    const isIdle = zxid === this.#lastZxid && !this.#needed.hasWork;
    const dueMs = this.#lastMs + (isIdle ? idleFactor * pauseMs : pauseMs);
    if (this.#queue.isBusy || nowMs < dueMs) return;
    this.#lastZxid = zxid;
    this.#lastMs = nowMs;
    this.#queue.add(this.#needed.look());
    this.#queue.add(this.#readVolume());
    this.#queue.add(this.#scanDirectories());
  }

  *#readVolume(): DiskWork {
    const [dirs, purge] = [this.#dirs, this.#purge];
    if (!mayPurgeEarly(purge)) return;
    this.logBytesMax = (yield* areOldFilesKept(dirs, purge)) ? Infinity : yield* findLogBytesMax(dirs);
  }

  *#scanDirectories(): DiskWork {
    const { snapshots, logs } = this.#dirs;
    this.#files = 0;
    this.snapshotDirBytes = yield* this.#addSizes(snapshots);
    this.logDirBytes = logs === snapshots ? this.snapshotDirBytes : yield* this.#addSizes(logs);
    this.firstLoggedZxid = (yield* listByZxidInSteps(logs, "log"))[0]?.zxid ?? 0;
    this.replacedDirectories = yield* findReplacedDirectories(this.#dirs);
  }

  *#addSizes(directory: string): ReadWork<number> {
    const paths = yield* listPaths(directory);
    this.#files += paths.length;
    return yield* addFileSizes(paths, "sizeOf");
  }
}
