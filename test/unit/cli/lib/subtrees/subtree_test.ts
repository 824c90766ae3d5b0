import { describe, expect, test } from "bun:test";
import { slowTest } from "../../../../kit/runner/quick_run.ts";
import { NoNodeError } from "../../../../../mod.ts";
import { forEachPipelined, listSubtree, walkRequestsMax } from "../../../../../cli/lib/subtrees/subtree.ts";
import { walk as walkFrom } from "../../../../../cli/lib/subtrees/walk.ts";
import { FakeTree, fakeZooKeeper } from "../../shell/fake_zookeeper.ts";
import { expectFailure, failure } from "../../../../kit/failure.ts";

const signal = new AbortController().signal;

async function walk(tree: FakeTree, root: string, byLevel = false): Promise<string[]> {
  const paths: string[] = [];
  for await (const batch of walkFrom(fakeZooKeeper(tree), root, { signal, byLevel })) {
    paths.push(...batch.map(({ path }) => path));
  }
  return paths;
}

describe("walk()", () => {
  test("gives each znode before the subtrees of its children, which are sorted", async () => {
    const tree = new FakeTree().add("/b", "/a", "/a/y", "/a/x", "/a/x/1", "/b/z");
    expect(await walk(tree, "/")).toEqual(["/", "/a", "/a/x", "/a/x/1", "/a/y", "/b", "/b/z"]);
    expect(await walk(tree, "/a")).toEqual(["/a", "/a/x", "/a/x/1", "/a/y"]);
    expect(await walk(tree, "/b/z")).toEqual(["/b/z"]);
  });

  test("fails when the root is missing", async () => {
    expect(await failure(walk(new FakeTree(), "/none"))).toBeInstanceOf(NoNodeError);
  });

  test("skips a znode that is deleted meanwhile", async () => {
    const tree = new FakeTree().add("/a", "/a/x", "/b");
    tree.beforeAnswer = (request) => {
      if (request === "getChildren /a") {
        tree.nodes.delete("/a/x");
        tree.nodes.delete("/a");
      }
    };
    expect(await walk(tree, "/")).toEqual(["/", "/b"]);
  });

  test("has many requests in flight, up to its limit", async () => {
    const tree = new FakeTree().addLeaves(2000);
    expect((await walk(tree, "/")).length).toBe(2001);
    expect(tree.requests.filter((one) => one.startsWith("getChildren"))).toHaveLength(2001);
    expect(tree.underWayMost).toBeGreaterThan(walkRequestsMax / 2);
    expect(tree.underWayMost).toBeLessThanOrEqual(walkRequestsMax + 1);
  });

  slowTest("waits for a slow consumer instead of reading the whole tree", async () => {
    const tree = new FakeTree().addLeaves(30_000);
    const batches = walkFrom(fakeZooKeeper(tree), "/", { signal });
    await batches.next();
    for (let asked = -1; asked !== tree.requests.length;) {
      asked = tree.requests.length;
      for (let turn = 0; turn < 50; turn++) await new Promise((done) => setImmediate(done));
    }
    expect(tree.requests.length).toBeLessThan(25_000);
    let rest = 0;
    for await (const batch of batches) rest += batch.length;
    expect(rest).toBe(30_000);
  });

  test("sends no more requests when the consumer has left", async () => {
    const tree = new FakeTree().addLeaves(30_000);
    for await (const batch of walkFrom(fakeZooKeeper(tree), "/", { signal })) if (batch[0].depth > 0) break;
    const asked = tree.requests.length;
    for (let turn = 0; turn < 50; turn++) await new Promise((done) => setImmediate(done));
    expect(tree.requests.length).toBe(asked);
  });

  test("by level, gives the znodes in the order of their depth", async () => {
    const tree = new FakeTree().add("/b", "/a", "/a/y", "/a/x", "/a/x/1", "/b/z");
    expect(await walk(tree, "/", true)).toEqual(["/", "/a", "/b", "/a/x", "/a/y", "/b/z", "/a/x/1"]);
  });

  test("sorts a list that is too long to sort at once", async () => {
    const tree = new FakeTree().addLeaves(50_000);
    const paths = await listSubtree(fakeZooKeeper(tree), "/", { signal, depth: 1 });
    expect(paths).toEqual([...tree.nodes.keys()].sort());
  });

  test("ends when it is interrupted", async () => {
    const abort = new AbortController();
    const tree = new FakeTree().add("/a", "/a/x");
    const batches = walkFrom(fakeZooKeeper(tree), "/", { signal: abort.signal });
    await batches.next();
    abort.abort();
    expect(await Array.fromAsync(batches).catch((error) => error.message)).toBe("Interrupted");
  });
});

describe("listSubtree()", () => {
  test("gives parents before their children and reports how many it knows", async () => {
    const tree = new FakeTree().add("/a", "/a/x", "/a/x/1", "/a/y", "/b");
    const counts: number[] = [];
    const paths = await listSubtree(fakeZooKeeper(tree), "/a", {
      signal,
      onFound: (count) => counts.push(count),
    });
    expect(paths.toSorted()).toEqual(["/a", "/a/x", "/a/x/1", "/a/y"]);
    for (const [at, path] of paths.entries()) {
      expect(paths.slice(0, at + 1)).toContain(path === "/a" ? path : path.slice(0, path.lastIndexOf("/")));
    }
    expect(counts.at(-1)).toBe(4);
  });

  test("fails when the root is missing, and when it is interrupted", async () => {
    expect(await failure(listSubtree(fakeZooKeeper(new FakeTree()), "/none", { signal }))).toBeInstanceOf(
      NoNodeError,
    );
    const abort = new AbortController();
    abort.abort();
    await expectFailure(
      listSubtree(fakeZooKeeper(new FakeTree()), "/", { signal: abort.signal }),
      "Interrupted",
    );
  });
});

describe("forEachPipelined()", () => {
  test("starts calls in order, up to the limit", async () => {
    const begun: number[] = [];
    let underWay = 0;
    let most = 0;
    await forEachPipelined([1, 2, 3, 4, 5], 2, signal, async (item) => {
      begun.push(item);
      most = Math.max(most, ++underWay);
      await new Promise((done) => setImmediate(done));
      underWay--;
    });
    expect(begun).toEqual([1, 2, 3, 4, 5]);
    expect(most).toBe(2);
  });

  test("starts nothing after a failure", async () => {
    const begun: number[] = [];
    const work = forEachPipelined([1, 2, 3, 4], 1, signal, (item) => {
      begun.push(item);
      return item === 2 ? Promise.reject(new Error("two")) : Promise.resolve();
    });
    await expectFailure(work, "two");
    expect(begun).toEqual([1, 2]);
  });
});
