import type { SimServer } from "../../kit/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

function corruptZnode({ store }: SimServer): void {
  const wrong = new TextEncoder().encode("wrong");
  store!.setData(store!.findPath("/a"), wrong, 0, wrong.length);
}

/**
 * @returns A follower whose tree has a wrong znode, and has just found that out. Its first attempt to heal
 *   fails.
 */
function withWrongTree(stage: Stage, fail: (follower: SimServer) => void): SimServer {
  const client = stage.client(stage.leader);
  const follower = stage.others.at(-1)!;
  client.create("/a", "right");
  stage.pass(100);
  corruptZnode(follower);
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
  const client = stage.client(server, { readOnlyAllowed: true });
  stage.expect(client.read("/a") === "right", `server ${server.id} serves the wrong tree`);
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

/** A txn in a DIFF reveals the learner's wrong znode. UPTODATE comes only after the next digest check. */
function syncWrongTreeSlowly(stage: Stage, learner: SimServer): void {
  const client = stage.client(stage.leader);
  client.create("/a", "right");
  stage.pass(100).cut(learner);
  corruptZnode(learner);
  const zxid = client.create("/a/child");
  stage.at(event(learner, "apply"), () => stage.cut(learner));
  stage.resetLink(learner, stage.leader).heal(learner);
  stage.until("the learner to apply the DIFF", () => learner.zxid === zxid);
  stage.pass(1100).heal(learner);
}

export const wrongTreeInSlowSync: Scenario = {
  name: "wrong-tree-in-slow-sync",
  summary: "A follower that finds a wrong digest while it synchronizes takes a snapshot before it serves",
  run(trace) {
    const stage = new Stage({ trace, hasOneHistory: false, tickMs: 1000 }).start();
    const [follower] = stage.others;
    syncWrongTreeSlowly(stage, follower);
    expectRight(stage, follower);
  },
};

export const wrongTreeOfMirror: Scenario = {
  name: "wrong-tree-of-mirror",
  summary:
    "A mirror that finds a wrong digest while it synchronizes takes a snapshot, also if no txn follows",
  run(trace) {
    const stage = new Stage({ trace, hasOneHistory: false, tickMs: 1000, observers: 1, hasMirror: true })
      .start();
    const mirror = stage.ensemble.servers.at(-1)!;
    syncWrongTreeSlowly(stage, mirror);
    expectRight(stage.pass(5000), mirror);
  },
};
