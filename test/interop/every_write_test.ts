/**
 * Each release of Apache applies each write that Zoon accepts: as a follower, and from Zoon's directory.
 *
 * A txn that is right by the protocol can still meet a bug of Apache, which skips the rest of a multi at a
 * part that it does not know. So the writes are those of the server's own tables, and each needs a case here.
 */
import { expect, test } from "bun:test";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { findOp } from "../../src/pipeline/op_table.ts";
import { findMultiOp } from "../../src/pipeline/ops/multi.ts";
import { type Ensemble, type Member, startLedBy, testCfg, withEnsemble } from "../kit/processes/ensemble.ts";
import { type Flavor, startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { createFlags, errorCode, keeperOpcode, opcode, perms } from "../wire/codes.ts";
import { bodies, openAcl, type SubOp, subOps } from "../wire/frames.ts";
import { WireSession } from "../wire/session.ts";
import { allApacheVersions, type ApacheVersion } from "./apache_install.ts";
import { differences, dumpsOf } from "./ensemble_checks.ts";
import { isLong } from "./long.ts";
import { target } from "./target.ts";
import { dumpTree, openSuper, type TreeDump } from "./tree_dump.ts";

const { checkNotExists, checkStat, createIfNotExists, removeRecursive, tryRemove } = keeperOpcode;
const withInt = (type: number, path: string, value = -1) => ({ type, body: bodies.delete(path, value) });
const ensure = (path: string) => ({ ...subOps.create(path, "x"), type: createIfNotExists });
const anyStat = new Uint8Array(68).fill(0xff);
const readOnly = [{ perms: perms.read, scheme: "world", id: "anyone" }];
const hourMs = 3_600_000n;

/** Each gets a znode of its own, which has the child `leaf`, and the child `tree` with the child `leaf`. */
const writes: Record<string, (at: string) => SubOp> = {
  "create": (at) => subOps.create(`${at}/new`, "x"),
  "create, ephemeral": (at) => subOps.create(`${at}/new`, "x", openAcl, createFlags.ephemeral),
  "create2": (at) => subOps.create2(`${at}/new`, "x"),
  "create2, ephemeral and sequential": (at) =>
    subOps.create2(`${at}/new-`, null, readOnly, createFlags.ephemeralSequential),
  "createContainer": (at) => subOps.createContainer(`${at}/new`),
  "createTTL": (at) => subOps.createTTL(`${at}/new`, hourMs),
  "createIfNotExists": (at) => ensure(`${at}/new`),
  "createIfNotExists of a znode that exists": (at) => ensure(`${at}/leaf`),
  "setData": (at) => subOps.setData(`${at}/leaf`, "changed"),
  "setACL": (at) => ({ type: opcode.setACL, body: bodies.setACL(`${at}/leaf`, readOnly, -1) }),
  "delete": (at) => subOps.delete(`${at}/leaf`),
  "tryRemove": (at) => withInt(tryRemove, `${at}/leaf`),
  "tryRemove of a parent": (at) => withInt(tryRemove, `${at}/tree`),
  "removeRecursive": (at) => withInt(removeRecursive, `${at}/tree`),
  "removeRecursive of a leaf": (at) => withInt(removeRecursive, `${at}/leaf`),
  "removeRecursive of nothing": (at) => withInt(removeRecursive, `${at}/none`),
  "check": (at) => subOps.check(`${at}/leaf`, 0),
  "checkNotExists": (at) => withInt(checkNotExists, `${at}/none`),
  "checkStat": (at) => ({ type: checkStat, body: Buffer.concat([bodies.check(`${at}/leaf`, 0), anyStat]) }),
  "multi, empty": () => ({ type: opcode.multi, body: bodies.multi([]) }),
  "reconfig": () => ({ type: opcode.reconfig, body: bodies.reconfig(null, "99", null, -1n) }),
  "closeSession": () => ({ type: opcode.closeSession, body: new Uint8Array(0) }),
};

const isWrite = (type: number) => findOp(type)?.kind === "write";
const isPart = (type: number) => findMultiOp(type) !== undefined;

test("each write of the server has a case", () => {
  const codes = Array.from({ length: 2048 }, (_, index) => index - 1024);
  const tried = new Set(Object.values(writes).map((write) => write("/a").type));
  expect(codes.filter((type) => (isWrite(type) || isPart(type)) && !tried.has(type))).toEqual([]);
});

/**
 * Makes each write alone, between two other parts of a multi, and in a multi that fails.
 *
 * @param canSend False for a request that the member does not know.
 * @returns The writes that were refused as unimplemented.
 */
async function writeAll(member: Member, root: string, canSend = (_type: number) => true): Promise<string[]> {
  const refused: string[] = [];
  const owner = await openSuper(member, { timeoutMs: Number(hourMs) });
  await owner.create(root);
  const quota = `/zookeeper/quota${root}`;
  await owner.multi([
    subOps.create(quota),
    subOps.create(`${quota}/zookeeper_limits`, "count=100000,bytes=-1"),
    subOps.create(`${quota}/zookeeper_stats`, "count=0,bytes=0"),
  ]);
  for (const [name, write] of Object.entries(writes)) {
    for (const form of ["alone", "in a multi", "in a failed multi"] as const) {
      const at = `${root}/${name} ${form}`;
      const op = write(at);
      if (!canSend(op.type) || !(form === "alone" ? isWrite : isPart)(op.type)) continue;
      const paths = ["", "/leaf", "/tree", "/tree/leaf"].map((path) => at + path);
      await owner.multi(paths.map((path) => subOps.create(path)));
      // A refusal may end the connection.
      const session = await openSuper(member, { timeoutMs: Number(hourMs) });
      await session.create(`${at}/owned`, { flags: createFlags.ephemeral });
      const code = await send(session, op, form, at);
      if (code === errorCode.UNIMPLEMENTED) {
        if (form !== "in a failed multi") refused.push(`${name} ${form}`);
      } else expect([at, code]).toEqual([at, form === "in a failed multi" ? errorCode.BADVERSION : 0]);
      await session.vanish();
    }
  }
  await owner.close();
  return refused;
}

/** @returns The error of the write, or of its multi. */
async function send(session: WireSession, op: SubOp, form: string, at: string): Promise<number> {
  if (form === "alone") return (await session.raw(op.type, op.body)).err;
  const last = form === "in a multi" ? subOps.create(`${at}/after`) : subOps.check(at, 77);
  const reply = await session.multi([subOps.setData(at, "before"), op, last]);
  return reply.err || (reply.body.entries.find(({ err }) => err !== 0)?.err ?? 0);
}

/** A create2 at a server of Zoon gets the Stat as of that operation, under any leader. */
async function expectStats(member: Member, path: string): Promise<void> {
  const session = await WireSession.open(member);
  const lone = await session.create2(path, { data: "1" });
  expect(lone.body.stat).toMatchObject({ czxid: lone.zxid, dataLength: 1 });
  const { zxid, body: { entries } } = await session.multi([
    subOps.create(`${path}/a`),
    withInt(checkNotExists, `${path}/none`),
    subOps.create2(`${path}/b`, "12"),
    subOps.setData(`${path}/b`, "123"),
  ]);
  expect(entries.map(({ type }) => type)).toEqual([
    opcode.create,
    opcode.check,
    opcode.create2,
    opcode.setData,
  ]);
  expect(entries[2].stat).toMatchObject({ czxid: zxid, version: 0, dataLength: 2 });
  await session.close();
}

/** @returns The tree that a standalone Apache loads from a copy of the member's directory. */
async function openWithApache(flavor: Flavor, member: Member): Promise<TreeDump> {
  const dataDir = makeTempDir();
  cpSync(member.versionDir, join(dataDir, "version-2"), { recursive: true });
  const server = await startServer({ flavor, dataDir, cfg: testCfg });
  try {
    return await dumpTree(server);
  } finally {
    await server.kill();
  }
}

async function expectSameTrees(servers: Ensemble): Promise<TreeDump> {
  const dumps = await dumpsOf(servers);
  expect(differences(dumps)).toEqual([]);
  return dumps.get(2)!;
}

const withoutConfig = ({ "/zookeeper": _parent, "/zookeeper/config": _config, ...tree }: TreeDump) => tree;

const newerThan34 = [
  "createContainer alone",
  "createContainer in a multi",
  "createTTL alone",
  "createTTL in a multi",
];

const versions: readonly ApacheVersion[] = isLong ? allApacheVersions : ["3.4", "3.8", "3.10"];

for (const version of versions) {
  const flavor = `apache-${version}` as const;
  const is34 = version.startsWith("3.4");
  const cfg = { reconfigEnabled: "true" };

  test(`${flavor} applies each write of a ${target} leader, as a follower and from its directory`, async () => {
    await withEnsemble([flavor, target, target], { cfg }, async (servers) => {
      await servers.start();
      const leader = await startLedBy(servers, 3);
      const refused = is34 ? [...newerThan34, "removeRecursive in a multi", "reconfig alone"] : [];
      for (const member of [leader, servers.member(2)]) {
        expect(await writeAll(member, `/at-${member.id}`)).toEqual(refused);
        await expectStats(member, `/stats-${member.id}`);
      }
      const isApaches = (type: number) => type < 500 && (!is34 || type <= opcode.multi);
      expect(await writeAll(servers.member(1), "/at-apache", isApaches)).toEqual([]);
      const tree = await expectSameTrees(servers);
      await leader.stop();
      expect(withoutConfig(await openWithApache(flavor, leader))).toEqual(withoutConfig(tree));
    });
  });

  test(`${flavor} as the leader applies each write that ${target} forwards, also from a worker`, async () => {
    // The system spreads the many sessions over both processes.
    await withEnsemble([target, flavor], { cfg, flags: ["--workers", "2"] }, async (servers) => {
      await startLedBy(servers, 2);
      const refused = is34
        ? [...newerThan34, "checkStat in a multi", "reconfig alone"]
        : ["checkStat in a multi"];
      expect(await writeAll(servers.member(1), "/forwarded")).toEqual(refused);
      for (let count = 0; count < 8; count++) await expectStats(servers.member(1), `/stats-${count}`);
      await expectSameTrees(servers);
    });
  });
}
