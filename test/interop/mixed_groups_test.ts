/**
 * Hierarchical quorums (`group.N`, `weight.N`) in an ensemble of Apache's two releases and the server under
 * test.
 */
import { expect, test } from "bun:test";
import type { Flavor } from "../kit/processes/server.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { expectSameTrees, expectSessionMoves, writeSome } from "./ensemble_checks.ts";
import { withEnsemble } from "../kit/processes/ensemble.ts";
import { target } from "./target.ts";

const flavors: Flavor[] = [target, "apache-3.9", "apache-3.8", target, "apache-3.9", target];

test("a majority of the weight in a majority of the groups is a quorum, with mixed servers", () =>
  withEnsemble(flavors, {
    // Both groups are needed; in the first 3 alone is not enough, in the second 6 has no say.
    cfg: {
      "group.1": "1:2:3",
      "group.2": "4:5:6",
      "weight.1": "1",
      "weight.2": "1",
      "weight.3": "1",
      "weight.4": "2",
      "weight.5": "1",
      "weight.6": "0",
    },
  }, async (servers) => {
    expect((await servers.start()).id).not.toBe(6);
    await expectSessionMoves(servers.members);
    // The first reads the groups and weights from Apache, and the second from server 1.
    for (
      const words of [["doctor", "-s", servers.member(2).address], ["upgrade-check", servers.connectString]]
    ) {
      expect((await runZoon(words)).out).toContain("there is no quorum without server 4:");
    }
    // Each prints the same groups and weights in its own order.
    const { out } = await runZoon(["doctor", "--timeout", "60s", "-s", servers.connectString]);
    expect(out).toContain("there is no quorum without server 4:");
    expect(out).not.toContain("lines differ");
    for (const id of [1, 5, 6]) {
      await servers.member(id).kill();
      await writeSome(await servers.settled(), 10);
      await servers.start(id);
    }
    await expectSameTrees(servers);

    // Five of six servers run, and they are no quorum.
    await servers.member(4).kill();
    await until("all members to stop serving", async () => {
      const modes = await Promise.all(servers.running.map((member) => member.mode()));
      return modes.every((mode) => mode === undefined) || undefined;
    });
    await servers.start(4);
    await servers.member(6).kill();
    await servers.member(5).kill();
    await writeSome(await servers.settled(), 10);
    await servers.start();
    await expectSameTrees(servers);
  }));
