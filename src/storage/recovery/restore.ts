/**
 * Carries out an operator's _decision_: a restore, a repair, `zoon recover-quorum` or the promotion of a
 * mirror. Each of them loads a tree, and replaces all files of a server by one snapshot of that tree. That
 * takes two steps:
 *
 * 1. {@link applyOperatorDecision} gives the tree a zxid 1000 epochs after the newest known epoch. The old
 *    ensemble may have elected more leaders than the files show, and its clients refuse a server with older
 *    zxids than they have seen. The function also adds the decision to the history. From that entry other
 *    servers learn which txns the operator has agreed to lose.
 * 2. {@link replaceDataInSteps} writes the tree as a snapshot, and moves the old files aside.
 */
import { assert } from "../../base/assert.ts";
import type { Disk, DiskReader } from "../../base/disk.ts";
import { cutHistoryAt, epochsAhead, withEntries } from "../../consensus/history.ts";
import type { Decision, History, HistoryEntry } from "../../protocol/data_summary.ts";
import { epochMax, epochOf, type Zxid } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import { bootstrapFrom } from "../snapshots/backup.ts";
import { type DataDirs, versionDirectoryMode } from "../data_dirs.ts";
import { type DiskWork, fileCall, fsyncDirectoryCall, runNow } from "../disk_work.ts";
import { epochNames } from "./epoch_files.ts";
import { RecoveryError } from "../errors.ts";
import {
  historyCopyName,
  historyName,
  interimHintName,
  joinPath,
  listByZxid,
  listCopies,
  parentOf,
  syncMarkerName,
} from "../file_names.ts";
import { computeFingerprint, writeHistory } from "./history_file.ts";
import { collectEvidence, readLogEnd, readSmallFiles } from "./inspect.ts";
import { MovedFiles } from "./moved_files.ts";
import { removeLeftovers } from "./prepare.ts";
import { SnapshotWriter } from "../snapshots/snapshot_writer.ts";
import { findNewestRecordedZxid, judgeHistory } from "./verdict.ts";

/** Data that a server left in its directories. */
export interface OldData {
  /** Paths of its epoch files, logs and snapshots. */
  readonly files: readonly string[];
  /** The newest epoch recorded in the files. */
  readonly epoch: number;
  /** The newest txn recorded in the files. */
  readonly zxid: Zxid;
  readonly history: History;
}

/**
 * Finds all data that a server left in its directories. It loads none, as it may be large or damaged.
 *
 * @throws {DiskError}
 */
export function findOldData(disk: DiskReader, given: DataDirs): OldData {
  const [snapshots, logs = snapshots] = [given.snapshots, given.logs].filter((directory) =>
    disk.exists(directory)
  );
  if (snapshots === undefined) return { files: [], epoch: 0, zxid: 0, history: [] };
  const dirs = { snapshots, logs };
  const dated = [...new Set([logs, snapshots])].map((directory) => ({
    files: [...listByZxid(disk, directory, "log"), ...listByZxid(disk, directory, "snapshot")],
    copies: listCopies(disk, directory).map((name) => joinPath(directory, name)),
  }));
  // A file with a damaged inode is listed, but cannot be looked up.
  const listed = disk.list(snapshots);
  const existing = (names: readonly string[]) =>
    names.filter((name) => listed.includes(name)).map((name) => joinPath(snapshots, name));
  const files = [
    ...existing(epochNames),
    ...dated.flatMap(({ files, copies }) => [...files.map(({ path }) => path), ...copies]),
  ];
  const small = readSmallFiles(disk, dirs);
  const { current, accepted, marker } = small;
  const zxid = findNewestRecordedZxid(readLogEnd(disk, dirs), marker, collectEvidence(small, dirs));
  const epochs = dated.flatMap(({ files }) => files.map(({ zxid }) => epochOf(zxid)));
  return {
    files: files.length === 0
      ? []
      : [...existing([historyName, historyCopyName, syncMarkerName, interimHintName]), ...files],
    epoch: Math.max(epochOf(zxid), current.epoch ?? 0, accepted.epoch ?? 0, ...epochs),
    zxid,
    history: judgeHistory(small, zxid).stored.history,
  };
}

/** What {@link applyOperatorDecision} needs. */
export interface DecisionOptions {
  readonly kind: Decision["kind"];
  /** The old data that was shown to the operator, who agrees to lose its txns but not any newer txns. */
  readonly seen: readonly OldData[];
  readonly wallMs: number;
  /** See `bootstrapFrom`. */
  readonly keepsSessions?: boolean;
}

/**
 * Turns a tree into the first state of a new epoch.
 *
 * @returns Its history.
 * @throws {RecoveryError} If the epochs are used up.
 */
export function applyOperatorDecision(
  tree: DataTree,
  { kind, seen, wallMs, keepsSessions }: DecisionOptions,
): History {
  const from = tree.lastProcessedZxid;
  const epoch = Math.max(epochOf(from), ...seen.map((old) => old.epoch)) + epochsAhead;
  if (epoch > epochMax) {
    throw new RecoveryError(`the epoch of this data is too high: ${epoch} (the maximum is ${epochMax})`);
  }
  const newest = seen.reduce((one, other) => other.zxid > one.zxid ? other : one);
  // A backup has no history, so it supersedes no txns: another ensemble may have used the same zxids.
  const before = cutHistoryAt(newest.history, newest.zxid);
  // The fingerprint is the same on every machine, so that servers recognize the same backup.
  const fingerprint = computeFingerprint(new TextEncoder().encode(`${kind} ${from} ${tree.digest}`));
  bootstrapFrom(tree, epoch, wallMs, keepsSessions);
  const decision = { kind, from: cutHistoryAt(newest.history, from).zxid, begins: tree.lastProcessedZxid };
  assert(before.zxid < decision.begins, "a decision is newer than all txns that it covers");
  const entry: HistoryEntry = { epoch, fingerprint, follows: before.zxid, decision };
  return withEntries(before.history, [entry]);
}

/** What {@link replaceDataInSteps} writes. */
export interface NewData {
  readonly dirs: DataDirs;
  /** The tree after {@link applyOperatorDecision} has been applied to it. */
  readonly tree: DataTree;
  readonly history: History;
  readonly old: OldData;
  /** Name of the directories into which the old files are moved. */
  readonly aside: string;
}

/**
 * Writes a tree as the only data of a server, and moves its old files to a directory next to them.
 *
 * The snapshot comes first: it is newer than all old files, so a server would begin with it. After a crash in
 * between, the next start finds the old data or the new. It never finds an empty directory.
 *
 * @returns The directories with the old files.
 * @throws {DiskError}
 */
export function* replaceDataInSteps({ dirs, tree, history, old, aside }: NewData): DiskWork<string[]> {
  assert(history.at(-1)?.decision?.begins === tree.lastProcessedZxid, "new data begins with a decision");
  assert(epochOf(tree.lastProcessedZxid) > old.epoch, "new data is newer than all old files");
  const directory = dirs.snapshots;
  const moved = new MovedFiles(aside, tree.lastProcessedZxid);
  // A file with a damaged inode cannot be moved. This call fails for it, before anything has changed.
  for (const path of old.files) if (!moved.mayStay(path)) yield { op: "exists", path };
  yield { op: "makeDirectory", path: directory, mode: versionDirectoryMode };
  yield fsyncDirectoryCall(parentOf(directory));
  if (old.files.length === 0) yield* removeLeftovers(dirs);
  yield* SnapshotWriter.writeAtOnce({
    directory,
    tree,
    compression: "none",
    packer: null,
    withLastZxid: true,
  });
  for (const path of old.files) yield* moved.move(path);
  if (yield* fileCall({ op: "exists", path: dirs.logs })) yield fsyncDirectoryCall(dirs.logs);
  yield* writeHistory(directory, { history, committed: tree.lastProcessedZxid, isStopped: true });
  return moved.directories;
}

/** The blocking form of {@link replaceDataInSteps}. @throws {DiskError} */
export function replaceData(disk: Disk, data: NewData): string[] {
  return runNow(disk, replaceDataInSteps(data));
}
