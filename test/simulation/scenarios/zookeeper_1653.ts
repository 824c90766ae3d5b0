import { epochOf } from "../../../src/protocol/zxid.ts";
import { readEpoch } from "../../../src/storage/recovery/epoch_files.ts";
import type { Scenario } from "./scenario.ts";
import { cutPowerInEachCall, event, Stage } from "./stage.ts";

/**
 * ZOOKEEPER-1653: a follower had its leader's snapshot on the disk and stopped before it wrote the epoch. It
 * refused to start from then on, as its data was of a later epoch than its epoch file.
 */
export const zookeeper1653: Scenario = {
  name: "zookeeper-1653",
  summary:
    "A follower stops between the snapshot of a new epoch and the epoch file; it can always start again",
  run: (trace) => crashEverywhere({ committedTxnsKept: 1, snapshotSizeFactor: -1 }, "SNAP", trace),
};

/** ZOOKEEPER-2354 and -4283: the same with txns that were logged, without a snapshot. */
export const zookeeper2354: Scenario = {
  name: "zookeeper-2354",
  summary: "A follower stops between the txns of a new epoch and the epoch file; it can always start again",
  run: (trace) => crashEverywhere({}, "DIFF", trace),
};

function crashEverywhere(
  options: ConstructorParameters<typeof Stage>[0],
  how: "SNAP" | "DIFF",
  trace: ((line: string) => void) | undefined,
): void {
  let hadData = false;
  cutPowerInEachCall((calls) => {
    const stage = new Stage({ trace, ...options }).start();
    const [stale, other] = stage.others;
    stale.kill();
    // A new epoch, with txns that the follower lacks.
    stage.leader.kill();
    other.kill();
    stage.start(...stage.ensemble.servers.filter((server) => server !== stale));
    const client = stage.client(stage.leader);
    for (let index = 0; index < 5; index++) client.create(`/a${index}`, "x".repeat(600));
    // The leader's own epoch has no txns. So a part of those before it must not be taken for the whole.
    for (const server of stage.ensemble.servers) server.kill();
    stage.start(...stage.ensemble.servers.filter((server) => server !== stale));
    let isSent = false;
    stage.at(event(stale, "receive", how), () => isSent = true);
    stage.at(event(stale, "receive", "NEWLEADER"), () => stale.callsUntilPowerCut = calls);
    stale.start();
    stage.until("the follower to lose power or to serve", () => !stale.isOn || stale.isServing);
    stage.expect(isSent, `the follower did not get ${how}`);
    const hasCrashed = !stale.isOn;
    stale.callsUntilPowerCut = -1;
    const currentEpoch = readEpoch(stale.disk, "/data/version-2", "currentEpoch").epoch!;
    stage.ensemble.listeners.push({
      onTrace: (server, happening) => {
        if (server !== stale || happening.kind !== "load" || happening.from !== "disk") return;
        hadData ||= epochOf(happening.zxid) > currentEpoch;
      },
    });
    stage.settle();
    if (!hasCrashed) stage.expect(hadData, "no crash came between the data and the epoch");
    return hasCrashed;
  });
}
