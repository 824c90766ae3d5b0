/** Each znode that a deletion removed comes back as it was when it was removed. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { parseAcl } from "../../../../cli/lib/kit/text/acl_text.ts";
import { showAcl } from "../../../../cli/lib/subtrees/acls.ts";
import { listAncestorPaths } from "../../../../cli/lib/subtrees/nested_paths.ts";
import { listSubtree } from "../../../../cli/lib/subtrees/subtree.ts";
import { deleteSubtree } from "../../../../cli/lib/subtrees/subtree_delete.ts";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { randomBelow, seededRandom } from "../../../../src/base/random.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";
import { countCases } from "../../../kit/runner/quick_run.ts";
import { until } from "../../../kit/wait.ts";

const { signal } = new AbortController();
let server: RunningServer;
let zk: ZooKeeper;
beforeAll(async () => {
  server = await startServer({ cfg: { "znode.container.checkIntervalMs": "100" } });
  zk = await connect(server.address);
});
afterAll(async () => {
  await zk.close();
  await server.stop();
});

/** @returns The czxid, and the data and ACL as text, of each znode by path. */
async function readZnodes(root: string) {
  const paths = await zk.exists(root) === null ? [] : await listSubtree(zk, root, { signal });
  const read = async (path: string) => {
    const [{ text, stat }, { acl }] = await Promise.all([zk.getData(path), zk.getAcl(path)]);
    return [path, { czxid: stat.czxid, content: `${text} ${showAcl(acl, true)}` }] as const;
  };
  return new Map(await Promise.all(paths.map(read)));
}

async function readAll(root: string): Promise<Record<string, string>> {
  return Object.fromEntries([...await readZnodes(root)].map(([path, { content }]) => [path, content]));
}

/** Runs a `deleteall` in a new session. `around` gets each of its transactions in turn. */
async function deleteAll(root: string, around: (commit: () => Promise<void>) => Promise<void>) {
  await using client = await connect(server.address);
  const begin = client.multi.bind(client);
  let last = Promise.resolve();
  client.multi = () => {
    const multi = begin();
    const commit = multi.commit.bind(multi);
    const run = () => around(async () => void await commit());
    return Object.assign(multi, { commit: () => last = last.then(run, run) });
  };
  await deleteSubtree(client, root, { batch: 2, signal }).catch(() => {});
  await last.catch(() => {});
}

async function undelete(path: string, code = 0): Promise<string> {
  const result = await runZoon(["undelete", path, "-s", server.address, "--data-dir", server.dataDir]);
  expect(result).toMatchObject({ code });
  return result.err;
}

test.each(Array.from({ length: countCases(24) }, (_, seed) => seed))(
  "beside random writers, seed %d",
  async (seed) => {
    const random = seededRandom(seed);
    const pick = <T>(all: readonly T[]) => all[randomBelow(random, all.length)];
    const root = `/seed${seed}`;
    const paths = [
      root,
      ...[..."abcd"].flatMap((top) => ["", "/x", "/y", "/z"].map((end) => `${root}/${top}${end}`)),
    ];
    for (const path of paths) if (!path.endsWith("z")) await zk.create(path, "first");
    /** The czxids of the removed znodes and of their ancestors, by path, and the last content by czxid. */
    const [removed, ancestors] = [new Map<string, number>(), new Map<string, number>()];
    const contents = new Map<number, string>();
    const allRemoved: [path: string, czxid: number][] = [];
    let writes = 0;
    const writeAtRandom = async () => {
      const [path, count] = [pick(paths.slice(1)), ++writes];
      await pick<() => Promise<unknown>>([
        () => zk.setData(pick([root, path]), `set ${count}`),
        () => zk.setAcl(path, parseAcl(`world:anyone:cdrwa,ip:10.0.0.${count % 256}:r`).acl),
        () => zk.create(path, `created ${count}`),
        () => zk.delete(path).then(() => removed.delete(path)),
      ])().catch(() => {});
      for (const { czxid, content } of (await readZnodes(root)).values()) contents.set(czxid, content);
    };
    let txns = 0;
    const txnsMax = seed % 2 === 0 ? Infinity : 4;
    await deleteAll(root, async (commit) => {
      if (txns >= txnsMax && removed.size > 0) throw new Error("stopped");
      txns++;
      for (let count = txns < 8 ? 3 : 1; count > 0; count--) await writeAtRandom();
      const before = await readZnodes(root);
      await commit();
      const after = await readZnodes(root);
      for (const [path, { czxid }] of before) {
        if (after.has(path)) continue;
        removed.set(path, czxid);
        allRemoved.push([path, czxid]);
        for (const each of listAncestorPaths(path)) ancestors.set(each, before.get(each)!.czxid);
      }
    });
    for (let count = 0; count < 3; count++) await writeAtRandom();
    const restored = [...removed.keys()].flatMap((path) => [...listAncestorPaths(path), path])
      .map((path) => [path, contents.get(removed.get(path) ?? ancestors.get(path)!)]);
    const expected = { ...Object.fromEntries(restored), ...await readAll(root) };
    const isAllBack = allRemoved.every(([path, czxid]) => expected[path] === contents.get(czxid)) &&
      restored.every(([path, content]) => expected[path!] === content);
    await undelete(root, isAllBack ? 0 : 1);
    expect(await readAll(root)).toEqual(expected);
  },
);

test("what another client deleted meanwhile is counted, and the advice restores it", async () => {
  for (const name of ["", "/a", "/b", "/c"]) await zk.create(`/shared${name}`, "old");
  const whole = await readAll("/shared");
  await using other = await connect(server.address);
  await other.create("/shared/lock", "", { mode: "ephemeral" });
  await zk.delete("/shared/a");
  await other.create("/shared/new");
  for (const name of ["b", "lock", "new"]) await other.delete(`/shared/${name}`);
  await zk.delete("/shared/c");
  await zk.delete("/shared");
  const args = ["undelete", "/shared", "-s", server.address, "--data-dir", server.dataDir];
  const { err } = await runZoon(args);
  expect(err).toContain("Not restored: 1 znode that other clients deleted meanwhile");
  expect(await zk.exists("/shared/b")).toBeNull();
  await runZoon([...args, ...err.match(/--at \w+/)![0].split(" ")]);
  expect(await readAll("/shared")).toEqual(whole);
});

test("a deleteall that another one has finished is undone with it", async () => {
  for (const name of "abcdef") await zk.create(`/twice/${name}`, name, { parents: true });
  const before = await readAll("/twice");
  let txns = 0;
  await deleteAll("/twice", (commit) => ++txns > 1 ? Promise.reject(new Error("stopped")) : commit());
  await deleteAll("/twice", (commit) => commit());
  await undelete("/twice");
  expect(await readAll("/twice")).toEqual(before);
});

test("a container that the server deletes meanwhile comes back, also if it is the root", async () => {
  for (const path of ["/box", "/box/in"]) await zk.create(path, "lid", { mode: "container" });
  for (const name of "ab") await zk.create(`/box/in/${name}`, name);
  const before = await readAll("/box");
  let txns = 0;
  await deleteAll("/box", async (commit) => {
    if (++txns === 2) await until("the server deletes them", async () => await zk.exists("/box") === null);
    await commit();
  });
  await undelete("/box");
  expect(await readAll("/box")).toEqual(before);
});

test("a missing parent comes back as it was when it was deleted itself", async () => {
  await zk.create("/parent/child", "", { parents: true });
  await zk.delete("/parent/child");
  await zk.setData("/parent", "newer");
  await zk.delete("/parent");
  await undelete("/parent/child");
  expect((await zk.getData("/parent")).text).toBe("newer");
});

/** Deletes three znodes and their root. `remake` runs when only the root is left. @returns The old znodes. */
async function deleteBeside(root: string, remake: (path: string) => Promise<unknown>) {
  await zk.create(root, "top");
  await zk.create(`${root}/api`, "key", { acl: parseAcl("world:anyone:cdr").acl });
  await zk.create(`${root}/api/v1`, "one");
  const before = await readAll(root);
  let txns = 0;
  await deleteAll(root, async (commit) => {
    await commit();
    if (++txns === 1) await remake(`${root}/api`);
  });
  expect(await zk.exists(root)).toBeNull();
  return before;
}

test.each<[string, (path: string) => Promise<unknown>]>([
  ["the deletion", (path) => zk.create(path)],
  ["its maker", (path) => zk.create(path, "").then(() => zk.delete(path))],
])("a blank znode that %s removes after the real one does not hide the real one", async (name, remake) => {
  const root = `/blank-${name.replace(" ", "-")}`;
  const before = await deleteBeside(root, remake);
  await undelete(root);
  expect(await readAll(root)).toEqual(before);
});

test("if the deletion removed two states of a znode, the advice brings the first", async () => {
  const before = await deleteBeside("/two", (path) => zk.create(path, "defaults"));
  const advice = (await undelete("/two", 1)).match(/zoon (undelete .*)/)![1].split(" ");
  expect((await zk.getData("/two/api")).text).toBe("defaults");
  expect(await runZoon(advice)).toMatchObject({ code: 0 });
  expect(Object.values(await readAll("/two-old"))).toEqual(Object.values(before));
});

test("a znode is not back if an ephemeral one or a container without lasting children has its path", async () => {
  for (const path of ["/taken", "/taken/box", "/taken/leader"]) await zk.create(path, "old");
  await zk.create("/taken/box/lock", "", { mode: "container" });
  await deleteAll("/taken", (commit) => commit());
  await zk.create("/taken");
  await zk.create("/taken/box", "", { mode: "container" });
  await zk.create("/taken/leader", "", { mode: "ephemeral" });
  for (let run = 0; run < 2; run++) {
    expect(await undelete("/taken", 1)).toContain("not back: /taken/box, /taken/leader\n");
  }
  expect((await zk.getData("/taken/box")).text).toBe("old");
  expect((await zk.getData("/taken/leader")).text).toBe("");
});
