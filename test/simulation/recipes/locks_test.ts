/** Semaphore, several paths at once and election on three servers in virtual time. */
import { expect, test } from "bun:test";
import type { WaitOptions } from "../../../src/recipes/_deadline.ts";
import { Election } from "../../../src/recipes/election.ts";
import { LockTimeoutError, NotHeldError } from "../../../src/recipes/errors.ts";
import { MultiLock } from "../../../src/recipes/multi_lock.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { Semaphore } from "../../../src/recipes/semaphore.ts";
import type { Actor } from "./actor.ts";
import { RecipeStage } from "./lock_stage.ts";

test("a semaphore has as many holders as permits, and the next one enters when one leaves", () => {
  const stage = new RecipeStage();
  const actors = [1, 2, 3, 4].map(() => stage.actor());
  const take = (index: number) => actors[index].do((zk) => new Semaphore(zk, "/s", 2).acquire());
  const first = stage.result(take(0));
  stage.result(take(1));
  const third = take(2);
  stage.pass(50);
  const fourth = take(3);
  stage.pass(5_000);
  expect([third.isOver, fourth.isOver]).toEqual([false, false]);
  expect(stage.result(actors[3].do((zk) => new Semaphore(zk, "/s", 2).tryAcquire()))).toBeNull();
  actors[0].do(() => first.release());
  stage.result(third);
  stage.pass(50);
  expect(fourth.isOver).toBe(false);
  actors[1].kill();
  stage.result(fourth);
});

test("a timeout at a full semaphore leaves nothing behind", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(one.do((zk) => new Semaphore(zk, "/s", 1).tryAcquire()));
  const busy = two.do((zk) => new Semaphore(zk, "/s", 1).acquire({ timeoutMs: 100 }));
  stage.until("the timeout", () => busy.isOver);
  expect(busy.error).toBeInstanceOf(LockTimeoutError);
  stage.pass(50);
  expect([stage.children("/s/locks").length, stage.children("/s/leases").length]).toEqual([0, 1]);
});

test("several locks are held together, in whatever order they are asked for", () => {
  const stage = new RecipeStage();
  const [one, two, three] = [stage.actor(), stage.actor(), stage.actor()];
  const both = stage.result(one.do((zk) => new MultiLock(zk, ["/b", "/a"]).acquire()));
  const other = two.do((zk) => new MultiLock(zk, ["/a", "/b"]).acquire());
  const single = three.do((zk) => new Mutex(zk, "/b").acquire({ timeoutMs: 200 }));
  stage.until("the timeout", () => single.isOver);
  expect(single.error).toBeInstanceOf(LockTimeoutError);
  expect(stage.result(three.do((zk) => new MultiLock(zk, ["/c", "/b"]).tryAcquire()))).toBeNull();
  stage.pass(50);
  expect(stage.children("/c")).toEqual([]);
  one.do(() => both.release());
  const next = stage.result(other);
  expect(next.token).toBeGreaterThan(both.token);
  const [znode] = stage.children("/b");
  stage.result(one.do((zk) => zk.delete(`/b/${znode}`)));
  const late = two.do(() => next.multi().setData("/a", "x").commit());
  stage.until("the answer", () => late.isOver);
  expect(late.error).toBeInstanceOf(NotHeldError);
  expect(next.held).toBe(false);
  expect(next.signal.aborted).toBe(true);
});

/** Starts a MultiLock, and calls `onWon` when it has all mutexes and asks for its token. */
function acquireBoth(actor: Actor, options: WaitOptions, onWon: () => void) {
  return actor.do((zk) => {
    const multi = zk.multi.bind(zk);
    zk.multi = () => {
      zk.multi = multi;
      onWon();
      return multi();
    };
    return new MultiLock(zk, ["/a", "/b"]).acquire(options);
  });
}

test("timeoutMs ends the last round trip of several locks, and they are released", () => {
  const stage = new RecipeStage();
  const actor = stage.actor({ sessionTimeoutMs: 4_000 });
  const task = acquireBoth(actor, { timeoutMs: 300 }, () => actor.cut());
  stage.pass(1_300);
  expect(task.error).toMatchObject({ name: "ConnectionLossError", mayHaveHappened: false });
  actor.heal();
  stage.until("the release", () => stage.children("/a").length + stage.children("/b").length === 0);
  expect(actor.zk.state).toBe("connected");
});

test("a signal ends the last round trip of several locks at once", () => {
  const stage = new RecipeStage();
  const actor = stage.actor();
  const stop = new AbortController();
  const task = acquireBoth(actor, { signal: stop.signal }, () => actor.cut());
  stage.pass(200);
  actor.do(() => stop.abort());
  stage.pass(1);
  expect(task.error).toBe(stop.signal.reason);
});

test("several locks that are won just before timeoutMs are kept", () => {
  const stage = new RecipeStage();
  const actor = stage.actor({ sessionTimeoutMs: 4_000 });
  const { process } = stage.leader;
  const task = acquireBoth(actor, { timeoutMs: 100 }, () => process!.pause());
  stage.pass(150);
  expect(task.isOver).toBe(false);
  process!.resume();
  expect(stage.result(task).held).toBe(true);
});

test("a leader that loses its session is followed by the next candidate, and observers hear of it", () => {
  const stage = new RecipeStage();
  const [one, two, observer] = [stage.actor(), stage.actor(), stage.actor()];
  const heard: (string | null)[] = [];
  const following = observer.do(async (zk) => {
    for await (const leader of new Election(zk, "/leader").leaders()) {
      heard.push(leader?.id ?? null);
      if (heard.length === 5) return;
    }
  });
  stage.pass(50);
  const ended: string[] = [];
  for (const actor of [one, two]) {
    actor.do((zk) =>
      new Election(zk, "/leader", { id: actor.name }).run(async (term) => {
        await new Promise((resolve) => term.signal.addEventListener("abort", resolve));
        ended.push(actor.name);
      })
    );
    stage.pass(50);
  }
  expect(stage.result(two.do((zk) => new Election(zk, "/leader").candidates())).map(({ id }) => id)).toEqual([
    one.name,
    two.name,
  ]);
  one.cut();
  stage.until("the next leader", () => heard.length === 3);
  expect(ended).toEqual([one.name]);
  stage.result(two.do((zk) => zk.close()));
  stage.until("nobody to lead", () => heard.length === 4);
  const again = stage.actor();
  stage.result(again.do((zk) => new Election(zk, "/leader", { id: "late" }).campaign()));
  stage.result(following);
  expect(heard).toEqual([null, one.name, two.name, null, "late"]);
});

test("who leads until it is done resigns with its result; who is told to stop ends first, then resigns", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  expect(stage.result(one.do((zk) => new Election(zk, "/leader").run(({ held }) => held)))).toBe(true);
  const aborting = new AbortController();
  const leading = one.do((zk) =>
    new Election(zk, "/leader").run(async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await one.pause(500);
    }, { signal: aborting.signal })
  );
  stage.pass(100);
  one.do(() => aborting.abort(new Error("shutdown")));
  stage.pass(400);
  expect(stage.children("/leader").length).toBe(1);
  expect(() => stage.result(leading)).toThrow("shutdown");
  stage.pass(20);
  expect(stage.children("/leader")).toEqual([]);
});

test("a term that ends while its leader works is followed by another one", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  let terms = 0;
  const leading = one.do((zk) =>
    new Election(zk, "/leader").run(async (term) => {
      if (++terms === 2) return "done";
      void zk.delete(term.path);
      await new Promise((resolve) => term.signal.addEventListener("abort", resolve));
      throw new Error("interrupted");
    })
  );
  expect(stage.result(leading)).toBe("done");
});
