/** Server 1 of three hears of the others: where it stands, whom it refuses, and what it advises. */
import { describe, expect, test } from "bun:test";
import { advise } from "../../../src/consensus/advice.ts";
import { asCounted, initialVoteOf, type Self, Standing } from "../../../src/consensus/standing.ts";
import type { DataSummary } from "../../../src/protocol/data_summary.ts";
import type { Notification } from "../../../src/protocol/notification.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import { dataOf, zxidOf } from "../../kit/histories.ts";

const configText = "server.1=a\nserver.2=b\nserver.3=c";
const membership = {
  self: 1,
  selfVotes: true,
  selfObserves: false,
  quorums: [new Majority([1, 2, 3])],
  weightOf: () => 1,
  configText,
};

const search = { sinceMs: 0, isLooking: true, beginsSoon: false };

/** A server votes for itself. */
function looking(leader: number, data: DataSummary, changes: Partial<Notification> = {}): Notification {
  const { state, zxid, currentEpoch: peerEpoch } = data;
  const sender = state === "whole" ? undefined : { acknowledgedMax: null, isNew: state === "empty" };
  return {
    state: "LOOKING",
    leader,
    zxid: state === "damaged" ? -1 : zxid,
    peerEpoch,
    electionEpoch: 1,
    version: 2,
    configText,
    data,
    sender,
    ...changes,
  };
}

const leading = (leader: number, data: DataSummary, changes: Partial<Notification> = {}) =>
  looking(leader, data, { state: "LEADING", ...changes });

function hearing(data: DataSummary, votes: readonly Notification[], isLeading = false) {
  const self: Self = { data, membership, isLeading, nowMs: 0 };
  const standing = new Standing();
  for (const vote of votes) standing.onVote(vote.leader, vote, self);
  return {
    self,
    standing,
    stance: standing.stance(self),
    refuses: votes.map((vote) => standing.refuses(vote, self)),
    advice: advise({ ...self, nowMs: 1000 }, standing, search),
  };
}

const damaged = (text: string, had = text) =>
  dataOf(text, { state: "damaged", hadAtLeast: dataOf(had).zxid, committed: dataOf(had).zxid });

describe("a whole server", () => {
  test("takes part beside newer and older data of its history", () => {
    const heard = hearing(dataOf("1a5"), [looking(2, dataOf("1a3")), looking(3, dataOf("1a5 2b1"))]);
    expect([heard.stance, heard.refuses, heard.advice.cause]).toEqual([
      "takes part",
      [false, false],
      "election",
    ]);
  });

  test("refuses a later epoch that lacks a committed txn, and counts that vote as an abstention", () => {
    const vote = looking(2, dataOf("1a3", { currentEpoch: 2 }));
    expect(hearing(dataOf("1a5"), [vote])).toMatchObject({ stance: "takes part", refuses: [true] });
    expect([asCounted(vote, true)?.zxid, asCounted({ ...vote, state: "LEADING" }, true)]).toEqual([-1, null]);
  });

  test("yields to committed txns that it lacks, as long as their server is there and it has none of its own", () => {
    const [own, other] = [dataOf("1a3", { currentEpoch: 2 }), looking(2, dataOf("1a5"))];
    const { self, standing, stance } = hearing(own, [other]);
    expect([stance, hearing(own, [other], true).stance]).toEqual(["yields", "yields"]);
    expect(initialVoteOf(own, stance, own.zxid, null).zxid).toBe(-1);
    standing.onLinkDown(2);
    expect(standing.stance(self)).toBe("takes part");
    expect(hearing(dataOf("1a3 2b1", { committed: zxidOf("1.3") }), [other]).stance).toBe("takes part");
  });

  test("yields to a damaged voter with more of its history, unless a whole one has that, too", () => {
    const [own, ahead] = [dataOf("1a3"), looking(3, damaged("1a3", "1a5"))];
    expect([
      hearing(own, [ahead]).stance,
      hearing(own, [ahead], true).stance,
      hearing(own, [ahead, looking(2, dataOf("1a5"))]).stance,
      hearing(own, [looking(3, damaged("1x5"))]).stance,
    ]).toEqual(["yields", "takes part", "takes part", "takes part"]);
  });

  test("yields to a leader with the same backup in an earlier epoch, but not to a deposed one", () => {
    expect(
      hearing(dataOf("1003r0:restore:1.2"), [
        leading(2, dataOf("1001r0:restore:1.2", { currentEpoch: 1002 })),
      ]).stance,
    ).toBe("yields");
    expect(
      hearing(dataOf("1a5", { currentEpoch: 2 }), [leading(2, dataOf("1a6", { committed: zxidOf("1.5") }))])
        .stance,
    ).toBe("takes part");
  });

  test("stays out once another history has served, until that server has other data", () => {
    const rival = dataOf("1x9");
    const { self, standing, stance, advice } = hearing(dataOf("1a5"), [leading(2, rival)]);
    expect([stance, advice]).toEqual(["stays out", {
      cause: "other history",
      about: [2],
      next: { action: "move away", servers: [1] },
    }]);
    standing.onVote(2, looking(2, rival), self);
    expect(standing.stance({ ...self, nowMs: 120_000 })).toBe("stays out");
    standing.onLinkDown(2);
    expect([0, 120_000].map((nowMs) => standing.stance({ ...self, nowMs }))).toEqual([
      "stays out",
      "takes part",
    ]);
    standing.onVote(2, looking(2, dataOf("")), self);
    expect(standing.stance(self)).toBe("takes part");
    expect(hearing(dataOf("1a5"), [looking(2, rival)]).stance).toBe("takes part");
  });

  test("recognizes another ensemble by the marks of an earlier release, and older data by Apache's vote", () => {
    const old = (mark: string) =>
      leading(2, dataOf("1a9"), { data: undefined, marks: [{ epoch: 1, mark: mark.charCodeAt(0) }] });
    const apache = looking(2, dataOf("1a3", { currentEpoch: 2 }), { data: undefined });
    expect([old("a"), old("x"), apache].map((vote) => hearing(dataOf("1a5"), [vote]).refuses[0])).toEqual([
      false,
      true,
      true,
    ]);
  });
});

describe("a server that others have gone on without", () => {
  const alone = leading(2, dataOf("1a5 1001r0:restore:1.5 1002s1"), { configText: "server.2=b" });

  test("helps no older data to a quorum, for two minutes", () => {
    const old = looking(3, dataOf("1a5"));
    const { self, standing, stance, refuses } = hearing(dataOf("1a5"), [alone, old]);
    expect([stance, refuses]).toEqual(["is left behind", [false, true]]);
    expect(standing.refuses(old, { ...self, nowMs: 120_000 })).toBe(false);
  });

  test("ends its leadership only for a decision", () => {
    expect(hearing(dataOf("1a5 2b1"), [alone], true).stance).toBe("is left behind");
    expect(
      hearing(
        dataOf("1a5"),
        [leading(2, dataOf("1a5 7c0", { committed: 0 }), { configText: "server.2=b" })],
        true,
      ).stance,
    ).toBe("takes part");
  });

  test("is told to move its data away only if the others lack some", () => {
    expect(["", "1a5", "1a6"].map((own) => hearing(dataOf(own), [alone]).advice.next.action)).toEqual([
      "add",
      "add",
      "move away",
    ]);
  });
});

test("an empty server does not choose between two histories", () => {
  expect(hearing(dataOf(""), [looking(2, dataOf("1a5")), looking(3, dataOf("1x9"))]).refuses).toEqual([
    true,
    true,
  ]);
});

test.each<[string, DataSummary, DataSummary[], string]>([
  ["a lone server", dataOf("1a5"), [], "start 2,3, else recover quorum 1"],
  ["a lone empty server", dataOf(""), [], "start 2,3"],
  ["an empty server beside a whole one", dataOf(""), [dataOf("1a5")], "start 3, else initialize 1"],
  ["an empty server beside a damaged one", dataOf(""), [damaged("1a5")], "start 3, else repair 2"],
  [
    "a forgotten promise",
    dataOf("1a5", { isPromiseKnown: false }),
    [dataOf("1a5")],
    "start 3, else initialize 1",
  ],
  ["damage on all", damaged("1a5"), [damaged("1a6"), damaged("1a4")], "repair 2"],
  ["damaged data with more than the whole one", dataOf("1a3"), [damaged("1a5"), dataOf("")], "repair 2"],
  ["a repair of older data", dataOf("1a3 1001r0:repair:1.3"), [damaged("1a5"), damaged("1a5")], "repair 3"],
  ["txns that nobody can read", dataOf("1a3"), [dataOf(""), damaged("1a3", "1a5")], "initialize 2,3"],
  ["two histories", dataOf("1x9"), [dataOf("1a5"), dataOf("1a5")], "move away 1"],
  ["two histories and an empty server", dataOf("1x9"), [dataOf("1a5"), dataOf("")], "move away 2"],
])("the advice for %s", (_what, own, others, expected) => {
  const { next, ifLost } = hearing(own, others.map((data, at) => looking(at + 2, data))).advice;
  expect([next, ifLost].flatMap((step) => step ? [`${step.action} ${step.servers}`] : []).join(", else "))
    .toBe(expected);
});

test("a damaged server may give up what it cannot read, to follow a leader without it", () => {
  const leader = leading(2, dataOf("1a3 2b1"));
  expect(hearing(damaged("1a3", "1a5"), [leader]).advice.next.action).toBe("initialize");
  expect(hearing(damaged("1a4", "1a5"), [leader]).advice.next.action).toBe("move away");
});

describe("nobody is told to give up data", () => {
  const votes = [looking(2, dataOf("")), looking(3, dataOf("1a5"))];
  const { self, standing, advice } = hearing(dataOf(""), votes);
  const later = { ...self, nowMs: 1000 };

  test("while votes still change, or a leader is being joined", () => {
    expect(advice.cause).toBe("lost data");
    expect(advise({ ...self, nowMs: 999 }, standing, search).cause).toBe("election");
    expect(advise(later, standing, { ...search, isLooking: false }).cause).toBe("election");
    expect(hearing(dataOf(""), [votes[0], { ...votes[1], state: "FOLLOWING" }]).advice.cause).toBe(
      "election",
    );
  });

  test("by what a leader said before it stood still, or by one that was deposed", () => {
    expect(advise(later, standing, { ...search, sinceMs: 1 }).about).toEqual([2, 3]);
    expect(
      hearing(dataOf("1a5 2b1"), [leading(2, dataOf("1a6", { committed: zxidOf("1.5") }))]).advice.next
        .action,
    ).toBe("wait");
  });
});
