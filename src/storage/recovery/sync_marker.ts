/**
 * The incomplete-sync marker, `.zoon.doubt`. It exists while a leader's data replaces the files of a server:
 * after a crash they may look whole, and are not.
 *
 * Its text is the newest txn that the server can have acknowledged, in hexadecimal, or `unknown`. The words
 * `epoch forgotten` may follow.
 */
import type { DiskReader } from "../../base/disk.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, namesIn } from "../disk_work.ts";
import { joinPath, syncMarkerName } from "../file_names.ts";
import { readText, removingIfThere, writingWhole } from "../small_files.ts";

export interface SyncMarker {
  /** Null if unknown. */
  readonly acknowledgedMax: Zxid | null;
  readonly isAcceptedKnown: boolean;
}

/** @throws {DiskError} */
export function* writingSyncMarker(dirs: DataDirs, acknowledgedMax: Zxid | null): DiskWork {
  const text = acknowledgedMax === null ? "unknown" : zxidToHex(acknowledgedMax);
  yield* writingWhole(joinPath(dirs.snapshots, syncMarkerName), text);
}

/** @throws {DiskError} */
export function* removingSyncMarker(dirs: DataDirs): DiskWork {
  if (yield* removingIfThere(joinPath(dirs.snapshots, syncMarkerName))) yield namesIn(dirs.snapshots);
}

/** @returns Null if there is no such file. @throws {DiskError} */
export function readSyncMarker(disk: DiskReader, dirs: DataDirs): SyncMarker | null {
  const text = readText(disk, joinPath(dirs.snapshots, syncMarkerName));
  if (text === null) return null;
  const [, max = "unknown", forgotten] = /^([0-9a-f]{1,14}|unknown)( epoch forgotten)?$/.exec(text) ??
    [, , text];
  return {
    acknowledgedMax: max === "unknown" ? null : Number.parseInt(max, 16),
    isAcceptedKnown: forgotten === undefined,
  };
}
