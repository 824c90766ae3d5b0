/** A lock has one holder. The checker `TrustedSessionsLive` judges each of these scenarios. */
import type { SimServer } from "../machine/sim_server.ts";
import { reconnect } from "../clients/bare_reconnect.ts";
import type { Scenario } from "./scenario.ts";
import { Stage, type StageOptions } from "./stage.ts";
import { movingSession, usualTimes } from "./unnoticed_elections.ts";

/** Clients of these servers take locks, with sessions of 4 s. After `fault`, all sessions have to end. */
function expectLocksToPass(stage: Stage, servers: readonly SimServer[], fault: () => void): void {
  const { history, parameters: { tickMs } } = stage.ensemble;
  // Several, so that they ping at different times, and workers get some.
  const holders = Array.from({ length: 6 }, () => servers).flat().map((server, at) => {
    const hasReadTimeout = at >= 4 * servers.length;
    const client = stage.pass(170).client(server, { ticks: 4000 / tickMs, hasReadTimeout });
    client.create(`/lock${at}`, "", true);
    return client.session;
  });
  stage.pass(3000);
  fault();
  // Its pings wait behind this write, so the server has no reply to hold back.
  holders[1].submit({ kind: "setData", path: "/", data: "", version: -1 });
  for (let count = 0; !holders.every(({ id }) => history.wasEndProposed(id)); count++) {
    stage.expect(count < 300, "a session does not end").pass(100);
    // One of them gets replies for as long as its server gives any.
    if (holders[0].isEstablished) holders[0].submit({ kind: "exists", path: "/", watch: false });
  }
  stage.pass(100).settle();
}

const patientFollower: Scenario = {
  name: "cut-off-leader-with-a-patient-follower",
  summary: "A leader is cut off. It waits long for one follower, which gives the leader up soon",
  run(trace) {
    for (const cause of ["silentLeaderMs", "long work"]) {
      const ownKeys = cause === "silentLeaderMs" ? [{ silentLeaderMs: 5000 }] : [];
      const stage = new Stage({ trace, ...usualTimes, ownKeys }).start().pass(500);
      const { leader, others: [follower] } = stage;
      if (cause === "long work") follower.process!.work(2000);
      expectLocksToPass(stage.pass(3000), [leader], () => stage.cut(leader));
    }
  },
};

/**
 * As with Apache, nobody is given up before `syncLimit`. With short ticks, sessions end right at their
 * timeout.
 */
const withoutHeartbeats = { tickMs: 200, syncLimit: 50, silentLeaderMs: 0 } satisfies StageOptions;

const cutOffLearner: Scenario = {
  name: "cut-off-learner",
  summary: "A follower or observer, with or without workers, is cut off, or the leader cannot hear it",
  run(trace) {
    for (const workers of [0, 2]) {
      for (const id of [1, 4]) {
        for (const isOneWay of [false, true]) {
          const stage = new Stage({
            trace,
            ...withoutHeartbeats,
            observers: 1,
            workers,
            serversWithWorkers: 4,
          });
          const learner = stage.start().pass(500).server(id);
          expectLocksToPass(stage, [learner], () => {
            if (isOneWay) stage.ensemble.network.cut(learner.host, stage.leader.host);
            else stage.cut(learner);
          });
        }
      }
    }
  },
};

const cutOffAndFrozen: Scenario = {
  name: "cut-off-and-frozen",
  summary:
    "A follower is cut off, and freezes before it closes its connections. It has stopped replying in time",
  run(trace) {
    const stage = new Stage({ trace, ...withoutHeartbeats }).start().pass(500);
    const [follower] = stage.others;
    expectLocksToPass(stage, [follower], () => {
      stage.cut(follower);
      stage.ensemble.scheduler.after(2000, () => follower.process!.pause());
    });
  },
};

const heldAfterOneWayCut: Scenario = {
  name: "held-after-a-one-way-cut",
  summary:
    "The leader cannot hear a follower. Shortly before its sessions expire, that follower loses its role",
  run(trace) {
    for (const workers of [0, 2]) {
      const stage = new Stage({ trace, ...withoutHeartbeats, workers, serversWithWorkers: 3 }).start().pass(
        500,
      );
      const { leader, others: [follower] } = stage;
      expectLocksToPass(stage, [follower], () => {
        stage.ensemble.network.cut(follower.host, leader.host);
        stage.ensemble.scheduler.after(2700, () => stage.cut(follower).resetLink(follower, leader));
      });
    }
  },
};

const upgradedSession: Scenario = {
  name: "cut-off-after-an-upgrade",
  summary:
    "A local session takes a lock. Its follower, which has no other client, is cut off during its next write",
  run(trace) {
    const stage = new Stage({ trace, ...withoutHeartbeats, localSessions: true }).start();
    const [follower] = stage.others;
    const client = stage.client(follower, { hasReadTimeout: false });
    stage.pass(500);
    client.create("/lock", "", true);
    stage.cut(follower);
    client.send({ kind: "setData", path: "/lock", data: "", version: -1 });
    stage.until("the session to end", () => stage.ensemble.history.wasEndProposed(client.session.id)).pass(
      100,
    );
  },
};

const twoOfFive: Scenario = {
  name: "two-of-five-cut-off",
  summary: "A leader and one follower are cut off together, and the other three notice that at once",
  run(trace) {
    const stage = new Stage({ trace, ...withoutHeartbeats, voters: 5 }).start();
    const { leader, others: [follower, ...others] } = stage;
    expectLocksToPass(stage, [leader, follower], () => {
      stage.cut(leader, ...others).cut(follower, ...others);
      for (const end of stage.ensemble.quorumLinks([leader, ...others])) end.onReset();
    });
  },
};

const longerTimeout: Scenario = {
  name: "longer-timeout-at-another-server",
  summary: "A session moves to a server that grants a longer timeout. The next leader has to know that one",
  run(trace) {
    const ownKeys = [{ maxSessionTimeout: 4000 }];
    const stage = new Stage({ trace, ...usualTimes, silentLeaderMs: 0, ownKeys }).start();
    const { leader } = stage;
    const session = movingSession(stage, stage.server(1), leader);
    session.dropConnection();
    stage.until("the session to go on", () => session.isEstablished && session.server === leader.id).pass(
      100,
    );
    stage.cut(leader);
    for (const end of stage.ensemble.quorumLinks()) end.onReset();
    stage.pass(9000).expect(!stage.ensemble.history.wasEndProposed(session.id), "the session has ended");
  },
};

const readsDoNotWait: Scenario = {
  name: "reads-do-not-wait-for-a-lease",
  summary: "A far observer answers each read of an idle client at once, and also while all disks stall",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes, observers: 1 }).start();
    const { leader, ensemble: { network, servers } } = stage;
    const observer = stage.server(4);
    network.link(leader.host, observer.host).latencyMs = 40;
    network.link(observer.host, leader.host).latencyMs = 40;
    const readers = servers.map((server) => stage.client(server, { ticks: 2 }));
    const writer = stage.client(leader);
    writer.create("/a");
    const readAfter = (idleMs: number) => {
      stage.pass(idleMs);
      const reads = readers.map((one) => one.send({ kind: "exists", path: "/", watch: false }));
      stage.until(`reads after ${idleMs} ms`, () => reads.every(({ outcome }) => outcome === "replied"), 5);
    };
    for (let idleMs = 1000; idleMs < 2800; idleMs += 37) readAfter(idleMs);
    for (const { diskTimes } of servers) diskTimes.nextSyncMs = 6000;
    writer.send({ kind: "setData", path: "/a", data: "1", version: -1 });
    for (let count = 0; count < 10; count++) readAfter(500);
  },
};

const askedTwice: Scenario = {
  name: "expired-between-two-reconnects",
  summary:
    "All disks stall. A holder reconnects, and asks the same server again after its session has expired",
  run(trace) {
    for (const workers of [0, 1]) {
      for (const role of ["follower", "leader"]) {
        const stage = new Stage({ trace, ...withoutHeartbeats, workers, serversWithWorkers: 3 }).start();
        const server = role === "leader" ? stage.leader : stage.others[0];
        const { history, servers } = stage.ensemble;
        // Several, so that workers get both connections of some.
        const holders = Array.from({ length: 8 }, (_, at) => {
          const client = stage.client(server);
          client.create(`/lock${at}`, "", true);
          return client.session;
        });
        for (const { diskTimes } of servers) diskTimes.nextSyncMs = 5200;
        for (const holder of holders) holder.submit({ kind: "setData", path: "/", data: "", version: -1 });
        stage.pass(10);
        for (const holder of holders) reconnect(stage, holder, server);
        stage.until("the sessions to expire", () => holders.every(({ id }) => history.wasEndProposed(id)));
        const attempts = holders.map((holder) => reconnect(stage, holder, server));
        stage.ensemble.run(3000, () => attempts.some(({ isResumed }) => isResumed));
        stage.expect(!attempts.some(({ isResumed }) => isResumed), `the ${role} resumes an expired session`);
        stage.pass(1000).settle();
      }
    }
  },
};

export const oneHolder: readonly Scenario[] = [
  patientFollower,
  cutOffLearner,
  cutOffAndFrozen,
  heldAfterOneWayCut,
  upgradedSession,
  twoOfFive,
  longerTimeout,
  askedTwice,
  readsDoNotWait,
];
