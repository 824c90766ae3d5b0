/** One server is sick, and no client is the worse for it. Times are those of Apache's sample zoo.cfg. */
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { SimServer } from "../../kit/sim_server.ts";
import { type Probe, startProbes } from "../liveness/probe.ts";
import { waitingOf } from "../operator/machines.ts";
import { ports } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { Stage, type StageOptions } from "./stage.ts";
import { expectDone, set, usualTimes } from "./unnoticed_elections.ts";
import { viewOf } from "../../kit/status.ts";

/** An ensemble with a writer and a reader at each server. */
class Ward extends Stage {
  readonly probes: readonly Probe[];

  constructor(options: StageOptions) {
    super({ ...usualTimes, ...options });
    const { ensemble } = this.start().pass(500);
    this.probes = startProbes(ensemble, ensemble.servers.map((server) => [server])) ??
      this.fail("the clients are not served");
  }

  /** @throws {ScenarioFailure} If a client of these servers has waited longer, or has read older data. */
  expectServed(servers: readonly SimServer[], withinMs: number): this {
    for (const { name, does, waits, reads } of this.#probesOf(servers)) {
      const waitMs = Math.max(...waits.map(({ fromMs, toMs }) => toMs - fromMs));
      const ageMs = Math.max(...reads.map(({ ageMs }) => ageMs));
      this.expect(waitMs <= withinMs, `${name} has waited ${Math.round(waitMs)} ms for a ${does}`);
      this.expect(ageMs <= 1000, `${name} has read data that was ${Math.round(ageMs)} ms old`);
    }
    return this;
  }

  /** @throws {ScenarioFailure} If a client of these servers has lost its connection. */
  expectConnected(servers: readonly SimServer[]): this {
    for (const { name, disconnects } of this.#probesOf(servers)) {
      this.expect(disconnects === 0, `${name} was disconnected`);
    }
    return this;
  }

  medianWriteMs(server: SimServer): number {
    const { waits } = this.#probesOf([server]).find(({ does }) => does === "write")!;
    return waits.map(({ fromMs, toMs }) => toMs - fromMs).sort((one, other) =>
      one - other
    )[waits.length >> 1];
  }

  override settle(): this {
    for (const probe of this.probes) probe.end();
    return super.settle();
  }

  #probesOf(servers: readonly SimServer[]): Probe[] {
    return this.probes.filter((probe) => servers.includes(probe.servers[0]));
  }
}

/** For how long a server is sick, ms: beyond `syncLimit`. */
const sickMs = 15_000;

/** @param byMs Infinity for a disk that hangs. */
function slowDown({ ensemble }: Stage, server: SimServer, byMs: number): void {
  server.diskTimes.slowed = { byMs, untilMs: ensemble.nowMs + sickMs };
}

const hangingDisk: Scenario = {
  name: "hanging-disk",
  summary:
    "The fsync of a leader or follower hangs. No client waits or lags for over 1 s, and the leader hands over",
  run(trace) {
    for (const workers of [0, 1]) {
      for (const isLeader of [false, true]) {
        const ward = new Ward({ trace, workers, serversWithWorkers: 3 });
        const { servers } = ward.ensemble;
        const sick = isLeader ? ward.leader : ward.others[0];
        slowDown(ward, sick, Infinity);
        ward.pass(2000).expect(ward.leader !== sick, "the leader has not handed over");
        ward.pass(sickMs).expectServed(servers, 1000).expectConnected(servers).settle();
        ward.until("it to vote again", () => sick.state === "FOLLOWING" && sick.isServing);
      }
    }
  },
};

const slowDisk: Scenario = {
  name: "slow-disk",
  summary: "One disk takes 300 ms for an fsync. Writes at that server are as quick as before",
  run(trace) {
    for (const isLeader of [false, true]) {
      const ward = new Ward({ trace });
      const { servers } = ward.ensemble;
      const sick = isLeader ? ward.leader : ward.others[0];
      slowDown(ward, sick, 300);
      ward.pass(5000);
      const [ownMs, ...othersMs] = [...new Set([sick, ...servers])].map((one) => ward.medianWriteMs(one));
      ward.expect(ownMs < 2 * Math.max(...othersMs), `its median write takes ${Math.round(ownMs)} ms`);
      ward.expectServed(servers, 1000).expectConnected(servers).settle();
    }
  },
};

const sessionEndsAtASlowDisk: Scenario = {
  name: "session-ends-at-a-slow-disk",
  summary:
    "A session expires while its follower takes 9 s for an fsync. Its connection is closed at the commit",
  run(trace) {
    const ward = new Ward({ trace });
    const { history, network } = ward.ensemble;
    const [follower] = ward.others;
    const contender = ward.client(follower);
    const holder = ward.client(follower, { ticks: 2 });
    holder.create("/lock", "", true);
    const connection = [...follower.host.endpoints].at(-1)!;
    const clientHost = network.hosts.at(-1)!;
    let hasEnded = false;
    history.onCommitted(({ header }) => {
      hasEnded ||= header.type === OpCode.closeSession && header.clientId === holder.session.id;
    });
    slowDown(ward, follower, 9000);
    network.cut(clientHost, follower.host);
    // Its timeout is two ticks. Followers report twice a tick, and the leader looks once a tick.
    ward.until("the session to expire", () => hasEnded, 8000);
    ward.until("its connection to be closed", () => connection.isEnding, 10);
    ward.pass(10);
    const read = contender.send({ kind: "exists", path: "/lock", watch: false });
    ward.until("the follower to show the free lock", () => read.error === ErrorCode.noNode, 10).settle();
  },
};

const blockedQuorumPort: Scenario = {
  name: "blocked-quorum-port",
  summary: "A firewall blocks the leader's quorum port. The others go on within 3 s",
  run(trace) {
    for (const rule of ["drops", "refuses"] as const) {
      const ward = new Ward({ trace });
      const { leader, others } = ward;
      ward.ensemble.network.blockPort(leader.host, ports.quorum, rule);
      ward.pass(sickMs).expectServed(others, 3000).settle();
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
      stage.expect(next().includes(`server ${leader.id} takes connections`), `it advises: ${next()}`);
      leader.kill();
      other.kill();
      stage.until("advice for lost servers", givesUp).settle();
    }
  },
};

/** Each makes a follower unfit to lead. */
const handicaps: Record<string, (ward: Ward, follower: SimServer) => void> = {
  "a blocked port": ({ ensemble }, { host }) => ensemble.network.blockPort(host, ports.quorum, "drops"),
  "a slow disk": (ward, follower) => slowDown(ward, follower, 750),
  "a slow link": (ward, { host }) => {
    const link = ward.ensemble.network.link(ward.leader.host, host);
    // In steps, since one long silence would make it give the leader up.
    for (link.latencyMs = 150; link.latencyMs < 750; link.latencyMs += 150) ward.pass(200);
  },
};

const handOverCalledOff: Scenario = {
  name: "hand-over-called-off",
  summary:
    "rqld or preferredLeaders name a server with a blocked port, or one that is 750 ms behind. The leader stays",
  run(trace) {
    for (const [handicap, cause] of Object.entries(handicaps)) {
      for (const preferredLeader of [0, 1]) {
        const ward = new Ward({ trace, preferredLeader });
        const { leader, others: [unfit, other] } = ward;
        const epoch = leader.currentEpoch;
        cause(ward, unfit);
        if (preferredLeader === 0) ward.pass(1000).ensemble.sendWord(unfit, "rqld");
        ward.pass(12_000);
        ward.expect(ward.leader.currentEpoch === epoch, `the leader has left for a server with ${handicap}`);
        ward.expectServed([leader, other], 1000).expectConnected(ward.ensemble.servers).settle();
      }
    }
  },
};

const winnerWithAHangingDisk: Scenario = {
  name: "winner-with-a-hanging-disk",
  summary: "The leader dies as a disk begins to hang, also that of the next winner. Clients go on within 3 s",
  run(trace) {
    for (const [voters, sickId] of [[3, 3], [3, 2], [5, 5], [5, 2]]) {
      const ward = new Ward({ trace, voters });
      const [first, sick] = [ward.server(1), ward.server(sickId)];
      ward.ensemble.sendWord(first, "rqld");
      ward.until("server 1 to lead", () => ward.ensemble.leader() === first).pass(1000);
      // All disks have all txns, so the highest id wins.
      const { history, servers } = ward.ensemble;
      ward.until("no write in flight", () =>
        servers.every(({ zxid }) => zxid === history.lastZxid) &&
        ward.probes.every(({ session }) => session.pendingCount === 0));
      slowDown(ward, sick, Infinity);
      first.kill();
      if (voters === 3) ward.pass(100).server(1).start();
      ward.pass(sickMs - 1000).expectServed(servers.slice(1), 3000).settle();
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
        : new Ward({ trace, voters: 5 });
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
  summary: "A sick leader hands over to a server whose vote it has never seen, and keeps its clients",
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
    stage.pass(3000).expect(stage.leader === second, "the leader has not handed over");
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

const allDisksSlow: Scenario = {
  name: "all-disks-slow",
  summary: "All fsyncs take 300 ms, and the leader is killed. Writes go on sooner than Apache's 2.9 s",
  run(trace) {
    const ward = new Ward({ trace });
    const { leader, others } = ward;
    for (const server of ward.ensemble.servers) slowDown(ward, server, 300);
    ward.pass(3000).expect(
      ward.leader === leader,
      "the leader has handed over to a server that is no better",
    );
    leader.kill();
    ward.pass(8000).expectServed(others, 2900).expectConnected(others).settle();
  },
};

const leaderStandsStill: Scenario = {
  name: "leader-stands-still",
  summary:
    "The leader stands still for 0.7 s while writes wait in its sockets. It keeps its clients and its log",
  run(trace) {
    // The seed decides whether it sees its timers or its input first.
    for (let seed = 1; seed <= 6; seed++) {
      const ward = new Ward({ trace, seed });
      const { leader, ensemble: { servers } } = ward;
      const client = ward.client(leader);
      client.create("/a");
      leader.process!.pause();
      const write = set(client.session);
      ward.pass(700);
      leader.process!.resume();
      expectDone(ward, [write], 300);
      ward.pass(1000).expectServed(servers, 1000).expectConnected(servers).settle();
      const aside = leader.disk.list("/data").find((name) => name.includes("replaced"));
      ward.expect(aside === undefined, `it has left ${aside}`);
    }
  },
};

const leaderStandsStillInABeat: Scenario = {
  name: "leader-stands-still-in-a-beat",
  summary: "The leader stands still for 0.7 s while it sends its beats. It keeps its clients",
  run(trace) {
    for (let seed = 1; seed <= 6; seed++) {
      const ward = new Ward({ trace, seed });
      const { leader, ensemble: { servers, listeners } } = ward;
      let hasStoodStill = false;
      listeners.push({
        onTrace(server, event) {
          if (server !== leader || hasStoodStill || event.kind !== "send" || event.packet !== "BEAT") return;
          hasStoodStill = true;
          leader.process!.block(700);
        },
      });
      ward.pass(2000).expect(ward.leader !== leader, "the followers have waited for it");
      ward.expectServed(servers, 1000).expectConnected(servers).settle();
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
      // If only the log's fsync hangs, a snapshot or a witness could overtake it.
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
  handOverCalledOff,
  winnerWithAHangingDisk,
  handOverToAnIdleDisk,
  twoSickOfFive,
  sickLeaderOfFive,
  followerOutOfReach,
  snapshotOnASickDisk,
  allDisksSlow,
  leaderStandsStill,
  leaderStandsStillInABeat,
  powerCutAheadOfDisk,
  blackoutAheadOfDisk,
];
