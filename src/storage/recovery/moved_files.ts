import { type Disk, DiskError, diskErrorOf } from "../../base/disk.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, namesIn } from "../disk_work.ts";
import { joinPath, listDated, parentOf } from "../file_names.ts";

/*
 * When new data replaces the files of a server, the old files are not deleted. They move to a directory
 * beside version-2:
 *
 *   version-2.before-<time>     files from before a backup was restored; the operator removes them
 *   version-2.replaced-<time>   files from before the data of a leader was taken over; removed after a week
 *   version-2.kept-<time>       another history, which an operator has moved there on a server's advice
 */
export type MoveReason = "before" | "replaced" | "kept";

const replaced = /^version-2\.replaced-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)/;
/** How long replaced files stay, in ms: a week. */
const replacedKeptMs = 7 * 24 * 3600 * 1000;
/**
 * Older files are removed early if newer directories have this number of snapshots. Otherwise they could fill
 * the disk.
 */
const replacedSnapshotsMax = 3;
const pieceBytes = 256 * 1024;

/** @returns The name of a new directory for old files. */
export function movedName(reason: MoveReason, wallMs: number): string {
  return `version-2.${reason}-${new Date(wallMs).toISOString().slice(0, 19).replace(/[-:]/g, "")}`;
}

/**
 * Moves files of a data directory to a new directory beside it. If the data directory is the root of a file
 * system, that is impossible (EXDEV), so the new directory is inside it. After each call, the file is durable
 * there.
 */
export class MovedFiles {
  readonly #disk: Disk;
  readonly #name: string;
  /** New directories, by the directory from which the files come. */
  readonly #directories = new Map<string, string>();
  /**
   * All new directories with files, including those that {@link #giveUp} removed from {@link #directories}.
   */
  readonly #used = new Set<string>();

  /** @param name Name of the new directory. If it exists, a number is added. */
  constructor(disk: Disk, name: string) {
    this.#disk = disk;
    this.#name = name;
  }

  /**
   * The new directories. There are none before the first file, and two if the txn log has a directory of its
   * own.
   */
  get directories(): string[] {
    return [...this.#used];
  }

  /** @throws {DiskError} */
  *moving(path: string): DiskWork {
    try {
      yield* this.#movingTo(yield* this.#findingDirectoryFor(path), path);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== "EXDEV") throw error;
      this.#giveUp(parentOf(path));
      yield* this.#movingTo(yield* this.#makingDirectory(parentOf(path), parentOf(path)), path);
    }
  }

  *#movingTo(directory: string, path: string): DiskWork {
    this.#disk.rename(path, joinPath(directory, path.slice(parentOf(path).length + 1)));
    yield namesIn(this.#disk, directory);
  }

  /**
   * Writes `head` and then the bytes `[from, to)` of a file to a new file. Does nothing if there is a file of
   * that name already.
   *
   * @throws {DiskError} Then there is no new file.
   */
  *copyingPart(path: string, from: number, to: number, head: Readonly<Uint8Array>, name: string): DiskWork {
    const disk = this.#disk;
    const target = joinPath(yield* this.#findingDirectoryFor(path), name);
    if (disk.exists(target)) return;
    try {
      using source = disk.open(path, "read");
      using copy = disk.open(target, "exclusive");
      copy.writeAt(head as Uint8Array, 0);
      const piece = new Uint8Array(Math.min(pieceBytes, to - from));
      for (let at = from; at < to;) {
        const count = source.readAt(piece.subarray(0, to - at), at);
        copy.writeAt(piece.subarray(0, count), head.length + at - from);
        at += count;
      }
      yield copy;
      yield namesIn(disk, parentOf(target));
    } catch (error) {
      // The disk may be full, and the caller may try again often. The first error says more than a second
      // one.
      diskErrorOf(() => {
        if (disk.exists(target)) disk.remove(target);
        this.#giveUp(parentOf(path));
      });
      throw error;
    }
  }

  /** Stops using the new directory for files of `from`, and removes it if it is empty. */
  #giveUp(from: string): void {
    const directory = this.#directories.get(from)!;
    this.#directories.delete(from);
    if (this.#disk.list(directory).length > 0) return;
    this.#disk.removeDirectory(directory);
    this.#used.delete(directory);
  }

  *#findingDirectoryFor(path: string): DiskWork<string> {
    const from = parentOf(path);
    return this.#directories.get(from) ?? (yield* this.#makingDirectory(from, parentOf(from)));
  }

  *#makingDirectory(from: string, parent: string): DiskWork<string> {
    const disk = this.#disk;
    const first = joinPath(parent, this.#name);
    let directory = first;
    for (let number = 2; disk.exists(directory); number++) directory = `${first}-${number}`;
    disk.makeDirectory(directory);
    yield namesIn(disk, parentOf(directory));
    this.#directories.set(from, directory);
    this.#used.add(directory);
    return directory;
  }
}

/**
 * Moves all logs and snapshots but the snapshot of `zxid`, which a leader sent; all if it is null. After a
 * crash at any point the server starts with that snapshot, so the order matters:
 *
 * 1. Newer snapshots, which a start would prefer.
 * 2. All logs.
 * 3. Older snapshots. If the new one were damaged, a start would load them, and without their logs they would
 * lack txns.
 *
 * @throws {DiskError}
 */
export function* movingAllBut(zxid: Zxid | null, disk: Disk, dirs: DataDirs, moved: MovedFiles): DiskWork {
  const others = listDated(disk, dirs.snapshots, "snapshot").filter((snapshot) => snapshot.zxid !== zxid);
  for (const snapshot of others.toReversed()) {
    if (zxid === null || snapshot.zxid > zxid) yield* moved.moving(snapshot.path);
  }
  yield namesIn(disk, dirs.snapshots);
  for (const log of listDated(disk, dirs.logs, "log").toReversed()) yield* moved.moving(log.path);
  yield namesIn(disk, dirs.logs);
  for (const snapshot of others) {
    if (zxid === null || snapshot.zxid > zxid) continue;
    // The first snapshot of a server that never had data is not worth keeping.
    if (snapshot.zxid === 0 && moved.directories.length === 0) disk.remove(snapshot.path);
    else yield* moved.moving(snapshot.path);
  }
  yield namesIn(disk, dirs.snapshots);
}

/**
 * @returns The directories of files that the data of a leader has replaced, by name, the newest first.
 * @throws {DiskError}
 */
export function findReplaced(disk: Disk, dirs: DataDirs): [name: string, directories: string[]][] {
  const parents = [
    ...new Set([dirs.snapshots, dirs.logs].flatMap((directory) => [parentOf(directory), directory])),
  ];
  const names = new Set(parents.flatMap((parent) => disk.list(parent)).filter((name) => replaced.test(name)));
  return [...names].sort().toReversed().map((
    name,
  ) => [name, parents.map((parent) => joinPath(parent, name)).filter((path) => disk.exists(path))]);
}

/**
 * Finds old files that the data of a leader has replaced. They are old after a week, or if newer directories
 * have three snapshots. Files from after `sinceMs` stay longer than a week.
 *
 * @returns Paths of the files.
 * @throws {DiskError} If a directory cannot be listed.
 */
export function findOldReplaced(disk: Disk, dirs: DataDirs, nowMs: number, sinceMs = Infinity): string[] {
  const old: string[] = [];
  let snapshots = 0;
  for (const [name, directories] of findReplaced(disk, dirs)) {
    const isOld = timeOf(name) < Math.min(nowMs - replacedKeptMs, sinceMs);
    if (isOld || snapshots >= replacedSnapshotsMax) {
      old.push(...directories.flatMap((path) => disk.list(path).map((file) => joinPath(path, file))));
    }
    for (const directory of directories) snapshots += listDated(disk, directory, "snapshot").length;
  }
  return old;
}

/**
 * Removes a file. After the last file of a directory for replaced files, removes that directory, too.
 *
 * @throws {DiskError}
 */
export function removeOldFile(disk: Disk, path: string): void {
  disk.remove(path);
  const directory = parentOf(path);
  const name = directory.slice(parentOf(directory).length + 1);
  if (replaced.test(name) && disk.list(directory).length === 0) disk.removeDirectory(directory);
}

function timeOf(name: string): number {
  const [year, month, ...rest] = replaced.exec(name)!.slice(1).map(Number);
  return Date.UTC(year, month - 1, ...rest);
}
