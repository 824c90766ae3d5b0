import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * Servers 1 and 2 are a quorum, and are empty. Of the servers with data they hear first from the one without
 * weight, which has the highest id. See `memberLines`.
 */
export const weightlessHeardFirst: Scenario = {
  name: "weightless-heard-first",
  summary: "Servers with empty disks do not vote for a voter without weight",
  run(trace) {
    const stage = new Stage({ trace, voters: 5, hierarchical: true }).start();
    const { ensemble } = stage;
    const [one, two, three, four, weightless] = ensemble.servers;
    stage.client(three).create("/a", "1");
    stage.pass(100);
    for (const server of ensemble.servers) server.kill();
    for (const server of [one, two]) ensemble.wipe(server);
    for (const server of [weightless, one, two]) server.start();
    stage.pass(500).start();
    stage.expect(stage.leader === four, `server ${stage.leader.id} leads`);
    stage.expect(stage.client(one).read("/a") === "1", "an acknowledged write is lost");
    stage.settle();
  },
};
