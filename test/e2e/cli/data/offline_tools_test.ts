/** A server starts with the files that a repair has left, also if the repair was killed. */
import { afterAll, expect, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { binary } from "../../../../packaging/executable/build.ts";
import { runProcessSync, startProcess } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { createFlags } from "../../../wire/codes.ts";
import { subOps } from "../../../wire/frames.ts";
import { WireSession } from "../../../wire/session.ts";

const dataDir = makeTempPath();
const version2 = join(dataDir, "version-2");
const log = join(version2, "log.1");
const server = await startServer({ cfg: null, dataDir });
const session = await WireSession.open(server);
await session.create("/app", { data: "one" });
await session.create("/app/e", { flags: createFlags.ephemeral });
await session.setData("/app", "two");
await session.create("/apple");
await session.multi([subOps.setData("/app", "three", 1), subOps.delete("/apple", 0)]);
await session.multi([subOps.setData("/app", "never", 2), subOps.delete("/missing", 0)]);
await session.close();
afterAll(() => server.stop());

function zoon(...words: string[]) {
  return runProcessSync([binary, ...words]);
}

test("txn-log repairs a damaged log, and the server loads the copy in its place", async () => {
  expect(zoon("txn-log", log).out).toContain("EOF reached after 8 txns.");
  const damagedDir = makeTempPath();
  await (await startServer({ cfg: null, dataDir: damagedDir })).stop();
  const damaged = join(damagedDir, "version-2", "log.1");
  const bytes = readFileSync(log);
  // The data of the first create.
  bytes[bytes.indexOf("one")] = 0x4f;
  writeFileSync(damaged, bytes);
  expect(zoon("txn-log", "--recover", "--yes", damaged).code).toBe(0);
  rmSync(damaged);
  const repaired = await startServer({ cfg: null, dataDir: damagedDir });
  const reader = await WireSession.open(repaired);
  expect((await reader.getData("/app")).body.text).toBe("three");
  await reader.close();
  await repaired.stop();
});

test("a server with zeros in its log does not start until a repair keeps all that can be read", async () => {
  const damagedDir = makeTempPath();
  const first = await startServer({ cfg: null, dataDir: damagedDir });
  const writer = await WireSession.open(first);
  for (const name of ["/a", "/b", "/c", "/d"]) await writer.create(name);
  await writer.close();
  await first.stop();
  const damaged = join(damagedDir, "version-2", "log.1");
  const bytes = readFileSync(damaged);
  const place = bytes.indexOf("/b");
  bytes.fill(0, place - 40, place + 10);
  writeFileSync(damaged, bytes);

  const refused = zoon("server", "--client-port", "0", "--data-dir", damagedDir);
  expect([refused.code, refused.err]).toEqual([
    1,
    expect.stringContaining("After it there are 3 intact txns, up to 0x6"),
  ]);
  expect(refused.err).toContain(`zoon backup repair ${damagedDir}`);

  expect(zoon("backup", "repair", damagedDir).code).toBe(0);
  const repaired = await startServer({ cfg: null, dataDir: damagedDir });
  const reader = await WireSession.open(repaired);
  expect((await reader.getChildren("/")).body.children?.sort()).toEqual(["a", "c", "d", "zookeeper"]);
  await reader.close();
  await repaired.stop();
});

test("a repair that is killed leaves no half log that a server would load", async () => {
  const directory = makeTempDir();
  const damaged = join(directory, "log.1");
  const bytes = readFileSync(log);
  bytes[bytes.indexOf("one")] = 0x4f;
  writeFileSync(damaged, bytes);
  // Without --yes it asks about the damaged txn, and waits.
  const repair = startProcess([binary, "txn-log", "--recover", damaged], { keepsInputOpen: true });
  await until("the copy", () => readdirSync(directory).length > 1 || undefined);
  await repair.kill();
  expect(readdirSync(directory).filter((name) => !name.startsWith("."))).toEqual(["log.1"]);
  expect(zoon("txn-log", "--recover", "--yes", damaged).code).toBe(0);
  expect(readdirSync(directory).sort()).toEqual(["log.1", "log.1.fixed"]);
});
