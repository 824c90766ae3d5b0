/** What a Zoon follower does if an Apache leader would make it lose txns. */
import { expect, test } from "bun:test";
import { connect } from "../../mod.ts";
import { createEnsemble } from "../kit/processes/ensemble.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { caughtUp, expectJoin, expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { isLong } from "./long.ts";
import { target } from "./target.ts";

/** The gap must lie within one epoch, so no slow server may cause an election. */
const cfg = { silentLeaderMs: "0", initLimit: "240", syncLimit: "240" };

test.skipIf(target !== "zoon")(
  "a follower refuses a leader with a gap in its log, and its advice helps",
  async () => {
    await using servers = await createEnsemble(["zoon", "zoon", "zoon"], { cfg });
    for (const id of [1, 2]) servers.member(id).configure({ snapshotSizeFactor: "-1" });
    const zoon = await servers.start(1, 2);
    const [lagging, apache] = servers.members.filter((member) => member !== zoon);
    {
      // With a large snapshot, Apache's leader prefers to send txns from its log on disk.
      await using zk = await connect(zoon.address);
      for (const path of ["/large1", "/large2"]) await zk.create(path, new Uint8Array(900_000));
    }
    await servers.start(3);
    await writeSome(zoon, 1);
    await caughtUp(servers);
    await apache.stop();
    await writeSome(zoon, 600);
    apache.flavor = "apache-3.10";
    await expectJoin(servers, 3, "SNAP");

    // One server stops at the end of the gap, and misses more txns than Apache keeps in memory.
    await caughtUp(servers);
    await lagging.stop();
    await servers.settled();
    await writeSome(zoon, 600);
    await caughtUp(servers);
    await zoon.stop();
    await apache.ceases();
    expect(await servers.start(zoon.id)).toBe(apache);

    lagging.start();
    const advice = "stop server 3, and start it again with the JVM flag -Dzookeeper.snapshotSizeFactor=-1";
    await lagging.logs(new RegExp(advice));
    await until(
      "doctor to give the advice",
      async () =>
        (await runZoon(["doctor", "-s", servers.connectString])).out.replace(/\s+/g, " ").includes(advice),
    );
    await apache.kill();
    apache.configure({ "zookeeper.snapshotSizeFactor": "-1" });
    await (isLong ? servers.start(3) : servers.settled());
    await expectSameTrees(servers);
  },
);
