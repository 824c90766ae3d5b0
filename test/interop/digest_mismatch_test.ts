/** A digest of Apache's that differs from Zoon's never costs Zoon its data. */
import { expect, test } from "bun:test";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { connect, NodeExistsError } from "../../mod.ts";
import { type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { failure } from "../kit/failure.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { caughtUp, expectSameTrees, writeSome } from "./ensemble_checks.ts";
import { target } from "./target.ts";

const zoonTest = test.skipIf(target !== "zoon");
const flavor = "apache-3.10";
/** The charset of Java 17 without `LANG`. Apache hashes paths in it (ZOOKEEPER-3915). */
const withoutLang = { "file.encoding": "ANSI_X3.4-1968" };

async function create({ address }: { readonly address: string }, path: string): Promise<void> {
  await using zk = await connect(address);
  await zk.create(path, "value");
}

async function expectZnode({ address }: { readonly address: string }, path: string): Promise<void> {
  await using zk = await connect(address);
  expect(await zk.exists(path)).toMatchObject({ dataLength: 5 });
}

function expectNoMovedFiles({ dataDir }: Member): void {
  expect(readdirSync(dataDir).filter((name) => name.startsWith("version-2."))).toEqual([]);
}

/** The commands that read files must accept the data, and find `path` in it. */
async function expectReadable(dataDir: string, path: string, mayUpgrade = true): Promise<void> {
  const { out } = await runZoon(["upgrade-check", "--json", dataDir]);
  expect(JSON.parse(out), out).toMatchObject({ mayUpgrade, data: expect.stringContaining("znodes loaded") });
  const backup = makeTempPath();
  for (
    const words of [
      ["at", "now", "get", path, "--data-dir", dataDir],
      ["backup", "save", dataDir, backup],
      ["backup", "status", backup],
      ["diff", backup, dataDir],
    ]
  ) {
    const { code, out, err } = await runZoon(words);
    expect(code, `${words.join(" ")}: ${out}${err}`).toBe(0);
  }
}

zoonTest(
  "followers keep a znode that their Apache leader has lost with its oldest txn log",
  () =>
    withEnsemble(["zoon", "zoon", "zoon"], {}, async (servers) => {
      for (const path of ["/oldest", "/newer"]) {
        await create(await servers.start(1, 2, 3), path);
        await caughtUp(servers);
        await Promise.all(servers.running.map((member) => member.kill()));
      }
      // A server applies a txn before it has logged it. Once all have joined again, their logs are equal.
      await servers.start(1, 2, 3);
      await Promise.all(servers.running.map((member) => member.kill()));
      const [first, second, apache] = servers.members;
      const [oldest] = readdirSync(apache.versionDir).filter((name) => name.startsWith("log.")).sort();
      // The snapshots of the starts would make that log needless.
      const snapshots = readdirSync(apache.versionDir).filter((name) => /^snapshot\.(?!0$)/.test(name));
      for (const name of [oldest, ...snapshots]) rmSync(join(apache.versionDir, name));
      apache.flavor = flavor;
      await create(await startLedBy(servers, 3), "/newest");
      for (const follower of [first, second]) await follower.logs(/Digest mismatch/);
      expect(await first.metric("digest_differs")).toBe("1");

      const { out } = await runZoon(["diff", first.address, apache.address]);
      expect(out).toStartWith("deleted  /oldest");
      await expectReadable(second.dataDir, "/oldest", false);

      // The followers' logs now have the leader's digests.
      await Promise.all(servers.running.map((member) => member.kill()));
      await servers.start(1, 2);
      for (const follower of [first, second]) {
        await expectZnode(follower, "/oldest");
        expect(await follower.metric("digest_differs")).toBe("0");
        expectNoMovedFiles(follower);
      }

      // The last step of the guide's remedy.
      rmSync(apache.versionDir, { recursive: true });
      await servers.start(3);
      expect(await expectSameTrees(servers, { digests: false })).toContainKeys(["/oldest", "/newest"]);
    }),
);

/** Repeats `write` for as long as a command runs. */
async function runDuring(write: () => Promise<unknown>, words: string[]) {
  let isOver = false;
  const result = runZoon(words).finally(() => isOver = true);
  while (!isOver) await write();
  return await result;
}

/** Starts Zoon on a copy of a member's files, and expects the alarm. @returns The data of /value. */
async function openCopy({ versionDir }: Member): Promise<string> {
  const dataDir = makeTempDir();
  cpSync(versionDir, join(dataDir, "version-2"), { recursive: true });
  const zoon = await startServer({ dataDir });
  expect((await runZoon(["status", "--json", "-s", zoon.address])).out).toContain('"digestDiffers":true');
  const { out } = await runZoon(["shell", "-s", zoon.address, "get", "/value"], { mustSucceed: true });
  await zoon.kill();
  return out.trim();
}

zoonTest(
  "no side counts as damaged after an Apache leader has lost a log, and writes show when the mismatch ends",
  () =>
    withEnsemble([flavor, flavor], {}, async (servers) => {
      const [right, wrong] = servers.members;
      // With two voters, both have logged each acknowledged write. The second epoch changes only /value.
      for (const path of ["/value", undefined, "/later"]) {
        const zk = await connect((await servers.start()).address);
        await (path === undefined ? zk.setData("/value", "newer") : zk.create(path, "older"));
        await zk.close();
        await Promise.all(servers.running.map((member) => member.kill()));
      }
      const list = (kind: string) =>
        readdirSync(wrong.versionDir).filter((name) => name.startsWith(kind)).sort();
      for (const name of [list("log.")[1], ...list("snapshot.").slice(1)]) {
        rmSync(join(wrong.versionDir, name));
      }
      await expectReadable(wrong.dataDir, "/value", false);
      expect(await openCopy(wrong)).toBe("older");

      await startLedBy(servers, 2);
      await using zk = await connect(right.address, { sessionTimeoutMs: 600_000 });
      await expectReadable(right.dataDir, "/value", false);
      expect(await openCopy(right)).toBe("newer");

      // Apache compares no digest at a failed write.
      const fail = async () => expect(await failure(zk.create("/later"))).toBeInstanceOf(NodeExistsError);
      const open = await runDuring(fail, ["upgrade-check", right.address]);
      expect(open).toMatchObject({ code: 1, out: expect.stringContaining("→ writes will decide") });

      // One server has no hashes to compare, so only its count decides.
      const write = () => zk.setData("/later", "");
      const lasting = await runDuring(write, ["upgrade-check", right.address, "--timeout", "1m"]);
      expect(lasting).toMatchObject({ code: 1, out: expect.stringContaining("→ save a backup") });

      // The leader has counted mismatches at its start, and matches its own digests since.
      const alone = await runDuring(write, ["upgrade-check", wrong.address, "--timeout", "1m"]);
      expect(alone).toMatchObject({ code: 1, out: expect.stringContaining("name all members") });

      // The trees are equal from here on. Every 128th txn has a hash.
      await zk.delete("/value");
      await Promise.all(Array.from({ length: 128 }, write));
      await caughtUp(servers);
      const hosts = servers.connectString;
      expect(await runDuring(write, ["upgrade-check", hosts, "--timeout", "1m"])).toMatchObject({ code: 0 });
      for (const command of ["status", "doctor"]) {
        const { out } = await runDuring(write, [command, "-s", hosts, "--timeout", "1m"]);
        expect(out).toContain("there is none now");
      }
    }),
);

zoonTest("Zoon opens the data of an Apache server that hashed /café in ASCII", async () => {
  const dataDir = makeTempDir();
  const expectOpens = async (path: string) => {
    const copy = makeTempDir();
    cpSync(join(dataDir, "version-2"), join(copy, "version-2"), { recursive: true });
    await expectReadable(copy, path);
    for (const start of ["first", "second"]) {
      const zoon = await startServer({ dataDir: copy });
      await expectZnode(zoon, path);
      await create(zoon, `${path}/${start}`);
      await zoon.kill();
    }
  };

  let apache = await startServer({ flavor, dataDir, properties: withoutLang });
  await create(apache, "/café");
  await apache.kill();
  await expectOpens("/café");
  for (const words of [["upgrade-check", dataDir], ["backup", "save", dataDir, makeTempPath()]]) {
    expect((await runZoon(words)).err).toContain("differs from the digest of txn");
  }

  // At a start, Apache writes a snapshot and begins a new log.
  apache = await startServer({
    flavor,
    dataDir,
    properties: { ...withoutLang, "zookeeper.snapCount": "20" },
  });
  await expectOpens("/café");
  await create(apache, "/café/restarted");
  await expectOpens("/café/restarted");

  const countSnapshots = () =>
    readdirSync(join(dataDir, "version-2")).filter((name) => name.startsWith("snapshot.")).length;
  const before = countSnapshots();
  let writes = 0;
  // Once a second snapshot has begun, the first is complete.
  await until("snapshots during writes", async () => {
    await create(apache, `/café/${++writes}`);
    return countSnapshots() >= before + 2;
  });
  await apache.kill();
  await expectOpens(`/café/${writes}`);
});

zoonTest(
  "Zoon follows and replaces an Apache member that hashed /café in ASCII, over several epochs",
  () =>
    withEnsemble(["zoon", flavor], {}, async (servers) => {
      const [follower, apache] = servers.members;
      apache.configure(withoutLang);
      for (const path of ["/café", "/café/restarted"]) {
        await create(await startLedBy(servers, 2), path);
        await expectSameTrees(servers, { digests: false });
        await Promise.all(servers.running.map((member) => member.kill()));
        for (const { dataDir } of [follower, apache]) await expectReadable(dataDir, path);
      }
      apache.flavor = "zoon";
      await writeSome(await servers.start(1, 2), 1);
      expect(await expectSameTrees(servers, { digests: false })).toContainKey("/café/restarted");
      for (const member of servers.members) expect(await member.metric("healed_reason")).toBeUndefined();
    }),
);
