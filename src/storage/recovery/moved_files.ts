import { DiskError, isDiskDamage } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { attempt, type DiskWork, fileCall, fsyncDirectoryCall, type ReadWork } from "../disk_work.ts";
import { joinPath, listByZxidInSteps, nameOf, parentOf, parseZxidFromName } from "../file_names.ts";
import { listPaths } from "../file_sizes.ts";
import { discardFile, renameDurably } from "../small_files.ts";

/**
 * When new data replaces the files of a server, the old files are moved and not deleted, because they may be
 * the last copy of some txns. They go to a directory next to `version-2`, whose name gives the reason:
 *
 *     version-2.before-<time>     an operator's command, such as a restore, replaced them
 *     version-2.replaced-<time>   a leader's data replaced them
 *     version-2.kept-<time>       they have another history; an operator ran the `mv` that the log advised
 *
 * The server removes a `replaced` directory after a week, or after `autopurge.snapRetainDays` if that is
 * longer. It may remove one earlier if the leader had all of its txns ({@link redundantEnding}). Only an
 * operator removes the `before` and `kept` directories.
 */
export type MoveReason = "before" | "replaced" | "kept";

const replaced = /^version-2\.replaced-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)/;
/** How long replaced files are kept, in ms (one week). */
const replacedKeptMs = 7 * 24 * 3600 * 1000;
/** Suffix that marks a directory of replaced files as redundant: the leader had all of their txns. */
export const redundantEnding = "-redundant";
/**
 * Those are removed early if the volume is short of space, or if newer directories have this number of
 * snapshots. Otherwise a member that often lags could fill its disk. All others may be the last copy of some
 * txns.
 */
const replacedSnapshotsMax = 3;
const pieceBytes = 256 * 1024;

/** @returns The name of a new directory for old files. */
export function makeOldFilesDirName(reason: MoveReason, wallMs: number): string {
  return `version-2.${reason}-${new Date(wallMs).toISOString().slice(0, 19).replace(/[-:]/g, "")}`;
}

/**
 * Moves files of a data directory to a new directory next to it. If the data directory is the root of a file
 * system, that is impossible (EXDEV), so the new directory is inside it. After each call, the file is durable
 * there.
 */
export class MovedFiles {
  readonly #name: string;
  readonly #newZxid: Zxid;
  /** Maps each source directory to the new directory that receives its files. */
  readonly #directories = new Map<string, string>();
  /**
   * All new directories with files, including those that {@link #abandonDirectory} removed from
   * {@link #directories}.
   */
  readonly #used = new Set<string>();

  /**
   * @param name Name of the new directory. If it exists, a number is added.
   * @param newZxid Of the snapshot that replaces the files, if there is one.
   */
  constructor(name: string, newZxid: Zxid = 0) {
    this.#name = name;
    this.#newZxid = newZxid;
  }

  /**
   * The new directories. There are none before the first file, and two if the txn log has a directory of its
   * own.
   */
  get directories(): string[] {
    return [...this.#used];
  }

  /**
   * True for a snapshot that is older than the new one. It may stay if its inode is damaged, so that it
   * cannot be moved: a start prefers the new one, also after fsck.
   */
  mayStay(path: string): boolean {
    return (parseZxidFromName(nameOf(path), "snapshot") ?? Infinity) < this.#newZxid;
  }

  /** @throws {DiskError} */
  *move(path: string): DiskWork {
    try {
      yield* this.#moveTo(yield* this.#findDirectoryFor(path), path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (isDiskDamage(error) && error.path === path && this.mayStay(path)) return;
      if (error.code !== "EXDEV") throw error;
      yield* this.#abandonDirectory(parentOf(path));
      yield* this.#moveTo(yield* this.#makeDirectory(parentOf(path), parentOf(path)), path);
    }
  }

  *#moveTo(directory: string, path: string): DiskWork {
    yield* renameDurably(path, joinPath(directory, nameOf(path)));
  }

  /**
   * Writes `head` and then the bytes `[from, to)` of a file to a new file. Does nothing if there is a file of
   * that name already.
   *
   * @throws {DiskError} Then there is no new file.
   */
  *copyPart(path: string, from: number, to: number, head: Readonly<Uint8Array>, name: string): DiskWork {
    const target = joinPath(yield* this.#findDirectoryFor(path), name);
    if (yield* fileCall({ op: "exists", path: target })) return;
    try {
      using source = yield* fileCall({ op: "open", path, mode: "read" });
      using file = yield* fileCall({ op: "open", path: target, mode: "exclusive" });
      yield { op: "write", file, chunks: [head as Uint8Array], position: 0 };
      const piece = new Uint8Array(Math.min(pieceBytes, to - from));
      for (let at = from; at < to;) {
        const count = yield* fileCall({
          op: "read",
          file: source,
          target: piece.subarray(0, to - at),
          position: at,
        });
        yield { op: "write", file, chunks: [piece.subarray(0, count)], position: head.length + at - from };
        at += count;
      }
      yield { op: "fsync", file };
      yield fsyncDirectoryCall(parentOf(target));
    } catch (error) {
      // The disk may be full, and the caller may try again often. The first error says more than a second
      // one.
      yield* discardFile(target);
      yield* attempt(this.#abandonDirectory(parentOf(path)));
      throw error;
    }
  }

  /**
   * Stops using the destination directory for files from `from`, and removes that directory if it is empty.
   */
  *#abandonDirectory(from: string): DiskWork {
    const directory = this.#directories.get(from)!;
    this.#directories.delete(from);
    if (yield* removeIfEmpty(directory)) this.#used.delete(directory);
  }

  *#findDirectoryFor(path: string): DiskWork<string> {
    const from = parentOf(path);
    return this.#directories.get(from) ?? (yield* this.#makeDirectory(from, parentOf(from)));
  }

  *#makeDirectory(from: string, parent: string): DiskWork<string> {
    const first = joinPath(parent, this.#name);
    let directory = first;
    for (let number = 2; yield* fileCall({ op: "exists", path: directory }); number++) {
      directory = `${first}-${number}`;
    }
    yield { op: "makeDirectory", path: directory };
    // Some file systems have one mode for all directories, and refuse this.
    yield* attempt({ op: "copyMode", path: from, to: directory });
    yield fsyncDirectoryCall(parentOf(directory));
    this.#directories.set(from, directory);
    this.#used.add(directory);
    return directory;
  }
}

/**
 * Moves all logs and snapshots but a leader's snapshot of `zxid` and the log after it; all if it is null.
 * After a crash at any point the server starts with that snapshot, so the order matters:
 *
 * 1. Newer snapshots, which a start would prefer.
 * 2. The old logs.
 * 3. Older snapshots. If the new one were damaged, a start would load them, and without their logs they would
 * lack txns.
 *
 * @throws {DiskError}
 */
export function* moveAllExcept(zxid: Zxid | null, dirs: DataDirs, moved: MovedFiles): DiskWork {
  const others = (yield* listByZxidInSteps(dirs.snapshots, "snapshot")).filter((snapshot) =>
    snapshot.zxid !== zxid
  );
  for (const snapshot of others.toReversed()) {
    if (zxid === null || snapshot.zxid > zxid) yield* moved.move(snapshot.path);
  }
  yield fsyncDirectoryCall(dirs.snapshots);
  for (const log of (yield* listByZxidInSteps(dirs.logs, "log")).toReversed()) {
    if (zxid === null || log.zxid <= zxid) yield* moved.move(log.path);
  }
  yield fsyncDirectoryCall(dirs.logs);
  for (const snapshot of others) {
    if (zxid === null || snapshot.zxid > zxid) continue;
    // The first snapshot of a server that never had data is not worth keeping.
    if (snapshot.zxid === 0 && moved.directories.length === 0) yield { op: "remove", path: snapshot.path };
    else yield* moved.move(snapshot.path);
  }
  yield fsyncDirectoryCall(dirs.snapshots);
}

/**
 * @returns The directories of files that the data of a leader has replaced, the newest first.
 * @throws {DiskError}
 */
export function* findReplacedDirectories(dirs: DataDirs): ReadWork<string[]> {
  const found: string[] = [];
  for (const path of new Set([dirs.snapshots, dirs.logs].flatMap((each) => [parentOf(each), each]))) {
    const names = yield* fileCall({ op: "list", path });
    found.push(...names.filter((name) => replaced.test(name)).map((name) => joinPath(path, name)));
  }
  return found.sort((one, other) => nameOf(one) < nameOf(other) ? 1 : -1);
}

/**
 * Finds files that the data of a leader has replaced more than a week ago, and before `sinceMs`. See
 * {@link replacedSnapshotsMax} for those that are old earlier.
 *
 * @returns Paths of the files.
 * @throws {DiskError} If a directory cannot be listed.
 */
export function* findExpiredReplacedFiles(
  dirs: DataDirs,
  nowMs: number,
  sinceMs = Infinity,
): ReadWork<string[]> {
  const old: string[] = [];
  let snapshots = 0;
  // With a dataLogDir there are two directories with the same name.
  for (const [name, paths] of Map.groupBy(yield* findReplacedDirectories(dirs), nameOf)) {
    const isOld = parseDirectoryTime(name) < Math.min(nowMs - replacedKeptMs, sinceMs) ||
      (name.includes(redundantEnding) && snapshots >= replacedSnapshotsMax);
    for (const path of paths) {
      const files = yield* listIfPermitted(path);
      if (isOld) old.push(...files);
      snapshots += files.filter((file) => parseZxidFromName(nameOf(file), "snapshot") !== null).length;
    }
  }
  return old;
}

/** @returns Paths of the files in all directories with {@link redundantEnding}. @throws {DiskError} */
export function* findRedundantFiles(dirs: DataDirs): ReadWork<string[]> {
  const files: string[] = [];
  for (const path of yield* findReplacedDirectories(dirs)) {
    if (nameOf(path).includes(redundantEnding)) files.push(...yield* listIfPermitted(path));
  }
  return files;
}

/** A directory of old files may belong to another user. That must not end each purge. */
function* listIfPermitted(path: string): ReadWork<string[]> {
  try {
    return yield* listPaths(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === "EACCES") return [];
    throw error;
  }
}

/**
 * Removes a file. After the last file of a directory for replaced files, removes that directory, too.
 *
 * @throws {DiskError}
 */
export function* removeOldFile(path: string): DiskWork {
  yield { op: "remove", path };
  if (replaced.test(nameOf(parentOf(path)))) yield* removeIfEmpty(parentOf(path));
}

/** @returns True if the directory was removed. */
function* removeIfEmpty(path: string): DiskWork<boolean> {
  const isEmpty = (yield* fileCall({ op: "list", path })).length === 0;
  if (isEmpty) yield { op: "removeDirectory", path };
  return isEmpty;
}

function parseDirectoryTime(name: string): number {
  const [year, month, ...rest] = replaced.exec(name)!.slice(1).map(Number);
  return Date.UTC(year, month - 1, ...rest);
}
