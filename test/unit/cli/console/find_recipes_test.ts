import { expect, spyOn, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import type { Stat } from "../../../../mod.ts";
import { findRecipes } from "../../../../cli/console/find_recipes.ts";
import { FakeTree, fakeZooKeeper } from "../shell/fake_zookeeper.ts";

const instance = (id: string, more: object) =>
  JSON.stringify({ name: "api", id, address: "10.0.0.4", ...more });
const data: Record<string, string> = {
  "/services/api/00readme": "no instance",
  "/services/api/zz": "no instance",
  "/services/api/a": instance("a", { port: 8080, sslPort: 8443 }),
  "/services/api/b": instance("b", { port: 8080, enabled: false }),
  // JSON with the same keys that is something else.
  "/other/api": instance("elsewhere", {}),
  "/locks/n_0000000001": "host-1",
};
const minutesAgo: Record<string, number> = { "/other": 20, "/services": 10, "/zookeeper": 5 };

/** The znodes with a number at their end are ephemeral. */
class RecipeTree extends FakeTree {
  override stat(path: string): Stat {
    return { ...super.stat(path), ephemeralOwner: /\d{10}$/.test(path) ? 1n : 0n };
  }
}

class DatedTree extends RecipeTree {
  override stat(path: string): Stat {
    const mtime = Date.now() - (minutesAgo[path] ?? 90) * 60_000;
    return { ...super.stat(path), mtime, version: path === "/other" ? 1 : 0 };
  }
}

const tree = new DatedTree().add("/zookeeper", "/services", "/other", "/locks", "/services/api");
for (const [path, text] of Object.entries(data)) tree.nodes.set(path, new TextEncoder().encode(text));
const client = fakeZooKeeper(tree);

slowTest("services are found by their instances, leaders by their names", async () => {
  const { recipes } = await findRecipes(client, "/", new AbortController().signal);
  expect(recipes.map(({ path, kind, members }) => [path, kind, ...members.map(({ label }) => label)]))
    .toEqual([
      ["/locks", "election", "host-1"],
      ["/services/api", "service", "10.0.0.4:8080, 8443 (TLS)", "10.0.0.4:8080"],
    ]);
});

slowTest("the search for services does not read all the data of a large tree", async () => {
  const large = new FakeTree();
  const value = new Uint8Array(100_000).fill(0x61);
  for (let parent = 0; parent < 50; parent++) {
    large.add(`/p${parent}`);
    for (let child = 0; child < 20; child++) large.nodes.set(`/p${parent}/c${child}`, value);
  }
  const client = fakeZooKeeper(large);
  const getData = spyOn(client, "getData");
  await findRecipes(client, "/", new AbortController().signal);
  expect(getData.mock.calls.length).toBeWithin(50, 200);
});

test("what was written in the last hour is told, the newest first", async () => {
  const { changes } = await findRecipes(client, "/", new AbortController().signal);
  expect(changes.map(({ path, kind }) => `${path} ${kind}`)).toEqual(["/services created", "/other written"]);
});

test("the participants of a recipe are not asked for children, but other znodes beside them are", async () => {
  const tree = new RecipeTree().add("/pool", "/pool/leases", "/pool/leases/lease-0000000001", "/pool/locks");
  tree.add("/pool/locks/lock-0000000002", "/pool/admin", "/pool/admin/lock-0000000003");
  const { recipes } = await findRecipes(fakeZooKeeper(tree), "/", new AbortController().signal);
  expect(recipes.map(({ path, kind }) => `${path} ${kind}`)).toEqual([
    "/pool semaphore",
    "/pool/admin lock or election",
  ]);
  expect(tree.requests.filter((request) => /^getChildren .*\d$/.test(request))).toEqual([]);
});

test("a semaphore is found after the server has deleted its empty queue", async () => {
  const tree = new RecipeTree().add("/pool", "/pool/leases", "/pool/leases/lease-0000000001");
  const { recipes } = await findRecipes(fakeZooKeeper(tree), "/", new AbortController().signal);
  expect(recipes).toMatchObject([{ path: "/pool", kind: "semaphore", members: [{ state: "holds" }] }]);
});
