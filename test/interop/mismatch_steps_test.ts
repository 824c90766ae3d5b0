/** The guide's steps for a digest mismatch, followed under a steady load of locks and counters. */
import { expect, test } from "bun:test";
import { readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { connect, ConnectionLossError, NodeExistsError, type ZooKeeper } from "../../mod.ts";
import { Mutex } from "../../recipes.ts";
import { epochOf, makeZxid, zxidToHex } from "../../src/protocol/zxid.ts";
import { type Ensemble, type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { failure } from "../kit/failure.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { caughtUp } from "./ensemble_checks.ts";
import { target } from "./target.ts";

const zoonTest = test.skipIf(target !== "zoon");
const flavor = "apache-3.10";
const patient = { sessionTimeoutMs: 600_000 };

/** Draws a sequence number, and leaves only another stat of the parent. */
async function drawNumber(zk: ZooKeeper, parent: string): Promise<string> {
  const { path } = await zk.create(`${parent}/n-`, "", { sequential: true });
  await zk.delete(path);
  return path;
}

/** Two clients take one lock in turns, and draw a number each time. */
async function startLoad(servers: Ensemble) {
  const clients = [
    await connect(servers.connectString, patient),
    await connect(servers.connectString, patient),
  ];
  await clients[0].create("/busy");
  const numbers: string[] = [];
  let [holders, holdersMax, isStopped] = [0, 0, false];
  const loops = Promise.all(clients.map(async (zk) => {
    const lock = new Mutex(zk, "/busy-lock");
    while (!isStopped) {
      const held = await lock.acquire();
      holdersMax = Math.max(holdersMax, ++holders);
      await drawNumber(zk, "/busy").then((path) => numbers.push(path), (error) => {
        if (!(error instanceof ConnectionLossError)) throw error;
      });
      holders--;
      await held.release();
    }
  }));
  return {
    async waitForProgress() {
      const wanted = numbers.length + 50;
      await Promise.race([
        loops,
        until("more locks and numbers", () => numbers.length >= wanted || undefined),
      ]);
    },
    async stopAndCheck() {
      isStopped = true;
      await loops;
      await Promise.all(clients.map((zk) => zk.close()));
      expect({ holdersMax, numbers: new Set(numbers).size }).toEqual({
        holdersMax: 1,
        numbers: numbers.length,
      });
    },
  };
}

/** Steps 1 and 2 of the guide. @returns A function that runs `zoon diff` on the two backups. */
async function saveAtOneZxid(first: Member, other: Member) {
  const files = [makeTempPath("first.gz"), makeTempPath("other.gz")];
  const { out } = await runZoon(["backup", "save", first.zooCfg, files[0]], { mustSucceed: true });
  const [, zxid] = /at zxid (0x\w+)/.exec(out)!;
  await until(
    `server ${other.label} to log ${zxid}`,
    async () =>
      (await runZoon(["backup", "save", "--at", zxid, other.zooCfg, files[1]])).code === 0 || undefined,
  );
  return (...flags: string[]) => runZoon(["diff", ...flags, ...files]);
}

const countSnapshots = ({ versionDir }: Member) =>
  readdirSync(versionDir).filter((name) => name.startsWith("snapshot.")).length;

async function restartAll(servers: Ensemble): Promise<void> {
  await caughtUp(servers);
  await servers.stop(60_000);
  await startLedBy(servers, 2, [1, 2]);
  await servers.start();
}

zoonTest(
  "the steps find a member that has lost only versions, counters and owners, and repair it",
  () =>
    withEnsemble(["zoon", "zoon", flavor], {}, async (servers) => {
      const [right, , wrong] = servers.members;
      await startLedBy(servers, 2, [1, 2]);
      await servers.start();
      await using former = await connect(right.address, patient);
      await using holder = await connect(right.address, patient);
      await former.create("/lock", "", { mode: "ephemeral" });
      for (const path of ["/counter", "/value"]) await former.create(path, "same");

      // The txns of this epoch will be lost.
      await restartAll(servers);
      await Promise.all([former.connected(), holder.connected()]);
      await former.delete("/lock");
      await holder.create("/lock", "", { mode: "ephemeral" });
      const { mzxid } = await holder.setData("/value", "same");
      const drawn = await drawNumber(holder, "/counter");
      await restartAll(servers);
      await holder.connected();
      await holder.create("/later");
      await caughtUp(servers);
      // Nobody writes while this member is down. Otherwise it could get the leader's tree.
      await wrong.stop();
      rmSync(join(wrong.versionDir, `log.${zxidToHex(makeZxid(epochOf(mzxid), 1))}`));

      // Apache does not notice the loss, and writes snapshots of the wrong tree.
      const snapshots = countSnapshots(wrong);
      wrong.configure({ "zookeeper.snapCount": "20" });
      await servers.start();
      await until("Apache's snapshots", async () => {
        await drawNumber(holder, "/later");
        return countSnapshots(wrong) >= snapshots + 2 || undefined;
      });
      await caughtUp(servers);
      await wrong.stop();
      expect(await runZoon(["upgrade-check", wrong.dataDir])).toMatchObject({
        code: 1,
        out: expect.stringContaining("differs from the digest"),
      });
      wrong.configure({ "zookeeper.snapCount": "100000" });
      wrong.flavor = "zoon";
      await servers.start();
      const load = await startLoad(servers);
      await load.waitForProgress();
      expect(await wrong.metric("digest_differs")).toBe("1");

      const diff = await saveAtOneZxid(right, wrong);
      expect(await diff()).toMatchObject({ code: 0, out: "" });
      expect((await diff("--stats")).out.split("\n")).toEqual([
        expect.stringMatching(/^changed +\/counter +.*cversion 1 -> 0$/),
        expect.stringMatching(/^changed +\/lock +.*ephemeralOwner/),
        expect.stringMatching(/^changed +\/value +.*version 1 -> 0$/),
        "",
      ]);

      // The right servers are a quorum.
      await wrong.stop();
      await servers.settled();
      renameSync(wrong.versionDir, makeTempPath());
      await servers.start();
      await until("the repaired server to lead", async () => {
        await wrong.word("rqld");
        return await wrong.mode() === "leader" || undefined;
      });
      await servers.settled();
      await load.waitForProgress();
      await former.connected();
      await former.close();
      await using other = await connect(wrong.address);
      await other.sync("/");
      expect(await failure(other.create("/lock", "", { mode: "ephemeral" }))).toBeInstanceOf(NodeExistsError);
      expect(await drawNumber(other, "/counter")).not.toBe(drawn);
      await load.stopAndCheck();
      for (const member of servers.members) {
        expect(await member.metric("digest_differs")).toBeUndefined();
      }
    }),
);

zoonTest(
  "the steps find equal trees where Apache has hashed /café in ASCII",
  () =>
    withEnsemble(["zoon", "zoon", flavor], {}, async (servers) => {
      const [follower, , apache] = servers.members;
      apache.configure({ "file.encoding": "ANSI_X3.4-1968", "zookeeper.snapCount": "500" });
      await startLedBy(servers, 3);
      {
        await using zk = await connect(apache.address);
        await zk.create("/café", "value");
      }
      const load = await startLoad(servers);
      await load.waitForProgress();
      expect(await follower.metric("digest_differs")).toBe("1");
      for (const [first, other] of [[follower, apache], [apache, follower]]) {
        const diff = await saveAtOneZxid(first, other);
        expect(await diff("--stats")).toEqual({ code: 0, out: "", err: "" });
      }
      expect(await runZoon(["upgrade-check", apache.dataDir])).toMatchObject({
        code: 0,
        err: expect.stringContaining("charset"),
      });
      await load.waitForProgress();
      await load.stopAndCheck();
    }),
);
