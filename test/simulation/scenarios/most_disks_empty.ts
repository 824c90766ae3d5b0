import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * A leader waits 100 ms for its followers here. That is less than a server without data waits before it
 * votes.
 */
export const mostDisksEmpty: Scenario = {
  name: "most-disks-empty",
  summary: "Servers with empty disks follow the one with data as soon as they have elected it",
  run(trace) {
    const stage = new Stage({ trace, voters: 6, tickMs: 25, initLimit: 4 }).start();
    const { ensemble, leader, others } = stage;
    stage.client(leader).create("/a", "1");
    for (const server of ensemble.servers) server.kill();
    for (const server of others) ensemble.wipe(server);
    let elections = 0;
    ensemble.listeners.push({
      onTrace: (_server, event) => {
        if (event.kind === "state" && event.state === "LEADING") elections++;
      },
    });
    stage.start();
    stage.expect(elections === 1, `it took ${elections} elections`);
    stage.expect(stage.client(others[0]).read("/a") === "1", "an acknowledged write is lost");
    stage.settle();
  },
};
