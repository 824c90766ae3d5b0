/**
 * Lets a learner switch to a leader's snapshot and the txns after that snapshot in one atomic step.
 *
 * Problem: the snapshot is fuzzy, so it is correct only together with the txns that follow it. Those txns in
 * turn do not fit the learner's old data. So after a crash, recovery must see both new files or neither. But
 * two files cannot be renamed at once.
 *
 * Idea: the txns are first written to a _pending log_ with a hidden name, `.log.<first
 * txn>.after.<snapshot>`. Recovery reads a pending log only if the snapshot in its name is the newest
 * snapshot. So the one rename that gives the snapshot its name makes both files count. Afterwards the log
 * gets its ordinary name.
 */
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { type DiskWork, fileCall, fsyncDirectoryCall, type ReadWork } from "../disk_work.ts";
import { type DatedFile, joinPath, listByZxidInSteps, logName, partialName } from "../file_names.ts";
import { LogEntryBuffer } from "../log/log_entry_buffer.ts";
import { createLog, LogFile, noPadding } from "../log/log_file.ts";
import { discardFile, renameDurably } from "../small_files.ts";

const pendingName = /^\.log\.([0-9a-f]+)\.after\.([0-9a-f]+)$/;
const batchBytes = 1024 * 1024;

/** Durably writes the txns that follow a snapshot. There must be at least one. @throws {DiskError} */
export function* writePendingLog(
  dirs: DataDirs,
  snapshotZxid: Zxid,
  txns: readonly LoggedEntry[],
): DiskWork {
  const partial = joinPath(dirs.logs, partialName("log"));
  const name = `.${logName(txns[0].zxid)}.after.${zxidToHex(snapshotZxid)}`;
  try {
    yield* writeLog(partial, snapshotZxid, txns);
    yield* renameDurably(partial, joinPath(dirs.logs, name));
  } catch (error) {
    yield* discardFile(partial);
    throw error;
  }
}

function* writeLog(path: string, zxidBefore: Zxid, txns: readonly LoggedEntry[]): DiskWork {
  yield* createLog(path, noPadding, false);
  using file = yield* fileCall({ op: "open", path, mode: "write" });
  const [log, buffer] = [new LogFile(file, noPadding), new LogEntryBuffer()];
  for (const txn of txns) {
    buffer.append(txn.bytes, txn.start, txn.end, txn.zxid);
    if (buffer.length < batchBytes && txn !== txns.at(-1)) continue;
    yield* log.append(buffer.take(), zxidBefore, false);
    buffer.release();
  }
  yield { op: "fsync", file };
  yield { op: "close", file };
}

/** @returns The valid pending log, if there is one. @throws {DiskError} */
export function* findPendingLog(dirs: DataDirs): ReadWork<DatedFile | undefined> {
  return (yield* listPendingLogs(dirs)).find(({ counts }) => counts);
}

/** Durably renames the valid pending log to a real log, and removes all others. @throws {DiskError} */
export function* promoteOrRemovePendingLogs(dirs: DataDirs): DiskWork {
  for (const { path, zxid, counts } of yield* listPendingLogs(dirs)) {
    // The process that renamed the snapshot may have been killed before the rename was durable.
    yield fsyncDirectoryCall(dirs.snapshots);
    yield counts ? { op: "rename", path, to: joinPath(dirs.logs, logName(zxid)) } : { op: "remove", path };
    yield fsyncDirectoryCall(dirs.logs);
  }
}

function* listPendingLogs(dirs: DataDirs): ReadWork<(DatedFile & { counts: boolean })[]> {
  const found = [];
  for (const name of yield* fileCall({ op: "list", path: dirs.logs })) {
    const [zxid, after] = pendingName.exec(name)?.slice(1).map((hex) => Number.parseInt(hex, 16)) ?? [];
    if (zxid === undefined) continue;
    const snapshots = yield* listByZxidInSteps(dirs.snapshots, "snapshot");
    // Apache and earlier Zoon releases ignore a pending log, and may have written newer logs since.
    const logs = yield* listByZxidInSteps(dirs.logs, "log");
    const counts = snapshots.at(-1)?.zxid === after && logs.every((log) => log.zxid <= after);
    found.push({ name, path: joinPath(dirs.logs, name), zxid, counts });
  }
  return found;
}
