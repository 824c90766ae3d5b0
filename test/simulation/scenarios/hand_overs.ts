/** A leader leaves in order: at its stop, by a word, or for a preferred server. */
import type { Operation } from "../clients/operation.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";
import { expectDone, set, usualTimes } from "./unnoticed_elections.ts";

const stoppingLeader: Scenario = {
  name: "stopping-leader",
  summary: "A leader that is stopped first answers the writes that it has proposed",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes, latencyMs: 5 }).start();
    const { leader } = stage;
    const client = stage.client(leader);
    client.create("/a");
    stage.at(event(leader, "propose"), () => stage.ensemble.scheduler.after(0, () => leader.stop()));
    expectDone(stage, [set(client.session)]);
    stage.until("its end", () => !leader.isOn, 20).settle();
  },
};

const leadershipByWord: Scenario = {
  name: "leadership-by-word",
  summary:
    "rqld and ydld move the leadership under load; no client notices, those of the old leader included",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes, latencyMs: 2, observers: 1 }).start();
    const sessions = stage.ensemble.servers.map((server) => stage.client(server).session);
    stage.client(stage.leader).create("/a");
    let elections = 0;
    stage.ensemble.listeners.push({
      onTrace: (_server, happening) =>
        elections += Number(happening.kind === "state" && happening.state === "LOOKING"),
    });
    for (const word of ["rqld", "ydld", "rqld", "ydld"]) {
      const { leader, others: [follower] } = stage;
      stage.ensemble.sendWord(word === "rqld" ? follower : leader, word);
      const writes: Operation[] = [];
      for (let count = 0; count < 50; count++) {
        writes.push(...sessions.map((session) => set(session)));
        stage.pass(1);
      }
      expectDone(stage, writes, 200);
      stage.expect(
        word === "rqld" ? stage.leader === follower : stage.leader !== leader,
        `${word} has no effect`,
      );
    }
    stage.expect(elections === 0, "a server has looked for a leader").settle();
  },
};

const quickFollowers: Scenario = {
  name: "hand-over-with-quick-followers",
  summary:
    "All followers leave before the old leader has ended. Its log names the hand-over, not a lost quorum",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes, latencyMs: 0.1 }).start().pass(500);
    const reasons: string[] = [];
    stage.ensemble.listeners.push({
      onLog: (_server, _level, message, { reason }) => {
        if (message === "No longer leading") reasons.push(String(reason));
      },
    });
    // The leader checks its quorum with each beat, so the word comes at every moment between two of them.
    for (let round = 0; round < 125; round++) {
      stage.ensemble.sendWord(stage.leader, "ydld");
      stage.until("the leadership to end", () => reasons.length > round).pass(20 + round);
      stage.expect(reasons[round].includes("handed over"), `the leader has logged: ${reasons[round]}`);
    }
    stage.settle();
  },
};

const lateObserver: Scenario = {
  name: "hand-over-with-a-late-observer",
  summary:
    "The old leader waits for an observer, and finds its quorum gone in the turn in which that wait ends",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes, observers: 1, turnMsMax: 5 }).start().pass(500);
    const observer = stage.server(4);
    // The leader checks its quorum with each beat, so the word comes at every moment between two of them.
    for (let round = 0; round < 125; round++) {
      const { leader } = stage;
      observer.process!.pause();
      stage.ensemble.sendWord(leader, "ydld");
      stage.until("the leadership to end", () => leader.state !== "LEADING");
      observer.process!.resume();
      stage.until("all to serve", () => stage.ensemble.servers.every(({ isServing }) => isServing));
      stage.pass(1000 + round);
    }
    stage.settle();
  },
};

const frozenSuccessor: Scenario = {
  name: "frozen-successor",
  summary: "ydld passes over a follower that has fallen silent",
  run(trace) {
    for (const at of [0, 1]) {
      const stage = new Stage({ trace, ...usualTimes }).start().pass(10);
      const { leader, others } = stage;
      others[at].process!.pause();
      stage.pass(600).ensemble.sendWord(leader, "ydld");
      stage.pass(100).expect(stage.leader === others[1 - at], "the follower that runs does not lead")
        .settle();
    }
  },
};

const preferredLeader: Scenario = {
  name: "preferred-leader",
  summary:
    "The preferred server gets the leadership, later each time if it keeps dying, and keeps it whatever others prefer",
  run(trace) {
    const stage = new Stage({
      trace,
      ...usualTimes,
      tune: (id, config) => ({
        ...config,
        ensemble: { ...config.ensemble!, preferredLeaders: id === 1 ? [1] : [] },
      }),
    }).start();
    const preferred = stage.server(1);
    const leads = () => stage.ensemble.leader() === preferred;
    for (const waitMs of [5000, 10_000, 20_000]) {
      stage.pass(waitMs - 100).expect(!leads(), `it leads before ${waitMs} ms`).until(
        "it to lead",
        leads,
        1500,
      );
      stage.pass(300);
      preferred.kill();
      stage.pass(300).start();
    }
    const epoch = stage.until("it to lead", leads, 42_000).pass(100).leader.currentEpoch;
    stage.pass(60_000).expect(stage.leader.currentEpoch === epoch, "the leadership has moved again").settle();
  },
};

export const handOvers: readonly Scenario[] = [
  stoppingLeader,
  leadershipByWord,
  quickFollowers,
  lateObserver,
  frozenSuccessor,
  preferredLeader,
];
