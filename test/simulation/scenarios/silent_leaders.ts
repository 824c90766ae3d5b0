/** Followers give up a silent leader soon, and a busy one not at all. */
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";
import { expectDone, set, usualTimes } from "./unnoticed_elections.ts";

const frozenLeader: Scenario = {
  name: "frozen-leader",
  summary:
    "One leader after the other is frozen as soon as all follow it; each time writes go on within 600 ms",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes }).start();
    stage.client(stage.leader).create("/a");
    for (let count = 0; count < 4; count++) {
      const { leader, others } = stage;
      const sessions = others.map((server) => stage.client(server).session);
      leader.process!.pause();
      expectDone(stage, sessions.map((session) => set(session)), 600);
      stage.pass(3000).settle();
    }
  },
};

const busyLeaders: Scenario = {
  name: "busy-leaders",
  summary: "Each leader works for a second without warning; no server is deposed for that twice",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes }).start();
    const deposed = new Set<number>();
    for (;;) {
      const { leader } = stage.pass(300);
      const epoch = leader.currentEpoch;
      leader.process!.work(1000);
      if (stage.pass(1500).settle().leader.currentEpoch === epoch) return;
      stage.expect(!deposed.has(leader.id), `server ${leader.id} is deposed again`);
      deposed.add(leader.id);
    }
  },
};

const largeSessionEnds: Scenario = {
  name: "large-session-ends",
  summary:
    "A session with many ephemerals ends, which keeps each server, or only the leader, busy for two seconds; nobody is given up",
  run(trace) {
    const stage = new Stage({ trace, ...usualTimes }).start().pass(200);
    let busy = [stage.leader, ...stage.others];
    stage.ensemble.listeners.push({
      onTrace(server, event) {
        const isLarge = event.kind === "apply" && event.entry.length > 10_000;
        if (isLarge && busy.includes(server)) server.process!.work(2000);
      },
    });
    // Followers commit by themselves, so they may be busy at the same time, and not notice the silence.
    for (busy of [busy, [stage.leader]]) {
      const owner = stage.client(stage.others[0]);
      const creates = Array.from(
        { length: 2500 },
        (_, index) =>
          owner.send({ kind: "create", path: `/${index}`, data: "", ephemeral: true, sequential: false }),
      );
      expectDone(stage, creates);
      owner.session.close();
      stage.pass(5000).expect(stage.settle().leader.currentEpoch === 1, "there was an election");
    }
  },
};

const followerWithoutBeats: Scenario = {
  name: "follower-without-beats",
  summary: "One follower of two would wait for syncLimit, as Apache's do; so the other one waits, too",
  run(trace) {
    const stage = new Stage({
      trace,
      ...usualTimes,
      tune: (id, config) => id === 1 ? { ...config, silentLeaderMs: 0 } : config,
    }).start().pass(200);
    const client = stage.client(stage.server(2));
    client.create("/a");
    const { process } = stage.leader;
    process!.pause();
    const write = set(client.session);
    stage.pass(3000);
    process!.resume();
    expectDone(stage, [write]);
    stage.expect(stage.settle().leader.currentEpoch === 1, "there was an election");
  },
};

export const silentLeaders: readonly Scenario[] = [
  frozenLeader,
  busyLeaders,
  largeSessionEnds,
  followerWithoutBeats,
];
