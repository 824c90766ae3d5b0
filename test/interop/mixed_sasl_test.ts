/**
 * Servers of a mixed ensemble log in to each other by SASL (`quorum.auth.*`), turned on while the ensemble
 * serves.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import type { Flavor } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { target } from "./target.ts";

const directory = makeTempDir();
const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";

/** A JAAS file with which a server logs in by this password. */
function jaasFile(password: string): string {
  const file = join(directory, `${password}.conf`);
  writeFileSync(
    file,
    `QuorumServer { ${module} user_qp="right"; };\nQuorumLearner { ${module} username="qp" password="${password}"; };\n`,
  );
  return file;
}

/**
 * With two of Zoon's and one of Apache's in the middle, each kind connects to both kinds, and in turn leads
 * the other.
 */
const flavors: Flavor[] = [target, "apache-3.9", target];

test(`turned on step by step: ${flavors.join(", ")}`, async () => {
  const cfg = {
    "java.security.auth.login.config": jaasFile("right"),
    "zookeeper.fips-mode": "false",
  };
  await withEnsemble(flavors, { cfg }, async (servers) => {
    await startLedBy(servers, 3);
    for (const step of ["enableSasl", "learnerRequireSasl", "serverRequireSasl"]) {
      servers.configure({ [`quorum.auth.${step}`]: "true" });
      for (const { id } of servers.members) {
        await servers.member(id).stop();
        const others = servers.ids.filter((other) => other !== id);
        // Zoon leads when Apache returns, and Apache leads when server 3 does.
        await writeSome(await (id === 1 ? servers.settled() : startLedBy(servers, others[1], others)), 5);
        await servers.start(id);
      }
    }
    await expectSameTrees(servers);
    for (const member of servers.members) {
      expect(member.log()).not.toMatch(/failed to log in|Failed to authenticate using SASL/);
    }

    // Both others keep out a server with another password, and go on.
    for (const { id } of servers.members) {
      await servers.member(id).stop();
      servers.configure({ "java.security.auth.login.config": jaasFile("wrong") });
      servers.member(id).start();
      const others = servers.members.filter((member) => member.id !== id);
      await Promise.all(
        others.map((member) => member.logs(/user qp: wrong password|Failed to authenticate using SASL/)),
      );
      expect(await servers.member(id).mode()).toBeUndefined();
      await servers.member(id).kill();
      servers.configure({ "java.security.auth.login.config": jaasFile("right") });
      await writeSome(await servers.settled(), 5);
      await servers.start(id);
    }
    await expectSameTrees(servers);
    for (const member of servers.members) expect(member.log()).not.toContain('"right"');
  });
});
