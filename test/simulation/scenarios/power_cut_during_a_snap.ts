import type { Scenario } from "./scenario.ts";
import { cutPowerInEachCall, event, Stage } from "./stage.ts";

export const powerCutDuringASnap: Scenario = {
  name: "power-cut-during-a-snap",
  summary: "All power fails while a follower takes a snapshot and the txns after it. The two followers serve",
  run(trace) {
    // Every sixth call. The unit test of the database tries each one.
    cutPowerInEachCall((calls) => {
      const stage = new Stage({ trace, committedTxnsKept: 0, snapshotSizeFactor: -1, windowBytes: 16_384 });
      const { leader, others: [lagging, other], ensemble } = stage.start();
      const client = stage.client(leader);
      client.create("/early");
      lagging.kill();
      for (let at = 0; at < 12; at++) client.create(`/large${at}`, "x".repeat(40_000));
      stage.at(event(lagging, "receive", "NEWLEADER"), () => lagging.callsUntilPowerCut = 6 * calls);
      lagging.start();
      let count = 0;
      while (lagging.isOn && !lagging.isServing) client.create(`/n${++count}`, "kept");
      if (lagging.isOn) return false;
      for (const server of ensemble.servers) server.cutPower("order");
      stage.start(lagging, other);
      stage.expect(stage.client(lagging).read(`/n${count}`) === "kept", "an acknowledged write is lost");
      return true;
    });
  },
};
