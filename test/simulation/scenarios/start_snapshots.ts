import { listByZxid } from "../../../src/storage/file_names.ts";
import type { SimServer } from "../machine/sim_server.ts";
import type { Scenario } from "./scenario.ts";
import { cutPowerInEachCall, Stage } from "./stage.ts";

const findSnapshotZxid = ({ disk }: SimServer) =>
  listByZxid(disk, "/data/version-2", "snapshot").at(-1)!.zxid;

export const startSnapshotWaitsForALeader: Scenario = {
  name: "start-snapshot-waits-for-a-leader",
  summary: "All servers are killed, and the former leader starts alone, with a txn that only it has logged",
  run(trace) {
    const stage = new Stage({ trace }).start();
    const { leader, others } = stage;
    const client = stage.client(leader);
    const committed = client.create("/first", "kept");
    stage.cut(leader);
    client.send({ kind: "create", path: "/never", data: "", ephemeral: false, sequential: false });
    stage.pass(20);
    for (const server of stage.ensemble.servers) server.kill();
    leader.start();
    stage.pass(3000).expect(findSnapshotZxid(leader) === 0, "a server without a leader wrote a snapshot");
    stage.start(...others).heal(leader).settle().pass(1000);
    for (const server of stage.ensemble.servers) {
      stage.expect(findSnapshotZxid(server) >= committed, "a server that serves wrote no snapshot");
    }
  },
};

export const powerCutDuringAStartSnapshot: Scenario = {
  name: "power-cut-during-a-start-snapshot",
  summary: "A former leader's log has an uncommitted txn, and its power fails during its start",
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
      stage.until("a snapshot after the TRUNC", () => !leader.isOn || findSnapshotZxid(leader) >= newest)
        .pass(100);
      const hasFailed = !leader.isOn;
      leader.callsUntilPowerCut = -1;
      const reader = stage.settle().client(leader);
      stage.expect(reader.read("/second") === "kept", "an acknowledged write is lost");
      stage.expect(reader.read("/uncommitted") === null, "a truncated txn is back");
      return hasFailed;
    });
  },
};
