/** Real ensembles of Zoon that change their members while they run. */
import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { connect, ConnectionLossError } from "../../../mod.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import {
  filesOnceStored,
  lineOf,
  listOf,
  reconfigCfg,
  startJoining,
  superClient,
  textOf,
} from "../../interop/reconfig_checks.ts";
import { testReconfiguration } from "../../interop/reconfig_suite.ts";
import { alike, withEnsemble } from "../../kit/processes/ensemble.ts";
import { runZoon } from "../../kit/processes/zoon.ts";

testReconfiguration(["zoon", "zoon", "zoon"]);

test("an observer without a log is no source of backups, and loses nothing as the only voter", () => {
  const cfg = { ...reconfigCfg, standaloneEnabled: "false", leaderServes: "no", syncEnabled: "false" };
  return withEnsemble(alike("zoon"), { cfg }, async (ensemble) => {
    ensemble.configure(listOf(ensemble.members));
    const leader = await ensemble.start();
    await using client = await superClient(ensemble.members.filter((member) => member !== leader));
    const fourth = await startJoining(ensemble, "zoon", "observer");
    const joined = await client.reconfig({ joining: `server.4=${lineOf(fourth, "observer")}` });
    await filesOnceStored(fourth, textOf(joined));
    await client.create("/unlogged");

    const { zooCfg, home } = fourth;
    const backup = join(home, "backup");
    const err = expect.stringMatching(/observer that logs no txns \(syncEnabled=false\).*[uU]se a voter/);
    expect(await runZoon(["backup", "save", "--require-serving", zooCfg, backup]))
      .toMatchObject({ code: 1, err });
    expect(existsSync(backup)).toBe(false);
    expect(await runZoon(["backup", "save", "--at", "now", zooCfg, backup])).toMatchObject({ code: 0, err });
    const refusal = expect.stringMatching(/observer that logs no txns .* Use the data of \S+, which serves/);
    for (const words of [["history", "/"], ["at", "now", "ls", "/"]]) {
      expect(await runZoon([words[0], "--data-dir", zooCfg, ...words.slice(1)]))
        .toMatchObject({ code: 1, err: refusal });
    }

    const promoted = await client.reconfig({ joining: `server.4=${lineOf(fourth)}` });
    await filesOnceStored(fourth, textOf(promoted));
    await fourth.serves("follower");
    await client.create("/logged");
    // The connection may end with the leader, before the reply.
    await client.reconfig({ leaving: "1,2,3" }).catch((error) => {
      if (!(error instanceof ConnectionLossError)) throw error;
    });
    await fourth.serves("leader");
    expect(await runZoon(["backup", "save", "--require-serving", zooCfg, `${backup}2`]))
      .toMatchObject({ code: 0, err: "" });
    await client.close();
    await Promise.all(ensemble.members.map((member) => member.kill()));
    fourth.start();
    await fourth.serves("leader");
    await using reader = await connect(fourth.address);
    expect((await reader.getChildren("/")).children.sort()).toEqual(["logged", "unlogged", "zookeeper"]);
  });
});

test("a client port moves although the new quorum port is taken", () =>
  withEnsemble(alike("zoon"), { cfg: reconfigCfg }, async (ensemble) => {
    ensemble.configure(listOf(ensemble.members));
    const leader = await ensemble.start();
    const follower = ensemble.members.find((member) => member !== leader)!;
    const { id, host, ports } = follower;
    using taken = Bun.listen({ hostname: host, port: 0, socket: { data() {} } });
    await using client = await superClient([leader]);
    for (let change = 0; change < 2; change++) {
      const port = await freePort();
      await client.reconfig({
        joining: `server.${id}=${host}:${taken.port}:${ports.election};${host}:${port}`,
      });
      await follower.logs(new RegExp(`The client port has moved.*port=${port}`));
    }
    await follower.logs(/A port of the new membership cannot be opened/);
  }));
