/**
 * Finds the txns that deleted a subtree. A znode can be deleted only after its children, so a recursive
 * delete is often many txns, and other clients write in between.
 */
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { noSession, type SessionId } from "../../../../src/protocol/session_id.ts";
import type { TxnBody } from "../../../../src/protocol/txn_types.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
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
   * has the first txn of its deletion, and the newest comes last. Ephemerals are left out.
   */
  readonly deletedLater: Map<string, Zxid>;
}

interface OpenRun extends DeleteRun {
  lastZxid: Zxid;
  lastMs: number;
  isAnnounced: boolean;
}

/** Deletes that are more than this many ms apart count as separate deletions. */
const pauseMaxMs = 10_000;
/** The same after an announced delete. It leaves the time to fix a permission, and to delete the rest. */
const announcedPauseMaxMs = 60 * 60_000;

/**
 * Finds the last deletion of a znode. Deletes count as one deletion if one session did them without a longer
 * pause, and made no other change in the subtree meanwhile.
 *
 * A deletion that stops halfway looks like any client's deletes below the znode. So it is found only if it
 * was announced, as `deleteSubtree` does: with a multi of two checks of the znode, and then only deletes.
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
  let found = null as Deletion | null;
  const ephemerals = new Set<string>();
  const startRun = (session: SessionId, zxid: Zxid, timeMs: number): OpenRun => (
    { session, firstZxid: zxid, lastZxid: zxid, lastMs: timeMs, isAnnounced: false }
  );
  const findRun = (session: SessionId, timeMs: number) => {
    const run = begun.get(session);
    return run && timeMs - run.lastMs <= (run.isAnnounced ? announcedPauseMaxMs : pauseMaxMs)
      ? run
      : undefined;
  };
  const changes = readChanges({
    ...search,
    below: true,
    onTxn({ clientId: session, zxid, timeMs }, txn) {
      if (!isAnnouncement(txn, search.path)) return;
      const run = findRun(session, timeMs) ?? startRun(session, zxid, timeMs);
      run.isAnnounced = true;
      begun.set(session, run);
    },
  });
  for (const { header, kind, path, txn } of changes) {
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
    if (isComplete || run.isAnnounced) {
      if (found !== null && timeMs - found.timeMs > announcedPauseMaxMs) runs = [];
      if (!runs.includes(run)) runs.push(run);
      const firstZxid = Math.min(...runs.map((each) => each.firstZxid));
      found = { runs, isComplete, firstZxid, zxid, timeMs, session, isEnd, deletedLater: new Map() };
    } else if (found?.isComplete && !wasEphemeral && session !== noSession) {
      // The server itself deletes containers and TTL znodes, without a session.
      found.deletedLater.set(path, run.firstZxid);
    }
    if (isComplete) {
      begun.clear();
      runs = [];
    }
  }
  return found;
}

function isAnnouncement(txn: TxnBody, path: string): boolean {
  if (txn.type !== OpCode.multi || txn.txns.length < 2) return false;
  return txn.txns.every((part, at) =>
    at < 2 ? part.type === OpCode.check && part.path === path : part.type === OpCode.delete
  );
}
