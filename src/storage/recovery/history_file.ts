/**
 * Reads and writes the files that hold a server's history (consensus/history.ts). Each file holds the whole
 * history, and also the newest txn that the server knows was committed. There are two files so that the loss
 * of one does not erase the record of an operator's decision, such as a restore:
 *
 * - `.zoon.epochs` is overwritten in place up to 20 times a second, without an fsync. A power cut may leave
 *   this file half written.
 * - `epochHistory` is a durable copy. It is replaced as a whole at a decision, when an epoch is added, and at
 *   a stop.
 *
 * Both files have this format:
 *
 *     0 0 2 COMMITTED STATE FILLER           the header
 *     EPOCH PRINT FOLLOWS                    one line for each epoch that a leader began
 *     EPOCH PRINT FOLLOWS KIND FROM BEGINS   an epoch that a decision began
 *     EPOCH none 0 gap                       the entries before this epoch were lost
 *     CHECKSUM                               CRC-32 of the lines before it
 *
 * - `0 0 2`: the format has version 2. No epoch is 0, so the header differs from an entry.
 * - COMMITTED: the newest txn that the server knows was committed.
 * - STATE: "running" or "stopped". After a clean stop an operator may have replaced the data and left this
 *   file behind. So if the other files show such a replacement, a "stopped" file is no evidence of lost txns.
 * - FILLER: a number without meaning, chosen so that the checksum has ten digits. A shorter checksum would
 *   shrink the file, which takes a second system call. Leading zeros would not do, because readers compare
 *   the checksum as text.
 * - PRINT: the epoch's fingerprint, or "none" while the epoch has no txn.
 * - FOLLOWS: the newest txn before the epoch. For a decision, that is the newest txn of the replaced files.
 * - KIND: the operator's command, such as "restore".
 * - FROM: the newest txn of the data that the command used, such as the backup.
 * - BEGINS: the zxid of the new data.
 *
 * Zxids are hexadecimal. Version 1 has only `EPOCH PRINT` and the checksum.
 */
import { crc32 } from "../../base/crc32.ts";
import type { DiskReader } from "../../base/disk.ts";
import { decisionKinds, type History, type HistoryEntry } from "../../protocol/data_summary.ts";
import { makeZxid, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { type DiskWork, readNow } from "../disk_work.ts";
import { historyCopyName, historyName, joinPath } from "../file_names.ts";
import { overwriteFile, readTextUnlessDamaged, writeAtomically } from "../small_files.ts";

export interface StoredHistory {
  readonly history: History;
  /** The newest txn that is known to be committed; 0 if none is known. */
  readonly committed: Zxid;
  /** True if the server had stopped, and `currentEpoch` also recorded the committed txn. */
  readonly isStopped: boolean;
}

export const noHistory: StoredHistory = { history: [], committed: 0, isStopped: true };

export interface HistoryFile {
  readonly path: string;
  readonly content: StoredHistory | "missing" | "damaged";
}

/**
 * @returns The contents of `.zoon.epochs` and of its backup copy.
 * @throws {DiskError} If a read fails for a reason other than damage.
 */
export function readHistoryFiles(disk: DiskReader, directory: string): [HistoryFile, HistoryFile] {
  const read = (name: string): HistoryFile => {
    const path = joinPath(directory, name);
    const text = readNow(disk, readTextUnlessDamaged(path));
    return { path, content: text === null ? "missing" : parseHistoryFile(text) };
  };
  return [read(historyName), read(historyCopyName)];
}

function parseHistoryFile(text: string): StoredHistory | "damaged" {
  const lines = text.split("\n");
  const checksum = lines.pop();
  if (
    lines.length === 0 || checksum !== String(computeFingerprint(new TextEncoder().encode(lines.join("\n"))))
  ) {
    return "damaged";
  }
  const rows = lines.map((line) => line.split(" "));
  const [, , , committed = "0", state] = rows.find(([epoch]) => epoch === "0") ?? [];
  return {
    history: rows.filter(([epoch]) => Number(epoch) > 0).map(parseEntry),
    committed: Number.parseInt(committed, 16),
    isStopped: state !== "running",
  };
}

function parseEntry([epochText, fingerprintText, follows, kindText, from, begins]: string[]): HistoryEntry {
  const [epoch, fingerprint] = [Number(epochText), Number(fingerprintText)];
  const kind = decisionKinds.find((each) => each === kindText);
  return {
    epoch,
    fingerprint: Number.isNaN(fingerprint) ? null : fingerprint,
    follows: follows === undefined ? makeZxid(epoch, 0) : Number.parseInt(follows, 16),
    ...(kindText === "gap" && { isGap: true }),
    ...(kind && { decision: { kind, from: Number.parseInt(from, 16), begins: Number.parseInt(begins, 16) } }),
  };
}

/** Writes both files, durably. @throws {DiskError} */
export function* writeHistory(directory: string, stored: StoredHistory): DiskWork {
  yield* writeHistoryCopy(directory, stored);
  yield* writeAtomically(joinPath(directory, historyName), formatHistoryFile(stored));
}

/** Writes the copy, durably. @throws {DiskError} */
export function* writeHistoryCopy(directory: string, stored: StoredHistory): DiskWork {
  yield* writeAtomically(joinPath(directory, historyCopyName), formatHistoryFile(stored));
}

/** Overwrites `.zoon.epochs` in place: see {@link overwriteFile}. @throws {DiskError} */
export function overwriteHistory(
  directory: string,
  stored: StoredHistory,
  oldLength?: number,
): DiskWork<number> {
  return overwriteFile(joinPath(directory, historyName), formatHistoryFile(stored), oldLength);
}

function formatHistoryFile({ history, committed, isStopped }: StoredHistory): string {
  const entries = history.map(({ epoch, fingerprint, follows, decision, isGap }) => {
    const decided = decision
      ? ` ${decision.kind} ${zxidToHex(decision.from)} ${zxidToHex(decision.begins)}`
      : isGap
      ? " gap"
      : "";
    return `${epoch} ${fingerprint ?? "none"} ${zxidToHex(follows)}${decided}`;
  });
  // A shorter checksum would make the file shorter, which takes a second call. So the filler is chosen to
  // give it ten digits.
  for (let filler = 10;; filler++) {
    const text = [`0 0 2 ${zxidToHex(committed)} ${isStopped ? "stopped" : "running"} ${filler}`, ...entries]
      .join("\n");
    const checksum = computeFingerprint(new TextEncoder().encode(text));
    if (checksum >= 1e9) return `${text}\n${checksum}`;
  }
}

/** @returns The checksum for {@link HistoryEntry.fingerprint}. */
export function computeFingerprint(bytes: Uint8Array): number {
  return crc32(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength), 0, bytes.length, 0) >>> 0;
}
