import { expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import type { Follower } from "../../../src/replication/leader/leader_followers.ts";
import { ElectionBackoff } from "../../../src/server/member/election_backoff.ts";
import { Lifecycle } from "../../../src/server/member/lifecycle.ts";
import type { Event, Facts } from "../../../src/server/member/lifecycle_events.ts";

/** An event of server 1, how many ms after the last one it comes, and how the facts differ from `healthy`. */
type Step = Event & Partial<Facts> & { afterMs?: number };

function follower(id: number, changes: Partial<Follower> = {}): Follower {
  const usual = {
    canTakeOver: true,
    ackedZxid: 8,
    isPreferred: false,
    isSick: false,
    sinceMs: 0,
    heardMs: 0,
  };
  return { id, ...usual, ...changes };
}

const healthy: Omit<Facts, "nowMs"> = {
  disk: "idle",
  isDiskQueueFull: false,
  isLogApplied: true,
  hasWrongTree: false,
  hasUnloggedTxns: false,
  isSick: false,
  isObserver: false,
  ackWaitMs: 0,
  isLeaderEstablished: false,
  hadQuorum: true,
  hasQuorumTimedOut: false,
  followers: [follower(2), follower(3)],
  lastProposed: 7,
  haveLearnersLeft: false,
  isDrained: () => true,
};

const check = { kind: "check" } as const;
const end = { kind: "end", reason: "", next: null } as const;
const ydld = { kind: "hand over", to: null, reason: "" } as const;
const stop = { kind: "stop", isGraceful: true } as const;
const portOpen = { kind: "port probed", server: 3, problem: null } as const;
const portBlocked = { ...portOpen, problem: "blocked" };
const inFlight = { isDrained: () => false };
const third = (changes: Partial<Follower>) => ({ followers: [follower(2), follower(3, changes)] });
const preferred = { ...check, ...third({ isPreferred: true }) };

// The way to each state.
const looking: Step[] = [{ kind: "start" }];
const learner: Step[] = [...looking, { kind: "elected", leader: 2 }];
const winner: Step[] = [...looking, { kind: "elected", leader: 1 }];
const following: Step[] = [...learner, { kind: "serving" }];
const leading: Step[] = [...winner, { kind: "serving" }];
const leaving = [...following, end];
const leavingFor = (leader: number) => [...following, { ...end, next: { leader } }];
const backingOff: Step[] = [...leaving, { kind: "disk failed", wasSnapshot: false }, check];
const unreachable = [...winner, { ...end, afterMs: 1000, hadQuorum: false }];
const unreachableFollower = [...unreachable, check, ...following.slice(1)];
const probingPort = [...leading, ydld];
const aborted = [...probingPort, portBlocked];
const probingDisk = [...probingPort, portOpen];
const draining = [...probingDisk, check];
const tellingSuccessor = [...draining, check];
const tellingOthers = [...tellingSuccessor, { ...check, followers: [follower(2)] }];
const stopping = [...leading, { ...stop, ...inFlight }];

// deno-fmt-ignore
const table: [title: string, state: Step[], event: Step, nextStateAndEffects: string][] = [
  ["a server starts", [], { kind: "start" }, "looking; look"],
  ["a leader is elected", looking, { kind: "elected", leader: 2 }, "joining; join elected"],
  ["a sick server is ineligible", looking, { ...check, isSick: true }, "looking; set eligibility sick"],
  ["so is a wrong tree", looking, { ...check, hasWrongTree: true }, "looking; set eligibility wrong tree"],
  ["so is a log with a gap", looking, { ...check, hasUnloggedTxns: true }, "looking; set eligibility wrong tree"],
  ["it wins with such a log", looking, { kind: "elected", leader: 1, hasUnloggedTxns: true }, "leaving; save tree; leave"],
  ["it is designated with such a log", leavingFor(1), { ...check, hasUnloggedTxns: true }, "leaving; save tree; leave"],
  ["there is no role to end", looking, end, "looking"],
  ["the disk refuses applied txns late", looking, { ...end, isLogApplied: false }, "leaving; leave"],

  ["a learner is up to date", learner, { kind: "serving" }, "following"],
  ["a winner has its quorum", winner, { kind: "serving" }, "leading"],
  ["a winner does not resign over its disk", winner, { ...check, afterMs: 9000, isSick: true, disk: "busy" }, "joining"],
  ["an ack that may count waits for the disk", learner, { ...check, ackWaitMs: 9000 }, "joining"],
  ["a quick disk is waited for", learner, { ...check, ackWaitMs: 199, isLeaderEstablished: true }, "joining"],
  ["a slow one is not", learner, { ...check, ackWaitMs: 200, isLeaderEstablished: true }, "joining; stop waiting for disk"],
  ["nobody reaches a winner", winner, { ...end, afterMs: 1000, hadQuorum: false }, "leaving; report port false; leave"],
  ["a winner that gives up at once proves nothing", winner, { ...end, hadQuorum: false }, "leaving; leave"],
  ["an unreachable server is ineligible", unreachable, check, "looking; look unreachable"],
  ["it still is an hour later", [...unreachableFollower, end], { ...check, afterMs: 3_600_000 }, "looking; look unreachable"],
  ["it is reached", unreachableFollower, { kind: "port reached" }, "following; report port true"],
  ["a leader has heard no quorum for syncLimit", [...leading, { ...end, hasQuorumTimedOut: true }], check, "looking; look unreachable"],
  ["that counts for one election", [...leading, { ...end, hasQuorumTimedOut: true }, check, ...following.slice(1), end], check, "looking; look"],

  ["a sick follower stays", following, { ...check, isSick: true }, "following; tell health true"],
  ["a sick leader stays", leading, { ...check, afterMs: 60_000, isSick: true, disk: "busy" }, "leading"],
  ["a follower's queue is full", following, { ...check, isDiskQueueFull: true }, "leaving; leave true"],
  ["a leader's queue is full", leading, { ...check, isDiskQueueFull: true }, "leaving; leave true"],
  ["refused txns cost the clients", [...leading, { kind: "txns refused" }], end, "leaving; leave true"],
  ["not those of the next role", [...following, { kind: "txns refused" }, end, check, ...following.slice(1)], end, "leaving; leave"],

  ["the log is applied first", leaving, { ...check, isLogApplied: false }, "leaving; apply log"],
  ["then it votes", leaving, check, "looking; look"],
  ["it waits for its disk", leaving, { ...check, afterMs: 199, disk: "busy" }, "leaving"],
  ["it goes on without a vote", leaving, { ...check, afterMs: 200, disk: "busy" }, "looking; look disk busy"],
  ["not with a full queue", leaving, { ...check, afterMs: 9000, disk: "busy", isDiskQueueFull: true }, "leaving"],
  ["not while its data is replaced", leaving, { ...check, afterMs: 9000, disk: "replacing" }, "leaving"],
  ["a designated leader needs no election", leavingFor(1), check, "joining; join designated"],
  ["its learners need no disk", leavingFor(3), { ...check, afterMs: 200, disk: "busy" }, "joining; join designated"],
  ["it needs its own", leavingFor(1), { ...check, afterMs: 999, disk: "busy" }, "leaving"],
  ["its learners have given it up", leavingFor(1), { ...check, afterMs: 1000, disk: "busy" }, "looking; look disk busy"],
  ["it waits after a disk error", backingOff, { ...check, afterMs: 999 }, "backing off"],
  ["for one second", backingOff, { ...check, afterMs: 1000 }, "looking; look"],

  ["ydld", leading, ydld, "probing port; probe port 3"],
  ["rqld", leading, { ...ydld, to: 2 }, "probing port; probe port 2"],
  ["rqld of a follower that lags", leading, { ...ydld, to: 3, ...third({ canTakeOver: false }) }, "leading; refuse hand-over 3"],
  ["ydld at a follower", following, ydld, "following; refuse hand-over"],
  ["ydld twice", probingPort, ydld, "probing port; refuse hand-over"],
  ["healthy comes before preferred", leading, { ...ydld, ...third({ isSick: true, isPreferred: true }) }, "probing port; probe port 2"],
  ["a failed successor comes last", aborted, ydld, "probing port; probe port 2"],
  ["but before a sick one", aborted, { ...ydld, followers: [follower(2, { isSick: true }), follower(3)] }, "probing port; probe port 3"],
  ["a preferred server has just joined", leading, { ...preferred, afterMs: 4999 }, "leading"],
  ["it has followed for 5 s", leading, { ...preferred, afterMs: 5000 }, "probing port; probe port 3"],
  ["after a failure it waits twice as long", aborted, { ...preferred, afterMs: 9999 }, "leading"],
  ["the port is blocked", probingPort, portBlocked, "leading; abort hand-over 3"],
  ["the port is open", probingPort, portOpen, "probing disk; propose no-op"],
  ["the no-op is not acked yet", probingDisk, { ...check, ...third({ ackedZxid: 7 }) }, "probing disk"],
  ["nor in time", probingDisk, { ...check, afterMs: 1000, ...third({ ackedZxid: 7 }) }, "leading; abort hand-over 3"],
  ["it is acked", probingDisk, check, "draining; pause writes"],
  ["writes stay in flight", draining, { ...check, afterMs: 750, ...inFlight }, "leading; abort hand-over 3"],
  ["all are applied", draining, check, "telling successor; name leader 3 3"],
  ["the quorum is lost meanwhile", [...draining, end], check, "looking; look"],
  ["the successor does not answer", tellingSuccessor, { ...check, afterMs: 750 }, "leading; abort hand-over 3"],
  ["it has disconnected", tellingSuccessor, { ...check, followers: [] }, "telling others; name leader 3 all"],
  ["so have the others", tellingOthers, { ...check, haveLearnersLeft: true }, "leaving; leave"],
  ["that is no lost quorum", [...tellingOthers, end], check, "joining; join designated"],

  ["a follower stops at once", following, { ...stop, ...inFlight }, "stopped; stop"],
  ["a leader answers its writes first", leading, { ...stop, ...inFlight }, "stopping; pause writes"],
  ["they are answered", stopping, check, "stopped; stop"],
  ["they take too long", stopping, { ...check, afterMs: 200, ...inFlight }, "stopped; stop"],
  ["nothing follows a stop", [...looking, stop], { kind: "elected", leader: 1 }, "stopped"],
];

function play(steps: readonly Step[]) {
  const lifecycle = new Lifecycle({ self: 1, isPreferred: false }, new ElectionBackoff(seededRandom(1), 0));
  let nowMs = 0;
  const effects = steps.map((step) =>
    lifecycle.handle(step, { ...healthy, ...step, nowMs: nowMs += step.afterMs ?? 0 })
  );
  return { lifecycle, effects: effects.at(-1)! };
}

test.each(table)("%s", (_title, before, event, expected) => {
  const { lifecycle: { state }, effects } = play([...before, event]);
  const texts = effects.map((effect) =>
    Object.values({ ...effect, reason: null }).filter((value) => typeof value !== "object").join(" ")
  );
  expect(["step" in state ? state.step : state.name, ...texts].join("; ")).toBe(expected);
});

test("the wait for a winner doubles when it runs out, until the server serves", () => {
  const timedOut = [...learner, { ...end, afterMs: 1000 }, check];
  expect(play([...learner, end]).lifecycle.joinTimeoutMs).toBe(1000);
  expect(play(timedOut).lifecycle.joinTimeoutMs).toBe(2000);
  expect(play([...timedOut, ...following.slice(1)]).lifecycle.joinTimeoutMs).toBe(1000);
});
