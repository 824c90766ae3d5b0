import { catchDiskError, type Disk, isDiskFull } from "../base/disk.ts";
import { type Logger, silentLogger } from "../base/log.ts";
import { DataDirectoryError } from "./errors.ts";
import { joinPath } from "./file_names.ts";
import { overwriteFile, readText } from "./small_files.ts";
import { runNow } from "./disk_work.ts";

/** What a data directory lock needs to know about this process and other processes. */
export interface LockHolder {
  /** One line that identifies this process: its id, and a value that differs if the id is reused. */
  readonly identity: string;
  /** @returns True if the process with this identity runs. */
  isRunning(identity: string): boolean;
  /**
   * @returns An id of the directory, in one line. It differs for a copy, after a reboot, and on another host.
   */
  identifyDirectory(directory: string): string;
  /** Takes an operating system lock that ends with this process. Absent if the system has no such locks. */
  takeSystemLock?(directory: string): SystemLock;
}

/**
 * Result of a locking attempt: the lock, "taken" if another process holds it, or why locking is unavailable.
 */
export type SystemLock = DataLock | "taken" | keyof typeof missingLocks;

export const missingLockWarning =
  "The operating system cannot lock the data directory, so a server in another container could use it at the same time";

/** Reasons why the operating system's lock is unavailable, which leaves only the lock file. */
export const missingLocks = {
  "no ffi": {
    reason: "bun:ffi is not available, which happens with MemoryDenyWriteExecute=yes or without the JIT",
    remedy: "remove that restriction from the unit or container, and restart",
  },
  unsupported: {
    reason: "its file system does not support locks",
    remedy: "use a local file system, or make sure that no other server uses this directory",
  },
} as const;

/** A lock that this process holds. */
export interface DataLock {
  /** Releases the directory for other servers. */
  release(): void;
}

export const lockName = ".zoon.lock";
/** Third line of the lock file if its process also holds the operating system's lock. */
export const systemLine = "locked by the system";

/**
 * Prevents that two servers write to one data directory. The operating system's lock decides. In addition
 * there is a file, which Apache ignores, with these lines:
 *
 * 1. the process that holds the directory, for messages
 * 2. the place: device, inode, host and boot
 * 3. {@link systemLine}
 *
 * A server on a file system without locks has only the file, without the third line. Such a file holds while
 * its process runs, and only in its place: not after `kill -9`, and not in a copy of the directory.
 *
 * Neither protects from a server on another machine.
 *
 * @param logger Gets a warning if the system's lock is missing.
 * @throws {DataDirectoryError} If a running server holds the directory.
 * @throws {DiskError} If the file can be neither written nor read. A full disk is no error, since reads can
 *   be served.
 */
export function lockDataDir(
  disk: Disk,
  dataDir: string,
  holder: LockHolder,
  logger: Logger = silentLogger,
): DataLock {
  const path = joinPath(dataDir, lockName);
  const place = holder.identifyDirectory(dataDir);
  const system = holder.takeSystemLock?.(dataDir);
  const lock = typeof system === "string" ? undefined : system;
  const text = [holder.identity, place, ...(lock === undefined ? [] : [systemLine])].join("\n");
  try {
    const [identity, heldPlace, third] = (readText(disk, path) ?? "").split("\n");
    const isHere = identity !== "" && heldPlace === place;
    const fileDecides = lock === undefined || third !== systemLine;
    if (
      system === "taken" ||
      (fileDecides && isHere && identity !== holder.identity && holder.isRunning(identity))
    ) {
      const which = isHere ? `process ${identity.split(" ")[0]}` : "perhaps in another container";
      throw new DataDirectoryError(
        `The data directory ${dataDir} belongs to a running server (${which}). ` +
          "Stop that server first, or give this server its own directory",
      );
    }
    writeText(disk, path, text);
  } catch (error) {
    lock?.release();
    throw error;
  }
  if (typeof system === "string") logger.warn(missingLockWarning, { path: dataDir, ...missingLocks[system] });
  return {
    release() {
      // A failed removal is harmless: the next server sees that the lock's process has exited.
      catchDiskError(() => readText(disk, path) === text && disk.remove(path));
      lock?.release();
    },
  };
}

/**
 * Locks several directories, or none. A directory may be given twice.
 *
 * @throws {DataDirectoryError | DiskError} As {@link lockDataDir} does.
 */
export function lockDataDirs(
  disk: Disk,
  directories: readonly string[],
  holder: LockHolder,
  logger?: Logger,
): DataLock {
  using locks = new DisposableStack();
  for (const directory of new Set(directories)) {
    locks.defer(lockDataDir(disk, directory, holder, logger).release);
  }
  const kept = locks.move();
  return { release: () => kept.dispose() };
}

/** The old file is removed first: it may belong to another user. */
function writeText(disk: Disk, path: string, text: string): void {
  const error = catchDiskError(() => {
    if (disk.exists(path)) disk.remove(path);
    runNow(disk, overwriteFile(path, text));
  });
  if (error !== null && !isDiskFull(error)) throw error;
}
