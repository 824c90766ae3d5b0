import type { Scenario } from "./scenario.ts";
import { event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-4646: followers acked NEWLEADER and crashed before the txns of the synchronization were on their
 * disks.
 */
export const zookeeper4646: Scenario = {
  name: "zookeeper-4646",
  summary:
    "A follower loses power the moment it has acked NEWLEADER, then leads; what its leader sent it must be there",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const old = stage.leader;
    const [stale, other] = stage.others;
    stale.cutPower("everything");
    const last = stage.client(old).create("/a", "1");
    // The next epoch begins without `other`. So that has the write, but an older epoch than the stale
    // follower.
    other.cutPower("everything");
    old.cutPower("everything");
    stage.at(event(stale, "send", "ACK"), () => stale.cutPower("everything"));
    old.start();
    stale.start();
    stage.until("the stale follower to ack and lose power", () => !stale.isOn);
    old.cutPower("everything");
    stage.start(stale, other);
    stage.expect(stage.ensemble.history.committed(last) !== undefined, "the write is not committed");
    stage.expect(stage.client(stale).read("/a") === "1", "a committed write was cut off");
    stage.settle();
  },
};
