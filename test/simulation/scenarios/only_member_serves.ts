import { noFaults } from "../parameters.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

export const onlyMemberServes: Scenario = {
  name: "only-member-serves",
  summary: "A leader with leaderServes=no loses all other members to a reconfiguration, and serves clients",
  run(trace) {
    const ownKeys = Array(3).fill({ leaderServes: "no", standaloneEnabled: "false" });
    const stage = new Stage({ trace, ownKeys, faults: { ...noFaults, reconfig: 1 } }).start();
    const { leader, others } = stage;
    const leaving = others.map(({ id }) => id).join();
    const { error } = stage.client(others[0]).ask({ kind: "reconfig", path: "", joining: null, leaving });
    stage.expect(error === 0, `the removal answers ${error}`);
    for (const other of others) other.kill();
    stage.client(leader).create("/a");
  },
};
