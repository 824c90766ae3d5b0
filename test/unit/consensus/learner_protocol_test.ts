import { describe, expect, test } from "bun:test";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { fileURLToPath } from "node:url";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { LeaderFeature } from "../../../src/protocol/peer_features.ts";
import { encodeLeaderInfo, packetName, PacketType } from "../../../src/protocol/quorum_packet.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { leaderPacket, RecordedLearner } from "./_recorded_learner.ts";
import { dataOf } from "../../kit/replication/histories.ts";
import { option, packet, txn, zxid, zxids } from "../../kit/replication/zab.ts";
import { runScript } from "./script.ts";

const types = new Map(Object.values(PacketType).map((type) => [packetName(type), type]));

function begin(isObserver: boolean, words: readonly string[]): RecordedLearner {
  const started = new RecordedLearner({
    isObserver,
    acceptedEpoch: Number(option(words, "accepted")),
    currentEpoch: Number(option(words, "current")),
    lastZxid: zxid(option(words, "zxid")!),
    wantsSnapshot: words.includes("wantsSnapshot"),
    hasVouched: words.includes("hasVouched") ? true : undefined,
  });
  started.learner.start();
  const epoch = option(words, "under") ?? option(words, "serves");
  if (epoch === undefined) return started;
  started.onPacket(leaderPacket(PacketType.leaderInfo, zxid(`${epoch}.0`)));
  if (option(words, "serves") !== undefined) {
    started.onPacket(leaderPacket(PacketType.diff, zxid(option(words, "zxid")!)));
    started.onPacket(leaderPacket(PacketType.newLeader, zxid(`${epoch}.0`)));
    started.onPacket(leaderPacket(PacketType.upToDate, -1));
  }
  started.take();
  return started;
}

/** A follower that has all that its leader of epoch 5 has, after this number of packets. */
function followerAfter(packets: number): RecordedLearner {
  const follower = begin(false, ["accepted=4", "current=4", "zxid=4.3"]);
  const way = [
    leaderPacket(PacketType.leaderInfo, zxid("5.0")),
    leaderPacket(PacketType.diff, zxid("4.3")),
    leaderPacket(PacketType.newLeader, zxid("5.0")),
    leaderPacket(PacketType.upToDate, -1),
  ];
  for (const packet of way.slice(0, packets)) follower.onPacket(packet);
  follower.take();
  return follower;
}

test("a learner does what learner_protocol.txt says", () => {
  let recorded = followerAfter(0);
  const failures = runScript(
    fileURLToPath(new URL("learner_protocol.txt", import.meta.url)),
    (command, words) => {
      const type = types.get(words[0]);
      if (type !== undefined) {
        const leader = Number(option(words, "leader") ?? (words.includes("valid") ? 1 : 0));
        const named = words.slice(1).filter((word) => /^-?\d/.test(word));
        for (const zxid of named.length === 0 ? [-1] : zxids(named)) {
          recorded.onPacket(leaderPacket(type, zxid, leader));
        }
        return recorded.take();
      }
      switch (words[0]) {
        case "follower":
        case "observer":
          recorded = begin(words[0] === "observer", words);
          return recorded.take();
        case "uncuttable":
          recorded.canCut = false;
          return [];
        case "full":
          recorded.failing = command.slice("full ".length);
          return [];
        case "acked":
          recorded.learner.onAcked(zxid(words[1]));
          return recorded.take();
        case "tree":
          recorded.learner.onSnapshot();
          return recorded.take();
        case "state": {
          const { phaseName, isSynced, isUpToDate, epoch } = recorded.learner;
          const marks = [isSynced ? "synced" : "", isUpToDate ? "up to date" : ""];
          return [[`epoch ${epoch}`, phaseName, ...marks.filter((mark) => mark !== "")].join(", ")];
        }
        default:
          throw new Error(`unknown command: ${command}`);
      }
    },
    () => recorded.learner,
  );
  expect(failures).toEqual([]);
});

describe("a leader that breaks the protocol", () => {
  /** Packets that may follow those of {@link followerAfter}, by their number. */
  const expected: readonly (readonly number[])[] = [
    [PacketType.leaderInfo],
    [PacketType.diff, PacketType.trunc, PacketType.snap],
    [
      PacketType.proposal,
      PacketType.commit,
      PacketType.inform,
      PacketType.commitAndActivate,
      PacketType.informAndActivate,
      PacketType.newLeader,
      PacketType.ping,
    ],
    [
      PacketType.proposal,
      PacketType.commit,
      PacketType.inform,
      PacketType.commitAndActivate,
      PacketType.informAndActivate,
      PacketType.upToDate,
      PacketType.ping,
    ],
    [
      PacketType.proposal,
      PacketType.commit,
      PacketType.commitAndActivate,
      PacketType.ping,
      PacketType.revalidate,
      PacketType.sync,
      PacketType.upToDate,
      PacketType.backlog,
      PacketType.handOver,
      PacketType.renew,
      PacketType.leaderAck,
    ],
  ];

  test("is disconnected at any packet that the phase does not allow", () => {
    for (const [after, allowed] of expected.entries()) {
      for (const type of [...Object.values(PacketType), 0, 20, -1]) {
        // A HEARTBEAT may come at any time.
        if (allowed.includes(type) || type === PacketType.heartbeat) continue;
        const follower = followerAfter(after);
        follower.onPacket(leaderPacket(type as PacketType, zxid("5.0")));
        expect(follower.take()).toEqual([
          `leave: it sent ${packetName(type)}, which is not allowed in this phase`,
        ]);
      }
    }
  });

  test("is ignored once the learner has disconnected", () => {
    const follower = followerAfter(4);
    follower.onPacket(leaderPacket(PacketType.snap, zxid("5.0")));
    follower.take();
    for (const type of Object.values(PacketType)) follower.onPacket(leaderPacket(type, zxid("5.1")));
    follower.learner.onSnapshot();
    expect(follower.take()).toEqual([]);
    expect(follower.learner.isUpToDate).toBe(false);
  });

  test("cannot get a txn logged that is cut short, has another zxid inside or an unknown type", () => {
    const { bytes } = txn(zxid("5.1"));
    const unknown = bytes.slice();
    unknown[31] = 99;
    const check = bytes.slice();
    check[31] = 13;
    const cases: [Uint8Array | null, string][] = [
      [null, "its packet for 0x500000001 does not contain a txn with that zxid"],
      [bytes.slice(0, 0), "its packet for 0x500000001 does not contain a txn with that zxid"],
      [bytes.slice(0, 31), "its packet for 0x500000001 does not contain a txn with that zxid"],
      [txn(zxid("5.2")).bytes, "its packet for 0x500000001 does not contain a txn with that zxid"],
      [txn(zxid("4.1")).bytes, "its packet for 0x500000001 does not contain a txn with that zxid"],
      [unknown, "0x500000001 cannot be applied: it has unknown type 99"],
      [check, "0x500000001 cannot be applied: it has unknown type 13"],
    ];
    for (const after of [2, 3, 4]) {
      for (const [data, reason] of cases) {
        const follower = followerAfter(after);
        follower.onPacket(packet(PacketType.proposal, zxid("5.1"), data));
        expect(follower.take()).toEqual([`leave: ${reason}`]);
      }
    }
    const out = new JuteWriter();
    out.long(1n);
    const observer = begin(true, ["accepted=4", "current=4", "zxid=4.3"]);
    for (
      const [type, at] of [[PacketType.leaderInfo, "5.0"], [PacketType.diff, "4.3"]] as const
    ) observer.onPacket(leaderPacket(type, zxid(at)));
    observer.take();
    observer.onPacket(packet(PacketType.informAndActivate, zxid("5.1"), out.copy()));
    expect(observer.take()).toEqual([
      "leave: its packet for 0x500000001 does not contain a txn with that zxid",
    ]);
  });

  test("cannot get an epoch accepted that does not fit into a zxid", () => {
    for (const epoch of [0x200000, 0x7fffffff]) {
      const follower = followerAfter(0);
      follower.onPacket(leaderPacket(PacketType.leaderInfo, epoch * 0x100000000));
      expect(follower.take()).toEqual([`leave: its epoch ${epoch} is impossible`]);
    }
    const follower = followerAfter(0);
    follower.onPacket(leaderPacket(PacketType.leaderInfo, makeZxid(0x1fffff, 0)));
    expect(follower.take()).toEqual(["accept epoch 2097151", "send ACKEPOCH 4.3, current epoch 4"]);
  });
});

slowTest("a learner remembers every outstanding proposal, however many there are", () => {
  const follower = followerAfter(4);
  let committed = 0;
  for (let counter = 1; counter <= 5000; counter++) {
    follower.onPacket(leaderPacket(PacketType.proposal, makeZxid(5, counter)));
    if (counter > 100) follower.onPacket(leaderPacket(PacketType.commit, makeZxid(5, ++committed)));
  }
  while (committed < 5000) follower.onPacket(leaderPacket(PacketType.commit, makeZxid(5, ++committed)));
  expect(follower.take().filter((line) => line.startsWith("commit"))).toHaveLength(5000);
  follower.onPacket(leaderPacket(PacketType.commit, makeZxid(5, 5001)));
  expect(follower.take()).toEqual(["leave: it committed 0x500001389, but nothing was outstanding"]);
});

describe("a learner that knows of committed txns", () => {
  /** @param leader Its history; undefined if it tells none. */
  function told(own: string, leader: string | undefined, epoch: number, isObserver = false): RecordedLearner {
    const data = dataOf(own);
    const { currentEpoch, zxid: lastZxid } = data;
    const recorded = new RecordedLearner({
      isObserver,
      acceptedEpoch: currentEpoch,
      currentEpoch,
      lastZxid,
      wantsSnapshot: false,
      data,
    });
    const info = encodeLeaderInfo({
      fieldBytesMax: 1000,
      features: LeaderFeature.keeperWrites,
      data: leader === undefined ? undefined : dataOf(leader),
    });
    recorded.onPacket(packet(PacketType.leaderInfo, makeZxid(epoch, 0), info));
    return recorded;
  }

  test("leaves a leader that lacks one of these txns, before it accepts the epoch", () => {
    expect(told("1a5", "1a4 2b1", 2).take()).toEqual([
      expect.stringMatching(/^leave: .* up to txn 0x100000005\. .*it stays out$/),
    ]);
  });

  test("asks for a snapshot if a decision replaces its data; an observer also under an earlier epoch", () => {
    expect(told("1a5", "1a5 1001r0:restore:1.2", 1002).take()).toEqual([
      "accept epoch 1002",
      "send ACKEPOCH 0.0, current epoch 0",
    ]);
    const twins = ["1003r0:restore:1.2", "1001r0:restore:1.2", 1002] as const;
    expect(told(...twins).take()).toEqual([expect.stringContaining("no violation")]);
    expect(told(...twins, true).take()).toEqual(["send ACKEPOCH 0.0, current epoch -1"]);
  });

  test.each([PacketType.trunc, PacketType.snap, PacketType.diff])(
    "refuses packet %d for older data, if the leader sends no history",
    (type) => {
      for (const [last, isDiverged] of [["1.4", true], ["1.5", false]] as const) {
        const recorded = told("1a5", undefined, 2);
        recorded.onPacket(leaderPacket(type, zxid(last)));
        expect(recorded.take().some((line) => line.endsWith("it stays out"))).toBe(isDiverged);
      }
    },
  );
});

test.each(
  [
    [
      "trunc",
      "it ordered this server to truncate the log to 0x400000002, but the txns up to 0x400000003 are committed",
    ],
    ["diff", "its history does not contain this server's data"],
  ] as const,
)("a follower refuses a %s from Apache's leader that lacks committed txns", (kind, reason) => {
  const state = { isObserver: false, acceptedEpoch: 4, currentEpoch: 4, wantsSnapshot: false };
  const follower = new RecordedLearner({ ...state, lastZxid: zxid("4.3"), data: dataOf("4a3") });
  follower.onPacket(leaderPacket(PacketType.leaderInfo, zxid("5.0")));
  follower.take();
  follower.onPacket(leaderPacket(PacketType[kind], zxid("4.2")));
  expect(follower.take()).toEqual([expect.stringMatching(new RegExp(`^leave: ${reason}.*; it stays out$`))]);
});
