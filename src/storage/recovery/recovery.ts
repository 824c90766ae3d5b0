import { JuteError } from "../../jute/reader.ts";
import type { SessionId } from "../../protocol/session_id.ts";
import { UnknownTxnError } from "../../protocol/txn.ts";
import { counterOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { ZnodeChoice } from "../../tree/tree_snapshot.ts";
import type { DataFiles } from "../data_dirs.ts";
import { BadSnapshotError, CorruptLogError, MissingTxnsError, RecoveryError } from "../errors.ts";
import { listByZxid, parseCompressionFromName } from "../file_names.ts";
import { LogReader } from "../log/log_reader.ts";
import { isUnusable, loadSnapshot, looksComplete } from "../snapshots/snapshot_reader.ts";
import { UnusableSnapshots } from "../snapshots/unusable_snapshots.ts";
import { readNow } from "../disk_work.ts";
import { compareWithLastTxn } from "./compare_digest.ts";
import { findPendingLog } from "./pending_log.ts";

/** What {@link recover} needs. */
export interface RecoveryOptions extends DataFiles {
  /** The tree to load into. It is emptied first. */
  readonly tree: DataTree;
  /** Replay logs into an empty tree if there is no snapshot (`snapshot.trust.empty`). */
  readonly trustEmptySnapshot: boolean;
  /** Largest expected txn in bytes; see `LogFileReaderOptions.entryBytesMax`. */
  readonly fieldBytesMax: number;
  /** See `LogFileReaderOptions.hadZxid`. */
  readonly hadZxid?: Zxid;
  /**
   * Selects which znodes to load from the snapshot (default: all). Replayed txns must not change other
   * znodes.
   */
  readonly choice?: ZnodeChoice;
  /** Replays only the txns up to this zxid. Default: all txns. */
  readonly untilZxid?: Zxid;
  /**
   * Called for all damage. Recovery then goes on without what is damaged or missing. Without it, the first
   * damage is an error.
   */
  onDamage?(damage: RecoveryError | CorruptLogError): void;
  /** Called before replay begins, with the snapshot that was loaded; null if there is none. */
  onSnapshot?(snapshot: LoadedSnapshot | null): void;
  /**
   * Called after each replayed txn. `bytes[start, end)` is valid until the next call.
   * @param logZxid The zxid in the name of its log.
   */
  onTxn?(zxid: Zxid, bytes: Uint8Array, start: number, end: number, logZxid: Zxid): void;
}

export interface LoadedSnapshot {
  readonly path: string;
  readonly zxid: Zxid;
  /** The snapshot may contain partial changes from txns up to this zxid. */
  readonly endZxid: Zxid;
}

/** Maximum number of snapshots to try, as in Apache. */
const snapshotsTriedMax = 100;

/**
 * Loads the tree from disk: first the newest undamaged snapshot, then every txn logged after that snapshot
 * (FileTxnSnapLog.restore, ZooKeeperServer.loadData). Nothing is written, so this also works on the directory
 * of a running server.
 *
 * A digest mismatch is no damage: the digest in a txn is the leader's, and the leader may have been wrong.
 *
 * A log that has lost its end looks like a shorter log, so this function does not notice that loss.
 * `inspect.ts` finds it by comparing the last txn with what other files name.
 *
 * @throws {RecoveryError} If there are snapshots and none can be read, if there are logs and no snapshot, or
 *   if the log lacks txns.
 * @throws {CorruptLogError} If a log is damaged.
 * @throws {DiskError} If a file cannot be read.
 */
export function recover(options: RecoveryOptions): void {
  const { tree } = options;
  const unusable = new UnusableSnapshots();
  const snapshot = loadNewestSnapshot(options, unusable);
  if (snapshot === null) startWithoutSnapshot(options);
  options.onSnapshot?.(snapshot);
  replay(options, unusable);
  const problem = snapshot && unusable.findProblemAfterReplay(snapshot.zxid, tree.digestAudit.agreedZxid);
  if (problem !== null) report(options, problem);
}

/** @throws {RecoveryError} If loading fails, and {@link RecoveryOptions.onDamage} does not handle it. */
function report({ onDamage }: RecoveryOptions, damage: RecoveryError): void {
  if (onDamage === undefined) throw damage;
  onDamage(damage);
}

/**
 * @returns Sessions that own ephemerals and do not exist. The leader closes them (ZooKeeperServer.loadData).
 */
export function findOrphanedSessions(tree: DataTree): SessionId[] {
  return [...tree.ephemerals.sessions()].filter((session) => !tree.sessions.has(session));
}

function loadNewestSnapshot(options: RecoveryOptions, unusable: UnusableSnapshots): LoadedSnapshot | null {
  const { disk, dirs, tree, logger, fieldBytesMax } = options;
  const all = listByZxid(disk, dirs.snapshots, "snapshot");
  let tried = 0;
  let newestReason = "";
  for (const snapshot of all.toReversed()) {
    let hasEnd = true;
    try {
      hasEnd = readNow(disk, looksComplete(snapshot));
      if (!hasEnd) throw new BadSnapshotError("it is incomplete", true);
      if (tried++ === snapshotsTriedMax) break;
      const { digest, lastZxid } = loadSnapshot(disk, snapshot, tree, fieldBytesMax, options.choice);
      // Counter 0 marks the beginning of an epoch, and is not a txn.
      const ends = [digest?.zxid ?? 0, lastZxid ?? 0].filter((zxid) => counterOf(zxid) > 0);
      return { path: snapshot.path, zxid: snapshot.zxid, endZxid: Math.max(0, ...ends) };
    } catch (error) {
      if (!isUnusable(error)) throw error;
      logger.error("A snapshot cannot be used; trying the previous one", {
        file: snapshot.path,
        reason: error.message,
      });
      newestReason ||= error.message;
      // An uncompressed file that has its end was not cut short. If it seems so, a length in it is damaged.
      // For a compressed file the end was not checked.
      const isCut = error instanceof BadSnapshotError && error.isCut &&
        !(hasEnd && parseCompressionFromName(snapshot.name) === "none");
      unusable.add(snapshot, error.message, isCut);
    }
  }
  // Only unfinished snapshots without a txn: the server was killed while it wrote its first one, and had no
  // data yet.
  if (tried === 0 && all.every((snapshot) => snapshot.zxid === 0)) return null;
  report(
    options,
    new RecoveryError(
      `No snapshot in ${dirs.snapshots} can be read. The newest, ${all.at(-1)?.name}: ${newestReason}`,
    ),
  );
  return null;
}

function startWithoutSnapshot(options: RecoveryOptions): void {
  const { disk, dirs, tree, logger, trustEmptySnapshot } = options;
  tree.clear();
  const logs = listByZxid(disk, dirs.logs, "log");
  if (logs.length === 0) return;
  if (trustEmptySnapshot) {
    const fields = { logs: logs.length, first: logs[0].path };
    logger.warn(
      "Txn logs are replayed without a snapshot because snapshot.trust.empty is set; unset it after this start",
      fields,
    );
    return;
  }
  report(
    options,
    new RecoveryError(
      `There are txn logs in ${dirs.logs} but no snapshot in ${dirs.snapshots}, ` +
        `so everything written before txn 0x${zxidToHex(logs[0].zxid)} is missing. ` +
        "Put the snapshots back. If the data comes from a ZooKeeper before 3.5 that never wrote one, " +
        "set snapshot.trust.empty=true for one start",
    ),
  );
}

function replay(options: RecoveryOptions, unusable: UnusableSnapshots): void {
  const { disk, dirs, tree, logger, fieldBytesMax, untilZxid = Infinity } = options;
  using reader = new LogReader({
    disk,
    directory: dirs.logs,
    fromZxid: tree.lastProcessedZxid + 1,
    // The first log may be missing. (Apache does not notice that.)
    gapless: true,
    pendingLog: readNow(disk, findPendingLog(dirs)),
    logger,
    entryBytesMax: fieldBytesMax,
    hadZxid: options.hadZxid,
    onDamage: options.onDamage,
    onTxnBefore: (txn) => compareWithLastTxn(tree, txn),
  });
  try {
    while (reader.next() && reader.zxid <= untilZxid) {
      try {
        tree.apply(reader.bytes, reader.start, reader.end, null, null);
      } catch (error) {
        if (!(error instanceof JuteError) && !(error instanceof UnknownTxnError)) throw error;
        throw new CorruptLogError(
          `Txn 0x${zxidToHex(reader.zxid)} cannot be applied (${error.message})`,
          { file: reader.path, offset: reader.offset },
          `its checksum is right, so a newer ZooKeeper may have written it`,
        );
      }
      unusable.onReplayed(reader.zxid);
      options.onTxn?.(reader.zxid, reader.bytes, reader.start, reader.end, reader.fileZxid);
    }
  } catch (error) {
    if (error instanceof MissingTxnsError) unusable.onGap(error.before);
    throw error;
  }
}
