/**
 * Chooses how a leader brings a learner to its own state (LearnerHandler.syncFollower):
 *
 * - DIFF: the learner lacks txns, and gets them.
 * - TRUNC: the learner has txns that were never committed. It removes them, and then gets what it lacks.
 * - SNAP: the learner gets the whole tree. That is always right, but costs the most.
 *
 * The leader sends SNAP whenever it cannot prove that DIFF or TRUNC would give the learner the same tree.
 */
import type { JuteWriter } from "../jute/writer.ts";
import { PacketType, writeEntryPacket, writePacket } from "../protocol/quorum_packet.ts";
import { counterOf, epochOf, type Zxid } from "../protocol/zxid.ts";
import type { CommittedLog, LoggedEntry } from "./committed_log.ts";

/** How a learner is synchronized. */
export interface SyncPlan {
  /** DIFF sends the missing txns, TRUNC truncates the learner's log first, SNAP sends the whole tree. */
  readonly how: "DIFF" | "TRUNC" | "SNAP";
  /** Zxid in the DIFF, TRUNC or SNAP packet. For TRUNC, the learner truncates its log to this zxid. */
  readonly zxid: Zxid;
  /** The learner has, or will be sent, all txns up to this zxid. Not used for SNAP. */
  readonly queuedUpTo: Zxid;
}

/** Reads the txn log on disk, in order. */
export interface CatchUpLog {
  /** @returns The next entry, valid until the next call; null at the end or after an error. */
  next(): LoggedEntry | null;
  /**
   * The zxid that precedes the entry last returned by {@link next}. It belongs to the previous entry, or to
   * the snapshot that fills a hole in the log. -1 if unknown.
   */
  readonly before: Zxid;
  /** True if a read has failed. */
  readonly isBroken: boolean;
  close(): void;
}

/** The input of {@link planSync}. */
export interface SyncState {
  /** Newest zxid in the learner's log. */
  readonly learnerZxid: Zxid;
  /** False if the learner must get SNAP instead of TRUNC. */
  readonly canTruncate: boolean;
  /** The largest txn that the learner reads, in bytes, if the learner has reported its limit. */
  readonly txnBytesMax?: number;
  /** The newest committed zxid. Later txns are not part of the plan. */
  readonly lastCommitted: Zxid;
  readonly committedLog: CommittedLog;
  /**
   * Opens the log on disk at `zxid` or the first entry after it. Null if a snapshot would be smaller
   * (`snapshotSizeFactor`).
   */
  openCatchUpLog(zxid: Zxid): CatchUpLog | null;
}

/**
 * Chooses how to synchronize a learner, and writes the txns that it lacks into `queue`, each as PROPOSAL and
 * COMMIT. For SNAP nothing is written.
 *
 * - A learner with txns that this server never had truncates its log to the newest txn that both have. This
 *   server can identify that common txn if its own log contains a txn of the learner's newest epoch, or
 *   contains no txn newer than the learner's. Otherwise the learner gets a snapshot.
 * - A zxid with counter 0 (its low 32 bits) marks the start of an epoch, and is not a txn. So a learner at
 *   such a zxid gets no TRUNC, and no TRUNC has such a zxid as its target.
 * - This server's log has a hole wherever this server was once sent a snapshot instead of txns. A learner
 *   that lacks txns from such a hole gets a snapshot.
 * - A learner that lacks more than `bytesMax`, or a txn that is too large for it, gets a snapshot.
 */
export function planSync(state: SyncState, queue: JuteWriter, bytesMax = Infinity): SyncPlan {
  const start = queue.length;
  const plan = planWithoutSnapshot(state, queue, bytesMax);
  if (plan !== null && (plan.how === "DIFF" || state.canTruncate)) return plan;
  queue.rewind(start);
  return { how: "SNAP", zxid: state.lastCommitted, queuedUpTo: state.lastCommitted };
}

/** @returns Null if the learner cannot be synchronized by DIFF or TRUNC. */
function planWithoutSnapshot(state: SyncState, queue: JuteWriter, bytesMax: number): SyncPlan | null {
  const { learnerZxid, lastCommitted, committedLog } = state;
  const isNewEpoch = counterOf(learnerZxid) === 0;
  const count = committedLog.firstAfter(lastCommitted);
  const max = count === 0 ? lastCommitted : committedLog.at(count - 1).zxid;
  const min = count === 0 ? lastCommitted : committedLog.min;
  if (learnerZxid === lastCommitted) return { how: "DIFF", zxid: learnerZxid, queuedUpTo: learnerZxid };
  if (learnerZxid > max && !isNewEpoch && counterOf(max) !== 0) {
    return { how: "TRUNC", zxid: max, queuedUpTo: max };
  }
  const walk = new Walk(state, max, queue, bytesMax);
  if (learnerZxid >= 0 && learnerZxid === committedLog.base) walk.startAtLearnerZxid(learnerZxid);
  if (walk.last < 0 && learnerZxid < min) walkCatchUpLog(state, walk, min);
  if (walk.last >= 0 || (learnerZxid >= min && learnerZxid <= max)) walkCommitted(committedLog, count, walk);
  return walk.end();
}

/** Walks over the first `count` entries in memory, after those on disk. */
function walkCommitted(committedLog: CommittedLog, count: number, walk: Walk): void {
  // There is a hole between disk and memory: those txns came with a snapshot.
  if (walk.last >= 0 && walk.last < committedLog.base) walk.needsSnapshot = true;
  for (let index = committedLog.firstAfter(walk.last); index < count; index++) {
    if (walk.needsSnapshot) return;
    walk.onEntry(committedLog.at(index));
  }
}

/** Walks over the txns on disk that are older than those in memory. */
function walkCatchUpLog(state: SyncState, walk: Walk, min: Zxid): void {
  const log = state.openCatchUpLog(state.learnerZxid);
  if (log === null) {
    walk.needsSnapshot = true;
    return;
  }
  try {
    for (let entry = log.next(); entry !== null && !walk.needsSnapshot; entry = log.next()) {
      // Later txns on disk are not committed yet.
      if (entry.zxid > state.lastCommitted) break;
      // Log files may overlap.
      if (walk.last >= entry.zxid) continue;
      if (walk.last < 0 && entry.zxid > state.learnerZxid) {
        // The log on disk starts after the learner's zxid, so the txns in between are unknown.
        if (log.before < 0) walk.needsSnapshot = true;
        else if (log.before === state.learnerZxid) walk.startAtLearnerZxid(log.before);
        else walk.setPrecedingZxid(log.before);
      }
      if (!walk.needsSnapshot) walk.onEntry(entry);
      if (entry.zxid >= min) break;
    }
    if (log.isBroken) walk.needsSnapshot = true;
  } finally {
    log.close();
  }
}

/**
 * True if `zxid` directly follows `before`: it has the next counter, or is the first txn of a later epoch.
 */
function areConsecutive(before: Zxid, zxid: Zxid): boolean {
  return zxid === before + 1 || (epochOf(zxid) > epochOf(before) && counterOf(zxid) === 1);
}

/** Walks over entries in order, finds the learner's zxid, and queues the entries after it. */
class Walk {
  needsSnapshot = false;
  /** Zxid of the last entry; -1 before the first. */
  last: Zxid = -1;
  readonly #learnerZxid: Zxid;
  readonly #txnBytesMax: number;
  readonly #max: Zxid;
  readonly #queue: JuteWriter;
  readonly #lengthMax: number;
  #how: "DIFF" | "TRUNC" | null = null;
  #zxid: Zxid = 0;

  constructor(state: SyncState, max: Zxid, queue: JuteWriter, bytesMax: number) {
    this.#learnerZxid = state.learnerZxid;
    this.#txnBytesMax = state.txnBytesMax ?? Infinity;
    this.#max = max;
    this.#queue = queue;
    this.#lengthMax = queue.length + bytesMax;
  }

  /** Call this if the learner's log ends just before the next entry. */
  startAtLearnerZxid(zxid: Zxid): void {
    this.#begin(zxid, zxid);
    this.last = zxid;
  }

  /** Records the zxid just before the next entry. The learner may have that txn. */
  setPrecedingZxid(zxid: Zxid): void {
    this.last = zxid;
  }

  onEntry(entry: LoggedEntry): void {
    const { zxid } = entry;
    const before = this.last;
    if (before >= 0 && !areConsecutive(before, zxid)) {
      this.needsSnapshot = true;
      return;
    }
    this.last = zxid;
    if (zxid < this.#learnerZxid) return;
    if (this.#how === null) {
      this.#begin(before, zxid);
      if (this.#how === null || zxid === this.#learnerZxid) return;
    }
    writeEntryPacket(this.#queue, PacketType.proposal, zxid, entry.bytes, entry.start, entry.end);
    writePacket(this.#queue, PacketType.commit, zxid, null);
    this.needsSnapshot = this.#queue.length > this.#lengthMax || entry.end - entry.start > this.#txnBytesMax;
  }

  /** @returns Null if the learner needs a snapshot. */
  end(): SyncPlan | null {
    if (this.needsSnapshot || this.#how === null) return null;
    return { how: this.#how, zxid: this.#zxid, queuedUpTo: Math.max(this.last, this.#zxid) };
  }

  /** Called for the first entry with the learner's zxid or a higher one. */
  #begin(before: Zxid, zxid: Zxid): void {
    if (zxid === this.#learnerZxid || counterOf(this.#learnerZxid) === 0) {
      this.#how = "DIFF";
      this.#zxid = this.#max;
    } else if (before > 0 && counterOf(before) > 0 && epochOf(before) === epochOf(this.#learnerZxid)) {
      // Each epoch has one leader, so the learner has all of this epoch's txns up to `before`.
      this.#how = "TRUNC";
      this.#zxid = before;
    } else {
      this.needsSnapshot = true;
    }
  }
}
