import type { Disk } from "../../base/disk.ts";
import { silentLogger } from "../../base/log.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import { txnTimeOf } from "../../protocol/txn.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { DataDirs } from "../data_dirs.ts";
import { inspect, summarizeData } from "./inspect.ts";
import { findOldData, type OldData } from "./restore.ts";

/** The data that can be salvaged from a stopped server's files, which may be damaged. */
export interface Survivor {
  /** The tree with all data that can be read. */
  readonly tree: DataTree;
  readonly old: OldData;
  readonly data: DataSummary;
  /** The leader's timestamp on the newest txn, in ms since 1970; null if that txn is not in the log. */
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
