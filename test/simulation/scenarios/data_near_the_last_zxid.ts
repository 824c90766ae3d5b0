import { epochOf } from "../../../src/protocol/zxid.ts";
import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * A standalone server's zxids run over from one epoch into the next at the 2^32nd txn. Three servers start as
 * an ensemble with data from just below that point: they must begin a new epoch instead of counting on.
 */
export const dataNearTheLastZxid: Scenario = {
  name: "data-near-the-last-zxid",
  summary:
    "An ensemble that starts with data from just below 2^32 txns begins a new epoch, and goes on from there",
  run(trace) {
    // The renamed snapshots belong to no history that a leader made.
    const stage = new Stage({ trace, hasOneHistory: false }).start();
    const { servers } = stage.ensemble;
    for (const server of servers) {
      server.kill();
      const path = (name: string) => `/data/version-2/${name}`;
      for (const name of server.disk.list(path(""))) {
        if (name !== "snapshot.0") server.disk.remove(path(name));
      }
      server.disk.rename(path("snapshot.0"), path("snapshot.1fffffff0"));
    }
    stage.start();
    const client = stage.client(stage.leader);
    for (let i = 0; i < 20; i++) client.create(`/n${i}`, "1");
    stage.expect(epochOf(servers[0].zxid) === 2, `the first epoch is not 2, but ${epochOf(servers[0].zxid)}`);
    for (const server of servers) server.kill();
    stage.start();
    stage.expect(stage.client(servers[0]).read("/n19") === "1", "a write is lost");
  },
};
