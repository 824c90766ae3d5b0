/**
 * What one of Zoon's servers tells another about its data. It follows a vote and LEADERINFO, where other
 * servers ignore it.
 *
 *     int32  version    1
 *     int32  state      0 empty, 1 whole, 2 damaged
 *     int32  flags      1: isAcceptedKnown, 2: isDeclaredNew
 *     int32  currentEpoch
 *     int64  zxid, committed, hadAtLeast
 *     int32  count      of the entries that follow
 *     …
 *     int32  acceptedEpoch
 *
 * An entry:
 *
 *     int32  epoch
 *     int64  fingerprint       -1 for none
 *     int64  follows
 *     int32  decision   0 none, -1 a gap, else 1 + its place in {@link decisionKinds}.
 *                       A decision goes on with: int64 from, int64 begins
 */
import { JuteError, type JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import type { Zxid } from "./zxid.ts";

/** The state of a data directory. */
export type DataState = typeof states[number];

const states = ["empty", "whole", "damaged"] as const;

/** An operator's decision, such as a restore, that replaced a server's data. */
export interface Decision {
  /** The command that the operator ran. */
  readonly kind: typeof decisionKinds[number];
  /** The last zxid of the source data, before the decision. */
  readonly from: Zxid;
  /** The zxid of the new data. */
  readonly begins: Zxid;
}

export const decisionKinds = ["restore", "repair", "recover-quorum", "promote"] as const;

/** One epoch of a history. */
export interface HistoryEntry {
  readonly epoch: number;
  /**
   * Unsigned checksum of the epoch's first txn, or of the data of its decision; null while there is no txn.
   */
  readonly fingerprint: number | null;
  /** The newest txn before this epoch. If that is unknown, the zxid with which this epoch begins. */
  readonly follows: Zxid;
  /** Set if this epoch was started by an operator's command rather than by a leader. */
  readonly decision?: Decision;
  /**
   * The entries before this one were lost. `follows` is 0, so the history contains no txn of an earlier
   * epoch.
   */
  readonly isGap?: true;
}

/** The epochs that a server's data has passed through, oldest first. Some may be missing. */
export type History = readonly HistoryEntry[];

export interface DataSummary {
  readonly state: DataState;
  readonly currentEpoch: number;
  readonly acceptedEpoch: number;
  /** The newest txn that can be read. */
  readonly zxid: Zxid;
  /** A txn that was certainly committed; 0 if none is known. Newer ones may have been committed, too. */
  readonly committed: Zxid;
  /** The newest txn that the server is known to have had. Never less than `zxid` or `committed`. */
  readonly hadAtLeast: Zxid;
  readonly history: History;
  /** False if the server has forgotten which epoch it accepted last. */
  readonly isAcceptedKnown: boolean;
  /** True if an operator has created a file named `initialize`. */
  readonly isDeclaredNew: boolean;
}

const version = 1;
const gap = -1;

export function writeDataSummary(out: JuteWriter, data: DataSummary): void {
  out.int(version);
  out.int(states.indexOf(data.state));
  out.int((data.isAcceptedKnown ? 1 : 0) | (data.isDeclaredNew ? 2 : 0));
  out.int(data.currentEpoch);
  for (const zxid of [data.zxid, data.committed, data.hadAtLeast]) out.longNumber(zxid);
  out.int(data.history.length);
  for (const { epoch, fingerprint, follows, decision, isGap } of data.history) {
    out.int(epoch);
    out.longNumber(fingerprint ?? -1);
    out.longNumber(follows);
    out.int(isGap ? gap : decision === undefined ? 0 : 1 + decisionKinds.indexOf(decision.kind));
    if (decision === undefined) continue;
    out.longNumber(decision.from);
    out.longNumber(decision.begins);
  }
  out.int(data.acceptedEpoch);
}

/** Maximum number of history entries to read. No server sends that many. */
const entriesMax = 256;

/** @returns Undefined if no summary follows, or if it is cut short or has another version. */
export function readDataSummary(reader: JuteReader): DataSummary | undefined {
  if (reader.remaining < 4 || reader.int() !== version) return undefined;
  try {
    const state = states[reader.int()] as DataState | undefined;
    const flags = reader.int();
    const currentEpoch = reader.int();
    const [zxid, committed, hadAtLeast] = [readZxid(reader), readZxid(reader), readZxid(reader)];
    const count = reader.int();
    if (state === undefined || count < 0 || count > entriesMax) return undefined;
    const history = Array.from({ length: count }, () => readEntry(reader));
    const [isAcceptedKnown, isDeclaredNew] = [(flags & 1) !== 0, (flags & 2) !== 0];
    const epochs = { currentEpoch, acceptedEpoch: reader.int() };
    return { state, ...epochs, zxid, committed, hadAtLeast, history, isAcceptedKnown, isDeclaredNew };
  } catch (error) {
    if (error instanceof JuteError) return undefined;
    throw error;
  }
}

function readEntry(reader: JuteReader): HistoryEntry {
  const [epoch, fingerprint, follows] = [reader.int(), reader.longNumber(), readZxid(reader)];
  const entry = { epoch, fingerprint: fingerprint < 0 ? null : fingerprint >>> 0, follows };
  const number = reader.int();
  if (number === gap) return { ...entry, isGap: true };
  const kind = decisionKinds[number - 1] as Decision["kind"] | undefined;
  if (kind === undefined) return entry;
  return { ...entry, decision: { kind, from: readZxid(reader), begins: readZxid(reader) } };
}

function readZxid(reader: JuteReader): Zxid {
  const zxid = reader.longNumber();
  if (zxid < 0 || !Number.isSafeInteger(zxid)) throw new JuteError(`${zxid} is not a zxid`);
  return zxid;
}
