import { listByZxid } from "../../../src/storage/file_names.ts";
import type { Scenario } from "./scenario.ts";
import { cutPowerInEachCall, Stage } from "./stage.ts";

export const powerCutDuringAStartSnapshot: Scenario = {
  name: "power-cut-during-a-start-snapshot",
  summary: "A former leader's snapshot has an uncommitted txn, and its power fails during its start",
  run(trace) {
    // Every second call. The unit test of that snapshot tries each one.
    cutPowerInEachCall((calls) => {
      const stage = new Stage({ trace, purgeEveryMs: 60_000 }).start();
      stage.client(stage.leader).create("/first", "kept");
      for (const server of stage.ensemble.servers) server.kill();
      const { leader } = stage.start().pass(100);
      const client = stage.client(leader);
      client.create("/second", "kept");
      stage.cut(leader);
      client.send({ kind: "create", path: "/uncommitted", data: "", ephemeral: false, sequential: false });
      stage.pass(20);
      leader.kill();
      stage.until("another leader", () => stage.ensemble.leader() !== undefined);
      const newest = stage.client(stage.leader).create("/third", "kept");
      stage.heal(leader);
      leader.start();
      leader.callsUntilPowerCut = 2 * calls;
      const findSnapshotZxid = () => listByZxid(leader.disk, "/data/version-2", "snapshot").at(-1)!.zxid;
      stage.until("a snapshot after the TRUNC", () => !leader.isOn || findSnapshotZxid() >= newest).pass(100);
      const hasFailed = !leader.isOn;
      leader.callsUntilPowerCut = -1;
      const reader = stage.settle().client(leader);
      stage.expect(reader.read("/second") === "kept", "an acknowledged write is lost");
      stage.expect(reader.read("/uncommitted") === null, "a truncated txn is back");
      return hasFailed;
    });
  },
};
