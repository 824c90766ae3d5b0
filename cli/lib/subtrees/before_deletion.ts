/**
 * Reads deleted znodes from a server's files. Other clients may write while a subtree is being deleted, so no
 * single state of the tree has what was lost. Each znode is read just before the txn that removed it.
 */
import { parentPath } from "../../../src/protocol/path.ts";
import { type Zxid, zxidToHex } from "../../../src/protocol/zxid.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { isOpenAndEmpty } from "../server_data/look_back/blank_znodes.ts";
import { type Deletion, findLastDeletion } from "../server_data/look_back/deletion.ts";
import { explainStorageErrors, loadZxid } from "../server_data/look_back/load_moment.ts";
import { type PastFiles, replayUntil, requireNewestLog } from "../server_data/look_back/past.ts";
import { isSameAcl } from "./acls.ts";
import { findRemovals, type Removal, type UndoneDeletes } from "./removals.ts";
import { type CliError, failure } from "../kit/errors.ts";
import { showText } from "../kit/text/show.ts";
import { listAncestorPaths } from "./nested_paths.ts";
import type { OldZnodes } from "./plans/restore_subtree.ts";
import { isSameData, type ZnodeContent } from "./subtree.ts";
import { readZnodeContent } from "./tree_znodes.ts";

/** A deleted znode, or an ancestor of one. Its path is the server's, without a chroot. */
export interface DeletedZnode extends ZnodeContent {
  readonly czxid: Zxid;
}

export interface LoadedZnodes {
  /** The removed znodes and their ancestors, without ephemerals. */
  readonly znodes: DeletedZnode[];
  /** How many further znodes the subtrees had before, which other clients deleted meanwhile. */
  readonly deletedByOthers: number;
  /** Removed znodes that are not among `znodes`, since a later one with other content had their path. */
  readonly superseded: Removal[];
}

/**
 * Finds out from the logs when a znode was last deleted, and loads what that deletion removed.
 *
 * @param path As the server has it, without a chroot.
 * @param isCopy True if the znodes go to another path. It then does no harm that there is a later state.
 * @returns Null if the logs have no deletion of it.
 * @throws {CliError} If it was ephemeral, the files do not reach back, or a part of it was deleted again.
 */
export function loadLastDeletion(
  files: PastFiles,
  path: string,
  isCopy = false,
): LoadedZnodes & { readonly deletion: Deletion } | null {
  const { disk, dirs } = files;
  const deletion = explainStorageErrors(files, () => findLastDeletion({ disk, directory: dirs.logs, path }));
  if (deletion === null) return null;
  explainStorageErrors(files, () => requireNewestLog(files));
  if (deletion.isEnd) throw ephemeralError(path);
  const { runs, isComplete, zxid, firstZxid, deletedLater } = deletion;
  const loaded = loadDeletedZnodes(files, { roots: [path], runs, endZxid: isComplete ? zxid : Infinity });
  const paths = new Set(loaded.znodes.map(({ relativePath }) => relativePath));
  if (!paths.has(path)) {
    if (isComplete) throw ephemeralError(path);
    return null;
  }
  const [laterPath, laterZxid] = [...deletedLater].findLast(([each]) => paths.has(each)) ?? [];
  if (laterZxid === undefined || isCopy) return { deletion, ...loaded };
  const [whole, part] = [path, laterPath!].map((each) => showText(each));
  throw failure(
    `${part} was created and deleted again after the deletion of ${whole}, so there are two states. ` +
      "Nothing was written. Choose one with zoon undelete:\n" +
      `  --at ${formatZxidBefore(laterZxid)}  the newer state, before ${part} was deleted again\n` +
      `  --at ${formatZxidBefore(firstZxid)}  the older state, before ${whole} was deleted`,
  );
}

/** Loads the tree once, and replays the log through the deletes. @throws {CliError} */
export function loadDeletedZnodes(files: PastFiles, deletes: UndoneDeletes): LoadedZnodes {
  const { removals, byOthers, superseded } = explainStorageErrors(files, () => findRemovals(files, deletes));
  const pathsByTxn = Map.groupBy(removals.keys(), (path) => removals.get(path)!);
  const supersededByTxn = Map.groupBy(superseded, ({ zxid }) => zxid);
  const zxids = [...pathsByTxn.keys(), ...supersededByTxn.keys()].sort((one, other) => one - other);
  if (zxids.length === 0) return { znodes: [], deletedByOthers: 0, superseded };
  const tree = loadZxid(files, zxids[0] - 1, `zxid ${formatZxidBefore(zxids[0])}`);
  const deletedByOthers = [...byOthers].map((path) => tree.store.findPath(path))
    .filter((ref) => ref !== noZnode && !tree.isEphemeral(ref)).length;
  const znodes = new Map<string, DeletedZnode>();
  const readContent = (path: string): DeletedZnode | null => {
    const ref = tree.store.findPath(path);
    const content = ref === noZnode ? null : readZnodeContent(tree, ref, path);
    return content && { ...content, czxid: tree.store.czxidOf(ref) };
  };
  const read = (path: string): boolean => {
    const znode = readContent(path);
    if (znode !== null) znodes.set(path, znode);
    return znode !== null;
  };
  const earlier = new Map<Removal, ZnodeContent | null>();
  const beforeTxn = (zxid: Zxid) => {
    for (const each of supersededByTxn.get(zxid) ?? []) earlier.set(each, readContent(each.path));
    for (const path of pathsByTxn.get(zxid) ?? []) {
      if (!read(path)) continue;
      for (const ancestor of listAncestorPaths(path)) if (!znodes.has(ancestor)) read(ancestor);
    }
  };
  explainStorageErrors(files, () => replayUntil(files, tree, zxids.at(-1)!, beforeTxn));
  return {
    znodes: [...znodes.values()],
    deletedByOthers,
    superseded: superseded.filter((each) => isLost(earlier.get(each), znodes.get(each.path))),
  };
}

function isLost(earlier: ZnodeContent | null | undefined, last: ZnodeContent | undefined): boolean {
  if (!earlier || isOpenAndEmpty(earlier)) return false;
  return !last || !isSameData(earlier.data, last.data, true) || !isSameAcl(earlier.acl, last.acl, null);
}

/** Orders deleted znodes for a restore. A subtree is empty if nothing in it was removed. */
export function indexDeletedZnodes(znodes: readonly DeletedZnode[]): OldZnodes {
  const byPath = new Map(znodes.map((znode) => [znode.relativePath, znode]));
  const oldestFirst = znodes.toSorted((one, other) =>
    one.czxid - other.czxid || (one.relativePath < other.relativePath ? -1 : 1)
  );
  const children = Map.groupBy(oldestFirst, ({ relativePath }) => parentPath(relativePath));
  return {
    readZnode: (path) => byPath.get(path)!,
    *listSubtree(root) {
      const waiting = byPath.has(root) ? [byPath.get(root)!] : [];
      for (let znode = waiting.pop(); znode !== undefined; znode = waiting.pop()) {
        const below = children.get(znode.relativePath) ?? [];
        for (const child of below.toReversed()) waiting.push(child);
        const sequence = znode.sequence === below.length ? undefined : znode.sequence;
        yield { ...znode, relativePath: znode.relativePath.slice(root.length), sequence };
      }
    },
  };
}

export function formatZxidBefore(zxid: Zxid): string {
  return `0x${zxidToHex(zxid - 1)}`;
}

/** @returns The error for an ephemeral znode, which cannot be restored. */
export function ephemeralError(path: string): CliError {
  return failure(`${path} was ephemeral: it belonged to a session that has ended, so it is not restored`);
}
