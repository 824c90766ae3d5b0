/** `find --older-than` feeds deletes, so it lists nothing that is in use. */
import { expect, test } from "bun:test";
import { MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../shell_on.ts";

/** Runs `before`, lets a second pass, and runs `after`. @returns A `find` with a limit between the two. */
async function setUp(before: readonly string[], after: readonly string[], chroot = "") {
  const server = new MemoryServer();
  const owner = shellOn(await server.connect({ logins: ["bob:secret"] }));
  for (const line of before) expect(await owner.run(line)).toBe(0);
  const limit = new Date(server.clock.wallMs() + 500).toISOString();
  server.clock.nowMs += 1_000;
  for (const line of after) expect(await owner.run(line)).toBe(0);
  return async (words: string) => {
    const { run, seen } = shellOn(await server.connect({ chroot }));
    const code = await run(`find ${words} --older-than ${limit}`);
    return { code, paths: seen.out.split("\n").slice(0, -1), err: seen.err };
  };
}

test("a znode is not old if it, or anything below it, was created or set since", async () => {
  const find = await setUp(
    ["done/log", "set/a/b", "grown/a", "emptied/a"].map((path) => `create -p /j/${path} x`),
    ["set /j/set/a/b y", "create /j/grown/b", "delete /j/emptied/a", "create /j/new"],
  );
  expect(await find("/j")).toEqual({
    code: 0,
    paths: ["/j/done", "/j/done/log", "/j/grown/a"],
    err: "",
  });
  expect((await find("/j -n b")).paths).toEqual([]);
  expect((await find("/j -d x")).paths).toEqual(["/j/done/log", "/j/grown/a"]);
  expect((await find("/j/done")).paths).toEqual(["/j/done", "/j/done/log"]);
});

test("an empty queue is old only if a write proves that its last child went before the time", async () => {
  const use = (name: string) => [`create -p /q/${name}/item`, `delete /q/${name}/item`];
  const find = await setUp(
    [...use("left"), "create -p /q/team/busy", ...use("last")],
    ["create /q/new", ...use("team/busy")],
  );
  const note = "Not listed: 1 znode whose age cannot be told. " +
    "ZooKeeper does not store when a child was deleted\n";
  expect(await find("/q")).toEqual({ code: 0, paths: ["/q/left"], err: note });
  expect(await find("/q -n left")).toEqual({ code: 0, paths: ["/q/left"], err: "" });
  expect(await find("/q/team")).toMatchObject({ paths: [], err: expect.stringContaining("2 znodes") });
});

test("an ephemeral znode and its ancestors are not old, and -e lists the old ones", async () => {
  const find = await setUp(["create -p -e /j/a/lock", "create /j/b"], ["create -e /j/a/new"]);
  expect((await find("/j -e")).paths).toEqual(["/j/a/lock"]);
  const findInOld = await setUp(["create -p -e /j/a/lock", "create /j/b"], []);
  expect((await findInOld("/j")).paths).toEqual(["/j/b"]);
});

test.each([1, 300])("a znode with a part that cannot be read is not old, among %d others", async (count) => {
  const others = Array.from({ length: count }, (_, at) => `/j/a/n${at}`);
  const find = await setUp(
    ['create -p /j/a/secret "" auth::cdrwa', ...others.map((path) => `create ${path}`)],
    [],
  );
  expect(await find("/j")).toEqual({
    code: 1,
    paths: others.sort(),
    err: "No permission to read /j/a/secret\n",
  });
});

test("the znodes of the servers are never old, but a chroot may have that name", async () => {
  const lines = ["create -p /app/zookeeper", "setquota -n 9 /app"];
  expect((await (await setUp(lines, []))("/")).paths).toEqual(["/app", "/app/zookeeper"]);
  expect((await (await setUp(lines, [], "/app"))("/")).paths).toEqual(["/", "/zookeeper"]);
});
