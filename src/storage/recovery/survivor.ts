import type { Disk } from "../../base/disk.ts";
import { silentLogger } from "../../base/log.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import { txnTimeOf } from "../../protocol/txn.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { DataDirs } from "../data_dirs.ts";
import { inspect, summarizeData } from "./inspect.ts";
import { findOldData, type OldData } from "./restore.ts";

/** What can still be read from the files of a stopped server, whether they are damaged or not. */
export interface Survivor {
  /** The tree with all data that can be read. */
  readonly tree: DataTree;
  readonly old: OldData;
  readonly data: DataSummary;
  /** When the leader made the newest txn, by its clock, Unix ms; null if the log does not have the txn. */
  readonly newestMs: number | null;
  /** What is damaged or missing. Empty if the data is whole. */
  readonly damages: readonly string[];
}

/**
 * Reads all that is left of a server's data into a tree. It skips damaged txns, and applies the intact txns
 * that follow them. Changes nothing on the disk.
 *
 * @param fieldBytesMax See `RecoveryOptions.fieldBytesMax`.
 * @throws {DiskError}
 */
export function salvageDataFiles(
  disk: Disk,
  dirs: DataDirs,
  tree: DataTree,
  fieldBytesMax: number,
): Survivor {
  let newestMs: number | null = null;
  const { verdict, history: { stored } } = inspect({
    disk,
    dirs,
    tree,
    logger: silentLogger,
    trustEmptySnapshot: false,
    isMember: true,
    readsBehindDamage: true,
    fieldBytesMax,
    onTxn: (_zxid, bytes, start) => newestMs = txnTimeOf(bytes, start),
  });
  const old = findOldData(disk, dirs);
  const data = summarizeData(verdict, stored);
  return {
    tree,
    old: { ...old, zxid: Math.max(old.zxid, verdict.had), history: stored.history },
    data,
    newestMs,
    damages: verdict.problems,
  };
}
