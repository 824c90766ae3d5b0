/**
 * Reads and writes the files `currentEpoch` and `acceptedEpoch` (QuorumPeer). Apache reads and writes only
 * the first line, so it can use the same files.
 *
 *     EPOCH     decimal
 *     ZXID      only in currentEpoch, hexadecimal: the server's newest txn when it wrote the file
 *     sum=SUM   Adler32 of the lines before it
 *
 * A server writes `currentEpoch` when it begins an epoch, when it starts and when it stops. If the log ends
 * before ZXID at a later start, the server knows that it has lost txns.
 */
import type { DiskReader } from "../../base/disk.ts";
import { epochMax, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { adler32 } from "../adler32.ts";
import { joinPath } from "../file_names.ts";
import { readTextUnlessDamaged, writeAtomically } from "../small_files.ts";
import { type DiskWork, readNow, type ReadWork } from "../disk_work.ts";

/**
 * The accepted one comes first, and is written first: with that alone, a new server finds the right current
 * one.
 */
export const epochNames = ["acceptedEpoch", "currentEpoch"] as const;

export type EpochName = typeof epochNames[number];

/** The epochs of a member of an ensemble: `epoch of the newest txn <= currentEpoch <= acceptedEpoch`. */
export interface Epochs {
  /** The epoch in which the server last followed or led. */
  readonly currentEpoch: number;
  /** Newest epoch that the server has accepted from a leader. The server rejects older epochs. */
  readonly acceptedEpoch: number;
}

export interface EpochFile {
  /** The epoch; null if the file is missing or damaged. */
  readonly epoch: number | null;
  /** The txn recorded in the file; 0 if there is none. */
  readonly loggedZxid: Zxid;
  readonly isDamaged: boolean;
  /** True if the file has no checksum: Apache or an early release of Zoon wrote it, or it was cut short. */
  readonly isPlain?: true;
}

/**
 * The format of an epoch file. Anything else counts as damage, so that a file that has lost its `sum=` is not
 * mistaken for a file written by Apache.
 */
const shape = /^((\d{1,10})(?:\n([0-9a-f]{1,14}))?)(?:\nsum=(\w+))?$/;
const damaged: EpochFile = { epoch: null, loggedZxid: 0, isDamaged: true };

/** @throws {DiskError} If the file cannot be read for a reason other than damage. */
export function readEpoch(disk: DiskReader, directory: string, name: EpochName): EpochFile {
  return readNow(disk, readEpochInSteps(directory, name));
}

/** The generator form of {@link readEpoch}. */
export function* readEpochInSteps(directory: string, name: EpochName): ReadWork<EpochFile> {
  return parseEpochFile(name, yield* readTextUnlessDamaged(joinPath(directory, name)));
}

function parseEpochFile(name: EpochName, text: string | null): EpochFile {
  if (text === null) return { ...damaged, isDamaged: false };
  const [, lines, epoch, zxid, sum] = shape.exec(text.replaceAll("\r", "").trim()) ?? [];
  if (lines === undefined || (sum !== undefined && sum !== computeChecksum(lines))) return damaged;
  // Treat an epoch above the maximum as damage: no leader could choose a higher epoch.
  if (name === "acceptedEpoch" && Number(epoch) > epochMax) return damaged;
  const loggedZxid = zxid !== undefined && sum !== undefined ? Number.parseInt(zxid, 16) : 0;
  return { epoch: Number(epoch), loggedZxid, isDamaged: false, ...(sum === undefined && { isPlain: true }) };
}

/**
 * Writes an epoch, durably. After an error or a crash the file has the old or the new one.
 *
 * @throws {DiskError}
 */
export function writeEpoch(
  directory: string,
  name: EpochName,
  epoch: number,
  loggedZxid: Zxid = 0,
): DiskWork {
  return writeAtomically(joinPath(directory, name), formatEpochFile(epoch, loggedZxid));
}

/** @returns The content of an epoch file. */
export function formatEpochFile(epoch: number, loggedZxid: Zxid): string {
  const text = loggedZxid > 0 ? `${epoch}\n${zxidToHex(loggedZxid)}` : String(epoch);
  return `${text}\nsum=${computeChecksum(text)}`;
}

/**
 * Writes the epochs that the files do not have yet. A file that could not be read before keeps a later one.
 *
 * @throws {DiskError}
 */
export function* raiseEpochs(directory: string, epochs: Epochs): DiskWork {
  for (const name of epochNames) {
    const { epoch, loggedZxid } = yield* readEpochInSteps(directory, name);
    if ((epoch ?? -1) < epochs[name]) yield* writeEpoch(directory, name, epochs[name], loggedZxid);
  }
}

function computeChecksum(text: string): string {
  const bytes = new TextEncoder().encode(text);
  return adler32(bytes, 0, bytes.length).toString(16);
}
