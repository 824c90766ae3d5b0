/**
 * Loads a data directory, and passes the findings to `verdict.ts`, which decides whether the data is empty,
 * whole or damaged. Nothing here writes to the disk, so a command can inspect the directory of a running
 * server.
 */
import type { DiskReader } from "../../base/disk.ts";
import { silentLogger } from "../../base/log.ts";
import { cutHistoryAt } from "../../consensus/history.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import { counterOf, epochOf, type Zxid } from "../../protocol/zxid.ts";
import type { DataDirs } from "../data_dirs.ts";
import { readSyncMarker, type SyncMarker } from "./sync_marker.ts";
import { readEpoch } from "./epoch_files.ts";
import { CorruptLogError, isDamage } from "../errors.ts";
import { joinPath, listByZxid } from "../file_names.ts";
import { type HistoryFile, readHistoryFiles, type StoredHistory } from "./history_file.ts";
import { LogFileReader, logRemedy } from "../log/log_file_reader.ts";
import { type LoadedSnapshot, recover, type RecoveryOptions } from "./recovery.ts";
import {
  collectHistoryEvidence,
  type DataVerdict,
  type Evidence,
  type HistoryFindings,
  type HistoryVerdict,
  judgeHistory,
  type LogEnd,
  reachVerdict,
} from "./verdict.ts";

export interface InspectOptions extends Omit<RecoveryOptions, "onDamage" | "hadZxid"> {
  /** True for a member of an ensemble, whose epoch files are checked too. */
  readonly isMember: boolean;
  /** If true, txns after a damaged part are loaded too. By default, loading stops at the first damage. */
  readonly readsBehindDamage?: boolean;
}

export interface Inspection {
  readonly verdict: DataVerdict;
  /** The errors that caused {@link DataVerdict.problems}, if snapshots or logs are damaged. */
  readonly damages: readonly Error[];
  /** The snapshot that was loaded; null if there is none. */
  readonly snapshot: LoadedSnapshot | null;
  readonly history: HistoryVerdict;
}

/** The small files of a data directory. Read them before the logs, as a running server keeps writing. */
export interface SmallFiles extends HistoryFindings {
  readonly marker: SyncMarker | null;
  /** False if the directories have no epoch file, snapshot or log. */
  readonly hasFiles: boolean;
}

/** @throws {DiskError} */
export function readSmallFiles(disk: DiskReader, dirs: DataDirs): SmallFiles {
  const current = readEpoch(disk, dirs.snapshots, "currentEpoch");
  const accepted = readEpoch(disk, dirs.snapshots, "acceptedEpoch");
  const histories = readHistoryFiles(disk, dirs.snapshots);
  const snapshots = listByZxid(disk, dirs.snapshots, "snapshot");
  const hasFiles = [current, accepted].some(({ epoch, isDamaged }) => epoch !== null || isDamaged) ||
    snapshots.length + listByZxid(disk, dirs.logs, "log").length > 0;
  const common = { current, accepted, hasFiles, snapshotEpoch: epochOf(snapshots.at(-1)?.zxid ?? 0) };
  if (hasFiles) return { ...common, marker: readSyncMarker(disk, dirs), histories };
  // `rm version-2/*` leaves the hidden files.
  const ignored = ({ path }: HistoryFile): HistoryFile => ({ path, content: "missing" });
  return { ...common, marker: null, histories: [ignored(histories[0]), ignored(histories[1])] };
}

export function collectEvidence(small: SmallFiles, dirs: DataDirs): Evidence[] {
  const current = { path: joinPath(dirs.snapshots, "currentEpoch"), zxid: small.current.loggedZxid };
  return [current, ...collectHistoryEvidence(small)];
}

/** Loads and checks the data. @throws {DiskError} If a read fails for a reason other than damage. */
export function inspect(
  options: InspectOptions,
  small = readSmallFiles(options.disk, options.dirs),
): Inspection {
  const { disk, dirs, tree, fieldBytesMax } = options;
  const { marker } = small;
  const evidence = collectEvidence(small, dirs);
  const hadZxid = Math.max(...evidence.map(({ zxid }) => zxid));
  const damages: Error[] = [];
  let snapshot = null as LoadedSnapshot | null;
  let loadedZxid = 0;
  try {
    recover({
      ...options,
      hadZxid,
      onDamage: options.readsBehindDamage ? (damage) => damages.push(damage) : undefined,
      onSnapshot(loaded) {
        snapshot = loaded;
        loadedZxid = tree.lastProcessedZxid;
        options.onSnapshot?.(loaded);
      },
    });
  } catch (error) {
    if (!isDamage(error)) throw error;
    damages.push(error);
  }
  // If no snapshot could be loaded, the tree may contain parts of a damaged snapshot.
  if (snapshot !== null || damages.length === 0 || options.readsBehindDamage) {
    loadedZxid = tree.lastProcessedZxid;
  }
  const verdict = reachVerdict({
    dirs,
    hasData: snapshot !== null || loadedZxid > 0,
    hasLogs: listByZxid(disk, dirs.logs, "log").length > 0,
    damages: damages.map((damage) =>
      damage instanceof CorruptLogError && damage.remedy === logRemedy ? damage.what : damage.message
    ),
    loadedZxid,
    evidence,
    snapshotEnd: snapshot === null ? undefined : { path: snapshot.path, zxid: snapshot.endZxid },
    marker,
    epochFiles: options.isMember ? small : null,
    findLogEnd: () => readLogEnd(disk, dirs, fieldBytesMax, hadZxid),
  });
  return { verdict, damages, snapshot, history: judgeHistory(small, verdict.had) };
}

/** @returns The summary of this data that a server sends to other servers. */
export function summarizeData(
  verdict: Pick<DataVerdict, "state" | "zxid" | "had" | "currentEpoch" | "acceptedEpoch" | "isAcceptedKnown">,
  stored: StoredHistory,
  isDeclaredNew = false,
): DataSummary {
  const { state, currentEpoch, acceptedEpoch, isAcceptedKnown } = verdict;
  const { history, zxid: had } = cutHistoryAt(stored.history, verdict.had);
  const { zxid } = cutHistoryAt(stored.history, verdict.zxid);
  const hadAtLeast = Math.max(zxid, had);
  // By creating the file `initialize`, an operator accepts the loss of unreadable txns.
  const committed = Math.min(stored.committed, isDeclaredNew ? zxid : hadAtLeast);
  return {
    state,
    currentEpoch,
    acceptedEpoch,
    zxid,
    committed,
    hadAtLeast,
    history,
    isAcceptedKnown,
    isDeclaredNew,
  };
}

/** @returns The zxids that the names of the newest log and the newest snapshot prove that the server had. */
export function listNamedZxids(disk: DiskReader, dirs: DataDirs): Zxid[] {
  // A log is named for its first txn.
  return [
    (listByZxid(disk, dirs.logs, "log").at(-1)?.zxid ?? 0) - 1,
    listByZxid(disk, dirs.snapshots, "snapshot").at(-1)?.zxid ?? 0,
  ];
}

/** Counter 0 marks the beginning of an epoch, and is not a txn. @returns 0 if there is no txn. */
export function findNewestTxn(zxids: readonly Zxid[]): Zxid {
  return Math.max(0, ...zxids.filter((zxid) => counterOf(zxid) > 0));
}

/** @throws {DiskError} If a log cannot be read for a reason other than damage. */
export function readLogEnd(disk: DiskReader, dirs: DataDirs, entryBytesMax?: number, hadZxid?: Zxid): LogEnd {
  const logs = listByZxid(disk, dirs.logs, "log");
  const namedZxid = findNewestTxn(listNamedZxids(disk, dirs));
  let zxid: Zxid = 0;
  let isReadable = logs.length > 0;
  for (const log of logs.toReversed()) {
    let isEndDamaged = false;
    using reader = new LogFileReader({
      disk,
      logger: silentLogger,
      entryBytesMax,
      hadZxid,
      onDamage: () => isEndDamaged = true,
    });
    try {
      reader.open(log.path, true);
      while (reader.next()) {
        zxid = Math.max(zxid, reader.zxid);
        isEndDamaged = false;
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      isEndDamaged = true;
    }
    isReadable &&= !isEndDamaged;
    if (zxid > 0) break;
  }
  return { zxid, isReadable, namedZxid };
}
