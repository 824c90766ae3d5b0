import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * A learner says nothing until it has all that it lacks. Over a slow link that takes longer than initLimit.
 */
export const slowCatchUp: Scenario = {
  name: "slow-catch-up",
  summary: "A follower that lacks many txns gets them over a slow link in one attempt",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const { ensemble, leader, others: [follower] } = stage;
    const client = stage.client(leader);
    client.create("/first");
    stage.pass(100);
    follower.kill();
    for (let number = 0; number < 40; number++) client.create(`/${number}`, "x".repeat(100_000));
    ensemble.network.link(leader.host, follower.host).latencyMs = 50;
    const hows: string[] = [];
    ensemble.listeners.push({ onTrace: (_server, event) => event.kind === "sync" && hows.push(event.how) });
    const beganMs = ensemble.nowMs;
    stage.start(follower).expect(ensemble.nowMs - beganMs > 2000, "the link is not slow");
    stage.expect(hows.join() === "DIFF", `it was sent ${hows}`).settle();
  },
};

/** The leader orders a follower that reconnects to cut off what is not committed yet, and sends it again. */
export const reconnectKeepsNothingAside: Scenario = {
  name: "reconnect-keeps-nothing-aside",
  summary:
    "A follower that reconnects with a txn which the leader has proposed does not say that the leader lacks it",
  run(trace) {
    const stage = new Stage({ trace, voters: 5, syncLimit: 40 }).start();
    const { ensemble, leader, others: [follower, ...rest] } = stage;
    const client = stage.client(leader);
    client.create("/a");
    stage.pass(100);
    // The txn stays uncommitted, as only these two have it.
    for (const server of rest) stage.ensemble.network.cut(leader.host, server.host);
    client.send({ kind: "create", path: "/b", data: "", ephemeral: false, sequential: false });
    stage.pass(50);
    let isCut = false;
    ensemble.listeners.push({
      onTrace: (server, { kind }) => isCut ||= server === follower && kind === "truncate",
    });
    follower.kill();
    follower.start();
    stage.until("the follower to cut its log", () => isCut).settle();
    stage.expect(
      follower.disk.list("/data").every((name) => !name.includes("replaced")),
      "it has kept files aside",
    );
  },
};
