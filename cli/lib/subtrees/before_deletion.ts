import { type Deletion, findLastDeletion } from "../server_files/look_back/deletion.ts";
import type { PastFiles } from "../server_files/look_back/past.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { explainStorageErrors, loadZxid } from "../server_files/load_moment.ts";
import { CliError, failure } from "../kit/errors.ts";

/**
 * Finds out from the logs when a znode was last deleted, and loads the tree as it was before.
 *
 * @param path As the server has it, without a chroot.
 * @returns Null if the logs have no deletion of it.
 * @throws {CliError} If it was ephemeral, or the files do not reach back.
 */
export function loadTreeBeforeDeletion(
  files: PastFiles,
  path: string,
): { readonly deletion: Deletion; readonly tree: DataTree } | null {
  const { disk, dirs } = files;
  const deletion = explainStorageErrors(files, () => findLastDeletion({ disk, directory: dirs.logs, path }));
  if (deletion === null) return null;
  if (deletion.isEnd) throw ephemeralError(path);
  const before = deletion.firstZxid - 1;
  return { deletion, tree: loadZxid(files, before, `zxid 0x${before.toString(16)}`) };
}

/** @returns The error for an ephemeral znode, which cannot be restored. */
export function ephemeralError(path: string): CliError {
  return failure(`${path} was ephemeral: it belonged to a session that has ended, so it is not restored`);
}
