/**
 * Failures in which a rule for sick servers could do more harm than good. The bounds are Apache's results.
 */
import { ports } from "../sim_config.ts";
import { ProbedStage, slowDown } from "./probed_stage.ts";
import type { Scenario } from "./scenario.ts";
import type { StageOptions } from "./stage.ts";

const longMs = 40_000;

/** Its sessions outlast each of these failures. */
const stageOf = (options: StageOptions) => new ProbedStage(options, 30_000);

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
  summary: "All fsyncs take 1.2 s, and the leader is killed. The first winner leads",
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
        stage.pass(25_000).expectServed(others, 14_000);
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
      for (const afterMs of [0, 300, 600, 900]) {
        const stage = stageOf({
          trace,
          tune: (own, config) =>
            own === id ? { ...config, ensemble: { ...config.ensemble!, silentLeaderMs: 0 } } : config,
        });
        const { leader, others, ensemble } = stage.pass(afterMs);
        ensemble.network.blockPort(leader.host, ports.quorum, "drops");
        stage.until("another leader", () => others.includes(ensemble.leader()!), 11_000).settle();
      }
    }
  },
};

export const grayFailures: readonly Scenario[] = [
  hangingLeaderOfAStar,
  slowDiskIsNeeded,
  fsyncSpikes,
  failoverOnSickDisks,
  blockedPortInAMixedEnsemble,
];
