import { noSession, type SessionId } from "../../../../src/protocol/session_id.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { type HistorySearch, readChanges } from "./history.ts";

/** How a znode and its descendants were deleted. */
export interface Deletion {
  /** The txn that deleted the first znode of the subtree. Before it, the subtree was complete. */
  readonly firstZxid: Zxid;
  /** The txn that deleted the znode itself. */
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

/** Deletes that are more than this many ms apart count as separate deletions. */
const pauseMaxMs = 10_000;

/**
 * Finds the last deletion of a znode. A znode can be deleted only after its children, often in several txns.
 * They count as one deletion if one session did them without a longer pause, and nothing else changed below
 * the znode meanwhile.
 *
 * @returns Null if the logs have no deletion of it. @throws {CorruptLogError | DiskError}
 */
export function findLastDeletion(search: Omit<HistorySearch, "below">): Deletion | null {
  const begun = new Map<SessionId, { readonly firstZxid: Zxid; lastMs: number }>();
  let lastOtherZxid: Zxid | null = null;
  let found = null as Deletion | null;
  const ephemerals = new Set<string>();
  for (const { header, kind, path, txn } of readChanges({ ...search, below: true })) {
    const { clientId: session, zxid, timeMs } = header;
    if (kind === "create") found?.deletedLater.delete(path);
    if ("ephemeral" in txn && txn.ephemeral) ephemerals.add(path);
    const wasEphemeral = kind === "delete" && ephemerals.delete(path);
    if (kind !== "delete") {
      begun.delete(session);
      lastOtherZxid = zxid;
      continue;
    }
    // A multi that also writes cannot be the start of a deletion: restoring the state before it would lose
    // those writes.
    const isBesideWrite = zxid === lastOtherZxid && path !== search.path;
    // The end of a session deletes ephemerals, and counts as a deletion of its own.
    const isEnd = "paths" in txn;
    let run = begun.get(session);
    if (run === undefined || isEnd || timeMs - run.lastMs > pauseMaxMs) {
      run = { firstZxid: zxid, lastMs: timeMs };
    }
    run.lastMs = timeMs;
    if (!isEnd && !isBesideWrite) begun.set(session, run);
    const { firstZxid } = run;
    if (path === search.path) {
      found = { firstZxid, zxid, timeMs, session, isEnd, deletedLater: new Map() };
      begun.clear();
    } else if (!wasEphemeral && session !== noSession) {
      // The server itself deletes containers and TTL znodes, without a session.
      found?.deletedLater.set(path, firstZxid);
    }
  }
  return found;
}
