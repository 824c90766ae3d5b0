/** Lookups fail or hang, and addresses change. The servers do as well as with IP addresses. */
import type { SimServer } from "../machine/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";
import { usualTimes } from "./unnoticed_elections.ts";

const outages = [
  { delayMs: 1, fails: true },
  { delayMs: 600_000, fails: true },
  { delayMs: 10_000, fails: false },
];

function expectNextEpoch(stage: Stage, servers: readonly SimServer[], epoch: number, withinMs: number): void {
  stage.until(
    "a new leader",
    () => servers.every((one) => one.isServing && one.currentEpoch > epoch),
    withinMs,
  );
}

function restartElsewhere(stage: Stage, server: SimServer, downMs: number): void {
  server.cutPower("order");
  stage.pass(downMs).ensemble.network.move(server.host);
  server.start();
}

const leaderLost: Scenario = {
  name: "leader-lost-without-dns",
  summary: "Lookups fail or hang, and the leader is killed or pauses. Members and a mirror find the next one",
  run(trace) {
    for (const outage of outages) {
      for (const isKilled of [true, false]) {
        const stage = new Stage({ trace, ...usualTimes, observers: 1, hasMirror: true }).start().pass(500);
        const { leader, leader: { currentEpoch }, others: [one, other, mirror] } = stage;
        for (const { host } of stage.ensemble.servers) host.dnsFault = outage;
        if (isKilled) leader.kill();
        else leader.process!.pause();
        expectNextEpoch(stage, [one, other], currentEpoch, isKilled ? 100 : 700);
        leader.process?.resume();
        const zxid = stage.client(one).create("/a");
        stage.until("the mirror to follow", () => mirror.zxid >= zxid, 3000);
      }
    }
  },
};

const newAddress: Scenario = {
  name: "new-address",
  summary:
    "A server returns with a new address, and is found at once. The others still know it when DNS fails",
  run(trace) {
    for (const id of [1, 2, 3]) {
      for (const isNeeded of [false, true]) {
        const stage = new Stage({ trace, ...usualTimes }).start().pass(500);
        const moved = stage.server(id);
        // Without a quorum, the last server keeps dialling the old address.
        if (isNeeded) stage.server(id % 3 + 1).kill();
        restartElsewhere(stage, moved, 3000);
        // At its start a server waits 1 s for a voter that is down.
        stage.until(`server ${id} to serve`, () => moved.isServing, isNeeded ? 1100 : 50).start().pass(500);
        const { leader, others } = stage;
        for (const { host } of others) host.dnsFault = outages[0];
        leader.kill();
        expectNextEpoch(stage, others, leader.currentEpoch, 100);
      }
    }
  },
};

const reported: Scenario = {
  name: "failed-lookups-are-logged",
  summary: "A server logs once that a member's name cannot be looked up, and once that it can again",
  run(trace) {
    for (const outage of [outages[0], outages[2]]) {
      const stage = new Stage({ trace, ...usualTimes, silentLeaderMs: 0 }).start();
      const lines: string[] = [];
      stage.ensemble.listeners.push({
        onLog: (_server, level, _message, { host }) => host === "node2" && lines.push(level),
      });
      stage.server(1).host.dnsFault = outage;
      stage.pass(40_000).expect(lines.join() === "warn", `the log has [${lines}]`);
      stage.settle().pass(15_000).expect(lines.join() === "warn,info", `the log has [${lines}]`);
    }
  },
};

export const dnsFailures: readonly Scenario[] = [leaderLost, newAddress, reported];
