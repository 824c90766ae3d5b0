import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * ZOOKEEPER-5088: a txn that was proposed, but not committed yet, when an observer was synchronized never
 * reached the observer.
 */
export const zookeeper5088: Scenario = {
  name: "zookeeper-5088",
  summary: "A write is committed only after an observer was synchronized; the observer gets it all the same",
  run(trace) {
    const stage = new Stage({ trace, observers: 1, syncMs: 30 }).start();
    const { leader } = stage;
    const observer = stage.server(4);
    const client = stage.client(leader);
    client.create("/a", "1");
    observer.kill();
    let outcome: () => string = () => "not sent";
    stage.at(
      (server, happening) =>
        server === leader && happening.kind === "send" && happening.packet === "LEADERINFO" &&
        happening.peer === 4,
      () => {
        const write = client.send({ kind: "setData", path: "/a", data: "2", version: -1 });
        outcome = () => write.outcome;
      },
    );
    observer.start();
    let isPending = false;
    stage.at(
      (server, happening) => server === leader && happening.kind === "sync" && happening.peer === 4,
      () => isPending = outcome() === "pending",
    );
    stage.until("the observer to serve", () => observer.isServing);
    stage.expect(isPending, "the write was committed before the observer was synchronized");
    stage.until("the write to be committed", () => outcome() === "replied").settle();
    stage.expect(stage.client(observer).read("/a") === "2", "the observer lacks the write");
  },
};
