/** Barriers, counters, queue, cache and configuration on three servers in virtual time. */
import { expect, test } from "bun:test";
import { z } from "zod";
import { Barrier } from "../../../src/recipes/barrier.ts";
import { Cache } from "../../../src/recipes/cache.ts";
import { Config } from "../../../src/recipes/config.ts";
import { Counter } from "../../../src/recipes/counter.ts";
import { DoubleBarrier } from "../../../src/recipes/double_barrier.ts";
import { InvalidDataError, NotHeldError, WaitTimeoutError } from "../../../src/recipes/errors.ts";
import { Queue } from "../../../src/recipes/queue.ts";
import { UniqueIds } from "../../../src/recipes/unique_ids.ts";
import { RecipeStage } from "./lock_stage.ts";

const text = (data: Uint8Array | null | undefined) => new TextDecoder().decode(data ?? undefined);

test("a barrier holds everybody up until it is removed", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(two.do((zk) => new Barrier(zk, "/b/go").wait()));
  expect(stage.result(one.do((zk) => new Barrier(zk, "/b/go").set()))).toBe(true);
  expect(stage.result(two.do((zk) => new Barrier(zk, "/b/go").set()))).toBe(false);
  const waiting = two.do((zk) => new Barrier(zk, "/b/go").wait());
  const late = two.do((zk) => new Barrier(zk, "/b/go").wait({ timeoutMs: 100 }));
  stage.pass(500);
  expect(late.error).toBeInstanceOf(WaitTimeoutError);
  expect(waiting.isOver).toBe(false);
  two.cut();
  stage.pass(100);
  stage.result(one.do((zk) => new Barrier(zk, "/b/go").remove()));
  two.heal();
  stage.result(waiting);
});

test("members of a double barrier begin together and end together, round after round", () => {
  const stage = new RecipeStage();
  const actors = [1, 2, 3].map(() => stage.actor());
  const inside = [0, 0];
  const tasks = actors.map((actor, index) =>
    actor.do(async (zk) => {
      for (const round of [0, 1]) {
        await actor.pause(index * 100);
        const stay = await new DoubleBarrier(zk, "/rounds", 3).enter();
        inside[round]++;
        await actor.pause(50);
        expect(inside[round]).toBe(3);
        await actor.pause(index * 100);
        await stay.leave();
        expect(stage.children("/rounds").filter((name) => name !== "ready").length).toBeLessThan(3);
      }
    })
  );
  for (const task of tasks) stage.result(task);
  expect(inside).toEqual([3, 3]);
  stage.pass(50);
  expect(stage.children("/rounds")).toEqual([]);
});

test("a round that is over before its `ready` could be read has begun all the same", () => {
  const stage = new RecipeStage();
  const [one, quick] = [stage.actor(), stage.actor()];
  const entering = one.do((zk) => new DoubleBarrier(zk, "/rounds", 2).enter());
  stage.until("the first member", () => stage.children("/rounds").length === 1);
  stage.result(quick.do(async (zk) => {
    await zk.create("/rounds/zz", null, { mode: "ephemeral" });
    await Promise.all([zk.create("/rounds/ready"), zk.delete("/rounds/ready"), zk.delete("/rounds/zz")]);
  }));
  const round = stage.result(entering);
  stage.result(one.do(() => round.leave()));
  expect(stage.children("/rounds")).toEqual([]);
});

test("what an earlier round left behind lets nobody through alone, and who gives up is not counted", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(one.do((zk) => zk.create("/rounds")));
  stage.result(one.do((zk) => zk.create("/rounds/ready")));
  const alone = one.do((zk) => new DoubleBarrier(zk, "/rounds", 2).enter({ timeoutMs: 300 }));
  stage.until("the timeout", () => alone.isOver);
  expect(alone.error).toBeInstanceOf(WaitTimeoutError);
  const other = two.do((zk) => new DoubleBarrier(zk, "/rounds", 2).enter());
  stage.pass(300);
  expect(other.isOver).toBe(false);
  stage.result(one.do((zk) => new DoubleBarrier(zk, "/rounds", 2).enter()));
  stage.result(other);
});

test("an addition counts once though its reply is lost", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const add = () => one.do((zk) => new Counter(zk, "/n/hits").add(2));
  expect(stage.result(add())).toEqual({ before: 0, after: 2 });
  for (const after of [4, 6, 8]) {
    one.loseAnswers();
    expect(stage.result(add())).toEqual({ before: after - 2, after });
  }
  stage.pass(100);
  expect(stage.children("/n/hits")).toEqual([]);
});

test("many add to one counter, and unique ids are nobody else's", () => {
  const stage = new RecipeStage();
  const actors = [1, 2, 3, 4].map(() => stage.actor());
  const tasks = actors.map((actor) =>
    actor.do(async (zk) => {
      const ids = new UniqueIds(zk, "/ids", { blockSize: 3 });
      const own: number[] = [];
      for (let count = 0; count < 10; count++) {
        await new Counter(zk, "/hits", { format: "int32" }).add(1);
        own.push(...await Promise.all([ids.next(), ids.next()]));
      }
      return own;
    })
  );
  const ids = tasks.flatMap((task) => stage.result(task));
  expect(new Set(ids).size).toBe(80);
  expect(stage.result(actors[0].do((zk) => zk.getData("/hits"))).data).toEqual(Uint8Array.of(0, 0, 0, 40));
});

test("a counter refuses what is none, and what does not fit", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  stage.result(one.do((zk) => zk.create("/text", "five")));
  const counter = new Counter(one.zk, "/text");
  for (const work of [() => counter.get(), () => counter.add()]) {
    const task = one.do<unknown>(work);
    stage.until("the answer", () => task.isOver);
    expect(task.error).toBeInstanceOf(InvalidDataError);
  }
  const large = one.do((zk) => new Counter(zk, "/small", { format: "int32" }).add(2 ** 31));
  stage.until("the answer", () => large.isOver);
  expect((large.error as Error).message).toBe(
    'add "/small": 2147483648 is not a whole number that fits into int32',
  );
});

test("items come by priority; one that nobody finished comes back", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const first = two.do((zk) => new Queue(zk, "/q").take());
  stage.pass(100);
  one.loseAnswers();
  stage.result(one.do((zk) => new Queue(zk, "/q").put("a")));
  expect(text(stage.result(first).data)).toBe("a");
  stage.result(one.do((zk) => new Queue(zk, "/q").put("late", { priority: 200 })));
  stage.result(one.do((zk) => new Queue(zk, "/q").put("urgent", { priority: 5 })));
  const urgent = stage.result(one.do((zk) => new Queue(zk, "/q").take()));
  expect([text(urgent.data), urgent.priority]).toEqual(["urgent", 5]);
  one.loseAnswers();
  stage.result(one.do(() => urgent.done()));
  const rest = one.do(async (zk) => {
    const seen: string[] = [];
    for await (const item of new Queue(zk, "/q").items()) {
      seen.push(text(item.data));
      await item.done();
      if (seen.length === 2) return seen;
    }
  });
  stage.pass(500);
  two.kill();
  expect(stage.result(rest)).toEqual(["late", "a"]);
  stage.pass(100);
  expect(stage.result(one.do((zk) => new Queue(zk, "/q").size()))).toBe(0);
  expect(stage.children("/q/taken")).toEqual([]);
});

test("an item cannot be finished once its claim was lost", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  stage.result(one.do((zk) => new Queue(zk, "/q").put("a")));
  const item = stage.result(one.do((zk) => new Queue(zk, "/q").take()));
  stage.result(one.do((zk) => zk.delete(`/q/taken/${stage.children("/q/taken")[0]}`)));
  const done = one.do(() => item.done());
  stage.until("the answer", () => done.isOver);
  expect(done.error).toBeInstanceOf(NotHeldError);
  expect(item.signal.aborted).toBe(true);
});

test("a cache is current when it says so, also after it has missed a deletion and a creation", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const make = async (path: string, data: string) => void await two.zk.create(path, data);
  stage.result(two.do(async () => {
    await make("/c", "");
    await make("/c/a", "1");
    await make("/c/a/b", "2");
  }));
  const cache = stage.result(one.do((zk) => Cache.open(zk, "/c")));
  expect(cache.paths()).toEqual(["/c", "/c/a", "/c/a/b"]);
  const changes: string[] = [];
  one.do(async () => {
    for await (const { type, path, node } of cache.changes()) {
      changes.push(`${type} ${path} ${text(node?.data)}`);
    }
  });
  stage.result(two.do((zk) => zk.setData("/c/a", "3")));
  stage.result(one.do(() => cache.sync()));
  expect([cache.isCurrent, text(cache.get("/c/a")?.data)]).toEqual([true, "3"]);
  one.cut();
  stage.until("the loss", () => one.zk.state === "disconnected");
  expect(cache.isCurrent).toBe(false);
  stage.result(two.do(async (zk) => {
    await zk.delete("/c/a/b");
    await zk.delete("/c/a");
    await make("/c/a", "3");
    await make("/c/a/x", "4");
  }));
  one.heal();
  stage.until("the cache", () => cache.isCurrent);
  expect(cache.paths()).toEqual(["/c", "/c/a", "/c/a/x"]);
  expect(cache.children("/c/a")).toEqual(["x"]);
  stage.result(one.do(() => cache.close()));
  expect(changes.sort()).toEqual(["changed /c/a 3", "changed /c/a 3", "created /c/a/x 4", "deleted /c/a/b "]);
});

test("configuration reloads, and what the schema refuses is not in force", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const schema = z.object({ port: z.number() }).default({ port: 80 });
  const config = stage.result(one.do((zk) => Config.open(zk, "/config", schema)));
  expect(config.value).toEqual({ port: 80 });
  const ports: number[] = [];
  const following = one.do(async () => {
    for await (const { port } of config.changes()) ports.push(port);
  });
  stage.result(two.do((zk) => zk.create("/config", '{"port":81}')));
  stage.pass(20);
  stage.result(two.do((zk) => zk.setData("/config", '{"port":"x"}')));
  stage.pass(20);
  expect(config.value).toEqual({ port: 81 });
  expect(config.problem?.message).toBe(
    'config "/config": port: Invalid input: expected number, received string',
  );
  stage.result(two.do((zk) => zk.setData("/config", "{")));
  stage.pass(20);
  expect(config.problem?.message).toStartWith('config "/config": its text cannot be parsed: ');
  stage.result(two.do((zk) => zk.setData("/config", '{"port":82}')));
  stage.pass(20);
  expect(config.problem).toBeNull();
  stage.result(one.do(() => config.close()));
  stage.result(following);
  expect(ports).toEqual([81, 82]);
  const refused = one.do((zk) => Config.open(zk, "/none", z.object({ port: z.number() })));
  stage.until("the answer", () => refused.isOver);
  expect(refused.error).toBeInstanceOf(InvalidDataError);
});
