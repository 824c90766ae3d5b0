import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

const historyFiles = ["/data/version-2/.zoon.epochs", "/data/version-2/epochHistory"];

/**
 * A server gets the data directory of another ensemble, which is newer than that of its own. All data is from
 * a release that kept no fingerprints of epochs, so they come from the logs.
 */
export const dataOfAnotherEnsemble: Scenario = {
  name: "data-of-another-ensemble",
  summary: "Newer data of another ensemble does not replace that of the others",
  run(trace) {
    const other = new Stage({ trace, seed: 2 }).start();
    other.pass(1000);
    const stranger = other.client(other.leader);
    for (let number = 0; number < 20; number++) stranger.create(`/other${number}`);
    other.pass(100);

    const stage = new Stage({ trace }).start();
    const [one, two, three] = stage.ensemble.servers;
    stage.client(one).create("/own", "1");
    for (const server of stage.ensemble.servers) server.kill();
    stage.ensemble.wipe(three);
    for (const [path, bytes] of other.server(3).disk.files()) {
      if (path.startsWith("/data/version-2/")) three.disk.put(path, bytes);
    }
    for (const { disk } of [one, two, three]) {
      for (const path of historyFiles) if (disk.exists(path)) disk.lose(path);
    }
    three.start();
    stage.start(one, two);
    stage.pass(3000);
    stage.expect(!three.isServing, "the server with data of another ensemble serves");
    stage.expect(stage.client(one).read("/own") === "1", "the ensemble has lost its data");
    stage.expect(stage.client(one).read("/other0") === null, "the ensemble has the data of another one");
  },
};
