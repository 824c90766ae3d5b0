/**
 * The file `.zoon.doubt`, which marks that a learner has not finished replacing its files by a leader's
 * snapshot. A server writes this file if it must move all old files away before the snapshot takes their
 * place: for example, if the old data is damaged, or an operator's decision has given it up. The server
 * removes the file afterwards (`trunc_and_snap.ts` has the steps).
 *
 * After a crash in between, the half-replaced files could look whole, and the server would vote with them. So
 * a start that finds the marker treats the data as damaged.
 *
 * The file holds the newest txn that the server may have acknowledged, in hexadecimal, or `unknown`. If the
 * words `epoch forgotten` follow, the server's accepted epoch is unknown too.
 */
import type { DiskReader } from "../../base/disk.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, fsyncDirectoryCall } from "../disk_work.ts";
import { joinPath, syncMarkerName } from "../file_names.ts";
import { readText, removeIfExists, writeAtomically } from "../small_files.ts";

export interface SyncMarker {
  /** The newest txn that this server may have acknowledged; null if unknown. */
  readonly acknowledgedMax: Zxid | null;
  readonly isAcceptedKnown: boolean;
}

/** @throws {DiskError} */
export function* writeSyncMarker(dirs: DataDirs, acknowledgedMax: Zxid | null): DiskWork {
  const text = acknowledgedMax === null ? "unknown" : zxidToHex(acknowledgedMax);
  yield* writeAtomically(joinPath(dirs.snapshots, syncMarkerName), text);
}

/** @throws {DiskError} */
export function* removeSyncMarker(dirs: DataDirs): DiskWork {
  if (yield* removeIfExists(joinPath(dirs.snapshots, syncMarkerName))) {
    yield fsyncDirectoryCall(dirs.snapshots);
  }
}

/** @returns The marker's content; null if there is no marker file. @throws {DiskError} */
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
