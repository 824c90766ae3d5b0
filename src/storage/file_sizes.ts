import { DiskError } from "../base/disk.ts";
import { fileCall, type ReadWork } from "./disk_work.ts";
import { joinPath } from "./file_names.ts";

/** @returns The paths of the files in a directory. @throws {DiskError} */
export function* listPaths(directory: string): ReadWork<string[]> {
  return (yield* fileCall({ op: "list", path: directory })).map((name) => joinPath(directory, name));
}

/** @param op Whether to add the lengths of the files, or the space that they take. */
export function* addFileSizes(paths: readonly string[], op: "sizeOf" | "spaceOf"): ReadWork<number> {
  let bytes = 0;
  for (const path of paths) {
    try {
      bytes += yield* fileCall({ op, path });
    } catch (error) {
      // The file was purged or renamed meanwhile.
      if (!(error instanceof DiskError)) throw error;
    }
  }
  return bytes;
}
