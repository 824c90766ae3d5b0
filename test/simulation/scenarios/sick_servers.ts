/** One server is sick, and no client is the worse for it. Times are those of Apache's sample zoo.cfg. */
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { waitingOf } from "../operator/machines.ts";
import { ports } from "../sim_config.ts";
import { ProbedStage, sickMs, slowDown } from "./probed_stage.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage, type StageOptions } from "./stage.ts";
import { expectDone, set, usualTimes } from "./unnoticed_elections.ts";
import { viewOf } from "../../kit/serving/status.ts";

const hangingDisk: Scenario = {
  name: "hanging-disk",
  summary: "The fsync of a leader or follower hangs. No client notices, and no server changes its role",
  run(trace) {
    for (const workers of [0, 1]) {
      for (const isLeader of [false, true]) {
        const stage = new ProbedStage({ trace, workers, serversWithWorkers: 3 });
        const { servers } = stage.ensemble;
        const sick = isLeader ? stage.leader : stage.others[0];
        slowDown(stage, sick, Infinity);
        let hasChanged = false;
        stage.ifEver(event(null, "state"), () => hasChanged = true);
        stage.pass(sickMs + 2000).expect(!hasChanged, "a server has left its role");
        stage.expectServed(servers, 100).expectConnected(servers).settle();
      }
    }
  },
};

const slowDisk: Scenario = {
  name: "slow-disk",
  summary: "One disk takes 300 ms for an fsync. Writes at that server are as quick as before",
  run(trace) {
    for (const isLeader of [false, true]) {
      const stage = new ProbedStage({ trace });
      const { servers } = stage.ensemble;
      const sick = isLeader ? stage.leader : stage.others[0];
      slowDown(stage, sick, 300);
      stage.pass(5000);
      const [ownMs, ...othersMs] = [...new Set([sick, ...servers])].map((one) => stage.medianWriteMs(one));
      stage.expect(ownMs < 2 * Math.max(...othersMs), `its median write takes ${Math.round(ownMs)} ms`);
      stage.expectServed(servers, 1000).expectConnected(servers).settle();
    }
  },
};

const sessionEndsAtASlowDisk: Scenario = {
  name: "session-ends-at-a-slow-disk",
  summary:
    "A session expires while its follower takes 9 s for an fsync. Its connection is closed at the commit",
  run(trace) {
    const stage = new ProbedStage({ trace });
    const { history, network } = stage.ensemble;
    const [follower] = stage.others;
    const contender = stage.client(follower);
    const holder = stage.client(follower, { ticks: 2 });
    holder.create("/lock", "", true);
    const connection = [...follower.host.endpoints].at(-1)!;
    const clientHost = network.hosts.at(-1)!;
    let hasEnded = false;
    history.onCommitted(({ header }) => {
      hasEnded ||= header.type === OpCode.closeSession && header.clientId === holder.session.id;
    });
    slowDown(stage, follower, 9000);
    network.cut(clientHost, follower.host);
    // Its timeout is two ticks. Followers report twice a tick, and the leader looks once a tick.
    stage.until("the session to expire", () => hasEnded, 8000);
    stage.until("its connection to be closed", () => connection.isEnding, 10);
    stage.pass(10);
    const read = contender.send({ kind: "exists", path: "/lock", watch: false });
    stage.until("the follower to show the free lock", () => read.error === ErrorCode.noNode, 10).settle();
  },
};

const blockedQuorumPort: Scenario = {
  name: "blocked-quorum-port",
  summary: "A firewall blocks the leader's quorum port. The others go on within 3 s",
  run(trace) {
    for (const rule of ["drops", "refuses"] as const) {
      const stage = new ProbedStage({ trace });
      const { leader, others } = stage;
      stage.ensemble.network.blockPort(leader.host, ports.quorum, rule);
      stage.pass(sickMs).expectServed(others, 3000).settle();
    }
  },
};

const followersPortBlocked: Scenario = {
  name: "followers-port-blocked",
  summary: "The leader names a follower whose quorum port is blocked, and none that is cut off or restarts",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start();
    const { leader, others: [follower], ensemble } = stage;
    const named = () => [...viewOf(leader.running!).ensemble!.blockedPorts!.keys()].join();
    const expectNone = (ms: number) =>
      stage.expect(!ensemble.run(ms, () => named() !== ""), "a port is named");
    stage.cut(follower, leader);
    expectNone(15_000);
    stage.heal(follower, leader);
    follower.kill();
    follower.start();
    expectNone(15_000);
    ensemble.network.blockPort(follower.host, ports.quorum, "drops");
    stage.until("the port to be named", () => named() === String(follower.id), 13_000);
    ensemble.network.healAll();
    stage.until("all to be well", () => named() === "", 3000).settle();
  },
};

const blockedElectionPorts: Scenario = {
  name: "blocked-election-ports",
  summary: "A server cannot vote with the others. It advises to give up data only once they have stopped",
  run(trace) {
    for (const blocked of [[ports.election], [ports.election, ports.quorum]]) {
      const stage = new Stage({ ...usualTimes, trace }).start();
      const { leader, others: [alone, other], ensemble: { network, servers } } = stage;
      stage.client(leader).create("/a");
      stage.pass(100);
      alone.kill();
      for (const { host } of servers) for (const port of blocked) network.blockPort(host, port, "drops");
      alone.start();
      const next = () => waitingOf(alone)?.next ?? "";
      const givesUp = () => next().includes("recover-quorum");
      stage.expect(!stage.ensemble.run(10_000, givesUp), `it advises: ${next()}`);
      stage.expect(next().includes(`server ${leader.id} accepts connections`), `it advises: ${next()}`);
      leader.kill();
      other.kill();
      stage.until("advice for lost servers", givesUp).settle();
    }
  },
};

/** Each makes a follower unfit to lead. */
const handicaps: Record<string, (stage: ProbedStage, follower: SimServer) => void> = {
  "a blocked port": ({ ensemble }, { host }) => ensemble.network.blockPort(host, ports.quorum, "drops"),
  "a slow disk": (stage, follower) => slowDown(stage, follower, 750),
  "a slow link": (stage, { host }) => {
    const link = stage.ensemble.network.link(stage.leader.host, host);
    // In steps, since one long silence would make it give the leader up.
    for (link.latencyMs = 150; link.latencyMs < 750; link.latencyMs += 150) stage.pass(200);
  },
};

const handOverAborted: Scenario = {
  name: "hand-over-aborted",
  summary:
    "rqld or preferredLeaders name a server with a blocked port, or one that is 750 ms behind. The leader stays",
  run(trace) {
    for (const [handicap, cause] of Object.entries(handicaps)) {
      for (const preferredLeader of [0, 1]) {
        const stage = new ProbedStage({ trace, preferredLeader });
        const { leader, others: [unfit, other] } = stage;
        const epoch = leader.currentEpoch;
        cause(stage, unfit);
        if (preferredLeader === 0) stage.pass(1000).ensemble.sendWord(unfit, "rqld");
        stage.pass(12_000);
        stage.expect(
          stage.leader.currentEpoch === epoch,
          `the leader has left for a server with ${handicap}`,
        );
        stage.expectServed([leader, other], 1000).expectConnected(stage.ensemble.servers).settle();
      }
    }
  },
};

const winnerWithAHangingDisk: Scenario = {
  name: "winner-with-a-hanging-disk",
  summary: "The leader dies as a disk begins to hang, also that of the next winner. Clients go on within 1 s",
  run(trace) {
    for (const [voters, sickId] of [[3, 3], [3, 2], [5, 5], [5, 2]]) {
      const stage = new ProbedStage({ trace, voters });
      const [first, sick] = [stage.server(1), stage.server(sickId)];
      stage.ensemble.sendWord(first, "rqld");
      stage.until("server 1 to lead", () => stage.ensemble.leader() === first).pass(1000);
      // All disks have all txns, so the highest id wins.
      const { history, servers } = stage.ensemble;
      stage.until("no write in flight", () =>
        servers.every(({ zxid }) => zxid === history.lastZxid) &&
        stage.probes.every(({ session }) => session.pendingCount === 0));
      slowDown(stage, sick, Infinity);
      first.kill();
      if (voters === 3) stage.pass(100).server(1).start();
      stage.pass(sickMs - 1000).expectServed(servers.slice(1), 1000).settle();
    }
  },
};

const handOverToAnIdleDisk: Scenario = {
  name: "hand-over-to-an-idle-disk",
  summary: "rqld names a server whose disk hangs, and no write has shown that yet. The leader stays",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start().pass(500);
    const { leader, others: [unfit] } = stage;
    const epoch = leader.currentEpoch;
    slowDown(stage, unfit, Infinity);
    stage.ensemble.sendWord(unfit, "rqld");
    stage.pass(3000).expect(stage.leader.currentEpoch === epoch, "the leader has left").settle();
  },
};

const twoSickOfFive: Scenario = {
  name: "two-sick-of-five",
  summary: "The leader's quorum port is blocked and a disk hangs. That server serves under the next leader",
  run(trace) {
    // Without writes the log of the sick server is at rest, so that it could vote.
    for (const isIdle of [false, true]) {
      const stage = isIdle
        ? new Stage({ ...usualTimes, trace, voters: 5 }).start().pass(500)
        : new ProbedStage({ trace, voters: 5 });
      const { leader, others: [sick] } = stage;
      stage.ensemble.network.blockPort(leader.host, ports.quorum, "drops");
      slowDown(stage, sick, Infinity);
      const untilMs = stage.ensemble.nowMs + sickMs;
      const client = stage.pass(6000).client(sick);
      client.create("/a");
      stage.expect(stage.ensemble.nowMs < untilMs, "it has served nobody while its disk hung").settle();
    }
  },
};

const sickLeaderOfFive: Scenario = {
  name: "sick-leader-of-five",
  summary: "At ydld a sick leader hands over to a server whose vote it has never seen, and keeps its clients",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace, voters: 5, preferredLeader: 2 }).start().pass(500);
    const [first, second] = [stage.server(1), stage.server(2)];
    first.kill();
    // It finds the leader without the vote of server 2.
    stage.ensemble.network.blockPort(second.host, ports.election, "drops");
    first.start();
    stage.until("server 1 to follow", () => first.isServing).pass(500);
    stage.ensemble.sendWord(first, "rqld");
    stage.until("server 1 to lead", () => stage.ensemble.leader() === first).pass(500);
    const client = stage.client(first);
    slowDown(stage, first, Infinity);
    client.create("/a");
    stage.pass(1500).ensemble.sendWord(first, "ydld");
    stage.pass(1500).expect(stage.leader === second, "the leader has not handed over");
    expectDone(stage, [set(client.session)], 1000);
    stage.settle();
  },
};

const followerOutOfReach: Scenario = {
  name: "follower-out-of-reach",
  summary: "A server restarts, and cannot reach the election port of the only follower. It joins the leader",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start().pass(500);
    const [first, second, third] = stage.ensemble.servers;
    stage.ensemble.sendWord(second, "rqld");
    stage.until("server 2 to lead", () => stage.ensemble.leader() === second).pass(500);
    stage.ensemble.network.blockPort(third.host, ports.election, "refuses");
    first.kill();
    stage.pass(100);
    first.start();
    stage.until("server 1 to follow", () => first.isServing, 3000).settle();
  },
};

const snapshotOnASickDisk: Scenario = {
  name: "snapshot-on-a-sick-disk",
  summary: "A server whose fsync takes 1.1 s has fallen far behind. It takes one snapshot, and serves",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace, snapCount: 4, committedTxnsKept: 2 }).start().pass(500);
    const { leader, others: [sick, other], ensemble: { network } } = stage;
    const client = stage.client(leader);
    sick.diskTimes.slowed = { byMs: 1100, untilMs: Infinity };
    client.create("/a");
    stage.pass(3000);
    for (const { host } of [leader, other]) network.cut(host, sick.host);
    const write = () => expectDone(stage.pass(200), [set(client.session)], 1000);
    for (let count = 0; count < 30; count++) write();
    network.healAll();
    for (let count = 0; count < 150 && !sick.isServing; count++) write();
    stage.expect(sick.isServing, "it has not joined in 30 s");
    sick.diskTimes.slowed = undefined;
    stage.settle();
  },
};

const snapshotOnAHangingDisk: Scenario = {
  name: "snapshot-on-a-hanging-disk",
  summary: "A server whose disk hangs has fallen far behind. It does not ask for one snapshot after another",
  run(trace) {
    const stage = new Stage({
      ...usualTimes,
      trace,
      snapCount: 4,
      committedTxnsKept: 2,
      snapshotSizeFactor: 0.01,
    });
    const { leader, others: [sick], ensemble: { listeners } } = stage.start().pass(500);
    const client = stage.client(leader);
    slowDown(stage.cut(sick), sick, Infinity);
    for (let count = 0; count < 30; count++) client.create(`/a${count}`);
    let snapshots = 0;
    listeners.push({
      onTrace: (server, happening) => snapshots += Number(event(leader, "send", "SNAP")(server, happening)),
    });
    stage.pass(1000).heal(sick).pass(sickMs - 2000);
    stage.expect(snapshots === 1, `the leader has begun ${snapshots} snapshots`).settle();
  },
};

const allDisksSlow: Scenario = {
  name: "all-disks-slow",
  summary: "All fsyncs take 300 ms, and the leader is killed. Writes go on sooner than Apache's 2.9 s",
  run(trace) {
    const stage = new ProbedStage({ trace });
    const { leader, others } = stage;
    for (const server of stage.ensemble.servers) slowDown(stage, server, 300);
    stage.pass(3000).expect(
      stage.leader === leader,
      "the leader has handed over to a server that is no better",
    );
    leader.kill();
    stage.pass(8000).expectServed(others, 2900).expectConnected(others).settle();
  },
};

const leaderPaused: Scenario = {
  name: "leader-paused",
  summary:
    "The leader is paused for 0.7 s while writes wait in its sockets. It keeps its clients and its log",
  run(trace) {
    // The seed decides whether it sees its timers or its input first.
    for (let seed = 1; seed <= 6; seed++) {
      const stage = new ProbedStage({ trace, seed });
      const { leader, ensemble: { servers } } = stage;
      const client = stage.client(leader);
      client.create("/a");
      leader.process!.pause();
      const write = set(client.session);
      stage.pass(700);
      leader.process!.resume();
      expectDone(stage, [write], 300);
      stage.pass(1000).expectServed(servers, 1000).expectConnected(servers).settle();
      const aside = leader.disk.list("/data").find((name) => name.includes("replaced"));
      stage.expect(aside === undefined, `it has left ${aside}`);
    }
  },
};

const leaderPausedInAHeartbeat: Scenario = {
  name: "leader-paused-in-a-heartbeat",
  summary: "The leader is paused for 0.7 s while it sends its heartbeats. It keeps its clients",
  run(trace) {
    for (let seed = 1; seed <= 6; seed++) {
      const stage = new ProbedStage({ trace, seed });
      const { leader, ensemble: { servers, listeners } } = stage;
      let wasPaused = false;
      listeners.push({
        onTrace(server, event) {
          if (server !== leader || wasPaused || event.kind !== "send" || event.packet !== "HEARTBEAT") return;
          wasPaused = true;
          leader.process!.block(700);
        },
      });
      stage.pass(2000).expect(stage.leader !== leader, "the followers have waited for it");
      stage.expectServed(servers, 1000).expectConnected(servers).settle();
    }
  },
};

/**
 * The power fails while a server shows txns that its log does not have. No server may take that for damage.
 */
function cutPowerAheadOfDisk(options: StageOptions, whose: "its own" | "all"): void {
  for (const isLeader of [false, true]) {
    // Before and after the server has found that it is sick.
    for (const forMs of [200, 3000]) {
      // If only the log's fsync hangs, a snapshot or the history could overtake it.
      for (const isOnlyLog of [false, true]) {
        const stage = new Stage({ ...usualTimes, ...options, snapCount: 4 }).start();
        const sick = isLeader ? stage.leader : stage.others[0];
        const client = stage.client(sick);
        client.create("/a");
        stage.pass(2000);
        if (isOnlyLog) sick.diskTimes.nextSyncMs = sickMs;
        else slowDown(stage, sick, Infinity);
        for (let count = 1; count <= 10; count++) {
          expectDone(stage, [set(client.session, `write ${count}`)], 1000);
          stage.pass(forMs / 10);
        }
        sick.diskTimes.slowed = undefined;
        for (const server of whose === "all" ? stage.ensemble.servers : [sick]) server.cutPower("everything");
        stage.settle().expect(stage.client(sick).read("/a") === "write 10", "the last write is lost");
      }
    }
  }
}

const powerCutAheadOfDisk: Scenario = {
  name: "power-cut-ahead-of-the-disk",
  summary: "A server loses power while its tree is ahead of its log",
  run: (trace) => cutPowerAheadOfDisk({ trace }, "its own"),
};

const blackoutAheadOfDisk: Scenario = {
  name: "blackout-ahead-of-a-disk",
  summary: "All servers lose power while the tree of one is ahead of its log",
  run: (trace) => cutPowerAheadOfDisk({ trace }, "all"),
};

export const sickServers: readonly Scenario[] = [
  hangingDisk,
  slowDisk,
  sessionEndsAtASlowDisk,
  blockedQuorumPort,
  followersPortBlocked,
  blockedElectionPorts,
  handOverAborted,
  winnerWithAHangingDisk,
  handOverToAnIdleDisk,
  twoSickOfFive,
  sickLeaderOfFive,
  followerOutOfReach,
  snapshotOnASickDisk,
  snapshotOnAHangingDisk,
  allDisksSlow,
  leaderPaused,
  leaderPausedInAHeartbeat,
  powerCutAheadOfDisk,
  blackoutAheadOfDisk,
];
