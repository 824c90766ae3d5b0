/** A member cannot join its leader, or only with a snapshot. */
import { waitingOf } from "../operator/machines.ts";
import { ports } from "../sim_config.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";
import { usualTimes } from "./unnoticed_elections.ts";

const ordinaryReason =
  "it is in an election, or is receiving the leader's data. If this persists, see its log";

/** @returns How the leader synchronizes each learner from now on. */
function recordSyncs({ ensemble, leader }: Stage): string[] {
  const hows: string[] = [];
  ensemble.listeners.push({
    onTrace: (server, event) => server === leader && event.kind === "sync" && hows.push(event.how),
  });
  return hows;
}

const lowerMaxbuffer: Scenario = {
  name: "lower-maxbuffer",
  summary: "A member with a lower jute.maxbuffer has missed a larger write, and gets one snapshot",
  run(trace) {
    for (
      const [bytes, isWiped, how] of [
        [5000, false, "SNAP"],
        [5000, true, "SNAP"],
        [900, false, "DIFF"],
      ] as const
    ) {
      const stage = new Stage({ trace, ownKeys: [{ "jute.maxbuffer": "1000" }] }).start();
      const [client, small] = [stage.client(stage.leader), stage.server(1)];
      client.create("/first");
      stage.pass(100);
      small.kill();
      stage.pass(100);
      client.create("/large", "x".repeat(bytes));
      if (isWiped) stage.ensemble.wipe(small);
      const hows = recordSyncs(stage);
      stage.start(small).expect(hows.join() === how, `it was sent ${hows}`);
      small.kill();
      stage.start(small).expect(stage.client(small).read("/large")?.length === bytes, "it lacks the write");
      stage.settle();
    }
  },
};

const reasonOfAFailedJoin: Scenario = {
  name: "reason-of-a-failed-join",
  summary: "A member that cannot join names its leader and the last failure, until a transfer gets going",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace }).start();
    const { ensemble, leader, others: [follower] } = stage;
    const client = stage.client(leader);
    follower.kill();
    for (let number = 0; number < 40; number++) client.create(`/${number}`, "x".repeat(100_000));
    // The other follower keeps its connection.
    leader.host.blockedPorts.set(ports.quorum, "refuses");
    follower.start();
    stage.pass(4000);
    for (let checks = 0; checks < 100; checks++) {
      stage.pass(100);
      const { cause, reason } = waitingOf(follower)!;
      const expected = `its last attempt to join server ${leader.id} failed: the leader cannot be reached`;
      stage.expect(cause === "election" && reason.startsWith(expected), `${cause}: ${reason}`);
    }

    ensemble.network.healAll();
    ensemble.network.link(leader.host, follower.host).latencyMs = 50;
    const hows = recordSyncs(stage);
    stage.until("the transfer", () => hows.length > 0).pass(1000);
    const { reason } = waitingOf(follower)!;
    stage.expect(reason === ordinaryReason, `during the transfer: ${reason}`).settle();
  },
};

const silenceAfterLeaderInfo: Scenario = {
  name: "silence-after-leaderinfo",
  summary: "A leader falls silent after its first answer. The member names it during the next attempt, too",
  run(trace) {
    const stage = new Stage({ ...usualTimes, trace, ownKeys: [{ silentLeaderMs: "0" }] }).start();
    const [leader, follower] = [stage.leader, stage.server(1)];
    follower.kill();
    let attempts = 0;
    const dropFurtherPackets = () => {
      attempts++;
      for (const { remotePort, peer } of follower.host.endpoints) {
        if (remotePort === ports.quorum) follower.host.blockedPorts.set(peer.remotePort, "drops");
      }
    };
    stage.at(event(follower, "receive", "LEADERINFO"), dropFurtherPackets);
    stage.at(event(follower, "receive", "LEADERINFO"), dropFurtherPackets);
    follower.start();
    stage.until("the second attempt", () => attempts === 2).pass(5000);
    const { reason } = waitingOf(follower)!;
    stage.expect(reason.startsWith(`its last attempt to join server ${leader.id} failed: `), reason).settle();
  },
};

export const failedJoins: readonly Scenario[] = [lowerMaxbuffer, reasonOfAFailedJoin, silenceAfterLeaderInfo];
