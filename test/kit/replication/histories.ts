/** Summaries of servers' data, written in a few words. */
import type { IneligibleReason, Self } from "../../../src/consensus/election_input.ts";
import type { SenderData } from "../../../src/protocol/notification.ts";
import type { DataSummary, Decision, HistoryEntry } from "../../../src/protocol/data_summary.ts";
import { epochOf, makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";

/** @param text Such as `2.5`: epoch and counter. */
export function zxidOf(text: string): Zxid {
  const [epoch, counter = 0] = text.split(".").map(Number);
  return makeZxid(epoch, counter);
}

/**
 * Whole data whose txns are all known to be committed.
 *
 * @param text Epochs with their fingerprint and last counter, such as `1a5 3b2`. A decision is
 *   `1003r0:restore:1.2`, with the txn that it was made from.
 */
export function dataOf(text: string, changes: Partial<DataSummary> = {}): DataSummary {
  const history: HistoryEntry[] = [];
  let zxid = 0;
  for (const word of text.split(" ").filter((each) => each !== "")) {
    const [, epoch, fingerprint, last, kind, from] = /^(\d+)([a-z])(\d+)(?::(\w+):(.+))?$/.exec(word)!;
    const decision = kind && { kind: kind as Decision["kind"], from: zxidOf(from), begins: zxidOf(epoch) };
    const follows = Math.max(zxid, decision ? decision.from : 0);
    history.push({
      epoch: Number(epoch),
      fingerprint: fingerprint.charCodeAt(0),
      follows,
      ...(decision && { decision }),
    });
    zxid = zxidOf(`${epoch}.${last}`);
  }
  return {
    state: zxid === 0 ? "empty" : "whole",
    currentEpoch: epochOf(zxid),
    acceptedEpoch: epochOf(zxid),
    zxid,
    committed: zxid,
    hadAtLeast: zxid,
    history,
    isAcceptedKnown: true,
    isDeclaredNew: false,
    ...changes,
  };
}

/** A server as its vote shows it. Zxid -1 is damaged data, and `sender.isNew` an empty disk. */
export interface Disk {
  readonly zxid: Zxid;
  readonly peerEpoch: number;
  readonly sender?: SenderData;
  readonly ineligibleReason?: IneligibleReason;
}

/** @returns Such a server, without a history and without a txn that it knows was committed. */
export function selfOf(
  { zxid, peerEpoch, sender, ineligibleReason }: Disk,
  changes: Partial<DataSummary> = {},
): Self {
  const acknowledgedMax = sender?.acknowledgedMax ?? null;
  const data = dataOf("", {
    state: sender?.isNew ? "empty" : zxid < 0 ? "damaged" : "whole",
    currentEpoch: peerEpoch,
    acceptedEpoch: peerEpoch,
    zxid: Math.max(0, zxid),
    hadAtLeast: Math.max(0, zxid, acknowledgedMax ?? 0),
    ...changes,
  });
  return { data, zxid, acknowledgedMax, ineligibleReason: ineligibleReason ?? null };
}
