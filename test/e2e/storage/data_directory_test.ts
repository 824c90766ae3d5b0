/** Starts the compiled server on unusual data directories: Apache's, copies, and those of long use. */
import { expect, test } from "bun:test";
import { copyFileSync, cpSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { listLoggedProblems, type RunningServer, startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { WireSession } from "../../wire/session.ts";

test("a standalone server continues after its 2^32nd txn, and can be restarted there", async () => {
  const dataDir = makeTempPath();
  await (await startServer({ cfg: null, dataDir })).stop();
  const version2 = join(dataDir, "version-2");
  renameSync(join(version2, "snapshot.0"), join(version2, "snapshot.fffffff8"));
  for (const round of [1, 2]) {
    const server = await startServer({ cfg: null, dataDir });
    const session = await WireSession.open(server);
    for (let i = 0; i < 10; i++) expect((await session.create(`/${round}-${i}`)).name).toBe("OK");
    // Each session takes a txn to open and one to close.
    expect((await session.exists("/1-9")).zxid).toBe(0xfffffff8n + BigInt(round === 1 ? 11 : 23));
    await session.close();
    await server.stop(round === 1 ? "SIGKILL" : "SIGTERM");
  }
});

test("a server whose logs are deleted names them, and has all znodes after a kill", async () => {
  const dataDir = makeTempPath();
  const first = await startServer({ cfg: null, dataDir });
  const writer = await WireSession.open(first);
  await writer.create("/before");
  const log = join(dataDir, "version-2", "log.1");
  rmSync(log);
  await writer.create("/meanwhile");
  await until("the snapshot", () => first.log().includes("no longer needs the missing files") || undefined);
  expect(first.log()).toContain(log);
  await writer.create("/after");
  await first.stop("SIGKILL");
  const reader = await WireSession.open(await startServer({ cfg: null, dataDir }));
  for (const path of ["/before", "/meanwhile", "/after"]) expect((await reader.exists(path)).name).toBe("OK");
  await reader.close();
});

test("a copy of a log in the data directory brings back no old values", async () => {
  const dataDir = makeTempPath();
  const first = await startServer({ cfg: null, dataDir });
  const writer = await WireSession.open(first);
  await writer.create("/a", { data: "old" });
  await writer.create("/deleted");
  const log = join(dataDir, "version-2", "log.1");
  copyFileSync(log, `${log}.bak`);
  await writer.setData("/a", "new");
  await writer.delete("/deleted");
  await writer.close();
  await first.stop();

  const server = await startServer({ cfg: null, dataDir });
  const reader = await WireSession.open(server);
  expect((await reader.getData("/a")).body.text).toBe("new");
  expect((await reader.exists("/deleted")).name).toBe("NONODE");
  expect(server.err).toContain("log.1.bak");
  await reader.close();
  await server.stop();
});

test("a znode written under a higher jute.maxbuffer is still there without it", async () => {
  const dataDir = makeTempPath();
  const first = await startServer({
    cfg: null,
    dataDir,
    flags: ["--jute-maxbuffer", "8388608", "--snap-count", "2"],
  });
  const writer = await WireSession.open(first);
  const data = "x".repeat(4_000_000);
  for (let i = 0; i < 3; i++) expect((await writer.create(`/large-${i}`, { data })).name).toBe("OK");
  const version2 = join(dataDir, "version-2");
  const snapshots = () => readdirSync(version2).filter((name) => /^snapshot\.[1-9a-f]/.test(name));
  await until("a snapshot", () => snapshots()[0]);
  await writer.close();
  await first.stop();

  const server = await startServer({ cfg: null, dataDir });
  const reader = await WireSession.open(server);
  expect((await reader.getData("/large-0")).body.text).toBe(data);
  await reader.close();
  await server.stop();
  expect(listLoggedProblems(server.err)).toEqual([]);
});

test("a copy of a live data directory starts, and the directory itself is still refused", async () => {
  const dataDir = makeTempPath();
  const live = await startServer({ cfg: null, dataDir });
  const session = await WireSession.open(live);
  await session.create("/a");
  const copy = makeTempPath();
  // The server may rename a temporary file meanwhile.
  cpSync(dataDir, copy, { recursive: true, filter: (path) => !path.endsWith(".tmp") });
  const server = await startServer({ cfg: null, dataDir: copy });
  const reader = await WireSession.open(server);
  expect((await reader.exists("/a")).name).toBe("OK");
  const refused = startZoon(["server", "--client-port", "0", "--data-dir", dataDir]);
  expect((await refused.ended).code).not.toBe(0);
  expect(refused.err).toContain("belongs to a running server");
  for (const each of [session, reader]) await each.close();
  for (const each of [live, server]) await each.stop();
});

test("TTL znodes are created only where Apache would keep them, and those that exist stay", async () => {
  const dataDir = makeTempPath();
  const zooCfg = `${makeTempPath()}.cfg`;
  writeFileSync(zooCfg, `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
  const createTtl = async (server: RunningServer, path: string) => {
    const session = await WireSession.open(server);
    const answers = [await session.createTTL(path, 3_600_000n), await session.exists("/before")];
    await session.close();
    await server.stop();
    return answers.map((answer) => answer.name);
  };
  expect(await createTtl(await startServer({ words: [zooCfg] }), "/refused")).toEqual([
    "UNIMPLEMENTED",
    "NONODE",
  ]);
  // Without a zoo.cfg there is none that Apache could be started with.
  expect(await createTtl(await startServer({ cfg: null, dataDir }), "/before")).toEqual(["OK", "OK"]);
  const server = await startServer({ words: [zooCfg] });
  expect(await createTtl(server, "/after")).toEqual(["OK", "OK"]);
  expect(server.err).toContain("extendedTypesEnabled=true");
});
