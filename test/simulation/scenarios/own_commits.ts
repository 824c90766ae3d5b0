/**
 * A follower commits a txn by itself if the leader's disk and its own are a quorum. Each scenario fails
 * without one of the rules in docs/internals/replication.md, "One round trip".
 */
import type { Operation } from "../clients/operation.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { noFaults } from "../parameters.ts";
import { reconnect } from "../clients/bare_reconnect.ts";
import { slowDown } from "./probed_stage.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage, type StageOptions } from "./stage.ts";
import { expectDone, set, usualTimes } from "./unnoticed_elections.ts";

/** For how long a disk hangs, ms: longer than the steps of a scenario, and shorter than `syncLimit`. */
const hangMs = 8000;

/** An ensemble with the znode `/a`. Nobody is given up before `syncLimit`. */
function makeStage(options: StageOptions): Stage {
  const stage = new Stage({ ...usualTimes, silentLeaderMs: 0, ...options }).start();
  stage.client(stage.leader).create("/a", "old");
  return stage;
}

function hangDisks(stage: Stage, servers: readonly SimServer[]): void {
  stage.pass(10);
  for (const server of servers) slowDown(stage, server, Infinity, hangMs);
}

/** From the follower's next proposal on, the leader does not hear that follower. */
function loseNextAck(stage: Stage, follower: SimServer): void {
  const { leader, ensemble: { network } } = stage;
  stage.at(event(follower, "receive", "PROPOSAL"), () => network.cut(follower.host, leader.host));
}

/** Sets `/a` to "new" at a follower. Only that follower knows that the write is committed. */
function commitUnnoticed(stage: Stage, follower: SimServer, third: SimServer): void {
  const { session } = stage.client(follower);
  hangDisks(stage, [third]);
  loseNextAck(stage, follower);
  expectDone(stage, [set(session, "new")], 100);
}

function expectPending(stage: Stage, operation: Operation, why: string): void {
  stage.pass(500).expect(operation.outcome === "pending", `${operation.request.kind} was answered ${why}`);
}

const onlyWithAQuorum: Scenario = {
  name: "own-commit-needs-a-quorum",
  summary:
    "Only the disks of the leader and one follower work. That follower commits if the two are a quorum",
  run(trace) {
    for (
      const options of [{ observers: 1 }, { voters: 4 }, { voters: 5 }, { voters: 5, hierarchical: true }]
    ) {
      for (let index = 0; index < (options.voters ?? 3) - 1; index++) {
        const stage = makeStage({ trace, ...options });
        const { leader, others } = stage;
        const follower = others[index];
        const { session } = stage.client(follower);
        hangDisks(stage, others.filter((server) => server !== follower));
        loseNextAck(stage, follower);
        const write = set(session);
        if (stage.ensemble.isQuorum(new Set([leader.id, follower.id]))) expectDone(stage, [write], 100);
        else expectPending(stage, write, "without a quorum");
      }
    }
  },
};

const duringAReconfig: Scenario = {
  name: "own-commit-during-a-reconfig",
  summary:
    "A follower commits the write before a reconfig by itself, but waits for the leader with the reconfig",
  run(trace) {
    const stage = makeStage({ trace, observers: 1, faults: { ...noFaults, reconfig: 1 } });
    const [follower, third] = stage.others;
    const client = stage.client(follower);
    hangDisks(stage, [third]);
    slowDown(stage, follower, 50);
    const write = set(client.session);
    stage.pass(10);
    loseNextAck(stage, follower);
    const reconfig = client.send({ kind: "reconfig", path: "", joining: null, leaving: "4" });
    expectDone(stage, [write], 100);
    expectPending(stage, reconfig, "before the membership was in force");
    stage.heal(follower);
    expectDone(stage, [reconfig], 100);
  },
};

const bothDisks: Scenario = {
  name: "own-commit-needs-both-disks",
  summary: "A follower commits only when both the leader's disk and its own have the txn, and it acks first",
  run(trace) {
    for (const slow of ["leader", "follower"] as const) {
      const stage = makeStage({ trace });
      const { leader, others: [follower, third] } = stage;
      const { session } = stage.client(follower);
      hangDisks(stage, [third]);
      slowDown(stage, { leader, follower }[slow], 800);
      let isAcked = false;
      stage.at(event(follower, "send", "ACK"), () => isAcked = true);
      stage.at(event(follower, "commit"), () => {
        if (!isAcked) stage.ensemble.report("AckFirst", "the follower committed before it sent its ack");
      });
      const write = set(session);
      expectPending(stage, write, `without the disk of the ${slow}`);
      expectDone(stage, [write]);
    }
  },
};

/** The leader dies, and the third server never gets the write to its disk. The other two must have it. */
function expectWriteToSurvive(stage: Stage, follower: SimServer, third: SimServer): void {
  stage.leader.kill();
  third.cutPower("everything");
  third.diskTimes.slowed = undefined;
  stage.start(third).until("a new leader", () => follower.isServing && stage.ensemble.leader() !== undefined);
  stage.expect(stage.client(third).read("/a") === "new", "an acknowledged write is lost").settle();
}

const followerReturns: Scenario = {
  name: "return-after-an-own-commit",
  summary:
    "A follower has replied, and its ack is lost. It joins again while the third disk hangs, and keeps the txn",
  run(trace) {
    for (const how of ["reset", "kill", "power cut"]) {
      const stage = makeStage({ trace });
      const { leader, others: [follower, third] } = stage;
      commitUnnoticed(stage, follower, third);
      stage.resetLink(leader, follower);
      if (how === "kill") follower.kill();
      if (how === "power cut") follower.cutPower("everything");
      stage.heal(follower).until("the follower to leave", () => !follower.isServing);
      follower.start();
      stage.until("the follower to join", () => follower.isServing, hangMs / 2);
      expectWriteToSurvive(stage, follower, third);
    }
  },
};

const emptiedFollowerReturns: Scenario = {
  name: "emptied-after-an-own-commit",
  summary:
    "A follower has replied, and loses its ack and its disk. It waits until the leader has committed the txn",
  run(trace) {
    const stage = makeStage({ trace });
    const { leader, others: [follower, third], ensemble } = stage;
    const logged: string[] = [];
    ensemble.listeners.push({
      onLog: (server, _level, message) => server === leader && logged.push(message),
    });
    commitUnnoticed(stage, follower, third);
    stage.resetLink(leader, follower);
    follower.cutPower("everything");
    ensemble.damage(follower, () => follower.disk.wipe());
    stage.heal(follower);
    follower.start();
    stage.pass(hangMs / 2).expect(!follower.isServing, "the follower serves without the txn");
    const explanations = logged.filter((message) => message.startsWith("A learner has to wait"));
    stage.expect(explanations.length === 1, `the leader has logged the wait ${explanations.length} times`);
    stage.until("the follower to join", () => follower.isServing, hangMs);
    expectWriteToSurvive(stage, follower, third);
  },
};

const returnsBeforeItsFsync: Scenario = {
  name: "return-before-the-fsync",
  summary:
    "A follower joins again while its disk hangs. A txn that it has only in memory does not count as acked",
  run(trace) {
    const stage = makeStage({ trace });
    const { leader, others } = stage;
    const { session } = stage.client(leader);
    hangDisks(stage, others);
    const write = set(session);
    let hasReturned = false;
    stage.pass(10).at(event(leader, "receive", "ACKEPOCH"), () => hasReturned = true);
    stage.resetLink(leader, others[0]).until("the follower to return", () => hasReturned, hangMs / 2);
    expectPending(stage, write, "with one disk");
    stage.settle();
  },
};

const syncAtTheLeader: Scenario = {
  name: "sync-at-the-leader-after-an-own-commit",
  summary:
    "A follower has replied, and its ack is lost. A sync at the leader or its workers waits for that txn",
  run(trace) {
    for (const workers of [0, 2]) {
      const stage = makeStage({ trace, workers, serversWithWorkers: 3 });
      const { leader, others: [follower, third] } = stage;
      // Several, so that workers get some.
      const clients = Array.from({ length: 6 }, () => stage.client(leader));
      commitUnnoticed(stage, follower, third);
      const syncs = clients.map((client) => client.send({ kind: "sync", path: "/a" }));
      stage.pass(500).heal(follower);
      expectDone(stage, syncs);
    }
  },
};

const syncAtAFollower: Scenario = {
  name: "sync-at-a-follower-after-an-own-commit",
  summary: "A follower has replied, and its ack is lost. A sync at the other follower waits for that txn",
  run(trace) {
    const stage = makeStage({ trace });
    const [follower, third] = stage.others;
    const client = stage.client(third);
    commitUnnoticed(stage, follower, third);
    const sync = client.send({ kind: "sync", path: "/a" });
    stage.pass(500).heal(follower);
    expectDone(stage, [sync]);
  },
};

const renewalsPassSyncs: Scenario = {
  name: "renewals-pass-a-waiting-sync",
  summary: "All disks stall, and a sync at a follower waits for them. Its idle clients stay connected",
  run(trace) {
    const stage = makeStage({ trace });
    const { leader, others: [follower], ensemble } = stage;
    const [writer, syncer] = [leader, follower].map((server) => stage.client(server));
    const idle = stage.client(follower, { ticks: 2 });
    hangDisks(stage, ensemble.servers);
    set(writer.session);
    stage.pass(10);
    const sync = syncer.send({ kind: "sync", path: "/a" });
    ensemble.run(hangMs - 100, () => !idle.session.isEstablished);
    stage.expect(idle.session.isEstablished, "an idle client was disconnected");
    expectDone(stage, [sync]);
  },
};

const expiryDuringAMove: Scenario = {
  name: "expiry-during-a-move",
  summary: "A session expires while its move waits for an ack that is held up. Its client does not keep it",
  run(trace) {
    const stage = makeStage({ trace });
    const { others: [follower, third], ensemble: { history } } = stage;
    const { session } = stage.client(follower, { ticks: 2 });
    hangDisks(stage, [third]);
    slowDown(stage, follower, 50);
    // With a txn of the session in flight, the answer waits for the commit of the move mark.
    set(session);
    stage.pass(10);
    loseNextAck(stage, follower);
    const outcome = reconnect(stage, session, follower);
    stage.until("the session to expire", () => history.wasEndProposed(session.id), hangMs - 1000);
    stage.pass(200).heal(follower).pass(2000);
    stage.expect(!outcome.isResumed, "a client has resumed a session that has ended").settle();
  },
};

const moveWithTwoOfFive: Scenario = {
  name: "move-with-two-of-five",
  summary: "A leader and one follower are cut off from the other three. That follower resumes no session",
  run(trace) {
    const stage = makeStage({ trace, voters: 5 });
    const { leader, others: [follower, ...others] } = stage;
    const { session } = stage.client(follower);
    stage.pass(10).cut(leader, ...others).cut(follower, ...others);
    const outcome = reconnect(stage, session, follower);
    stage.pass(500).expect(!outcome.isResumed, "two servers of five have resumed a session");
    stage.heal(leader).until("the session to go on", () => outcome.isResumed);
  },
};

export const ownCommits: readonly Scenario[] = [
  onlyWithAQuorum,
  duringAReconfig,
  bothDisks,
  followerReturns,
  emptiedFollowerReturns,
  returnsBeforeItsFsync,
  syncAtTheLeader,
  syncAtAFollower,
  renewalsPassSyncs,
  expiryDuringAMove,
  moveWithTwoOfFive,
];
