import type { DiskReader } from "../base/disk.ts";
import { type Zxid, zxidToHex } from "../protocol/zxid.ts";
import { fileCall, readNow, type ReadWork } from "./disk_work.ts";

/*
 * Names in a version-2 directory (Apache: Util.getZxidFromName, SnapStream.getStreamMode):
 *
 *   log.<hex>                       txn log; hex is the zxid of its first txn
 *   snapshot.<hex>[.gz|.snappy]     snapshot of everything up to that zxid
 *   .<name>.partial                 a file that Zoon is still writing; Apache ignores it
 *
 * Every other name belongs to the operator: such files are not read, cut or removed. Apache reads `log.5.bak`
 * as a log too, and a forgotten copy brings back old values.
 */

/** The kinds of files that have a zxid in their name. */
export type FileKind = "log" | "snapshot";

/** How a snapshot is compressed. */
export type Compression = "none" | "gz" | "snappy";

/** A log or snapshot and the zxid in its name. */
export interface DatedFile {
  readonly name: string;
  readonly path: string;
  readonly zxid: Zxid;
}

const partialEnding = ".partial";
const largestLong = "7fffffffffffffff";

/** @returns The name of the log whose first txn is `zxid`. */
export function logName(zxid: Zxid): string {
  return `log.${zxidToHex(zxid)}`;
}

/** @returns The name of the snapshot taken at `zxid`. */
export function snapshotName(zxid: Zxid, compression: Compression = "none"): string {
  return `snapshot.${zxidToHex(zxid)}${compression === "none" ? "" : `.${compression}`}`;
}

/** Temporary name of the next log file, until its first txn is written. */
export const nextLogName = ".log.next";

/** Name of the file with the history of epochs: see history_file.ts. */
export const historyName = ".zoon.epochs";
export const historyCopyName = "epochHistory";

/** Name of the file in which an empty server records the highest zxid seen: see zxid_seen.ts. */
export const zxidSeenName = ".zoon.heard";

/** Name of the incomplete-sync marker file: see sync_marker.ts. */
export const syncMarkerName = ".zoon.doubt";

/** Name of the file that names the interim snapshot: see interim_snapshots.ts. */
export const interimHintName = ".zoon.interim";

/** Name of the file that turns the default purge off: see keep_old_files.ts. */
export const keepOldFilesName = "keepOldFiles";

/** @returns The temporary name that a file has until it is complete. */
export function partialName(name: string): string {
  return `.${name}${partialEnding}`;
}

/** @returns True for the name of an unfinished file. */
export function isPartialName(name: string): boolean {
  return name.startsWith(".") && name.endsWith(partialEnding);
}

/** @returns `directory/name`. */
export function joinPath(directory: string, name: string): string {
  return directory.endsWith("/") ? directory + name : `${directory}/${name}`;
}

/** @returns The directory that holds `path`. */
export function parentOf(path: string): string {
  const slash = path.lastIndexOf("/");
  return slash > 0 ? path.slice(0, slash) : slash === 0 ? "/" : ".";
}

/** @returns The last part of `path`. */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** @returns The path, quoted for a shell if necessary. */
export function quoteForShell(path: string): string {
  return /^[\w./@%+=:,-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

/** @returns The zxid in the name of a log or snapshot; null for all other names. */
export function parseZxidFromName(name: string, kind: FileKind): Zxid | null {
  const [first, digits = "", ...rest] = name.split(".");
  if (first !== kind || !/^[0-9a-fA-F]+$/.test(digits)) return null;
  if (rest.length > (kind === "snapshot" && parseCompressionFromName(name) !== "none" ? 1 : 0)) return null;
  const significant = digits.replace(/^0+(?=.)/, "").toLowerCase();
  if (significant.length > 16 || (significant.length === 16 && significant > largestLong)) return null;
  return Number.parseInt(significant, 16);
}

/**
 * Lists files that look like a copy of a log or snapshot, such as `log.5.bak`. Zoon ignores them, but Apache
 * would read them.
 *
 * @returns Names, sorted.
 */
export function listCopies(disk: DiskReader, directory: string): string[] {
  const isCopy = (name: string) =>
    /^(log|snapshot)\.[0-9a-f]+\./i.test(name) && parseZxidFromName(name, "snapshot") === null;
  return disk.list(directory).filter(isCopy).sort();
}

/** @returns The compression that a file's extension indicates; "none" for other extensions. */
export function parseCompressionFromName(name: string): Compression {
  const ending = name.slice(name.lastIndexOf(".") + 1).toLowerCase();
  return ending === "gz" || ending === "snappy" ? ending : "none";
}

/** @returns The logs or snapshots in a directory, sorted by zxid. @throws {DiskError} */
export function listByZxid(disk: DiskReader, directory: string, kind: FileKind): DatedFile[] {
  return readNow(disk, listByZxidInSteps(directory, kind));
}

/** The generator form of {@link listByZxid}. */
export function* listByZxidInSteps(directory: string, kind: FileKind): ReadWork<DatedFile[]> {
  const files: DatedFile[] = [];
  for (const name of yield* fileCall({ op: "list", path: directory })) {
    const zxid = parseZxidFromName(name, kind);
    if (zxid !== null) files.push({ name, path: joinPath(directory, name), zxid });
  }
  return files.sort((a, b) => a.zxid - b.zxid || (a.name < b.name ? -1 : 1));
}
