import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * A killed process leaves what it wrote in the memory of its machine, and its next start reads it. Such txns
 * are on no disk yet. A server that votes with them must fsync them first, or they are lost after a client
 * has read them.
 */
export const killedBeforeItsFsync: Scenario = {
  name: "killed-before-its-fsync",
  summary:
    "A follower is killed before its fsync, leads with the write, and loses power; the write must stay",
  run(trace) {
    const stage = new Stage({ trace, syncMs: 30 }).start();
    const old = stage.leader;
    const [one, two] = stage.others;
    const client = stage.client(old);
    // The write must not queue behind the fsync of the session's txn.
    stage.pass(200);
    two.kill();
    let isLogged = false;
    stage.at(event(one, "log"), () => isLogged = true);
    client.send({ kind: "create", path: "/a", data: "1", ephemeral: false, sequential: false });
    stage.until("the follower to log the write", () => isLogged).pass(2);
    one.kill();
    old.cutPower("everything");
    // The snapshot of that start would make the write durable, too.
    one.diskTimes.hung = {
      calls: "changes",
      untilMs: stage.ensemble.nowMs + 10_000,
      below: "/data/version-2/.snapshot",
    };
    stage.start(one, two);
    stage.expect(stage.leader === one, "the server with the write does not lead");
    stage.expect(
      stage.client(one).read("/a") === "1",
      "the kill came too early: the write is not in the log",
    );
    two.kill();
    one.cutPower("everything");
    delete one.diskTimes.hung;
    stage.start(one, old);
    stage.expect(stage.client(one).read("/a") === "1", "a write is lost after a client has read it");
    stage.settle();
  },
};
