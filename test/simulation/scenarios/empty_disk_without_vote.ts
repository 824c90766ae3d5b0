import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * With `db.autocreate=false` a server that has lost its disk joins without a vote until a leader has sent it
 * the data.
 */
export const emptyDiskWithoutVote: Scenario = {
  name: "empty-disk-without-vote",
  summary:
    "With db.autocreate=false a server with an empty disk elects nobody, and votes again once it has the data",
  run(trace) {
    let createDatabase = true;
    const stage = new Stage({
      trace,
      tune: (_id, config) => ({ ...config, storage: { ...config.storage, createDatabase } }),
    }).start();
    const { ensemble } = stage;
    const [one, two, three] = ensemble.servers;
    createDatabase = false;
    stage.client(one).create("/a", "1");
    for (const server of ensemble.servers) server.kill();
    ensemble.wipe(two);

    one.start();
    two.start();
    stage.pass(5000);
    stage.expect(ensemble.leader() === undefined, "a server without data helped to elect a leader");
    // Nor after another start: nothing may have been written that looks like a database.
    two.kill();
    two.start();
    stage.pass(5000);
    stage.expect(
      ensemble.leader() === undefined,
      "a server without data helped to elect a leader, started again",
    );

    stage.start(three);
    stage.until("the server to have the data", () => two.isServing);
    stage.expect(stage.client(two).read("/a") === "1", "the server was not given the data");
    three.kill();
    stage.until(
      "the server to vote",
      () => one.isServing && two.isServing && ensemble.leader() !== undefined,
    );
    stage.client(two).create("/b", "2");
    stage.settle();
  },
};
