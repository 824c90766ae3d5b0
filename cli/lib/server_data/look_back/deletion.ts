/**
 * Finds the txns that deleted a subtree. A znode can be deleted only after its children, so a recursive
 * delete is often many txns, and other clients write in between.
 */
import { noSession, type SessionId } from "../../../../src/protocol/session_id.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { hasDeletionMark } from "../../kit/deletion_mark.ts";
import { BlankZnodes } from "./blank_znodes.ts";
import { type HistorySearch, readChanges } from "./history.ts";

/** The deletes of one session between two txns, both included. */
export interface DeleteRun {
  readonly session: SessionId;
  readonly firstZxid: Zxid;
  readonly lastZxid: Zxid;
}

/** How a znode and its descendants were deleted. */
export interface Deletion {
  /** More than one if a recursive delete stopped halfway, and another one went on. */
  readonly runs: readonly DeleteRun[];
  /** False if the deletion stopped before it reached the znode itself. */
  readonly isComplete: boolean;
  /** The txn that deleted the first znode of the subtree. Before it, the subtree was complete. */
  readonly firstZxid: Zxid;
  /** The last txn of the deletion. */
  readonly zxid: Zxid;
  readonly timeMs: number;
  readonly session: SessionId;
  /** True for an ephemeral that was deleted with its session. */
  readonly isEnd: boolean;
  /**
   * Znodes of the subtree that clients have created again and then deleted, and that are still missing. Each
   * has the first txn of its deletion, and the newest comes last. Ephemerals and blank znodes are left out.
   */
  readonly deletedLater: Map<string, Zxid>;
}

interface OpenRun extends DeleteRun {
  lastZxid: Zxid;
  lastMs: number;
  isMarked: boolean;
  /** The paths that the run has deleted. */
  readonly paths: Set<string>;
  /** True if the run has deleted more than stand-ins and ephemeral descendants. */
  hasState: boolean;
}

/** Deletes that are more than this many ms apart count as separate deletions. */
const pauseMaxMs = 10_000;
/** The same after a marked delete. It leaves the time to fix a permission, and to delete the rest. */
const markedPauseMaxMs = 60 * 60_000;

/**
 * Finds the last deletion of a znode. Deletes count as one deletion if one session did them without a longer
 * pause, and made no other change in the subtree meanwhile.
 *
 * A deletion that stops halfway looks like any client's deletes below the znode. So it is found only if it
 * has the mark of `deleteSubtree`.
 *
 * Deletes that remove only the blank stand-ins for the znodes of a deletion are no further deletion.
 *
 * @returns Null if the logs have no deletion of it. @throws {CorruptLogError | DiskError}
 */
export function findLastDeletion(
  search: Pick<HistorySearch, "disk" | "directory" | "path">,
): Deletion | null {
  const begun = new Map<SessionId, OpenRun>();
  /** The runs that belong to the current deletion. */
  let runs: OpenRun[] = [];
  let lastOtherZxid: Zxid | null = null;
  let found = null as { readonly runs: readonly OpenRun[] } & Omit<Deletion, "runs"> | null;
  const blanks = new BlankZnodes();
  const ephemerals = new Set<string>();
  const startRun = (session: SessionId, zxid: Zxid, timeMs: number): OpenRun => ({
    session,
    firstZxid: zxid,
    lastZxid: zxid,
    lastMs: timeMs,
    isMarked: false,
    paths: new Set(),
    hasState: false,
  });
  const findRun = (session: SessionId, timeMs: number) => {
    const run = begun.get(session);
    return run && timeMs - run.lastMs <= (run.isMarked ? markedPauseMaxMs : pauseMaxMs) ? run : undefined;
  };
  const changes = readChanges({
    ...search,
    below: true,
    onTxn({ clientId: session, zxid, timeMs }, txn) {
      if (!hasDeletionMark(txn, search.path)) return;
      const run = findRun(session, timeMs) ?? startRun(session, zxid, timeMs);
      run.isMarked = true;
      begun.set(session, run);
    },
  });
  for (const change of changes) {
    const { header, kind, path, txn } = change;
    const wasBlank = blanks.follow(change);
    const { clientId: session, zxid, timeMs } = header;
    if (kind === "create") found?.deletedLater.delete(path);
    if ("ephemeral" in txn && txn.ephemeral) ephemerals.add(path);
    const wasEphemeral = kind === "delete" && ephemerals.delete(path);
    if (kind !== "delete") {
      begun.delete(session);
      lastOtherZxid = zxid;
      continue;
    }
    const isComplete = path === search.path;
    // A multi that also writes is no part of a recursive delete.
    const isBesideWrite = zxid === lastOtherZxid && !isComplete;
    // The end of a session deletes ephemerals, and counts as a deletion of its own.
    const isEnd = "paths" in txn;
    const run = (isEnd ? undefined : findRun(session, timeMs)) ?? startRun(session, zxid, timeMs);
    [run.lastZxid, run.lastMs] = [zxid, timeMs];
    if (!isEnd && !isBesideWrite) begun.set(session, run);
    // The server itself deletes containers and TTL znodes, without a session.
    const isStandIn = wasBlank &&
      found?.runs.some(({ paths }) => session === noSession || paths.has(path)) === true;
    run.hasState ||= wasEphemeral ? isComplete : !isStandIn;
    run.paths.add(path);
    if (isComplete || run.isMarked) {
      if (runs.every(({ lastMs }) => timeMs - lastMs > markedPauseMaxMs)) runs = [];
      if (!runs.includes(run)) runs.push(run);
      if (runs.some(({ hasState }) => hasState)) {
        const firstZxid = Math.min(...runs.map((each) => each.firstZxid));
        found = { runs, isComplete, firstZxid, zxid, timeMs, session, isEnd, deletedLater: new Map() };
      }
    } else if (found?.isComplete && !wasEphemeral && !wasBlank && session !== noSession) {
      found.deletedLater.set(path, run.firstZxid);
    }
    if (isComplete) {
      begun.clear();
      runs = [];
    }
  }
  return found;
}
