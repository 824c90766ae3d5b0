/**
 * The table of `decideEligibility`. Server 1 of three hears the others; each row is one second after the
 * last of them.
 */
import { expect, test } from "bun:test";
import { decideEligibility, noProgress, type Progress } from "../../../src/consensus/eligibility.ts";
import { type ElectionInput, ReceivedVotes } from "../../../src/consensus/election_input.ts";
import type { DataSummary } from "../../../src/protocol/data_summary.ts";
import { longMin, type Notification } from "../../../src/protocol/notification.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import { dataOf, zxidOf } from "../../kit/replication/histories.ts";

const configText = "server.1=a\nserver.2=b\nserver.3=c";

/** A server's vote, or the end of the connection to it. */
type Event = Notification & { readonly from: number } | { readonly down: number };

/** A server votes for itself. */
function looking(from: number, data: DataSummary, changes: Partial<Notification> = {}): Event {
  const { state, zxid, currentEpoch: peerEpoch } = data;
  const sender = state === "whole" ? undefined : { acknowledgedMax: null, isNew: state === "empty" };
  const vote = { leader: from, zxid: state === "damaged" ? -1 : zxid, peerEpoch, electionEpoch: 1 };
  return { from, state: "LOOKING", ...vote, version: 2, configText, data, sender, ...changes };
}

const leading = (from: number, data: DataSummary, changes: Partial<Notification> = {}) =>
  looking(from, data, { state: "LEADING", ...changes });

/** Servers 2 and 3 vote for themselves. */
const beside = (...others: DataSummary[]) => others.map((data, at) => looking(at + 2, data));

const empty = dataOf("");
const whole = dataOf("1a5");
const damaged = (text: string, had = text) =>
  dataOf(text, { state: "damaged", hadAtLeast: dataOf(had).zxid, committed: dataOf(had).zxid });
/** It was set back, and has begun an epoch since. */
const setBack = dataOf("1a3", { currentEpoch: 2 });
const noHistory = dataOf("7a2", {
  committed: 0,
  history: [{ epoch: 7, fingerprint: null, follows: 0, isGap: true }],
});
const other = dataOf("1x9");
/** It does not know that the txns of `whole` were committed. */
const unsure = dataOf("1a6", { committed: zxidOf("1.3") });
/** One backup, restored over all of `whole`, and on a machine that lagged. */
const coversAll = dataOf("1a5 1001r0:restore:1.2");
const coversLess = dataOf("1a3 1001r0:restore:1.2");
const alone = leading(2, dataOf("1a5 1001r0:restore:1.5 1002s1"), { configText: "server.2=b" });
const twoMinutesLater = { nowMs: 120_000 };
const aDayLater = { nowMs: 86_400_000 };
const sick = { ineligibleReason: "sick" } as const;
const unreachable = { ineligibleReason: "unreachable" } as const;
/** Its last txn is not known to be committed. */
const ahead = dataOf("1a6", { committed: zxidOf("1.5") });
const ineligible = (from: number) =>
  looking(from, whole, { zxid: -1, sender: { acknowledgedMax: whole.zxid, isNew: false } });
const followed = [looking(2, whole), looking(3, whole, { state: "FOLLOWING", leader: 1 })];
const leads = { state: "LEADING" } as const;

/** The answer has: the candidacy; whom it refuses, or votesFor; the cause and the steps of the advice. */
type Row = [what: string, own: DataSummary, heard: Event[], answer: string, changes?: Changes];
type Changes = Partial<ElectionInput & Progress & { voters: number[]; weightless: number }>;

// deno-fmt-ignore
const table: Row[] = [
  ["newer and older data of one history", whole, beside(dataOf("1a3"), dataOf("1a5 2b1")), "candidate; election"],
  ["nobody else", whole, [], "candidate; missing servers: start 2,3, else recover quorum 1"],

  // Rule 1.
  ["a later epoch that lacks a committed txn", whole, beside(setBack, whole), "candidate; refuses 2; election"],
  ["a leader that lacks one", whole, [leading(2, setBack)], "candidate; refuses 2; election"],
  ["Apache's vote for such data", whole, [looking(2, setBack, { data: undefined }), looking(3, whole)], "candidate; refuses 2; election"],
  ["an empty server between two histories", empty, beside(whole, other), "lacks data; refuses 2,3; other history: move away 2"],
  ["two histories, of which one has a majority", other, beside(whole, whole), "candidate; other history: move away 1"],
  ["a damaged server, and a leader without what it cannot read", damaged("1a3", "1a5"), [leading(2, dataOf("1a3 2b1"))], "lacks data; refuses 2; other history: initialize 1"],
  ["a damaged server, and a leader without what it can read", damaged("1a4", "1a5"), [leading(2, dataOf("1a3 2b1"))], "lacks data; refuses 2; other history: move away 1"],
  ["a later epoch that has lost its history", whole, beside(noHistory, whole), "candidate; refuses 2; election", { nowMs: 0 }],
  ["it has lost its own, and the others have less", noHistory, beside(whole), "candidate; missing servers: start 3, else move away 2"],
  ["a lost history in the same epoch", dataOf("7a1"), beside(noHistory, dataOf("7a1")), "candidate; election"],
  ["a voter reports that one of this server's txns was committed", unsure, beside(setBack, whole), "candidate; refuses 2; election"],
  ["no voter does", unsure, beside(setBack), "candidate; missing servers: start 3"],
  ["a voter reports a committed txn of another history", dataOf("1a3"), beside(whole, other), "candidate; refuses 3; other history: move away 3"],
  ["a restore of the same backup covers fewer txns", coversAll, beside(coversLess, whole), "candidate; refuses 2; election"],

  // Rule 2.
  ["a vote for a server not heard yet, after a start", whole, [looking(2, whole, { leader: 3 })], "candidate; refuses 2; missing servers: start 3", { startEndsMs: 1001 }],
  ["the same a moment later", whole, [looking(2, whole, { leader: 3 })], "candidate; missing servers: start 3", { startEndsMs: 1000 }],
  ["a forgotten epoch", dataOf("1a5", { isAcceptedKnown: false }), beside(whole), "candidate; awaits all; missing servers: start 3, else initialize 1"],

  // Rule 3.
  ["an empty server alone", empty, [], "lacks data; missing servers: start 2,3"],
  ["an empty server beside one whole one", empty, beside(whole), "lacks data; missing servers: start 3, else initialize 1"],
  ["the same with initialize", dataOf("", { isDeclaredNew: true }), beside(whole), "lacks data; votes for 2; missing servers: start 3"],
  ["an empty server beside two whole ones", empty, beside(whole, whole), "lacks data; votes for 3; election", { nowMs: 200 }],
  ["the same before their votes are certain", empty, beside(whole, whole), "lacks data; until 200; election", { nowMs: 199 }],
  ["the same while one is in an earlier round", empty, [looking(2, whole, { electionEpoch: 2 }), looking(3, whole)], "lacks data; election", { nowMs: 200 }],
  ["the same among four, where that voter could be absent", empty, [looking(2, whole, { electionEpoch: 2 }), looking(3, whole, { electionEpoch: 2 }), looking(4, whole)], "lacks data; votes for 3; election", { nowMs: 200, voters: [1, 2, 3, 4] }],
  ["a voter believes it is an observer, so its vote hides its data", empty, [looking(2, empty), looking(3, whole, { leader: longMin, zxid: longMin, peerEpoch: longMin })], "lacks data; election", { nowMs: 200 }],
  ["an empty server first hears a voter without weight", empty, beside(whole, whole).reverse(), "lacks data; votes for 2; election", { nowMs: 200, weightless: 3 }],
  ["a vote for a server of another member list hides its data", empty, [looking(3, dataOf("1a3")), looking(2, whole, { leader: 4, data: undefined })], "lacks data; election", { nowMs: 200, weightless: 4 }],
  ["an empty server beside a damaged one", empty, beside(damaged("1a5")), "lacks data; missing servers: start 3, else repair 2"],
  ["a damaged server that knows its end", damaged("1a5"), beside(whole), "lacks data; votes for 2; missing servers: start 3, else initialize 1", { acknowledgedMax: zxidOf("1.5") }],
  ["one that does not", damaged("1a5"), beside(whole), "lacks data; missing servers: start 3, else initialize 1"],
  ["all are there, and the whole one has what the others had", damaged("1a5"), beside(whole, empty), "lacks data; votes for 2; election", { nowMs: 200 }],
  ["the same while the empty one is in an earlier round", damaged("1a5"), [looking(2, whole, { electionEpoch: 2 }), looking(3, empty)], "lacks data; votes for 2; election", { nowMs: 200 }],
  ["all are there, and it has less", { ...damaged("1a5"), committed: 0 }, beside(dataOf("1a4"), empty), "lacks data; lost data: repair 1"],
  ["an empty voter follows a leader that lacks a committed txn", { ...damaged("1a5"), isDeclaredNew: true }, [leading(2, setBack), looking(3, empty, { state: "FOLLOWING", leader: 2, zxid: setBack.zxid, peerEpoch: 2 })], "lacks data; refuses 2; other history: move away 1"],
  ["a damaged server beside two whole ones that are slow to elect", damaged("1a5"), beside(whole, whole), "lacks data; votes for 3; election"],
  ["damage on all", damaged("1a5"), beside(damaged("1a6"), damaged("1a4")), "lacks data; lost data: repair 2"],

  // Rule 4.
  ["three empty servers", empty, beside(empty, empty), "bootstraps; election", { nowMs: 0 }],
  ["two empty servers", empty, beside(empty), "lacks data; until 6000; new ensemble"],
  ["the same after 5 s", empty, beside(empty), "bootstraps; election", { nowMs: 5000, waitsSinceMs: 0 }],
  ["the other one has stopped again", empty, [looking(2, empty), { down: 2 }], "bootstraps; missing servers: start 2,3", { candidacy: "bootstraps" }],
  ["a client has shown one of them that the ensemble had data", empty, beside({ ...empty, hadAtLeast: 1 }), "lacks data; missing servers: start 3, else initialize 1,2"],
  ["a voter has reported data, and has disconnected", empty, [looking(2, whole), { down: 2 }, looking(3, empty)], "lacks data; missing servers: start 2, else initialize 1,3"],
  ["it was one of Apache's", empty, [looking(2, whole, { data: undefined }), { down: 2 }, looking(3, empty)], "lacks data; missing servers: start 2, else initialize 1,3"],
  ["it had lost all that shows its txns", empty, [looking(2, damaged("")), { down: 2 }, looking(3, empty)], "lacks data; missing servers: start 2, else initialize 1,3"],
  ["it came after the others had begun anew", empty, [looking(2, whole), { down: 2 }, looking(3, empty)], "lacks data; missing servers: start 2, else initialize 1,3", { candidacy: "bootstraps" }],
  ["a voter with data follows a leader", empty, [looking(2, empty), looking(3, whole, { state: "FOLLOWING" })], "lacks data; election"],
  ["it has heard of data, and has a file named initialize", { ...empty, hadAtLeast: 1, isDeclaredNew: true }, beside(empty), "bootstraps; missing servers: start 3, else initialize 2"],
  ["it has heard of data, and all voters are there and empty", { ...empty, hadAtLeast: 1 }, beside(empty, empty), "bootstraps; election", { nowMs: 0 }],

  // Rule 5.
  ["a voter has committed txns that it lacks", setBack, beside(whole), "forfeits; votes for 2; missing servers: start 3"],
  ["the same while it leads", setBack, beside(whole), "forfeits; votes for 2; election", leads],
  ["that voter has gone", setBack, [...beside(whole), { down: 2 }], "candidate; missing servers: start 2,3, else recover quorum 1"],
  ["it has a txn of its own", dataOf("1a3 2b1", { committed: zxidOf("1.3") }), beside(whole), "candidate; missing servers: start 3, else move away 2"],
  ["a damaged voter has more of its history", dataOf("1a3"), beside(damaged("1a5"), empty), "forfeits; lost data: repair 2"],
  ["the same while it leads", dataOf("1a3"), beside(damaged("1a5")), "candidate; election", leads],
  ["a whole voter has that, too", dataOf("1a3"), beside(damaged("1a5"), whole), "candidate; election", { nowMs: 0 }],
  ["a damaged voter has another history", dataOf("1a3"), beside(damaged("1x5")), "candidate; missing servers: start 3, else repair 2"],
  ["nobody can read the txns that it lacks", dataOf("1a3"), beside(empty, damaged("1a3", "1a5")), "forfeits; lost data: initialize 2,3"],
  ["a repair of older data", dataOf("1a3 1001r0:repair:1.3"), beside(damaged("1a5"), damaged("1a5")), "candidate; lost data: repair 3"],
  ["a leader has the same backup in an earlier epoch", dataOf("1003r0:restore:1.2"), [leading(2, dataOf("1001r0:restore:1.2", { currentEpoch: 1002 }))], "forfeits; election"],
  ["a restore of the same backup covers a voter's txns, and its own does not", coversLess, beside(coversAll, whole), "forfeits; refuses 3; votes for 2; election"],
  ["both cover them", coversLess, beside(coversAll, dataOf("1a3")), "candidate; election"],
  ["a deposed leader has an uncommitted txn", dataOf("1a5", { currentEpoch: 2 }), [leading(2, dataOf("1a6", { committed: zxidOf("1.5") }))], "candidate; election"],

  // Rule 6.
  ["another history leads", whole, [leading(2, other)], "diverged; refuses 2; other history: move away 1"],
  ["it has led, and looks now", whole, [leading(2, other), looking(2, other)], "diverged; refuses 2; other history: move away 1", twoMinutesLater],
  ["it has led, and has just gone", whole, [leading(2, other), { down: 2 }], "diverged; missing servers: start 2,3, else recover quorum 1"],
  ["the same two minutes later", whole, [leading(2, other), { down: 2 }], "candidate; missing servers: start 2,3, else recover quorum 1", twoMinutesLater],
  ["it has led, and is empty now", whole, [leading(2, other), looking(2, empty)], "candidate; missing servers: start 3, else initialize 2"],
  ["it has lost its history, and has every txn of this server", dataOf("1a5 7b1", { committed: zxidOf("1.5") }), [leading(2, { ...noHistory, committed: noHistory.zxid })], "diverged; other history: move away 1"],
  ["it has never led", whole, beside(other), "candidate; refuses 2; missing servers: start 3, else move away 1"],

  // Rule 7.
  ["a member has gone on alone", whole, [alone, looking(3, whole)], "left behind; refuses 3; left behind: add 1"],
  ["the same two minutes later", whole, [alone, looking(3, whole)], "candidate; election", twoMinutesLater],
  ["it lacks a txn of this server", dataOf("1a6"), [alone], "left behind; refuses 2; left behind: move away 1"],
  ["this server is empty", empty, [alone], "left behind; not a member: add 1"],
  ["a leader hears of that decision", dataOf("1a5 2b1"), [alone], "left behind; refuses 2; election", leads],
  ["a leader hears of a later epoch only", whole, [leading(2, dataOf("1a5 7c0", { committed: 0 }), { configText: "server.2=b" })], "candidate; election", leads],

  // Rule 8.
  ["it cannot lead, and is alone", whole, [], "ineligible; missing servers: start 2,3, else recover quorum 1", sick],
  ["the others have its txns", whole, beside(whole, whole), "ineligible; votes for 3; until 6000; election", sick],
  ["it first hears a voter without weight", whole, beside(whole, whole).reverse(), "ineligible; votes for 2; until 6000; election", { ...sick, weightless: 3 }],
  ["a voter still tries to reach it", ahead, followed, "ineligible; until 21000; election", { ...unreachable, nowMs: 9000, waitsSinceMs: 0 }],
  ["that voter said so before it stepped down", ahead, followed, "ineligible; until 51000; missing servers: start 2,3, else recover quorum 1", { ...unreachable, nowMs: 30_000, idleSinceMs: 30_000 }],
  ["that voter is stuck", ahead, followed, "last resort; election", { ...unreachable, nowMs: 21_000 }],
  ["the others are a quorum without the stuck voter", ahead, [...followed, looking(4, whole), looking(5, whole)], "ineligible; until 26000; election", { ...unreachable, nowMs: 21_000, voters: [1, 2, 3, 4, 5] }],
  ["a voter only votes for it", ahead, [looking(2, whole), looking(3, whole, { leader: 1 })], "ineligible; until 6000; election", unreachable],
  ["a voter follows another server", ahead, [looking(2, whole), looking(3, whole, { state: "FOLLOWING", leader: 2 })], "ineligible; until 6000; election", unreachable],
  ["it is only sick, and a voter still follows it", ahead, followed, "ineligible; until 6000; election", sick],
  ["one other has them", whole, beside(whole), "ineligible; votes for 2; until 6000; missing servers: start 3", unreachable],
  ["the others have less, and are a quorum", ahead, beside(whole, whole), "ineligible; until 6000; election", sick],
  ["they have elected nobody in 5 s", ahead, beside(whole, whole), "last resort; election", { ...sick, nowMs: 5000, waitsSinceMs: 0 }],
  ["one other has less, and the third may come", ahead, beside(whole), "ineligible; until 1200; missing servers: start 3", unreachable],
  ["it does not come", ahead, beside(whole), "last resort; missing servers: start 3", { ...unreachable, waitsSinceMs: 500 }],
  ["the others lack a committed txn", whole, beside(setBack, setBack), "last resort; refuses 2,3; election", { ...sick, nowMs: 0 }],
  ["all are sick", whole, [ineligible(2), ineligible(3)], "last resort; election", sick],
  ["a sick server goes before one that nobody could follow", whole, [ineligible(2), ineligible(3)], "ineligible; until 6000; election", unreachable],
  ["it was needed, and stays a candidate", whole, beside(whole, whole), "last resort; election", { ...sick, candidacy: "last resort" }],
  ["it is sick, and waits for the third as any election does", ahead, beside(whole), "ineligible; until 1200; missing servers: start 3", { ineligibleReason: "sick" }],
  ["its disk is busy, so it votes for nobody", whole, beside(whole, whole), "ineligible; election", { ineligibleReason: "disk busy" }],
  ["its disk is busy, and all others are sick", whole, [ineligible(2), ineligible(3)], "ineligible; election", { ineligibleReason: "disk busy" }],
  ["its tree is wrong", whole, beside(whole), "ineligible; votes for 2; until 6000; missing servers: start 3", { ineligibleReason: "wrong tree" }],
  ["it was elected while a voter with more committed txns was ineligible", dataOf("1a3"), [ineligible(2)], "forfeits; election", leads],
  ["it has recovered", whole, beside(whole, whole), "candidate; election", { candidacy: "ineligible" }],
  ["it leaves a new ensemble to the others", empty, beside(empty, empty), "lacks data; until 6000; new ensemble", unreachable],
  ["an empty server beside one that is ineligible with more", empty, [ineligible(2), looking(3, dataOf("1a4", { committed: 0 }))], "lacks data; election", { nowMs: 200 }],

  // Waits that protect committed txns have no limit, also if the awaited voter is stuck.
  ["a forgotten epoch beside a stuck follower", dataOf("1a5", { isAcceptedKnown: false }), followed, "candidate; awaits all; election", aDayLater],
  ["an empty server beside a stuck follower", empty, followed, "lacks data; election", aDayLater],
  ["an empty server beside a voter that is stuck in an earlier round", empty, [looking(2, whole, { electionEpoch: 2 }), looking(3, whole)], "lacks data; election", aDayLater],
  ["two empty servers beside a stuck follower", empty, [looking(2, empty), followed[1]], "lacks data; election", aDayLater],
  ["a stuck follower has committed txns that it lacks", setBack, [looking(2, setBack), followed[1]], "forfeits; refuses 2; election", aDayLater],
  ["a stuck leader has another history", whole, [leading(2, other)], "diverged; refuses 2; other history: move away 1", aDayLater],

  // Nobody is told to give up data too soon.
  ["an empty server beside a quorum that needs no help", empty, beside(whole, whole).concat(looking(4, whole)), "lacks data; votes for 4; missing servers: start 5", { voters: [1, 2, 3, 4, 5] }],
  ["three new servers of four", empty, beside(empty, empty), "bootstraps; election", { voters: [1, 2, 3, 4], nowMs: 5000, waitsSinceMs: 0 }],
  ["votes still change", damaged("1a5"), beside(empty, empty), "lacks data; election", { nowMs: 999 }],
  ["they have come to rest", damaged("1a5"), beside(empty, empty), "lacks data; lost data: repair 1"],
  ["it joins a leader", damaged("1a5"), beside(empty, empty), "lacks data; election", { state: "FOLLOWING" }],
  ["the leader's tree has arrived, and is not on the disk yet", damaged("1a5"), [], "lacks data; election", { state: "FOLLOWING", zxid: whole.zxid }],
  ["a voter does", damaged("1a5"), [looking(2, empty), looking(3, whole, { state: "FOLLOWING" })], "lacks data; election"],
  ["the others spoke before they stood still", whole, beside(whole, whole), "candidate; missing servers: start 2,3, else recover quorum 1", { idleSinceMs: 1 }],
  ["a deposed leader still speaks", dataOf("1a5 2b1"), [leading(2, dataOf("1a6", { committed: zxidOf("1.5") })), looking(3, dataOf("1a5 2b1"))], "candidate; refuses 2; election"],
];

test.each(table.map((row) => [row[0], row] as const))("%s", (_what, [, data, events, expected, changes]) => {
  const hearing = new ReceivedVotes();
  const quorums = [new Majority(changes?.voters ?? [1, 2, 3])];
  const membership = {
    self: 1,
    selfVotes: true,
    selfObserves: false,
    quorums,
    weightOf: (server: number) => server === changes?.weightless ? 0 : 1,
    configText,
  };
  const state = changes?.state ?? "LOOKING";
  for (const event of events) {
    if ("down" in event) hearing.onLinkDown(event.down);
    else hearing.onVote(event.from, event, { data, membership, state, nowMs: 0 });
  }
  const { heard, elsewhere } = hearing;
  const self = {
    data,
    zxid: data.state === "damaged" ? -1 : data.zxid,
    acknowledgedMax: null,
    ineligibleReason: null,
  };
  const times = { nowMs: 1000, startEndsMs: 0, idleSinceMs: 0, initLimitMs: 20_000 };
  const eligibility = decideEligibility(
    { ...self, membership, state, heard, elsewhere, ...times, ...changes },
    { ...noProgress, ...changes },
  );
  const [{ candidacy, own, votes, votesFor, dueMs }, advice] = [eligibility, eligibility.advice()];
  const refused = [...heard].filter(([id, { vote, isCurrent }]) =>
    isCurrent && vote.zxid > 0 && votes.get(id)?.zxid !== vote.zxid
  ).map(([id]) => id);
  const steps = [advice.next, advice.ifLost].flatMap((step) =>
    step === undefined || step.action === "wait" ? [] : [`${step.action} ${step.servers}`]
  );
  const answer = [
    candidacy,
    own.awaitsAllUntilMs === Infinity && "awaits all",
    refused.length > 0 && `refuses ${refused}`,
    votesFor !== null && `votes for ${votesFor.leader}`,
    dueMs < Infinity && `until ${dueMs}`,
    steps.length > 0 ? `${advice.cause}: ${steps.join(", else ")}` : advice.cause,
  ];
  expect(answer.filter(Boolean).join("; ")).toBe(expected);
});
