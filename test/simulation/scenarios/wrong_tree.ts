import type { SimServer } from "../../kit/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * @returns A follower whose tree has a wrong znode, and has just found that out. Its first attempt to heal
 *   fails.
 */
function withWrongTree(stage: Stage, fail: (follower: SimServer) => void): SimServer {
  const client = stage.client(stage.leader);
  const follower = stage.others.at(-1)!;
  client.create("/a", "right");
  stage.pass(100);
  const wrong = new TextEncoder().encode("wrong");
  follower.store!.setData(follower.store!.findPath("/a"), wrong, 0, wrong.length);
  let hasFailed = false;
  stage.at(event(follower, "receive", "LEADERINFO"), () => {
    hasFailed = true;
    fail(follower);
  });
  // The digest of a znode is computed again when it changes.
  client.create("/a/child");
  stage.until("the follower to ask for a snapshot", () => hasFailed);
  return follower;
}

function expectRight(stage: Stage, server: SimServer): void {
  stage.until("the server to serve", () => server.isServing);
  stage.expect(stage.client(server).read("/a") === "right", `server ${server.id} serves the wrong tree`);
}

export const wrongTreeAsksAgain: Scenario = {
  name: "wrong-tree-asks-again",
  summary: "A follower with a wrong digest asks for a snapshot until it has got one",
  run(trace) {
    const stage = new Stage({ trace, hasOneHistory: false }).start();
    expectRight(stage, withWrongTree(stage, (follower) => stage.resetLink(follower, stage.leader)));
  },
};

export const wrongTreeStandsBack: Scenario = {
  name: "wrong-tree-stands-back",
  summary:
    "If its leader dies before that, it helps to elect the other follower, although its own id is higher",
  run(trace) {
    const stage = new Stage({ trace, hasOneHistory: false }).start();
    const { leader } = stage;
    const follower = withWrongTree(stage, () => leader.kill());
    expectRight(stage, follower);
    stage.expect(stage.leader !== follower, "the server with the wrong tree leads");
  },
};
