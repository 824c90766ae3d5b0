import type { Scenario } from "./scenario.ts";
import { Stage } from "./stage.ts";

/**
 * One of four servers is lost for good, and one has begun an epoch of which the others know nothing, before
 * its disk was damaged.
 */
export const damagedInALaterEpoch: Scenario = {
  name: "damaged-in-a-later-epoch",
  summary:
    "A damaged server of a later epoch helps to elect one with older data if nothing can be committed in that epoch",
  run(trace) {
    const stage = new Stage({ trace, voters: 4 }).start();
    const { ensemble } = stage;
    const [one, two, three] = ensemble.servers;
    stage.client(one).create("/a", "1");
    stage.pass(100);
    for (const server of ensemble.servers) server.kill();
    ensemble.damage(one, () => {
      for (const name of ["acceptedEpoch", "currentEpoch"]) {
        one.disk.put(`/data/version-2/${name}`, new TextEncoder().encode("9"));
      }
      for (const path of one.disk.files().keys()) if (path.includes("/snapshot.")) one.disk.lose(path);
    });
    stage.start(one, two, three);
    stage.expect(stage.client(one).read("/a") === "1", "an acknowledged write is lost");
    stage.settle();
  },
};
