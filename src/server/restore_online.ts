import { RestoreError } from "../admin/http/restore_command.ts";
import { type AsyncDisk, DiskError } from "../base/disk.ts";
import type { History } from "../protocol/data_summary.ts";
import { loadBackup } from "../storage/snapshots/backup.ts";
import type { DataDirs } from "../storage/data_dirs.ts";
import { BadSnapshotError, RecoveryError } from "../storage/errors.ts";
import { joinPath, partialName } from "../storage/file_names.ts";
import { applyOperatorDecision, findOldData } from "../storage/recovery/restore.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { fileCall, runAsync } from "../storage/disk_work.ts";
import { discardFile } from "../storage/small_files.ts";

/** What a restore needs of the server. */
export interface OnlineRestore {
  readonly disk: AsyncDisk;
  readonly dirs: DataDirs;
  /** An empty tree for the new data. The server keeps its old tree until the snapshot is verified. */
  readonly tree: DataTree;
  readonly wallMs: number;
}

/**
 * Receives a snapshot, checks it, and makes it the first state of a new epoch.
 *
 * @returns The history of the tree, for `replaceDataInSteps`.
 * @throws {RestoreError} If the snapshot is not complete and exact, or cannot be written to disk.
 */
export async function readUploadedSnapshot(
  restore: OnlineRestore,
  snapshot: AsyncIterable<Uint8Array>,
): Promise<History> {
  const { disk, dirs, tree, wallMs } = restore;
  const path = joinPath(dirs.snapshots, partialName("restore"));
  try {
    await receiveToFile(disk, path, snapshot);
    const { isExact } = loadBackup(disk, path, tree);
    if (isExact === false) {
      throw new RestoreError(
        "the snapshot was taken during writes, so it is incomplete without its txn log",
      );
    }
    return applyOperatorDecision(tree, { kind: "restore", seen: [findOldData(disk, dirs)], wallMs });
  } catch (error) {
    if (error instanceof BadSnapshotError) {
      throw new RestoreError(`the body is not a complete snapshot: ${error.message}`);
    }
    if (error instanceof RecoveryError) throw new RestoreError(error.message);
    if (error instanceof DiskError) throw new RestoreError(`cannot use ${error.path}: ${error.reason}`);
    throw error;
  } finally {
    await runAsync(disk, discardFile(path));
  }
}

async function receiveToFile(
  disk: AsyncDisk,
  path: string,
  snapshot: AsyncIterable<Uint8Array>,
): Promise<void> {
  using file = await runAsync(disk, fileCall({ op: "open", path, mode: "create" }));
  let position = 0;
  try {
    for await (const bytes of snapshot) {
      await runAsync(disk, fileCall({ op: "write", file, chunks: [bytes], position }));
      position += bytes.length;
    }
  } catch (error) {
    if (error instanceof DiskError) throw error;
    throw new RestoreError("the connection was lost before the end of the snapshot");
  }
}
