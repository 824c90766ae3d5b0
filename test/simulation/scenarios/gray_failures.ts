/**
 * Failures in which a rule for sick servers could do more harm than good. The bounds are Apache's results.
 */
import { ports } from "../sim_config.ts";
import { ProbedStage, slowDown } from "./probed_stage.ts";
import type { Scenario } from "./scenario.ts";
import { Stage, type StageOptions } from "./stage.ts";
import { expectDone, set, usualTimes } from "./unnoticed_elections.ts";

const longMs = 40_000;

/** Its sessions outlast each of these failures. */
const stageOf = (options: StageOptions) => new ProbedStage(options, 30_000);

const hangingSnapshot: Scenario = {
  name: "hanging-snapshot",
  summary: "The snapshots of all servers hang, and their logs do not. Each warns, and no client notices",
  run(trace) {
    const stage = stageOf({ trace, snapCount: 20 });
    const { servers, listeners, nowMs } = stage.ensemble;
    const warnings: string[] = [];
    listeners.push({
      onLog: (_server, _level, message) => warnings.push(.../sick|is slow/.exec(message) ?? []),
    });
    for (const { diskTimes } of servers) {
      diskTimes.hung = {
        calls: "changes",
        untilMs: nowMs + 10_000,
        below: "/data/version-2/.snapshot",
      };
    }
    stage.pass(12_000).expect(warnings.join() === "is slow,is slow,is slow", `they have logged: ${warnings}`);
    stage.expectServed(servers, 100).expectConnected(servers).settle();
  },
};

const hangingLeaderOfAStar: Scenario = {
  name: "hanging-leader-of-a-star",
  summary: "The leader's fsync hangs, and its followers cannot reach each other. No client notices",
  run(trace) {
    const stage = stageOf({ trace });
    const { leader, others: [one, other], ensemble: { servers } } = stage;
    slowDown(stage.cut(one, other), leader, Infinity);
    stage.pass(16_000).expectServed(servers, 100).expectConnected(servers).settle();
  },
};

const slowDiskIsNeeded: Scenario = {
  name: "slow-disk-is-needed",
  summary:
    "One fsync takes 1.5 s, also through a change of leader. Then another server dies, and writes go on",
  run(trace) {
    for (const word of ["ruok", "ydld"]) {
      const stage = stageOf({ trace });
      const slow = stage.leader;
      slowDown(stage, slow, 1500, longMs);
      stage.pass(5000).ensemble.sendWord(slow, word);
      const victim = stage.pass(12_000).others.find((server) => server !== slow)!;
      const rest = stage.ensemble.servers.filter((server) => server !== victim);
      victim.kill();
      stage.pass(15_000).expectServed(rest, 3050, word === "ydld" ? 1000 : 100).expectConnected(rest)
        .settle();
    }
  },
};

const reconnectWithoutDisks: Scenario = {
  name: "reconnect-without-disks",
  summary:
    "All fsyncs hang. A client that reconnects can read at once; its sync and its write wait for the disks",
  run(trace) {
    for (const workers of [0, 1]) {
      for (const id of [1, 3]) {
        const stage = new Stage({ ...usualTimes, trace, workers, serversWithWorkers: 3 }).start().pass(500);
        const { servers, network } = stage.ensemble;
        const clients = [1, 2, 3, 4].map(() => ({
          client: stage.client(stage.server(id)),
          host: network.hosts.at(-1)!,
        }));
        clients[0].client.create("/a", "1");
        for (const server of servers) slowDown(stage, server, Infinity, 8000);
        const waiting = clients.flatMap(({ client, host }) => {
          for (const endpoint of host.endpoints) network.reset(endpoint);
          stage.pass(5).until("the reconnect", () => client.session.isEstablished, 1100);
          stage.expect(client.read("/a") === "1", "the read is wrong");
          return [client.send({ kind: "sync", path: "/" }), set(client.session)];
        });
        stage.pass(1000).expect(
          waiting.every(({ outcome }) => outcome === "pending"),
          "a reply came too early",
        );
        expectDone(stage, waiting, 8000);
        stage.settle();
      }
    }
  },
};

const fsyncSpikes: Scenario = {
  name: "fsync-spikes",
  summary: "Now and then an fsync takes 1 to 3 s, on all servers. The leader stays, and reads go on",
  run(trace) {
    const stage = stageOf({ trace });
    const { servers, chance } = stage.ensemble;
    const epoch = stage.leader.currentEpoch;
    for (let spike = 0; spike < 20; spike++) {
      chance.pick(servers).diskTimes.nextSyncMs = chance.between(1000, 3000);
      stage.pass(longMs / 20);
    }
    stage.expect(stage.leader.currentEpoch === epoch, "the leader has changed");
    stage.expectServed(servers, 3100, 100).expectConnected(servers).settle();
  },
};

const failoverOnSickDisks: Scenario = {
  name: "failover-on-sick-disks",
  summary:
    "All fsyncs take 1.2 s, and the leader is killed. The first winner leads, and writes go on within 9 s",
  run(trace) {
    for (const voters of [3, 5]) {
      // Before and after the servers know that they are sick.
      for (const afterMs of [0, 5000, 5600]) {
        const stage = stageOf({ trace, voters });
        const { leader, others, ensemble } = stage;
        const epoch = leader.currentEpoch;
        for (const server of ensemble.servers) slowDown(stage, server, 1200, longMs);
        stage.pass(afterMs);
        leader.kill();
        // Two fsyncs for the end of the log, three for the new epoch, and two for a write.
        const dueMs = ensemble.nowMs + 9000;
        stage.pass(25_000);
        const waits = stage.probes.filter(({ servers }) => others.includes(servers[0])).flatMap(({ waits }) =>
          waits
        );
        stage.expect(
          waits.every(({ fromMs, toMs }) => toMs <= Math.max(dueMs, fromMs + 2500)),
          "a client waited too long",
        );
        stage.expect(stage.leader.currentEpoch === epoch + 1, "a winner has resigned").settle();
      }
    }
  },
};

const blockedPortInAMixedEnsemble: Scenario = {
  name: "blocked-port-in-a-mixed-ensemble",
  summary:
    "The leader's quorum port is blocked, and one follower has Apache's timeouts. One election suffices",
  run(trace) {
    for (const id of [1, 2]) {
      // With the lower limit that follower gives up before the leader does.
      for (const [afterMs, syncLimitTicks] of [[0, 5], [600, 5], [0, 4]]) {
        const stage = stageOf({
          trace,
          tune: (own, config) =>
            own === id
              ? { ...config, silentLeaderMs: 0, ensemble: { ...config.ensemble!, syncLimitTicks } }
              : config,
        });
        const { leader, others, ensemble } = stage.pass(afterMs);
        ensemble.network.blockPort(leader.host, ports.quorum, "drops");
        if (syncLimitTicks === 4) {
          // The leader's packets are dropped, too.
          for (const { isBehindFirewall, peer, remotePort } of leader.host.endpoints) {
            if (isBehindFirewall) peer.host.blockedPorts.set(remotePort, "drops");
          }
        }
        let isChosenAgain = false;
        stage.ifEver(
          (_server, happening) => happening.kind === "state" && happening.leader === leader.id,
          () => isChosenAgain = true,
        );
        stage.until("another leader", () => others.includes(ensemble.leader()!), 11_000);
        stage.expect(!isChosenAgain, "a server has gone back to the blocked leader").settle();
      }
    }
  },
};

export const grayFailures: readonly Scenario[] = [
  hangingSnapshot,
  hangingLeaderOfAStar,
  slowDiskIsNeeded,
  reconnectWithoutDisks,
  fsyncSpikes,
  failoverOnSickDisks,
  blockedPortInAMixedEnsemble,
];
