import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildMirrorConfig } from "../../../../../cli/data/mirror/mirror_config.ts";
import { promoteMirror } from "../../../../../cli/data/mirror/promote.ts";
import { parseMembershipText } from "../../../../../src/quorum/membership_text.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const directory = makeTempDir();

const told = parseMembershipText("server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion=100000000");

function configWith(lines: readonly string[], membership?: typeof told) {
  const file = join(directory, "zoo.cfg");
  writeFileSync(file, lines.join("\n"));
  return buildMirrorConfig({ directory, membership, file, client: undefined });
}

test("a member's zoo.cfg gives only what connections between servers need", () => {
  const { client, storage, ensemble } = configWith([
    "dataDir=/var/lib/zookeeper",
    "dataLogDir=/var/log/zookeeper",
    "clientPort=2181",
    "sslQuorum=true",
    "ssl.quorum.keyStore.location=/keys/own.pem",
    "ssl.quorum.trustStore.location=/keys/ca.pem",
  ], told);
  expect([client, storage.dataDir, storage.dataLogDir]).toEqual([undefined, directory, directory]);
  expect(ensemble?.tls?.keyStore.path).toBe("/keys/own.pem");
  expect([ensemble?.membership, ensemble?.reconfigEnabled]).toEqual([told, true]);
});

test("servers that it lists win over those that the source tells, and stay", () => {
  const { ensemble } = configWith(["server.7=outside:2888:3888"], told);
  expect(ensemble?.membership.servers.map(({ id }) => id)).toEqual([7]);
  expect(ensemble?.reconfigEnabled).toBe(false);
});

test.each([";;2281", ";2181;2281", "|zk1b:2888:3888"])("a member's line may end with %s", (end) => {
  const line = `server.1=zk1:2888:3888${end}`;
  const membership = parseMembershipText(line);
  expect(configWith([], membership).ensemble?.membership).toEqual(membership);
  expect(configWith([line]).ensemble?.membership).toEqual(membership);
});

test("without any list of servers the message names the flag", () => {
  expect(() => configWith([])).toThrow(/Use --config/);
});

test("only a copy that zoon mirror made can be promoted", () => {
  expect(() => promoteMirror([directory], {})).toThrow(/does not hold a copy made by zoon mirror/);
});
