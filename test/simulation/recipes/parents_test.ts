/** kazoo creates the parents of a recipe only once, so servers must not delete those that it shares. */
import { expect, test } from "bun:test";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { Election } from "../../../src/recipes/election.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { Queue } from "../../../src/recipes/queue.ts";
import { RecipeStage } from "./lock_stage.ts";

/** @returns The children of `parent`, after the servers have had time to delete empty containers. */
function leftBy(use: (zk: ZooKeeper) => Promise<unknown>, parent: string): string[] {
  const stage = new RecipeStage();
  stage.result(stage.actor().do(use));
  stage.pass(5000);
  return stage.children(parent).sort();
}

test("the parent of a lock is deleted after its use, unless it has kazoo's layout", () => {
  const use = async (zk: ZooKeeper) => {
    await new Mutex(zk, "/locks/curator").run(() => {});
    await new Mutex(zk, "/locks/kazoo", { layout: "kazoo" }).run(() => {});
    await (await new Election(zk, "/locks/election", { layout: "kazoo" }).campaign()).release();
  };
  expect(leftBy(use, "/locks")).toEqual(["election", "kazoo"]);
});

test.each(["producer", "consumer"])("an empty queue keeps its parents if the %s came first", (first) => {
  const use = async (zk: ZooKeeper) => {
    const queue = new Queue(zk, "/q");
    if (first === "consumer") await queue.take({ timeoutMs: 200 }).catch(() => {});
    await queue.put("a");
    await (await queue.take()).done();
  };
  expect(leftBy(use, "/q")).toEqual(["entries", "taken"]);
});
