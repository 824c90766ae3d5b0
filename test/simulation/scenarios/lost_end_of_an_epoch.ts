import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/** The lost txn only opens a session, so the digest of the tree is the same without it. */
export const lostEndOfAnEpoch: Scenario = {
  name: "lost-end-of-an-epoch",
  summary: "A server notices that it has lost the log of an epoch in which no znode changed",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const { ensemble, leader } = stage;
    stage.client(leader);
    stage.settle();
    // After a start the next txn begins a new log.
    for (const server of ensemble.servers) server.kill();
    stage.start();
    stage.client(leader).create("/a", "1");
    stage.settle();

    leader.kill();
    ensemble.damage(leader, () => leader.disk.lose("/data/version-2/log.100000001"));
    stage.settle();
  },
};
