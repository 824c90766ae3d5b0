/** The server that would win an election by its id cannot lead well. */
import { ports } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage, type StageOptions } from "./stage.ts";
import { usualTimes } from "./unnoticed_elections.ts";

/** Server 1 leads an idle ensemble, so server 3 is the next winner. */
class LedByFirst extends Stage {
  readonly unfit = this.server(3);
  wins = 0;

  constructor(options: StageOptions) {
    super({ ...usualTimes, ...options });
    this.start().pass(500).ensemble.sendWord(this.server(1), "rqld");
    this.until("server 1 to lead", () => this.ensemble.leader()?.id === 1).pass(500);
    this.ensemble.listeners.push({
      onTrace: (server, happening) => {
        if (server === this.unfit && happening.kind === "state" && happening.state === "LEADING") this.wins++;
      },
    });
  }

  /** Restarts the leader. @throws {ScenarioFailure} Unless the other two servers serve in time. */
  failOver(withinMs: number): this {
    const { leader } = this;
    leader.kill();
    leader.start();
    const areServing = () => this.server(1).isServing && this.server(2).isServing;
    return this.pass(5).until("a new leader", areServing, withinMs).pass(500);
  }

  expectWins(count: number): this {
    return this.expect(this.wins === count, `server 3 has won ${this.wins} elections`);
  }
}

const unreachableWinner: Scenario = {
  name: "unreachable-winner",
  summary: "The winner's quorum port is blocked. It wins no further election until the port is open",
  run(trace) {
    // Without heartbeats, server 2 tries that port for as long as an Apache server would.
    for (const [silentLeaderMs, withinMs] of [[500, 2500], [0, 22_000]]) {
      const stage = new LedByFirst({
        trace,
        hasHandshakes: true,
        tune: (id, config) => id === 2 ? { ...config, silentLeaderMs } : config,
      });
      const { network } = stage.ensemble;
      network.blockPort(stage.unfit.host, ports.quorum, "drops");
      stage.failOver(withinMs).pass(35_000).failOver(1500).expectWins(1);
      network.healAll();
      stage.pass(3000).failOver(1500).expectWins(2).settle();
    }
  },
};

const unreachableAmongSick: Scenario = {
  name: "unreachable-among-sick",
  summary: "One server has a blocked quorum port, and the two others were paused. One of these two leads",
  run(trace) {
    const stage = new LedByFirst({ trace, hasHandshakes: true });
    stage.ensemble.network.blockPort(stage.unfit.host, ports.quorum, "drops");
    stage.failOver(2500).expectWins(1);
    const { leader } = stage;
    for (const server of [stage.server(leader.id === 1 ? 2 : 1), leader]) {
      server.process!.pause();
      stage.pass(700);
      server.process!.resume();
      stage.pass(1500);
    }
    stage.expectWins(1).settle();
  },
};

const frozenWinner: Scenario = {
  name: "frozen-winner",
  summary: "The winner freezes in the middle of discovery. The others do not wait for initLimit",
  run(trace) {
    const stage = new LedByFirst({ trace });
    stage.at(event(null, "receive", "LEADERINFO"), () => stage.unfit.process!.pause());
    stage.failOver(2500).expectWins(1).settle();
  },
};

const winnerWithFullDisk: Scenario = {
  name: "winner-with-a-full-disk",
  summary: "The winner has a full disk. It uses up no epoch, as the others would then drop their clients",
  run(trace) {
    const stage = new LedByFirst({ trace });
    const { currentEpoch } = stage.leader;
    stage.unfit.diskFault = ({ operation }) => operation === "write" ? "ENOSPC" : null;
    stage.failOver(2500).expectWins(1);
    stage.expect(stage.leader.currentEpoch === currentEpoch + 1, "an epoch was used up");
    stage.unfit.diskFault = null;
    stage.settle();
  },
};

const pausedCandidate: Scenario = {
  name: "paused-candidate",
  summary: "A server that was paused a moment ago does not win, as its next pause would stop all clients",
  run(trace) {
    const stage = new LedByFirst({ trace });
    stage.unfit.process!.pause();
    stage.pass(700).unfit.process!.resume();
    stage.pass(1000).failOver(1500).expectWins(0).settle();
  },
};

const distantWinner: Scenario = {
  name: "distant-winner",
  summary: "A round trip takes longer than learners first wait for a winner. They get a leader all the same",
  run(trace) {
    new Stage({
      ...usualTimes,
      trace,
      latencyMs: 600,
      hasHandshakes: false,
      loginSteps: 0,
      silentLeaderMs: 3000,
    }).start().settle();
  },
};

export const unfitWinners: readonly Scenario[] = [
  unreachableWinner,
  unreachableAmongSick,
  frozenWinner,
  winnerWithFullDisk,
  pausedCandidate,
  distantWinner,
];
