import { type DiskReader, ignoreDiskError } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import { type DataDirs, versionDirectory } from "../data_dirs.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { DataDirectoryError } from "../errors.ts";
import {
  type FileKind,
  joinPath,
  listByZxid,
  listCopies,
  parentOf,
  parseZxidFromName,
  quoteForShell,
} from "../file_names.ts";

/** Files that show that a server has used a dataDir. */
const traces = ["version-2/currentEpoch", "version-2/acceptedEpoch"];

/**
 * Looks for ZooKeeper data near the data directory, before a server starts with an empty database. A
 * `dataDir` is often wrong by one level, such as `/data` for `/data/zookeeper`. Without this check, an empty
 * tree would be the only sign of that mistake. If this function finds something, the server logs a warning
 * and starts anyway.
 *
 * @returns The nearby directories that have snapshots or logs. If there is no such directory, it returns the
 *   leftovers of earlier data in this server's own directory: epoch files, and copies of logs or snapshots.
 */
function findNearbyData(disk: DiskReader, dirs: DataDirs): string[] {
  const dataDir = parentOf(dirs.snapshots);
  const parent = parentOf(dataDir);
  const places = [
    // The setting is dataDir=/data/version-2, but should be /data.
    dataDir,
    // The setting is dataDir=/data/zookeeper, but the data is in /data.
    joinPath(parent, versionDirectory),
    // The setting is dataDir=/data, but the data is in /data/zookeeper.
    ...listIfReadable(disk, dataDir).map((name) => joinPath(joinPath(dataDir, name), versionDirectory)),
    // The setting is dataDir=/srv/Zookeeper, but the data is in /srv/zookeeper.
    ...listIfReadable(disk, parent).filter((name) => isSpelledAlike(joinPath(parent, name), dataDir))
      .map((name) => joinPath(joinPath(parent, name), versionDirectory)),
  ];
  const elsewhere = [...new Set(places)].filter((place) =>
    place !== dirs.snapshots && place !== dirs.logs && hasData(disk, place)
  );
  if (elsewhere.length > 0) return elsewhere;
  const copies = listCopies(disk, dirs.snapshots).map((name) => joinPath(dirs.snapshots, name));
  return [...copies, ...traces.map((name) => joinPath(dataDir, name)).filter((path) => disk.exists(path))];
}

/** Summary of the data that a server loaded at startup. */
interface Loaded {
  readonly snapshot: object | null;
  readonly lastZxid: Zxid;
  readonly isMember: boolean;
}

/**
 * Looks for data that this server should have loaded. A member of an ensemble needs less of it, as its leader
 * has the data.
 *
 * @throws {DataDirectoryError} If a standalone server would serve an empty database, and
 *   {@link describeMisplacedData} finds something.
 */
export function checkNearbyData(disk: DiskReader, dirs: DataDirs, loaded: Loaded, logger: Logger): void {
  const { snapshot, lastZxid, isMember } = loaded;
  if (lastZxid === 0 && !isMember) {
    const problem = describeMisplacedData(disk, dirs);
    if (problem !== undefined) throw new DataDirectoryError(problem);
  }
  if (lastZxid === 0 && snapshot === null) warnOfNearbyData(disk, dirs, logger);
  else if (!isMember && !hasFilesOfKind(disk, dirs.logs, "log")) warnOfNearbyLogs(disk, dirs, logger);
}

function warnOfNearbyData(disk: DiskReader, dirs: DataDirs, logger: Logger): void {
  const found = findNearbyData(disk, dirs);
  if (found.length === 0) return;
  logger.warn(
    "Starting with an empty database, but there is or was ZooKeeper data nearby. If it belongs to this server, stop the server and correct dataDir, or put the data back",
    { directory: dirs.snapshots, found: found.slice(0, 5).join(" ") },
  );
}

/**
 * Warns if the txn log may be in a directory that a forgotten `dataLogDir` named: with logs and no snapshots.
 */
function warnOfNearbyLogs(disk: DiskReader, dirs: DataDirs, logger: Logger): void {
  const dataDir = parentOf(dirs.snapshots);
  const found = [dataDir, parentOf(dataDir)].flatMap((parent) => [
    parent,
    ...listIfReadable(disk, parent).map((name) => joinPath(parent, name)),
  ]).filter((directory) => {
    const place = joinPath(directory, versionDirectory);
    return hasFilesOfKind(disk, place, "log") && !hasFilesOfKind(disk, place, "snapshot");
  });
  if (found.length === 0) return;
  logger.warn(
    "This server has no txn log, but there are logs nearby. If they belong to this server, its newest data is missing: stop the server, and set dataLogDir to that directory",
    { directory: dirs.logs, found: found.slice(0, 5).join(" ") },
  );
}

/**
 * Looks for snapshots and logs in the data directory itself instead of its `version-2`: then somebody has
 * copied them by hand.
 *
 * @returns What is wrong, with the command that moves them.
 */
export function describeMisplacedData(disk: DiskReader, dirs: DataDirs): string | undefined {
  const moves = new Map<string, string[]>();
  const places = new Set<string>();
  for (const directory of new Set([parentOf(dirs.snapshots), parentOf(dirs.logs)])) {
    for (const [kind, target] of [["log", dirs.logs], ["snapshot", dirs.snapshots]] as const) {
      if (!hasFilesOfKind(disk, directory, kind)) continue;
      places.add(directory);
      moves.set(target, [...moves.get(target) ?? [], joinPath(quoteForShell(directory), `${kind}.*`)]);
    }
  }
  if (moves.size === 0) return undefined;
  const commands = Array.from(moves, ([target, files]) => {
    const make = disk.exists(target) ? "" : `mkdir ${quoteForShell(target)} && `;
    return `${make}mv ${files.join(" ")} ${quoteForShell(target)}/`;
  });
  return `${[...places].join(" and ")} directly contains snapshots or logs, ` +
    `and ${[...moves.keys()].join(" and ")} has no txns, so this server would serve an empty database. ` +
    `If they are its data, run: ${commands.join(" && ")}. If not, move them away`;
}

function hasFilesOfKind(disk: DiskReader, directory: string, kind: FileKind): boolean {
  return listIfReadable(disk, directory).some((name) => parseZxidFromName(name, kind) !== null);
}

/** @returns True if a server with these directories has more than an empty database. */
export function hasTxns(disk: DiskReader, dirs: DataDirs): boolean {
  return hasFilesOfKind(disk, dirs.logs, "log") ||
    disk.exists(dirs.snapshots) && listByZxid(disk, dirs.snapshots, "snapshot").some(({ zxid }) => zxid > 0);
}

/** @returns True if a directory has snapshots or logs. */
function hasData(disk: DiskReader, directory: string): boolean {
  return hasFilesOfKind(disk, directory, "snapshot") || hasFilesOfKind(disk, directory, "log");
}

/** @returns The names in a directory; an empty list if it cannot be read. */
function listIfReadable(disk: DiskReader, directory: string): string[] {
  return ignoreDiskError(() => disk.list(directory)) ?? [];
}

/** True if two paths differ only in letter case, blanks, quotes and the like. */
function isSpelledAlike(a: string, b: string): boolean {
  const letters = (path: string) => path.toLowerCase().replace(/[^\p{L}\p{N}/]/gu, "");
  return a !== b && letters(a) === letters(b);
}
