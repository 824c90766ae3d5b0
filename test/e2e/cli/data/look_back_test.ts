/** Looking back at a server's files with the compiled executable, beside the running server. */
import { afterAll, expect, test } from "bun:test";
import { join } from "node:path";
import { binary } from "../../../../packaging/executable/build.ts";
import { runProcessSync } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { createFlags } from "../../../wire/codes.ts";
import { WireSession } from "../../../wire/session.ts";

const dataDir = makeTempPath();
const server = await startServer({ cfg: null, dataDir });
const session = await WireSession.open(server);
const address = `127.0.0.1:${server.port}`;
afterAll(() => server.stop());

function zoon(...words: string[]) {
  return runProcessSync([binary, ...words]);
}

// Txn 1 opens the session.
await session.create("/app", { data: "one" });
await session.create("/app/config", { data: "a" });
await session.create("/app/lock", { flags: createFlags.ephemeral });
await session.setData("/app", "two");
await session.delete("/app/config");

test("at shows znodes as they were", () => {
  const at = (...words: string[]) => zoon("at", ...words, "--data-dir", dataDir);
  expect(at("0x4", "get", "/app").out).toBe("one\n");
  expect(at("now", "get", "/app").out).toBe("two\n");
  expect(at("0x4", "export", "/app")).toMatchObject({ code: 0, out: expect.stringContaining('"one"') });
  expect(at("0", "ls", "/").out).toBe("[zookeeper]\n");
  expect(JSON.parse(at("5", "ls", "--json", "/app").out).children).toEqual(["config", "lock"]);
  expect(at("6", "exists", "/app/config")).toMatchObject({
    code: 1,
    err: "/app/config does not exist\n",
  });
  expect(at("1", "hour", "ago", "ls", "/")).toMatchObject({
    code: 1,
    err: expect.stringMatching(
      /do not contain the state at 1 hour ago\. They cover 20.*\(zxid 0x0\) to 20.*\(zxid 0x6\)/,
    ),
  });
  expect(at("soon", "ls", "/").code).toBe(2);
  expect(at("ls", "/").err).toContain("the time or zxid comes first");
});

test("diff compares moments, files and ensembles", () => {
  const diff = (...words: string[]) => zoon("diff", ...words, "--data-dir", dataDir);
  const changes = [
    "changed  /app  one -> two\n",
    "deleted  /app/config  a\n",
    "created  /app/lock  (ephemeral)\n",
  ];
  expect(diff("3", "now")).toEqual({ code: 1, out: changes.join(""), err: "" });
  expect(diff("3", address, "/app").out).toBe(changes.join(""));
  expect(diff(dataDir, address).code).toBe(0);
  const snapshot = join(dataDir, "version-2", "snapshot.0");
  expect(JSON.parse(diff("--json", snapshot, "2").out)).toMatchObject({
    change: "created",
    path: "/app",
    before: null,
  });
  expect(diff("never", "now").code).toBe(2);
});

test("undelete puts a subtree back, with its parents and without ephemerals", async () => {
  await session.create("/team", { data: "t" });
  await session.create("/team/db", { data: "d" });
  await session.create("/team/db/url", { data: "u" });
  await session.create("/team/db/lock", { flags: createFlags.ephemeral });
  for (const path of ["/team/db/lock", "/team/db/url", "/team/db", "/team"]) await session.delete(path);
  const undelete = (...words: string[]) => zoon("undelete", ...words, "-s", address, "--data-dir", dataDir);
  const planned = undelete("/team/db", "--dry-run").out.split("\n").slice(1, -1);
  expect(planned).toEqual([
    ...["to create  /team  t", "to create  /team/db  d", "to create  /team/db/url  u"],
    "to advance counter  /team/db  1 -> 2  (2 writes)",
    expect.stringMatching(/^plan [0-9a-f]{12}$/),
    "3 to create, 1 to advance counter; nothing was written",
  ]);
  expect(undelete("/team/db", "--plan", "0123456789ab").code).toBe(1);
  expect(undelete("/team/db", "--plan", planned[4].slice("plan ".length))).toMatchObject({
    out: expect.stringMatching(/created {2}\/team\/db\/url\n3 created\n$/),
    err: "zoon: counter advanced  /team/db\n",
  });
  expect((await session.getData("/team/db/url")).body.text).toBe("u");
  expect((await session.getData("/team")).body.text).toBe("t");
  expect(
    undelete("/team", "--to", "/copy", "--json").out.split("\n").map((line) => line && JSON.parse(line).path),
  )
    .toEqual(["/copy", "/copy/db", "/copy/db/url", ""]);
  expect(undelete("/app")).toMatchObject({
    code: 1,
    err: expect.stringContaining("have no deletion of /app"),
  });
});

test("diff finds no difference between a server and its files, with quotas and data in the root", () => {
  const shell = (...words: string[]) => expect(zoon("shell", "-s", address, ...words).code).toBe(0);
  shell("setquota", "-n", "10", "/app");
  shell("set", "/", "root");
  shell("setAcl", "/", "world:anyone:cdrw");
  for (const path of ["/", "/zookeeper", "/zookeeper/quota/app"]) {
    expect(zoon("diff", dataDir, address, path)).toEqual({ code: 0, out: "", err: "" });
  }
  expect(zoon("diff", "3", address, "--data-dir", dataDir).out).toStartWith("changed  /  (empty) -> root");
});
