import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * ZOOKEEPER-3481 and -4040: a follower had accepted an epoch from a leader that never served. The present
 * leader's epoch was earlier, so the follower could not join until somebody restarted the leader.
 */
export const zookeeper4040: Scenario = {
  name: "zookeeper-4040",
  summary:
    "A follower has accepted a later epoch than that of its leader, which serves; it joins without help",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const client = stage.client(stage.leader);
    client.create("/a", "1");
    const [follower] = stage.others;
    follower.kill();
    client.create("/b", "2");
    const epoch = String(follower.currentEpoch + 3);
    follower.disk.put("/data/version-2/acceptedEpoch", new TextEncoder().encode(epoch));
    stage.start(follower);
    stage.until("all to serve", () => stage.ensemble.servers.every((server) => server.isServing));
    stage.expect(stage.client(follower).read("/b") === "2", "the follower lacks a write");
    stage.settle();
  },
};
