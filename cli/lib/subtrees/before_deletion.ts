import { type Zxid, zxidToHex } from "../../../src/protocol/zxid.ts";
import { type Deletion, findLastDeletion } from "../server_data/look_back/deletion.ts";
import { type PastFiles, requireNewestLog } from "../server_data/look_back/past.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { explainStorageErrors, loadZxid } from "../server_data/look_back/load_moment.ts";
import { CliError, failure } from "../kit/errors.ts";
import { showText } from "../kit/text/show.ts";
import { readZnodeContent } from "./tree_znodes.ts";

/**
 * Finds out from the logs when a znode was last deleted, and loads the tree as it was before.
 *
 * @param path As the server has it, without a chroot.
 * @returns Null if the logs have no deletion of it.
 * @throws {CliError} If it was ephemeral, the files do not reach back, or a part of it was deleted again.
 */
export function loadTreeBeforeDeletion(
  files: PastFiles,
  path: string,
): { readonly deletion: Deletion; readonly tree: DataTree } | null {
  const { disk, dirs } = files;
  const deletion = explainStorageErrors(files, () => findLastDeletion({ disk, directory: dirs.logs, path }));
  if (deletion === null) return null;
  explainStorageErrors(files, () => requireNewestLog(files));
  if (deletion.isEnd) throw ephemeralError(path);
  const before = formatZxidBefore(deletion.firstZxid);
  const tree = loadZxid(files, deletion.firstZxid - 1, `zxid ${before}`);
  const [laterPath, laterZxid] = [...deletion.deletedLater].findLast(([each]) => {
    const znode = tree.store.findPath(each);
    return znode !== noZnode && readZnodeContent(tree, znode, "") !== null;
  }) ?? [];
  if (laterZxid === undefined) return { deletion, tree };
  const [whole, part] = [path, laterPath!].map((each) => showText(each));
  throw failure(
    `${part} was created and deleted again after the deletion of ${whole}, so there are two states. ` +
      "Nothing was written. Choose one with zoon undelete:\n" +
      `  --at ${formatZxidBefore(laterZxid)}  the newer state, before ${part} was deleted again\n` +
      `  --at ${before}  the older state, before ${whole} was deleted`,
  );
}

function formatZxidBefore(zxid: Zxid): string {
  return `0x${zxidToHex(zxid - 1)}`;
}

/** @returns The error for an ephemeral znode, which cannot be restored. */
export function ephemeralError(path: string): CliError {
  return failure(`${path} was ephemeral: it belonged to a session that has ended, so it is not restored`);
}
