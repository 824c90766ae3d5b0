/** Votes and LEADERINFO as Zoon 0.13.0 writes and reads them: an ensemble rolls from it and back. */
import { expect, test } from "bun:test";
import { JuteWriter } from "../../../src/jute/writer.ts";
import type { DataSummary } from "../../../src/protocol/data_summary.ts";
import {
  decodeNotification,
  encodeNotification,
  type Notification,
} from "../../../src/protocol/notification.ts";
import {
  decodeLeaderInfo,
  encodeLeaderInfo,
  PacketType,
  writePacket,
} from "../../../src/protocol/quorum_packet.ts";
import { zxidOf } from "../../kit/replication/histories.ts";
import { packetsIn } from "../../kit/replication/zab.ts";

const parseHex = (...parts: string[]) => Uint8Array.fromHex(parts.join("").replaceAll(" ", ""));

const data: DataSummary = {
  state: "whole",
  currentEpoch: 2,
  acceptedEpoch: 3,
  zxid: zxidOf("2.7"),
  committed: zxidOf("2.6"),
  hadAtLeast: zxidOf("2.8"),
  history: [
    { epoch: 1, fingerprint: 0x61, follows: 0 },
    { epoch: 2, fingerprint: 0xcbf43926, follows: zxidOf("1.5") },
  ],
  isAcceptedKnown: true,
  isDeclaredNew: false,
};
const summaryHex = [
  "00000001 00000001 00000001 00000002", // version, state, flags, currentEpoch
  "0000000200000007 0000000200000006 0000000200000008", // zxid, committed, hadAtLeast
  "00000002", // count
  "00000001 0000000000000061 0000000000000000 00000000", // epoch, fingerprint, follows, decision
  "00000002 00000000cbf43926 0000000100000005 00000000",
  "00000003", // acceptedEpoch
].join("");

const vote: Notification = {
  state: "LEADING",
  leader: 3,
  zxid: zxidOf("2.7"),
  electionEpoch: 4,
  peerEpoch: 2,
  version: 2,
  configText: "ab",
  data,
};
const voteHex = "00000002 0000000000000003 0000000200000007 0000000000000004 0000000000000002 " +
  "00000002 00000002 6162";

const senders = [
  ["usable data", "fffffffffffffffd", {}],
  ["no usable data", "0000000200000008", { sender: { acknowledgedMax: zxidOf("2.8"), isNew: false } }],
] as const;

test.each(senders)("a vote with %s is written and read as by 0.13.0", (_what, senderHex, sender) => {
  const bytes = parseHex(voteHex, senderHex, "00000000", summaryHex);
  expect(encodeNotification({ ...vote, ...sender }).toHex()).toBe(bytes.toHex());
  expect(decodeNotification(bytes)).toEqual({ ...vote, ...sender });
});

test.each(["ffffffff", "7fffffff"])("a vote with %s in the unused field has no summary", (unusedHex) => {
  expect(decodeNotification(parseHex(voteHex, "fffffffffffffffd", unusedHex, summaryHex)))
    .toEqual({ ...vote, data: undefined });
});

test("LEADERINFO is written and read as by 0.13.0", () => {
  const info = { fieldBytesMax: 0x100400, features: 7, data };
  const bytes = parseHex("00010000 00100400 00000007", summaryHex);
  expect(encodeLeaderInfo(info).toHex()).toBe(bytes.toHex());
  const out = new JuteWriter();
  writePacket(out, PacketType.leaderInfo, zxidOf("3.0"), bytes);
  expect(decodeLeaderInfo(packetsIn(out.view())[0])).toEqual(info);
});
