import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-2846: a server that was once sent a snapshot has a hole in its log; as a leader it served a
 * learner from the log, across the hole.
 */
export const zookeeper2846: Scenario = {
  name: "zookeeper-2846",
  summary:
    "A leader whose log has a hole, from a snapshot it was sent, synchronizes one that stands before the hole",
  run(trace) {
    const stage = new Stage({
      trace,
      voters: 5,
      committedTxnsKept: 1,
      // The first leader sends snapshots, the next one would use its log.
      tune: (id, config) => ({
        ...config,
        storage: { ...config.storage, snapshotSizeFactor: id === 5 ? -1 : 1000 },
      }),
    }).start();
    const [stale, , , next, first] = stage.ensemble.servers;
    stage.expect(stage.leader === first, "server 5 does not lead, although its id is the highest");
    const client = stage.client(first);
    client.create("/before");
    stage.pass(10);
    stale.kill();
    client.create("/early");
    stage.pass(10);
    next.kill();
    for (let index = 0; index < 5; index++) client.create(`/hole${index}`);
    let hasSnapshot = false;
    stage.at(event(next, "receive", "SNAP"), () => hasSnapshot = true);
    stage.start(next).expect(hasSnapshot, "server 4 was not sent a snapshot");
    first.kill();
    stage.until("server 4 to lead", () => stage.ensemble.leader() === next);
    // The log goes on in another epoch. So the numbers of its txns do not show the hole.
    const writer = stage.client(next);
    for (const path of ["/late", "/later"]) writer.create(path);
    stage.start(stale);
    for (const path of ["/early", "/hole2", "/late"]) {
      stage.expect(stage.client(stale).read(path) === "", `server 1 lacks ${path}, which its leader has`);
    }
    stage.settle();
  },
};
