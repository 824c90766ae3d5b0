import { noFaults } from "../parameters.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * The files beside zoo.cfg are set back to before a reconfiguration, as by a tool that manages them. The txn
 * log still has it.
 */
export const membersInTheData: Scenario = {
  name: "members-in-the-data",
  summary: "The first election after a start needs a quorum of the members that only the data names",
  run(trace) {
    const stage = new Stage({ trace, voters: 5, faults: { ...noFaults, reconfig: 1 } }).start().pass(100);
    const { servers } = stage.ensemble;
    const configs = servers.map(({ disk }) =>
      [...disk.files()].filter(([path]) => path.startsWith("/conf/"))
    );
    const { error } = stage.client(stage.leader).ask({
      kind: "reconfig",
      path: "",
      joining: null,
      leaving: "1",
    });
    stage.expect(error === 0, `the reconfiguration answers ${error}`).pass(500);
    for (const [at, server] of servers.entries()) {
      server.kill();
      for (const [path, bytes] of configs[at]) server.disk.put(path, bytes);
    }

    // A quorum of the five, and none of the four.
    const first = servers.slice(0, 3);
    for (const server of first) server.start();
    const isElected = stage.ensemble.run(3000, () => first.some(({ state }) => state === "LEADING"));
    stage.expect(!isElected, "a quorum of the old members elects a leader");
    stage.start(...servers.slice(1));
  },
};
