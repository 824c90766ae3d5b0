import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-2832: a txn that only one server had logged was never committed, and an epoch without any txn
 * followed. The server kept the txn, as the leader of the next epoch had a lower zxid and sent it nothing to
 * cut off.
 */
export const zookeeper2832: Scenario = {
  name: "zookeeper-2832",
  summary:
    "One server has a txn that was never committed, and its next leader has older txns only; it gives it up",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const [one, two, three] = stage.ensemble.servers;
    stage.client(one).create("/a", "1");
    for (const server of stage.ensemble.servers) server.kill();

    stage.start(one, two);
    stage.expect(stage.leader === two, "server 2 does not lead");
    const client = stage.client(two);
    stage.cut(two);
    let isLogged = false;
    stage.at(event(two, "durable"), () => isLogged = true);
    client.send({ kind: "setData", path: "/a", data: "lost", version: -1 });
    stage.until("the leader to log a write alone", () => isLogged);
    two.kill();
    one.kill();
    stage.ensemble.network.healAll();

    // An epoch without txns.
    stage.start(one, three);
    one.kill();
    three.kill();

    stage.start(two, three);
    stage.expect(stage.leader === three, "the server of the latest epoch does not lead");
    stage.expect(stage.client(two).read("/a") === "1", "a server shows what was never committed");
    stage.settle();
  },
};
