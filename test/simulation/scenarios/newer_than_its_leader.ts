import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * An elected leader may lack txns of a server that the voters did not hear. If that server follows before the
 * epoch has begun, it must lead instead. Otherwise its txns would be cut off, and one could have been
 * committed.
 */
export const newerThanItsLeader: Scenario = {
  name: "newer-than-its-leader",
  summary: "A server with newer data follows a leader that has no quorum yet; it takes over with all it has",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const old = stage.leader;
    const [one, two] = stage.others;
    const client = stage.client(old);
    stage.cut(old);
    client.send({ kind: "create", path: "/a", data: "1", ephemeral: false, sequential: false });
    // The new leader waits for its only follower, and hears of the old leader first.
    stage.at(
      (server, happening) => server === two && happening.kind === "state" && happening.state === "LEADING",
      () => {
        stage.heal(old);
        stage.ensemble.network.cut(one.host, two.host);
        stage.ensemble.network.cut(two.host, one.host);
      },
    );
    let isFollowing = false;
    stage.at(event(two, "ackEpoch"), () => isFollowing = true);
    stage.until("the old leader to follow", () => isFollowing);
    stage.until("the old leader to lead", () => stage.ensemble.leader() === old);
    stage.settle();
    stage.expect(stage.client(two).read("/a") === "1", "the newer data is lost");
  },
};
