import { silentLogger } from "../../../src/base/log.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { noSession } from "../../../src/protocol/session_id.ts";
import { decodeTxnBody, decodeTxnHeader } from "../../../src/protocol/txn.ts";
import { counterOf, type Zxid } from "../../../src/protocol/zxid.ts";
import { MissingTxnsError } from "../../../src/storage/errors.ts";
import { LogReader } from "../../../src/storage/log/log_reader.ts";
import { failure } from "../kit/errors.ts";
import { listAncestorPaths } from "./nested_paths.ts";
import { BlankZnodes } from "../server_data/look_back/blank_znodes.ts";
import type { DeleteRun } from "../server_data/look_back/deletion.ts";
import { hasBytes, listTxnChanges } from "../server_data/look_back/history.ts";
import type { PastFiles } from "../server_data/look_back/past.ts";

/** The deletes to undo. */
export interface UndoneDeletes {
  /** The roots of the subtrees, as the server has them, without a chroot. */
  readonly roots: readonly string[];
  readonly runs: readonly DeleteRun[];
  /** Up to this txn, a path that another client deletes stays deleted. Infinity for the end of the logs. */
  readonly endZxid: Zxid;
}

/** A path as the server has it, and the txn that removed its znode. */
export interface Removal {
  readonly path: string;
  readonly zxid: Zxid;
}

export interface Removals {
  /** For each path, the txn that removed the znode. An ancestor that was never deleted is left out. */
  readonly removals: Map<string, Zxid>;
  /** The paths in the subtrees that stay deleted, since other clients deleted them meanwhile. */
  readonly byOthers: Set<string>;
  /** The removals that do not come back, since the path was created again and deleted again. */
  readonly superseded: Removal[];
}

/**
 * Finds the znodes that come back if deletes are undone: those that the deletes removed, and their ancestors.
 * If a path was created again and deleted again, the last delete decides. But the delete of a blank znode
 * stands for the delete before it.
 *
 * @throws {CliError} If the logs end before the deletes do. @throws {CorruptLogError | DiskError}
 */
export function findRemovals(files: PastFiles, deletes: UndoneDeletes): Removals {
  const { roots, runs, endZxid } = deletes;
  const rootSet = new Set(roots);
  const removals = new Map<string, Zxid>();
  /** The next delete of each ancestor of a removed znode, by anybody; null until there is one. */
  const ancestors = new Map<string, Zxid | null>();
  const ephemerals = new Set<string>();
  const byOthers = new Set<string>();
  const superseded: Removal[] = [];
  const blanks = new BlankZnodes();
  /** For each deleted path, the last delete of a znode that was no stand-in. */
  const states = new Map<string, Zxid>();
  for (const change of readChangesSince(files, deletes)) {
    const { header: { clientId, zxid }, kind, path, txn } = change;
    const isStandIn = blanks.follow(change) && states.has(path);
    if ("ephemeral" in txn && txn.ephemeral) ephemerals.add(path);
    if (kind !== "delete" || ephemerals.delete(path)) continue;
    if (!isStandIn) states.set(path, zxid);
    if (ancestors.get(path) === null) ancestors.set(path, states.get(path)!);
    const above = listAncestorPaths(path);
    if (!rootSet.has(path) && !above.some((each) => rootSet.has(each))) continue;
    const isUndone = runs.some((run) =>
      run.session === clientId && run.firstZxid <= zxid && zxid <= run.lastZxid
    );
    if (!isUndone && (isStandIn || zxid > endZxid || clientId === noSession)) continue;
    if (removals.has(path) && !isStandIn) superseded.push({ path, zxid: removals.get(path)! });
    if (isUndone) {
      removals.set(path, states.get(path)!);
      for (const each of above) ancestors.set(each, null);
    } else {
      removals.delete(path);
      byOthers.add(path);
    }
  }
  for (const path of [...removals.keys()]) {
    for (const each of listAncestorPaths(path)) {
      const zxid = ancestors.get(each) ?? null;
      if (zxid !== null && !removals.has(each)) removals.set(each, zxid);
    }
  }
  return { removals, byOthers: byOthers.difference(removals), superseded };
}

/** Reads from the first delete to the end of the logs, or to a gap after the deletes. */
function* readChangesSince({ disk, dirs }: PastFiles, { roots, runs, endZxid }: UndoneDeletes) {
  const fromZxid = Math.min(...runs.map(({ firstZxid }) => firstZxid));
  // A txn that concerns a root or one of its ancestors contains the first name of its path.
  const tops = [...new Set(roots.map((root) => root.split("/", 2).join("/")))].map((top) => Buffer.from(top));
  using reader = new LogReader({ disk, directory: dirs.logs, fromZxid, gapless: true, logger: silentLogger });
  let lastZxid = fromZxid - 1;
  try {
    while (reader.next()) {
      lastZxid = reader.zxid;
      if (!tops.some((top) => hasBytes(reader.bytes, reader.start, reader.end, top))) continue;
      const fields = new JuteReader(reader.bytes, reader.start, reader.end);
      const header = decodeTxnHeader(fields);
      for (const change of listTxnChanges(decodeTxnBody(header.type, fields))) yield { header, ...change };
    }
  } catch (error) {
    if (!(error instanceof MissingTxnsError && error.before >= endZxid)) throw error;
  }
  // The zxid with which an epoch begins has no txn.
  if (lastZxid < endZxid && endZxid !== Infinity && counterOf(endZxid) > 0) {
    throw failure(
      `The logs in ${dirs.logs} end before the deletion does. Nothing was written. ` +
        "Try again when that server has caught up, or run zoon undelete with another server's data",
    );
  }
}
