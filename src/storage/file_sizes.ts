import { DiskError } from "../base/disk.ts";
import { fileCall, type ReadWork } from "./disk_work.ts";
import { joinPath } from "./file_names.ts";

/**
 * @param op Whether to add the lengths of the files, or the space that they take.
 * @returns The number of files in a directory, and their total size.
 * @throws {DiskError} If the directory cannot be listed.
 */
export function* addFileSizes(
  directory: string,
  op: "sizeOf" | "spaceOf",
): ReadWork<{ readonly files: number; readonly bytes: number }> {
  const names = yield* fileCall({ op: "list", path: directory });
  let bytes = 0;
  for (const name of names) {
    try {
      bytes += yield* fileCall({ op, path: joinPath(directory, name) });
    } catch (error) {
      // The file was purged or renamed meanwhile.
      if (!(error instanceof DiskError)) throw error;
    }
  }
  return { files: names.length, bytes };
}
