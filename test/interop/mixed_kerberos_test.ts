/** Servers of a mixed ensemble log in to each other by Kerberos (`quorum.auth.*`). */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { makeQuorumCfg, startKdc } from "./kerberos_kdc.ts";
import { withEnsemble } from "../kit/processes/ensemble.ts";
import { target } from "./target.ts";

test("each server logs in to the others, and a principal that is no server is refused", async () => {
  const directory = makeTempDir();
  await using kdc = await startKdc(directory, ["zkquorum/127.0.0.1", "ada"]);
  const jaasFile = (learner: string) => {
    const file = join(directory, `${learner.replace("/", "-")}.conf`);
    const login = (section: string, principal: string) => kdc.section(section, `${principal}@ZOON.TEST`);
    writeFileSync(file, login("QuorumServer", "zkquorum/127.0.0.1") + login("QuorumLearner", learner));
    return file;
  };
  const cfg = { ...makeQuorumCfg(jaasFile("zkquorum/127.0.0.1")), "java.security.krb5.conf": kdc.configFile };
  await withEnsemble([target, "apache-3.10", target], { cfg }, async (servers) => {
    await servers.start();
    for (const id of [3, 2]) {
      await servers.member(id).kill();
      await writeSome(await servers.settled(), 5);
      await servers.start(id);
    }
    await expectSameTrees(servers);

    await servers.member(1).stop();
    servers.configure({ "java.security.auth.login.config": jaasFile("ada") });
    servers.member(1).start();
    await servers.member(3).logs(/principal ada@ZOON.TEST does not match the host of any server.N line/);
    expect(await servers.member(1).mode()).toBeUndefined();
  });
});
