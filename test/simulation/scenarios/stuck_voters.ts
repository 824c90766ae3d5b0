/**
 * A voter hangs, but its election port still answers with the same vote. An Apache server does that while its
 * main thread is blocked. docs/internals/eligibility.md lists the waits that such a voter can cause.
 */
import { silentLogger } from "../../../src/base/log.ts";
import { abstainingZxid } from "../../../src/consensus/vote.ts";
import {
  decodeNotification,
  encodeNotification,
  type Notification,
} from "../../../src/protocol/notification.ts";
import { ElectionPort } from "../../../src/replication/election/election_port.ts";
import { machineOf, type SimServer } from "../machine/sim_server.ts";
import type { SimProcess } from "../machine/sim_process.ts";
import { waitingOf } from "../operator/machines.ts";
import { ports } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { Stage, type StageOptions } from "./stage.ts";
import { set, usualTimes } from "./unnoticed_elections.ts";

const initLimitMs = 20_000;
/** How long the stuck voter takes to answer. */
const answerMs = 30;

interface StuckPort {
  readonly port: ElectionPort;
  readonly process: SimProcess;
  vote: Uint8Array;
}

class StuckStage extends Stage {
  readonly #stuck = new Map<SimServer, StuckPort>();

  constructor(options: StageOptions) {
    super({ ...usualTimes, loginSteps: 0, hasHandshakes: false, ...options });
    this.start().client(this.leader).create("/a");
    this.pass(500);
  }

  /**
   * Replaces a server by an election port that answers each server that looks for a leader. Another call
   * changes the answer.
   *
   * @param changes How the answer differs from the server's vote for itself in the first round.
   */
  hang(server: SimServer, changes: Partial<Notification>): void {
    const { id: leader, zxid, currentEpoch: peerEpoch } = server;
    const own = { state: "LOOKING", leader, zxid, peerEpoch, electionEpoch: 1 } as const;
    const stuck = this.#stuck.get(server) ?? this.#replaceByPort(server);
    stuck.vote = encodeNotification({ ...own, version: 2, configText: "", ...changes });
    // A server that hangs keeps its connections, so the others must not take this one for down.
    stuck.process.take("io", () => {
      for (const { id, isOn } of this.ensemble.servers) if (isOn) stuck.port.send(id, stuck.vote);
    });
  }

  #replaceByPort(server: SimServer): StuckPort {
    const { id: self, host } = server;
    server.kill();
    const { process } = this.ensemble.addForeignMachine();
    const network = this.ensemble.network.for(process, host);
    const port: ElectionPort = new ElectionPort(
      { network, clock: process, log: silentLogger },
      {
        self,
        connectMs: 5000,
        handshakeMs: 5000,
        bindAttempts: 1,
        addressesOf: (id) => [{ host: machineOf(id).name, electionPort: ports.election }],
      },
      {
        onMessage: (from, bytes) => {
          if (decodeNotification(bytes)?.state !== "LOOKING") return;
          process.setTimer(answerMs, () => port.send(from, stuck.vote));
        },
        onLinkUp() {},
        onLinkDown() {},
      },
    );
    process.take("io", () => void port.listen([{ host: host.name, port: ports.election }]));
    const stuck: StuckPort = { port, process, vote: new Uint8Array() };
    this.#stuck.set(server, stuck);
    return stuck;
  }

  /** Ends the election port of {@link hang}. */
  stopPort(server: SimServer): this {
    const { port, process } = this.#stuck.get(server)!;
    this.#stuck.delete(server);
    process.take("io", () => port.close());
    return this.pass(1);
  }

  /** Replaces the election port of {@link hang} by the server again. */
  revive(server: SimServer): this {
    this.stopPort(server);
    server.start();
    return this;
  }

  override settle(): this {
    for (const server of this.#stuck.keys()) this.revive(server);
    return super.settle();
  }

  /**
   * The leader's network falls silent during a write, so it steps down with the newest data.
   *
   * @param meanwhile Runs before the leader has noticed.
   * @param hasWrite False leaves out the write, so that all servers have the same data.
   */
  depose(meanwhile: () => void, hasWrite = true): this {
    const { leader } = this;
    const { session } = this.client(leader);
    this.pass(10).cut(leader);
    if (hasWrite) set(session);
    meanwhile();
    return this.until("the leader to step down", () => leader.state === "LOOKING").heal(leader);
  }

  untilServing(servers: readonly SimServer[], withinMs: number): this {
    const areServing = () => servers.every(({ isServing }) => isServing);
    return this.until(`servers ${servers.map(({ id }) => id)} to serve`, areServing, withinMs);
  }
}

/** Like Apache's servers, server 1 sends no heartbeats. So a leader keeps it for the whole `syncLimit`. */
const firstIsSlow: StageOptions["tune"] = (id, config) =>
  id === 1 ? { ...config, silentLeaderMs: 0 } : config;

const stuckFollower: Scenario = {
  name: "stuck-follower",
  summary: "A voter follows a deposed leader for ever. That leader has the newest data, and leads again",
  run(trace) {
    const stage = new StuckStage({ trace, tune: firstIsSlow });
    const { leader, others: [stuck, healthy] } = stage;
    stage.depose(() => stage.hang(stuck, { state: "FOLLOWING", leader: leader.id }));
    stage.pass(initLimitMs).expect(!leader.isServing, "the follower had no time to give up");
    stage.untilServing([leader, healthy], 3000).settle();
  },
};

const followerGivesUpLate: Scenario = {
  name: "follower-gives-up-late",
  summary: "A voter follows an unreachable server for initLimit. The others still get their 5 s to elect",
  run(trace) {
    for (const firstVoteMs of [0, 4000]) {
      const stage = new StuckStage({ trace, tune: firstIsSlow });
      const { leader, others: [slow] } = stage;
      const abstains = { zxid: abstainingZxid };
      stage.depose(() => stage.hang(slow, abstains)).pass(firstVoteMs);
      stage.hang(slow, { state: "FOLLOWING", leader: leader.id });
      stage.pass(initLimitMs + 500).hang(slow, abstains);
      stage.pass(4900).expect(!leader.isServing, "the unreachable server has won again too early");
      stage.untilServing([leader], 1000);
    }
  },
};

/** How long a follower of Apache 3.4 tries a port that drops packets, with the default limits. */
const oldFollowerMs = 54_000;

const followersOfApache34: Scenario = {
  name: "followers-of-apache-3.4",
  summary: "Both followers try a blocked port far longer than initLimit. Its server must not win again",
  run(trace) {
    // With the newest data, it may win again with the first follower that gives up, until the outage is old.
    for (const [hasNewestData, outageMs] of [[false, 0], [true, oldFollowerMs]] as const) {
      const stage = new StuckStage({ trace, tune: firstIsSlow });
      const { leader, others, ensemble } = stage;
      stage.depose(() => others.forEach((other) => other.kill()), hasNewestData);
      ensemble.network.blockPort(leader.host, ports.quorum, "drops");
      let hasWonAgain = false;
      stage.ifEver(
        (server, event) => server === leader && event.kind === "state" && event.state === "LEADING",
        () => hasWonAgain = true,
      );
      stage.pass(outageMs);
      for (const other of others) stage.hang(other, { state: "FOLLOWING", leader: leader.id });
      stage.pass(oldFollowerMs);
      stage.revive(others[0]).pass(3000).expect(!hasWonAgain, "the unreachable server has won again");
      stage.revive(others[1]).untilServing([leader, ...others], 6000);
    }
  },
};

const stuckLeaderIsNamed: Scenario = {
  name: "stuck-leader-is-named",
  summary: "Followers send each other back to a stuck leader. They name it, and elect once it is stopped",
  run(trace) {
    const stage = new StuckStage({ trace });
    const { leader, others } = stage;
    others[0].kill();
    stage.ensemble.network.blockPort(leader.host, ports.quorum, "drops");
    stage.hang(leader, { state: "LEADING" });
    stage.pass(4000);
    others[0].start();
    stage.pass(initLimitMs);
    for (let seconds = 0; seconds < 30; seconds++) {
      stage.pass(1000);
      for (const { reason } of others.map((other) => waitingOf(other)!)) {
        stage.expect(reason.startsWith(`its last attempt to join server ${leader.id} failed: `), reason);
      }
    }
    stage.stopPort(leader).untilServing(others, 11_000);
  },
};

const stuckCandidate: Scenario = {
  name: "stuck-candidate",
  summary: "The best candidate never leaves its round, and never leads. The others elect without it",
  run(trace) {
    const stage = new StuckStage({ trace });
    const { leader, others } = stage;
    stage.hang(leader, { electionEpoch: 5 });
    stage.until("the others to elect it", () => others.every(({ isServing }) => !isServing));
    stage.untilServing(others, 6000).settle();
  },
};

const stuckInAnOldRound: Scenario = {
  name: "stuck-in-an-old-round",
  summary: "A voter never leaves its round. An empty server votes as it would if that voter were down",
  run(trace) {
    const stage = new StuckStage({ trace, voters: 4 });
    const [stuck, empty, ...whole] = stage.ensemble.servers;
    for (const server of [empty, ...whole]) server.kill();
    stage.ensemble.wipe(empty);
    stage.hang(stuck, { electionEpoch: 0 });
    for (const server of [empty, ...whole]) server.start();
    stage.untilServing([empty, ...whole], 3000).settle();
  },
};

export const stuckVoters: readonly Scenario[] = [
  stuckFollower,
  followerGivesUpLate,
  followersOfApache34,
  stuckLeaderIsNamed,
  stuckCandidate,
  stuckInAnOldRound,
];
