/** Backups of a server that is written to, restores, and what kill -9 leaves of either. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  watch,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { computeDigestId } from "../../../../src/auth/digest_auth.ts";
import { systemHasher } from "../../../../src/io/system_hasher.ts";
import { runProcess, runProcessSync } from "../../../kit/processes/process.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

const dataDir = makeTempPath();
const files = makeTempPath();
const backup = join(files, "monday");
let server: RunningServer;
let zk: ZooKeeper;

beforeAll(async () => {
  mkdirSync(files);
  const superDigest = computeDigestId(systemHasher, "SHA1", "super:secret");
  server = await startServer({
    cfg: null,
    dataDir,
    flags: [
      ...["--set", "admin.serverPort=0", "--set", "admin.serverAddress=127.0.0.1"],
      ...["--set", `DigestAuthenticationProvider.superDigest=${superDigest}`],
    ],
  });
  zk = await connect(`127.0.0.1:${server.port}`);
  await zk.create("/large");
  // Large, so that a restore takes long enough to be interrupted.
  for (let index = 0; index < 20; index++) await zk.create(`/large/${index}`, randomBytes(500_000));
  await zk.create("/n");
});
afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const hasPartialFile = (directory: string) =>
  readdirSync(directory).some((name) => name.endsWith(".partial"));

function zoon(...words: string[]) {
  return runZoon(words);
}

/** The numbers of the znodes below /n in a data directory, by a server of its own. */
async function numbersIn(directory: string): Promise<number[]> {
  const reader = await startServer({ cfg: null, dataDir: directory });
  const client = await connect(`127.0.0.1:${reader.port}`);
  const { children } = await client.getChildren("/n");
  await client.close();
  await reader.stop();
  return children.map(Number).sort((a, b) => a - b);
}

const http = () => `127.0.0.1:${/HTTP port open address=127\.0\.0\.1:(\d+)/.exec(server.err)![1]}`;

test.each([
  { from: "a directory", source: () => [dataDir], file: backup },
  {
    from: "a running server",
    source: () => ["-s", http(), "--auth", "digest:super:secret"],
    file: join(files, "http.gz"),
  },
])(
  "a save from $from while clients write has all that was acknowledged before, without a gap",
  async ({ source, file }) => {
    let acknowledged = (await zk.getChildren("/n")).children.length;
    const earlier = acknowledged;
    let isWriting = true;
    const writer = (async () => {
      for (; isWriting; acknowledged++) await zk.create(`/n/${acknowledged}`);
    })();
    await until("some writes", () => acknowledged > earlier + 20 || undefined);
    const before = acknowledged;
    const save = await zoon("backup", "save", ...source(), file);
    isWriting = false;
    await writer;
    expect(save).toMatchObject({ code: 0, err: "" });
    const restored = makeTempPath();
    expect(await zoon("backup", "restore", file, restored)).toMatchObject({ code: 0, err: "" });
    const numbers = await numbersIn(restored);
    expect(numbers.length).toBeGreaterThanOrEqual(before);
    expect(numbers).toEqual(numbers.map((_, index) => index));
  },
);

test("a save that is killed leaves no backup, and the next one succeeds", async () => {
  const file = join(files, "killed.gz");
  using silent = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  const run = startZoon(["backup", "save", "-s", `127.0.0.1:${silent.port}`, file]);
  await run.until("the unfinished file", () => hasPartialFile(files));
  await run.kill();
  expect(existsSync(file)).toBe(false);
  expect((await zoon("backup", "save", dataDir, file)).code).toBe(0);
  expect(hasPartialFile(files)).toBe(false);
  expect((await zoon("backup", "status", file)).code).toBe(0);
});

/** Restores over other data, and kills that. @returns False if the signal came too late. */
async function killRestore(words: readonly string[], directory: string): Promise<boolean> {
  rmSync(directory, { recursive: true, force: true });
  const old = await startServer({ cfg: null, dataDir: directory });
  const client = await connect(`127.0.0.1:${old.port}`);
  await client.create("/n");
  await client.create("/n/1000000");
  await client.close();
  await old.stop();
  const versionDir = join(directory, "version-2");
  const watcher = watch(versionDir, (_event, name) => name?.endsWith(".partial") && run.signal("SIGKILL"));
  const run = startZoon(words);
  const { code, err } = await run.ended;
  watcher.close();
  if (code !== 0 && code !== 137) throw new Error(err);
  return hasPartialFile(versionDir);
}

test("a restore that is killed leaves the old data", async () => {
  const directory = makeTempPath();
  const words = ["backup", "restore", "--move-old", backup, directory];
  await until("a restore to be killed while it writes", () => killRestore(words, directory));
  expect(await numbersIn(directory)).toEqual([1000000]);
  const again = await zoon(...words, "--json");
  expect(readdirSync(JSON.parse(again.out).oldData[0])).toContain("snapshot.0");
  expect(await numbersIn(directory)).not.toContain(1000000);
});

test("a restore does not move the data of a running server", async () => {
  // Only Linux shows the open files of a process. Elsewhere the lock of the directory refuses.
  expect((await zoon("backup", "restore", "--move-old", backup, dataDir)).err).toContain(
    process.platform === "linux" ? `server is using the data in ${dataDir}` : "belongs to a running server",
  );
});

test.skipIf(process.getuid?.() !== 0)(
  "what root creates for a server belongs to the owner of dataDir",
  async () => {
    const [source, backup] = [await startServer(), makeTempPath()];
    await runZoon(["backup", "save", source.dataDir, backup], { mustSucceed: true });
    await source.stop();
    const nobody = 65534;
    for (const hasDataDir of [true, false]) {
      const [home, disk, zooCfg] = [makeTempDir(), makeTempDir(), makeTempPath("zoo.cfg")];
      chownSync(home, nobody, nobody);
      writeFileSync(
        zooCfg,
        `dataDir=${home}${hasDataDir ? "" : "/data"}\ndataLogDir=${disk}/zk/log\nclientPort=0\n`,
      );
      await runZoon(["backup", "restore", backup, zooCfg], { mustSucceed: true });
      const owners = [home, disk].flatMap((top) =>
        readdirSync(top, { recursive: true, encoding: "utf8" }).map((name) => statSync(join(top, name)).uid)
      );
      expect([new Set(owners), statSync(disk).uid]).toEqual([new Set([nobody]), 0]);
    }
  },
);

test.skipIf(process.getuid?.() !== 0)(
  "root gives away only the files that it has restored, also if version-2 is a link",
  async () => {
    const [home, linked, nobody] = [makeTempDir(), makeTempDir(), 65534];
    const [source, backup] = [await startServer(), makeTempPath()];
    await runZoon(["backup", "save", source.dataDir, backup], { mustSucceed: true });
    await source.stop();
    chownSync(home, nobody, nobody);
    symlinkSync(linked, join(home, "version-2"));
    for (const name of ["other", "currentEpoch"]) writeFileSync(join(linked, name), "1");
    const { out } = await runZoon(["backup", "restore", backup, home, "--move-old", "--json"], {
      mustSucceed: true,
    });
    const [moved] = JSON.parse(out).oldData;
    const listOwners = (directory: string) =>
      Object.fromEntries(
        [".", ...readdirSync(directory)].map((name) => [name, statSync(join(directory, name)).uid]),
      );
    const { ".": own, other, ...restored } = listOwners(linked);
    expect([own, other, Object.values(restored)]).toEqual([0, 0, [nobody, nobody, nobody]]);
    expect(listOwners(moved)).toEqual({ ".": nobody, currentEpoch: 0 });
  },
);

for (
  const [condition, ...prefix] of [
    ["with all rights"],
    ["without the right to chown", "setpriv", "--bounding-set", "-chown"],
    ["if the owner is not mapped", "unshare", "--map-root-user"],
  ]
) {
  const canRun = process.getuid?.() === 0 && process.platform === "linux" &&
    runProcessSync([...prefix, "true"]).code === 0;
  test.skipIf(!canRun)(
    `root initializes a dataDir, and leaves the owner of a linked myid, ${condition}`,
    async () => {
      const [home, myid, zooCfg] = [makeTempDir(), makeTempPath("myid"), makeTempPath("zoo.cfg")];
      chownSync(home, 65534, 65534);
      chmodSync(home, 0o777);
      symlinkSync(myid, join(home, "myid"));
      writeFileSync(zooCfg, `dataDir=${home}\nclientPort=0\n`);
      const words = ["zk-server-initialize", `--configfile=${zooCfg}`, "--myid=1"];
      // In a user namespace, root cannot reach a clone in the home directory of another user.
      const copy = makeTempPath("zoon");
      copyFileSync(zoonBinary, copy);
      const { code, err } = await runProcess([...prefix, copy, ...words], { cwd: home });
      expect([code, err.includes("the new files belong to root")]).toEqual([0, prefix.length > 0]);
      expect([statSync(myid).uid, statSync(join(home, "initialize")).uid]).toEqual([
        0,
        prefix.length > 0 ? 0 : 65534,
      ]);
    },
  );
}
