import { expect, test } from "bun:test";
import { cgroupMemoryLimit, findMemoryLimit } from "../../../src/io/process/memory_limit.ts";
import { TreeSize } from "../../../src/server/tree_size.ts";
import { stepZnodes } from "../../../src/tree/subtree_search.ts";
import { RecordedLogger } from "../../kit/storage/log_files.ts";
import { Applier, create, makeTree, remove } from "../../kit/storage/txns.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

/** /small has most znodes, and /apps/leak most bytes. */
function treeOf(smallCount: number): Applier {
  const applier = new Applier(makeTree());
  for (const path of ["/small", "/apps", "/apps/leak", "/apps/other"]) applier.apply(create(path));
  for (let index = 0; index < smallCount; index++) applier.apply(create(`/small/${index}`));
  for (let index = 0; index < 12; index++) {
    applier.apply(
      create(`/apps/${index < 10 ? "leak" : "other"}/${index}`, { data: new Uint8Array(500_000) }),
    );
  }
  applier.apply(remove("/small/0"));
  return applier;
}

slowTest("near the limit, one warning names the largest subtree, which is searched in steps", () => {
  const applier = treeOf(stepZnodes + 100);
  const log = new RecordedLogger();
  const size = new TreeSize(applier.tree, applier.tree.bytes / 0.81, log);
  size.run(100);
  expect([log.lines, size.status.largestSubtree]).toEqual([[], undefined]);
  for (const nowMs of [200, 300, 100_000, 100_100]) size.run(nowMs);
  expect(log.lines).toEqual([expect.stringContaining("80 % of maxTreeBytes")]);
  expect(size.status.largestSubtree?.path).toBe("/apps/leak");
  expect(size.status.largestSubtree!.bytes / 5e6).toBeCloseTo(1, 1);

  applier.apply(remove("/apps/leak/0"));
  expect(size.status.largestSubtree).toBeUndefined();
});

test("in a small tree the first refusal names the largest subtree", () => {
  const { tree } = treeOf(10);
  const fields: unknown[] = [];
  const size = new TreeSize(tree, tree.bytes, { warn: (_message, each) => fields.push(each) });
  size.onRefused("/new", 1n);
  expect(fields).toMatchObject([{ path: "/new", maxTreeBytes: tree.bytes, largestSubtree: "/apps/leak" }]);
  expect(size.status.refusedWrites).toBe(1);
});

test("a leak leaves lines in the log for other clients, even if it opens new sessions", () => {
  const paths: unknown[] = [];
  const size = new TreeSize(makeTree(), 1e6, { warn: (_message, fields) => paths.push(fields!.path) });
  for (let index = 0; index < 100; index++) size.onRefused(`/one/${index}/x`, 1n);
  for (let index = 0n; index < 100; index++) size.onRefused("/many/x", 100n + index);
  size.onRefused("/controller_epoch", 2n);
  size.run(10_000);
  size.onRefused("/one/later", 1n);
  expect(paths).toEqual(["/one/0/x", ...Array(5).fill("/many/x"), "/controller_epoch", "/one/later"]);
});

test("the memory of a service or container is the lowest limit of its control groups", () => {
  const limitOf = (groups: string, files: Record<string, string>) =>
    cgroupMemoryLimit((path) =>
      path === "/proc/self/cgroup" ? groups : files[path.replace("/sys/fs/cgroup/", "")] ?? ""
    );
  expect(limitOf("0::/a/b\n", { "a/memory.max": "500\n", "a/b/memory.max": "max\n" })).toBe(500);
  expect(limitOf("0::/\n", { "memory.max": "600\n" })).toBe(600);
  expect(limitOf("4:memory:/docker/7\n0::/\n", { "memory/memory.limit_in_bytes": "700\n" })).toBe(700);
  expect(limitOf("0::/\n", { "memory.max": "600\n", "memory.high": "550\n" })).toBe(550);
  expect(limitOf("4:memory:/\n", { "memory/memory.stat": "rss 1\nhierarchical_memory_limit 800\n" })).toBe(
    800,
  );
  expect(limitOf("", {})).toBe(Infinity);
});

test("the memory is the lowest of all limits, also that of an LXC container, and has a source", () => {
  const lxc = { "/proc/meminfo": "MemTotal:         524288 kB\nMemFree:          400000 kB\n" };
  const find = (files: Record<string, string>, configured?: number) =>
    findMemoryLimit(configured, (path) => files[path] ?? "");
  expect(find(lxc)).toEqual({ bytes: 512 * 2 ** 20, source: "/proc/meminfo" });
  expect(find(lxc, 1000)).toEqual({ bytes: 1000, source: "maxMemoryBytes" });
  expect(find({ ...lxc, "/sys/fs/cgroup/memory.max": "600\n" }, 1000))
    .toEqual({ bytes: 600, source: expect.stringContaining("cgroup") });
  expect(find({}, 0).source).toBe("the machine");
});
