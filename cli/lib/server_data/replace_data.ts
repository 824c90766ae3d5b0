import { join } from "node:path";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { processIdentity } from "../../../src/io/process/process_identity.ts";
import type { History } from "../../../src/protocol/data_summary.ts";
import { type Zxid, zxidToHex } from "../../../src/protocol/zxid.ts";
import { lockDataDirs } from "../../../src/storage/data_lock.ts";
import { historyCopyName, historyName, snapshotName } from "../../../src/storage/file_names.ts";
import { makeOldFilesDirName } from "../../../src/storage/recovery/moved_files.ts";
import {
  applyOperatorDecision,
  type DecisionOptions,
  type OldData,
  replaceData,
} from "../../../src/storage/recovery/restore.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { chownToDataDirOwner, makeDirectoryForServer } from "./data_owner.ts";
import type { ServerStorage } from "./server_storage.ts";
import { explainStorageError } from "./storage_failure.ts";

/** A server whose data is replaced. */
export interface Target extends ServerStorage {
  readonly old: OldData;
}

/**
 * Replaces the data of servers by a tree, which begins in a new epoch.
 *
 * @param decision It covers the old data of the servers, and that of `seen`.
 * @returns Directories with the old data. @throws {CliError}
 */
export function replaceWithTree(
  tree: DataTree,
  targets: readonly Target[],
  { kind = "restore", seen = [], keepsSessions }: Partial<DecisionOptions> = {},
): string[] {
  const wallMs = Date.now();
  try {
    const history = applyOperatorDecision(tree, {
      kind,
      seen: [...seen, ...targets.map(({ old }) => old)],
      wallMs,
      keepsSessions,
    });
    return targets.flatMap((target) =>
      restoreTo(target, tree, history, makeOldFilesDirName("before", wallMs))
    );
  } catch (error) {
    throw explainStorageError(error);
  }
}

/** A range of txns, in hexadecimal. */
export interface DiscardedTxns {
  readonly after: string;
  readonly upTo: string;
}

/** @returns The txns that the old data had after `kept`; undefined if it had none. */
export function findDiscardedTxns(kept: Zxid, old: readonly OldData[]): DiscardedTxns | undefined {
  const had = Math.max(...old.map(({ zxid, history }) => findLastRealTxn(zxid, history)));
  return had > kept ? formatZxidRange(kept, had) : undefined;
}

/**
 * @returns The zxid of the last real txn up to `zxid`. The first zxid of an operator's decision, such as a
 *   restore, is not a txn, so it maps to the last txn that the decision kept.
 */
function findLastRealTxn(zxid: Zxid, history: History): Zxid {
  const decision = history.find((entry) => entry.decision?.begins === zxid)?.decision;
  return decision === undefined || decision.from >= zxid ? zxid : findLastRealTxn(decision.from, history);
}

export function formatZxidRange(after: Zxid, upTo: Zxid): DiscardedTxns {
  return { after: `0x${zxidToHex(after)}`, upTo: `0x${zxidToHex(upTo)}` };
}

export function formatDiscardedTxns(txns: DiscardedTxns | undefined): string[] {
  return txns === undefined ? [] : [`Discarded: the old data's txns after ${txns.after} up to ${txns.upTo}`];
}

/** @returns The directories that the old data was moved to. */
function restoreTo({ config, dirs, old }: Target, tree: DataTree, history: History, aside: string): string[] {
  const { dataDir, dataLogDir } = config.storage;
  for (const directory of [dataDir, dataLogDir]) makeDirectoryForServer(dataDir, directory);
  const lock = lockDataDirs(nodeDisk, [dataDir, dataLogDir], processIdentity);
  try {
    const moved = replaceData(nodeDisk, { dirs, tree, history, old, aside });
    // `version-2` may be a link to a directory with files of other users.
    const written = [snapshotName(tree.lastProcessedZxid), historyName, historyCopyName];
    chownToDataDirOwner(dataDir, [
      dirs.snapshots,
      ...written.map((name) => join(dirs.snapshots, name)),
      ...moved,
    ]);
    return moved;
  } finally {
    lock.release();
  }
}
