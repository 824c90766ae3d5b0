import { expect, spyOn, test } from "bun:test";
import { Applier, create, makeTree, remove } from "../../kit/storage/txns.ts";

function makeCountingTree(...paths: string[]) {
  const applier = new Applier(makeTree());
  for (const path of paths) applier.apply(create(path));
  const countWrites = () =>
    Object.fromEntries(
      Array.from(applier.tree.traffic.summaries("writes"), ([name, { count }]) => [name, count]),
    );
  return { applier, countWrites };
}

test("the metrics of a namespace go with its top-level znode, and not with a znode below it", () => {
  const { applier, countWrites } = makeCountingTree("/a", "/a/b", "/b");
  applier.apply(remove("/a/b"));
  expect(countWrites()).toEqual({ a: 3, b: 1 });
  applier.apply(remove("/a"));
  expect(countWrites()).toEqual({ b: 1 });
  for (const path of ["/c", "/a"]) applier.apply(create(path));
  expect(countWrites()).toEqual({ a: 1, b: 1, c: 1 });
});

test("top-level znodes that were deleted do not count towards the limit of namespaces", () => {
  const { applier, countWrites } = makeCountingTree();
  for (let run = 0; run < 1_100; run++) {
    applier.apply(create(`/run-${run}`));
    applier.apply(remove(`/run-${run}`));
  }
  applier.apply(create("/app"));
  expect(countWrites()).toEqual({ app: 1 });
});

const fillingPaths = Array.from({ length: 1_000 }, (_, index) => `/${index}`);

test("a top-level znode without metrics is deleted without a search for its name", () => {
  const { applier } = makeCountingTree(...fillingPaths, "/ignored");
  const removal = spyOn(applier.tree.traffic, "remove");
  applier.apply(remove("/ignored"));
  expect(removal).not.toHaveBeenCalled();
});

test("a namespace that was ignored at first also takes its later metrics along", () => {
  const { applier, countWrites } = makeCountingTree(...fillingPaths, "/late");
  for (const txn of [remove("/0"), create("/late/a"), create("/late/a/b")]) applier.apply(txn);
  expect(countWrites().late).toBe(1);
  for (const path of ["/late/a/b", "/late/a", "/late"]) applier.apply(remove(path));
  expect(countWrites().late).toBeUndefined();
});

test("the metrics of all namespaces go when a snapshot replaces the tree", () => {
  const { applier, countWrites } = makeCountingTree("/a");
  applier.tree.clear();
  expect(countWrites()).toEqual({});
});
