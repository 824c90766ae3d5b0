/**
 * The file `.zoon.doubt`. It exists while a leader's data replaces the files of a server: after a crash they
 * may look whole, and are not.
 *
 * Its text is the newest txn that the server can have acknowledged, in hexadecimal, or `unknown`. The words
 * `epoch forgotten` may follow.
 */
import type { DiskReader } from "../../base/disk.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, namesIn } from "../disk_work.ts";
import { doubtName, joinPath } from "../file_names.ts";
import { readText, removingIfThere, writingWhole } from "../small_files.ts";

export interface Doubt {
  /** Null if unknown. */
  readonly acknowledgedMax: Zxid | null;
  readonly isAcceptedKnown: boolean;
}

/** @throws {DiskError} */
export function* writingDoubt(dirs: DataDirs, acknowledgedMax: Zxid | null): DiskWork {
  const text = acknowledgedMax === null ? "unknown" : zxidToHex(acknowledgedMax);
  yield* writingWhole(joinPath(dirs.snapshots, doubtName), text);
}

/** @throws {DiskError} */
export function* removingDoubt(dirs: DataDirs): DiskWork {
  if (yield* removingIfThere(joinPath(dirs.snapshots, doubtName))) yield namesIn(dirs.snapshots);
}

/** @returns Null if there is no such file. @throws {DiskError} */
export function readDoubt(disk: DiskReader, dirs: DataDirs): Doubt | null {
  const text = readText(disk, joinPath(dirs.snapshots, doubtName));
  if (text === null) return null;
  const [, max = "unknown", forgotten] = /^([0-9a-f]{1,14}|unknown)( epoch forgotten)?$/.exec(text) ??
    [, , text];
  return {
    acknowledgedMax: max === "unknown" ? null : Number.parseInt(max, 16),
    isAcceptedKnown: forgotten === undefined,
  };
}
