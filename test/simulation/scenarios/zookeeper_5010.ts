import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-5010: the leader crashed while it created an ephemeral. Some followers kept the ephemeral for
 * ever, although its session had ended and the next leader did not have it.
 */
export const zookeeper5010: Scenario = {
  name: "zookeeper-5010",
  summary:
    "The leader dies when one follower alone has an ephemeral; when its session ends, no server has it",
  run(trace) {
    for (const isFollowerThere of [true, false]) leaveEphemeral(isFollowerThere, trace);
  },
};

/** @param isFollowerThere The follower with the ephemeral takes part in the next election. */
function leaveEphemeral(isFollowerThere: boolean, trace: ((line: string) => void) | undefined): void {
  const stage = new Stage({ trace, voters: 5 }).start();
  const old = stage.leader;
  const follower = stage.server(1);
  const client = stage.client(follower);
  client.create("/a", "1");
  stage.at(event(old, "propose"), () => stage.cut(old, ...[2, 3, 4].map((id) => stage.server(id))));
  stage.at(event(follower, "durable"), () => {
    old.cutPower("everything");
    if (!isFollowerThere) follower.kill();
  });
  client.send({ kind: "create", path: "/eph", data: "", ephemeral: true, sequential: false });
  stage.until("the leader to die", () => !old.isOn);
  stage.until("another leader", () => stage.ensemble.leader() !== undefined);
  client.session.abandon();
  // Longer than the session's timeout.
  stage.settle().pass(5000);
  for (const server of stage.ensemble.servers) {
    stage.expect(stage.client(server).read("/eph") === null, `server ${server.id} has the ephemeral`);
  }
}
