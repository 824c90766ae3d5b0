/**
 * The file `.zoon.heard`. An empty member writes this file when a client or another member shows that the
 * ensemble has had data. The file holds the zxid that was seen, in hexadecimal. Without the file, the member
 * would forget that at a restart, and could help to begin a new, empty ensemble.
 *
 * The member cannot check the claim, so a client of another ensemble has the same effect. The effect is only
 * that the member waits until all voters are present, or until an operator creates `initialize`. The member
 * removes the file once it leads or follows.
 */
import type { DiskReader } from "../../base/disk.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, readNow } from "../disk_work.ts";
import { joinPath, zxidSeenName } from "../file_names.ts";
import { discardFile, readTextUnlessDamaged, writeAtomically } from "../small_files.ts";

/**
 * @returns The stored zxid; 0 if the file is missing; 1 if it is damaged, since some txn must have existed.
 * @throws {DiskError} If the file cannot be read for a reason other than damage.
 */
export function readZxidSeen(disk: DiskReader, dirs: DataDirs): Zxid {
  const text = readNow(disk, readTextUnlessDamaged(joinPath(dirs.snapshots, zxidSeenName)));
  if (text === null) return 0;
  return /^[1-9a-f][0-9a-f]{0,13}$/.test(text)
    ? Math.min(Number.parseInt(text, 16), Number.MAX_SAFE_INTEGER)
    : 1;
}

/** @throws {DiskError} */
export function writeZxidSeen(dirs: DataDirs, zxid: Zxid): DiskWork {
  return writeAtomically(joinPath(dirs.snapshots, zxidSeenName), zxidToHex(zxid));
}

export function removeZxidSeen(dirs: DataDirs): DiskWork {
  return discardFile(joinPath(dirs.snapshots, zxidSeenName));
}
