import { describe, expect, test } from "bun:test";
import { ConnectionLossError, ErrorCode, MarshallingError, NoAuthError } from "../../../../mod.ts";
import { childPath } from "../../../../src/protocol/path.ts";
import { walkWithinLimits } from "../../../../cli/console/search_limits.ts";
import { FakeTree, fakeZooKeeper } from "../shell/fake_zookeeper.ts";
import { failure } from "../../../kit/failure.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";

const crowd = 1_000;

/** Each child of /crowd has a leaf, and /deep/er/est is beside it. */
const crowdedTree = () =>
  new FakeTree().addCrowd("/crowd", crowd, "leaf").add("/deep", "/deep/er", "/deep/er/est");

async function walkAll(
  tree: FakeTree,
  { from = "/", visitsMax = Infinity, signal = new AbortController().signal, client = fakeZooKeeper(tree) } =
    {},
) {
  const seen: string[] = [];
  const end = await walkWithinLimits(client, from, visitsMax, signal, (batch) => {
    for (const { path, children } of batch) {
      for (const name of children?.names() ?? []) seen.push(childPath(path, name));
    }
    return Promise.resolve();
  });
  return { seen, end };
}

/** @returns A tree that answers one request with an error. */
function failingAt(failing: string, error: Error): FakeTree {
  const tree = new FakeTree().add("/a", "/a/x", "/b", "/b/y");
  tree.beforeAnswer = (request) => {
    if (request === failing) throw error;
  };
  return tree;
}

describe("a walk within limits", () => {
  const request = { op: "getChildren", path: "/a" };

  slowTest("sees everything", async () => {
    const tree = crowdedTree();
    const { seen, end } = await walkAll(tree);
    expect(["/", ...seen].sort()).toEqual([...tree.nodes.keys()].sort());
    expect(end).toEqual({ znodes: tree.nodes.size, unread: 0, limit: null });
  });

  test("looks below crowded znodes last", async () => {
    const { seen, end } = await walkAll(crowdedTree(), { visitsMax: 100 });
    expect(seen).toContain("/deep/er/est");
    expect(end.limit).toBe("the search stopped after visiting 100 znodes");
  });

  test("asks no child of a crowded znode that has no grandchildren", async () => {
    const tree = new FakeTree().addCrowd("/crowd", crowd);
    const { end } = await walkAll(tree, { visitsMax: 2 });
    expect(end).toEqual({ znodes: 2 + crowd, unread: 0, limit: null });
    expect(tree.requests.filter((each) => each.startsWith("getChildren"))).toHaveLength(2);
  });

  test("counts the znodes that the server does not list, and goes on", async () => {
    const forbidden = new NoAuthError(ErrorCode.noAuth, request);
    for (const error of [forbidden, new MarshallingError(ErrorCode.marshallingError, request)]) {
      const { seen, end } = await walkAll(failingAt("getChildren /a", error));
      expect(seen).toEqual(["/a", "/b", "/b/y"]);
      expect(end).toEqual({ znodes: 4, unread: 1, limit: null });
    }
    expect((await walkAll(failingAt("getChildren /", forbidden))).end.unread).toBe(1);
  });

  test("sees nothing below a missing znode", async () => {
    expect((await walkAll(new FakeTree(), { from: "/none" })).end).toEqual({
      znodes: 1,
      unread: 0,
      limit: null,
    });
  });

  test("fails when the connection is lost", async () => {
    const tree = failingAt("getChildren /a", new ConnectionLossError(false, request));
    const client = Object.assign(fakeZooKeeper(tree), { state: "disconnected" });
    expect(await failure(walkAll(tree, { client }))).toBeInstanceOf(ConnectionLossError);
  });

  test("ends when nobody waits for it", async () => {
    const { end } = await walkAll(crowdedTree(), { signal: AbortSignal.abort("nobody waits") });
    expect(end.limit).toBe("nobody waits");
  });
});
