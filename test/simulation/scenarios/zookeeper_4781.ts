import type { SimServer } from "../machine/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-2307 and -4781: the file of the accepted epoch could not be written, and the server went on with
 * the epoch in its memory. Its epoch files contradicted each other at the next start.
 */
export const zookeeper4781: Scenario = {
  name: "zookeeper-4781",
  summary:
    "A leader, then a follower cannot write the accepted epoch once; all go on, and all can start again",
  run(trace) {
    for (const state of ["LEADING", "FOLLOWING"] as const) {
      const stage = new Stage({ trace }).start();
      stage.client(stage.leader).create("/a", "1");
      for (const server of stage.ensemble.servers) server.kill();
      let failures = 0;
      // A failed write of the temporary file would just be repeated.
      const fail = (server: SimServer) => {
        server.diskFault = ({ operation, path }) =>
          operation === "rename" && path.includes("acceptedEpoch") && failures++ === 0 ? "EIO" : null;
      };
      for (const server of stage.ensemble.servers) {
        stage.ifEver(
          (of, happening) => of === server && happening.kind === "state" && happening.state === state,
          () => {
            if (failures === 0) fail(server);
          },
        );
      }
      stage.start();
      stage.expect(failures > 0, "no epoch was written");
      for (const { id, disk, currentEpoch } of stage.ensemble.servers) {
        const accepted = parseInt(new TextDecoder().decode(disk.bytesOf("/data/version-2/acceptedEpoch")));
        stage.expect(accepted >= currentEpoch, `server ${id} serves in an epoch that it has not accepted`);
      }
      stage.client(stage.leader).create("/b", "2");
      for (const server of stage.ensemble.servers) server.kill();
      stage.settle();
      stage.expect(stage.client(stage.leader).read("/b") === "2", "a write is lost");
    }
  },
};

/** An observer that fails to write its epoch once must not try its old data again and again. */
export const observerWithoutEpoch: Scenario = {
  name: "observer-without-epoch",
  summary:
    "An observer cannot write an epoch file once, right after its leader's snapshot; it serves soon after",
  run(trace) {
    const stage = new Stage({ trace, observers: 1, committedTxnsKept: 1, snapshotSizeFactor: -1 }).start();
    const observer = stage.server(4);
    observer.kill();
    for (const server of stage.others) server.kill();
    stage.leader.kill();
    stage.start(...stage.ensemble.servers.slice(0, 3));
    const client = stage.client(stage.leader);
    for (let index = 0; index < 5; index++) client.create(`/a${index}`, "1");
    let failures = 0;
    stage.at(event(observer, "receive", "NEWLEADER"), () => {
      observer.diskFault = ({ operation, path }) =>
        operation === "write" && path.includes("currentEpoch") && failures++ === 0 ? "ENOSPC" : null;
    });
    let attempts = 0;
    stage.ensemble.listeners.push({
      onTrace: (server, { kind }) => {
        if (server === observer && kind === "state") attempts++;
      },
    });
    observer.start();
    stage.until("the observer to serve", () => observer.isServing);
    stage.expect(failures > 0, "no epoch was written");
    stage.expect(attempts < 10, `the observer needed ${attempts} steps`);
    stage.expect(stage.client(observer).read("/a4") === "1", "the observer lacks a write");
    observer.kill();
    stage.settle();
  },
};
