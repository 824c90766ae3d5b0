/**
 * Notices that another program has deleted files that the next start needs, and makes them unnecessary.
 *
 * A start needs the newest snapshot and each log since. A running server reads none of them, and can even
 * append to a deleted log. But its memory has all the data, so a new snapshot repairs the loss:
 *
 * 1. Each listing of the `FileSurvey` is compared with the files that this server has loaded or written. A
 *    missing file is logged as an error.
 * 2. If the open log is missing, it is closed. That frees its space, and the next txn begins a new log.
 * 3. A snapshot begins once the server serves, and has applied all txns of the missing logs. Those txns may
 *    be acknowledged and not committed yet. With an earlier snapshot, a start would find whole data that
 *    lacks them.
 *
 * Steps 2 and 3 are left out while somebody seems to wipe or replace the data. Any other snapshot that has
 * failed must wait then too, so its retry also begins here. Nothing here is a step of the log, so neither an
 * election nor a stop waits for it.
 */
import { DiskError } from "../base/disk.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { DiskWork, ReadWork } from "./disk_work.ts";
import { type DatedFile, joinPath, listByZxidInSteps, logName } from "./file_names.ts";
import { readTxnTimes } from "./log/log_times.ts";
import type { ServerLog, ServerLogOptions } from "./log/server_log.ts";
import type { Snapshotter } from "./snapshots/snapshotter.ts";

/** How long a repair waits after the last snapshot has vanished, and after its own has failed, in ms. */
const waitMs = 60_000;

export const missingFileText =
  "A file that the next start needs is missing. Do not stop this server until it has written a snapshot, and let no other program delete its files";
export const missingDirectoryText =
  "A data directory is missing, so the next start will lack data. Put it back, or export the data before you stop this server";
export const foreignFileText =
  "The data directory has txns that this server did not write, so it does not replace the missing files. Stop the server to use the new files, or move them elsewhere to keep its data";
export const repairedText = "The next start no longer needs the missing files";

/** What {@link NeededFiles} needs. */
export interface NeededFilesOptions extends Pick<ServerLogOptions, "dirs" | "logger" | "clock"> {
  readonly log: ServerLog;
  readonly snapshots: Snapshotter;
  /** @returns The newest txn in the tree, if the server serves; else -1. */
  findServedZxid(): Zxid;
  /** @returns A zxid that no snapshot of this server exceeds. */
  findSnapshotZxidMax(): Zxid;
}

interface NeededFile {
  /** The zxid in its name. */
  readonly zxid: Zxid;
  readonly path: string;
  /** Stays set if the file returns: a copy of the open log lacks the later txns. */
  isMissing?: true;
}

interface NeededLog extends NeededFile {
  lastZxid: Zxid;
}

export class NeededFiles {
  readonly #options: NeededFilesOptions;
  /** Null while the server itself changes the files, does not trust them, or stops. */
  #snapshot: NeededFile | null = null;
  /** The logs with txns after {@link #snapshot}, and the open log; the oldest first. */
  #logs: NeededLog[] = [];
  #hasMissing = false;
  #isDirectoryMissing = false;
  /** Since when no snapshot is left, in monotonic ms; null if there is one. */
  #wipedMs: number | null = null;
  /** When the last repair failed, in monotonic ms. */
  #failedMs = -Infinity;
  /** A file with txns that this server did not write. */
  #foreignPath: string | undefined;

  constructor(options: NeededFilesOptions) {
    this.#options = options;
  }

  /** True while the next start needs a missing file, or a snapshot is due. */
  get hasWork(): boolean {
    return this.#hasMissing || this.#options.snapshots.isDue;
  }

  /** Forgets all files. Nothing is looked for until {@link watch}. */
  forget(): void {
    this.#snapshot = null;
    this.#logs = [];
    this.#hasMissing = false;
  }

  /** Begins to look for this snapshot, and for the logs that {@link onLogged} names. */
  watch({ zxid, path }: NeededFile): void {
    this.#snapshot = { zxid, path };
    this.#wipedMs = null;
  }

  /** The log that has `logZxid` in its name has all txns up to `lastZxid`. */
  onLogged(logZxid: Zxid, lastZxid: Zxid): void {
    const newest = this.#logs.at(-1);
    if (newest?.zxid === logZxid) newest.lastZxid = lastZxid;
    else {
      const path = joinPath(this.#options.dirs.logs, logName(logZxid));
      this.#logs.push({ zxid: logZxid, path, lastZxid });
    }
  }

  /** This server has written a snapshot. */
  onSnapshot(snapshot: NeededFile): void {
    if (this.#snapshot === null || snapshot.zxid < this.#snapshot.zxid) return;
    this.watch(snapshot);
    this.#dropUnneeded();
  }

  /** Looks for the files, and takes the next step of a repair. @throws {DiskError} */
  *look(): DiskWork {
    const snapshot = this.#snapshot;
    if (snapshot === null) return;
    // A listing may lack a file that was created meanwhile, or that a purge was free to remove meanwhile.
    const logsBefore = new Set(this.#logs);
    const isOutdated = () => snapshot !== this.#snapshot || this.#options.log.hasFailed;
    const found = yield* this.#list();
    if (found === null || isOutdated()) return;
    this.#dropUnneeded();
    this.#reportIfMissing(snapshot, found.snapshots);
    for (const log of this.#logs) if (logsBefore.has(log)) this.#reportIfMissing(log, found.logs);
    if (this.#mayBeWiped(found.snapshots) || !(this.#mustCloseLog || this.#mayTakeSnapshot)) return;
    if ([...found.snapshots, ...found.logs].some(({ path }) => path === this.#foreignPath)) return;
    const foreignPath = yield* this.#findForeignFile(found.snapshots.at(-1), found.logs.at(-1));
    if (isOutdated()) return;
    this.#foreignPath = foreignPath;
    if (foreignPath === undefined) return this.#repair();
    this.#options.logger.error(foreignFileText, { file: foreignPath });
  }

  /** @returns Null if a directory is missing. @throws {DiskError} */
  *#list(): ReadWork<Record<"snapshots" | "logs", DatedFile[]> | null> {
    const { dirs, logger } = this.#options;
    try {
      // A wipe between the two listings must show in that of the snapshots.
      const logs = yield* listByZxidInSteps(dirs.logs, "log");
      const snapshots = yield* listByZxidInSteps(dirs.snapshots, "snapshot");
      this.#isDirectoryMissing = false;
      return { snapshots, logs };
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== "ENOENT") throw error;
      if (!this.#isDirectoryMissing) logger.error(missingDirectoryText, { directory: error.path });
      this.#isDirectoryMissing = true;
      return null;
    }
  }

  /** Compares zxids, not names: a start also loads a snapshot that somebody has compressed with gzip. */
  #reportIfMissing(file: NeededFile, found: readonly DatedFile[]): void {
    if (file.isMissing || found.some(({ zxid }) => zxid === file.zxid)) return;
    file.isMissing = this.#hasMissing = true;
    this.#options.logger.error(missingFileText, { file: file.path });
  }

  #dropUnneeded(): void {
    const { log: { openZxid }, logger } = this.#options;
    const snapshot = this.#snapshot!;
    this.#logs = this.#logs.filter(({ zxid, lastZxid }) => lastZxid > snapshot.zxid || zxid === openZxid);
    if (!this.#hasMissing || [snapshot, ...this.#logs].some(({ isMissing }) => isMissing)) return;
    this.#hasMissing = false;
    logger.info(repairedText);
  }

  /** True for a minute after the last snapshot has vanished. A restart with no data may follow. */
  #mayBeWiped(snapshots: readonly DatedFile[]): boolean {
    const { clock, logger, dirs } = this.#options;
    if (snapshots.length === 0 && this.#wipedMs === null) {
      this.#wipedMs = clock.monotonicMs();
      logger.warn(
        "No snapshot is left. In a minute this server writes its data back; if you meant to wipe it, stop it now",
        { directory: dirs.snapshots },
      );
    }
    if (this.#wipedMs !== null && clock.monotonicMs() < this.#wipedMs + waitMs) return true;
    if (snapshots.length > 0) this.#wipedMs = null;
    return false;
  }

  get #mustCloseLog(): boolean {
    return this.#logs.some(({ zxid, isMissing }) => isMissing && zxid === this.#options.log.openZxid);
  }

  get #mayTakeSnapshot(): boolean {
    const { clock, snapshots, findServedZxid } = this.#options;
    const missingZxid = this.#logs.findLast(({ isMissing }) => isMissing)?.lastZxid ?? 0;
    const isDue = this.#hasMissing ? clock.monotonicMs() >= this.#failedMs + waitMs : snapshots.isDue;
    return isDue && !this.#mustCloseLog && findServedZxid() >= missingZxid && !snapshots.isWriting;
  }

  /** @returns The path of the file that a start would mix with this server's data, if there is one. */
  *#findForeignFile(snapshot?: DatedFile, newestLog?: DatedFile): ReadWork<string | undefined> {
    const { log, findSnapshotZxidMax } = this.#options;
    if (snapshot && snapshot.zxid > Math.max(this.#snapshot!.zxid, findSnapshotZxidMax())) {
      return snapshot.path;
    }
    const isOwn = (zxid: Zxid) => zxid <= Math.max(log.lastZxid, log.refusedZxidMax);
    return newestLog && !(yield* readTxnTimes(newestLog.path, isOwn)) ? newestLog.path : undefined;
  }

  #repair(): void {
    const { log, snapshots, clock } = this.#options;
    if (this.#mustCloseLog) log.closeFile();
    this.#dropUnneeded();
    if (!this.#mayTakeSnapshot) return;
    if (!this.#hasMissing) return snapshots.retry();
    const errorBefore = snapshots.error;
    snapshots.take((path) => {
      // The end of a role aborts a snapshot, too. That is no failure.
      if (path === null && snapshots.error !== errorBefore) this.#failedMs = clock.monotonicMs();
    });
  }
}
