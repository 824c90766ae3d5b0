/**
 * Decides whether the data in a directory is empty, whole or damaged. Servers and commands all use this
 * verdict, so they never disagree. `inspect.ts` reads the files and supplies the findings.
 *
 * A log that has lost its end looks whole by itself. So the verdict also uses _evidence_: other files that
 * name a txn which the server once had. The snapshot names the last txn that it has a part of. `currentEpoch`
 * names a txn in its second line. The two files of the history name a committed txn. For example, if
 * `currentEpoch` names txn 9 and the log ends at txn 7, the data is damaged, and the server had at least txn
 * 9.
 *
 * For damaged data, the verdict also gives the last txn that the server had. That txn decides which
 * candidates the server may vote for (consensus/eligibility.ts, rule 3).
 *
 * - Empty: there is no txn, the current epoch is 0, and no file shows that this server once had data.
 * - Whole: nothing is wrong. The server's last txn is the last one that was loaded.
 * - Damaged: anything else. The server's last txn is known exactly in two cases. One: the end of the log is
 *   readable, and no evidence is newer. Two: `.zoon.doubt` names a txn, and neither `currentEpoch` nor the
 *   history names a newer one. Otherwise only a lower bound is known: the highest zxid that any file names.
 *
 * With any of these verdicts, the accepted epoch is unknown if `acceptedEpoch` is damaged, is missing beside
 * a `currentEpoch`, or holds a lower number than `currentEpoch` or the epoch of the last txn.
 *
 * The server's history comes from the newer of its two files. A file is ignored if it is unreadable or
 * belongs to other data: it names a committed txn that the server never had, or it is from before a restore.
 * A restore skips 1000 epochs, so such a file ends at least that far before the newest snapshot. If neither
 * file is left, the data can still be whole, and its history is:
 *
 * - empty, if Apache used the directory last, which shows in epoch files without a checksum. Then the higher
 *   epoch wins, as in ZAB.
 * - lost, in any other directory. The history then begins with a gap (consensus/history.ts): other servers
 *   assume that this server lacks the txns of all epochs before that of its newest snapshot.
 */
import { assert } from "../../base/assert.ts";
import { epochsAhead } from "../../consensus/history.ts";
import type { DataState } from "../../protocol/data_summary.ts";
import { epochOf, makeZxid, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { parentOf, quoteForShell } from "../file_names.ts";
import type { SyncMarker } from "./sync_marker.ts";
import type { EpochFile, Epochs } from "./epoch_files.ts";
import { type HistoryFile, noHistory, type StoredHistory } from "./history_file.ts";

/** A file which proves that the server once had a certain txn. */
export interface Evidence {
  readonly path: string;
  readonly zxid: Zxid;
}

export interface Findings {
  /** The directories of snapshots and of logs, for messages. */
  readonly dirs: { readonly snapshots: string; readonly logs: string };
  /** False if there is neither a usable snapshot nor a log. */
  readonly hasData: boolean;
  readonly hasLogs: boolean;
  /** Problems found in the snapshots and logs, one sentence each. */
  readonly damages: readonly string[];
  /** The newest txn that was loaded. */
  readonly loadedZxid: Zxid;
  /** The small files which prove that the server once had a certain txn. */
  readonly evidence: readonly Evidence[];
  /** The newest txn in the loaded snapshot. The log must have had it, as txns are logged first. */
  readonly snapshotEnd?: Evidence;
  readonly marker: SyncMarker | null;
  /** Null for a standalone server, which needs no epochs. */
  readonly epochFiles: { readonly current: EpochFile; readonly accepted: EpochFile } | null;
  /** Finds the end of the log. Called only for damaged data, because it reads the newest log again. */
  findLogEnd(): LogEnd;
}

export interface LogEnd {
  /** The newest whole txn in the logs; 0 if there is none. */
  readonly zxid: Zxid;
  /** True if the log has no damage after {@link zxid}. */
  readonly isReadable: boolean;
  /** The newest txn that a file name proves: a snapshot's zxid, or a log's zxid minus one. */
  readonly namedZxid: Zxid;
}

export interface DataVerdict extends Epochs {
  readonly state: DataState;
  /** What is wrong and in which file, a sentence each. Empty unless the data is damaged. */
  readonly problems: readonly string[];
  /** The newest txn that can be read. */
  readonly zxid: Zxid;
  /** The newest txn that the server is known to have had. `zxid <= had` */
  readonly had: Zxid;
  /** True if the server has acknowledged no txn after {@link had}. */
  readonly isExact: boolean;
  /** False if the server may have accepted a later epoch than {@link acceptedEpoch}. */
  readonly isAcceptedKnown: boolean;
  /** A description of the epoch files, for messages. */
  readonly epochsText: string;
}

export function reachVerdict(findings: Findings): DataVerdict {
  const { loadedZxid, marker, evidence, snapshotEnd } = findings;
  const { isCurrentKnown, ...epochs } = determineEpochs(findings, loadedZxid);
  const problems = findProblems(findings, isCurrentKnown ? null : epochs.epochsText);
  if (problems.length === 0) {
    const state = loadedZxid === 0 && epochs.currentEpoch === 0 ? "empty" : "whole";
    return { state, problems, zxid: loadedZxid, had: loadedZxid, isExact: true, ...epochs };
  }
  const end = findings.findLogEnd();
  const ending = marker === null ? (end.isReadable ? end.zxid : null) : marker.acknowledgedMax;
  // Newer snapshots and logs are the leader's, and were not acknowledged. A newer small file shows that the
  // marker is out of date.
  const isMarkerExact = marker !== null && ending !== null && evidence.every(({ zxid }) => zxid <= ending);
  const had = isMarkerExact
    ? ending
    : Math.max(loadedZxid, snapshotEnd?.zxid ?? 0, findNewestRecordedZxid(end, marker, evidence));
  const zxid = Math.min(had, Math.max(loadedZxid, end.zxid));
  const { isCurrentKnown: isKnown, ...lastEpochs } = determineEpochs(findings, had);
  assert(epochOf(had) <= lastEpochs.currentEpoch, "no txn is from an epoch later than currentEpoch");
  // The server may have followed a leader of a later epoch, and lost those txns.
  const isExact = had === ending && isKnown && epochOf(had) === lastEpochs.currentEpoch;
  return { state: "damaged", problems, zxid, had, isExact, ...lastEpochs };
}

/** @returns The newest txn that any file refers to, without loading the data. */
export function findNewestRecordedZxid(
  end: LogEnd,
  marker: SyncMarker | null,
  evidence: readonly Evidence[],
): Zxid {
  return Math.max(end.zxid, end.namedZxid, marker?.acknowledgedMax ?? 0, ...evidence.map(({ zxid }) => zxid));
}

/** The inputs for judging the history: the history files, the epoch files and the snapshot's epoch. */
export interface HistoryFindings {
  /** `.zoon.epochs` and its backup copy. */
  readonly histories: readonly [HistoryFile, HistoryFile];
  readonly current: EpochFile;
  readonly accepted: EpochFile;
  /** The epoch of the newest snapshot. Later epochs are found in the logs. */
  readonly snapshotEpoch: number;
}

export interface HistoryVerdict {
  readonly stored: StoredHistory;
  /** What is wrong with the history files, in a sentence; null if nothing is. */
  readonly problem: string | null;
  readonly isLost: boolean;
  /** True if the copy has all entries of {@link stored}. */
  readonly isCopied: boolean;
}

/**
 * @returns The txns that the history files prove this server had; none if the data was replaced after the
 * server stopped.
 */
export function collectHistoryEvidence(findings: HistoryFindings): Evidence[] {
  const { histories, current, accepted } = findings;
  const isApache = isFromApache(findings);
  // The hidden file may be left over from replaced data, because `rm *` and `cp *` skip it.
  // A whole currentEpoch is the sign of `cp *`. Two missing epoch files are the sign of `rm *`.
  const isHiddenLeftOver = isApache || hasChecksum(current) || (isMissing(current) && isMissing(accepted));
  return histories.flatMap((file) => {
    const { path, content } = file;
    if (typeof content === "string") return [];
    const isReplaced = file === histories[0] ? isHiddenLeftOver : isApache;
    return content.isStopped && isReplaced ? [] : [{ path, zxid: content.committed }];
  });
}

/** True if Apache wrote the epoch files. Both are checked, as a truncated file has no checksum either. */
function isFromApache({ current, accepted }: HistoryFindings): boolean {
  return current.isPlain === true && !hasChecksum(accepted);
}

function hasChecksum({ epoch, isPlain }: EpochFile): boolean {
  return epoch !== null && !isPlain;
}

/** @param had See {@link DataVerdict.had}. */
export function judgeHistory(findings: HistoryFindings, had: Zxid): HistoryVerdict {
  const { histories, snapshotEpoch } = findings;
  const lastEpochOf = ({ history }: StoredHistory) => history.at(-1)?.epoch ?? 0;
  // Ignore a history file that records more txns than the server had (the file belongs to other data), or
  // that lacks a decision (the file is outdated).
  const [hidden, copy] = histories.map(({ content }) =>
    typeof content === "string" || content.committed > had ||
      (content.history.length > 0 && snapshotEpoch >= lastEpochOf(content) + epochsAhead)
      ? null
      : content
  );
  const isCopyNewer = hidden !== null && copy !== null &&
    (lastEpochOf(copy) - lastEpochOf(hidden) || copy.committed - hidden.committed) > 0;
  const stored = isCopyNewer ? copy : hidden ?? copy;
  const problem = histories.map(({ path, content }) => {
    if (typeof content === "string") return `${path} is ${content}`;
    return content === stored ? `${path} is intact` : `${path} does not match the data`;
  }).join(", and ");
  const isDamaged = histories.some(({ content }) => content === "damaged");
  if (stored !== null) {
    const isCopied = JSON.stringify(copy?.history) === JSON.stringify(stored.history);
    // Earlier releases write no copy, and `.zoon.epochs` is not written before clients are served.
    const isUsual = !isDamaged && (hidden !== null || stored.history.length === 0);
    return { stored, problem: isUsual ? null : problem, isLost: false, isCopied };
  }
  if (snapshotEpoch === 0 || (isFromApache(findings) && !isDamaged)) {
    return { stored: noHistory, problem: isDamaged ? problem : null, isLost: false, isCopied: false };
  }
  const history = [{ epoch: snapshotEpoch, fingerprint: null, follows: 0, isGap: true } as const];
  // The committed zxid is unknown. Use the start of the last epoch, so that a history that lacks this epoch
  // cannot replace this data.
  const committed = makeZxid(epochOf(had), 0);
  return { stored: { ...noHistory, history, committed }, problem, isLost: true, isCopied: false };
}

/** @param epochProblem Null if the current epoch is known. */
function findProblems(findings: Findings, epochProblem: string | null): string[] {
  const { dirs, damages, loadedZxid, epochFiles } = findings;
  if (findings.marker !== null) {
    return [
      `${dirs.snapshots}/.zoon.doubt says that a leader's data has not replaced all of the old data yet. Old files may be ` +
      "in version-2.replaced-<time> beside it",
      ...damages,
    ];
  }
  if (damages.length > 0) return [...damages];
  const [newest] = findings.evidence.concat(findings.snapshotEnd ?? []).sort((one, other) =>
    other.zxid - one.zxid
  );
  if (newest !== undefined && newest.zxid > loadedZxid) {
    return [
      `This server had txns up to 0x${zxidToHex(newest.zxid)}, ` +
      `but the data in ${dirs.logs} ends at 0x${zxidToHex(loadedZxid)}. ` +
      `So txn logs are missing, as ${newest.path} shows. ` +
      listMissingLogRemedies(findings, newest.zxid).join(". "),
    ];
  }
  if (epochFiles === null) return [];
  const { current } = epochFiles;
  if (!findings.hasData && (current.epoch ?? 0) > 0) {
    return [
      `This server has been in epoch ${current.epoch}, but ${dirs.snapshots} has no snapshot. So its data is missing`,
    ];
  }
  return epochProblem === null ? [] : [epochProblem];
}

/**
 * @param had The newest txn that the server is known to have had.
 * @returns A sentence for each cause of missing txn logs, the likeliest first.
 */
function listMissingLogRemedies({ hasLogs, snapshotEnd, dirs, epochFiles }: Findings, had: Zxid): string[] {
  const remedies = ["If another directory has them, set dataLogDir to it"];
  if (hasLogs) {
    return [
      ...remedies,
      "If this is a copy of a running server, its logs were copied too early: copy dataDir first, and the logs last",
    ];
  }
  const hasLogDir = dirs.logs !== dirs.snapshots;
  if (hasLogDir) {
    remedies.unshift(
      "If the disk of dataLogDir is not mounted, mount it",
      `In a container, ${parentOf(dirs.logs)} needs a volume, too`,
    );
  }
  // A restore of an older snapshot, such as the server's own first one, would give up the txns after it.
  if (snapshotEnd !== undefined && snapshotEnd.zxid >= had) {
    const server = epochFiles !== null || hasLogDir ? "ZOO.CFG" : quoteForShell(parentOf(dirs.snapshots));
    remedies.push(
      "If you have put the snapshot there to restore it, stop all servers, and run this on each of them: " +
        `\`zoon backup restore --move-old ${quoteForShell(snapshotEnd.path)} ${server}\``,
    );
  }
  return remedies;
}

function isMissing(file: EpochFile | undefined): boolean {
  return file === undefined || (file.epoch === null && !file.isDamaged);
}

function describeEpochFile(file: EpochFile | undefined): string {
  return file?.isDamaged
    ? "is damaged"
    : (file?.epoch ?? null) === null
    ? "is missing"
    : `holds ${file!.epoch}`;
}

/**
 * Without epoch files, as for the data of a standalone server, both epochs are that of the newest txn
 * (QuorumPeer.loadDataBase). If one file is missing or damaged, the other one and the txn only say what its
 * epoch was at least.
 *
 * - A server that claims too old a current epoch lets others lead that lack acknowledged writes. So its data
 *   counts as damaged.
 * - A server that forgets an accepted epoch could accept it again, and two leaders could get the same one.
 */
function determineEpochs({ dirs, epochFiles, marker }: Findings, zxid: Zxid) {
  const hasNoFiles = isMissing(epochFiles?.current) && isMissing(epochFiles?.accepted);
  const [current, accepted] = [epochFiles?.current.epoch ?? null, epochFiles?.accepted.epoch ?? null];
  // The server may have stopped after it had logged txns of a new leader, and before it wrote the leader's
  // epoch. A server with a txn of an epoch has everything that the epoch began with. So it may claim the
  // epoch of its newest txn. It may not claim the leader's own epoch if that is later, as it may lack a part
  // of what that one began with. (Apache does claim it, by currentEpoch.tmp.)
  const oldest = Math.max(current ?? 0, epochOf(zxid));
  const acceptedEpoch = Math.max(accepted ?? 0, oldest);
  const isCurrentKnown = hasNoFiles || current !== null || oldest === accepted;
  return {
    // An epoch that is too high is safe: the server only waits for more voters.
    currentEpoch: isCurrentKnown ? oldest : acceptedEpoch,
    acceptedEpoch,
    isCurrentKnown,
    epochsText: "The epoch files do not match the data: " +
      `${dirs.snapshots}/currentEpoch ${describeEpochFile(epochFiles?.current)}, ` +
      `acceptedEpoch ${describeEpochFile(epochFiles?.accepted)}, ` +
      `and the newest txn on disk is 0x${zxidToHex(zxid)}`,
    isAcceptedKnown: (hasNoFiles || accepted === acceptedEpoch) && marker?.isAcceptedKnown !== false,
  };
}
