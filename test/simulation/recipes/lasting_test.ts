/** Recipes on `Sessions`, which go on after a session has expired; and the limits of every wait. */
import { expect, test } from "bun:test";
import { z } from "zod";
import { ConnectionLossError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import type { SignalOption, WaitOptions } from "../../../src/recipes/_deadline.ts";
import {
  Barrier,
  Cache,
  Config,
  Counter,
  Election,
  Group,
  type Lock,
  Mutex,
  provideEventChannel,
  Queue,
  type RecipeEvent,
  Semaphore,
  Services,
  UniqueIds,
  WaitTimeoutError,
} from "../../../src/recipes/mod.ts";
import { RecipeStage } from "./lock_stage.ts";

test("configuration that is bad while the session expires keeps its last good value, and follows the next one", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(two.do((zk) => zk.create("/config", '{"port":81}')));
  const sessions = one.openSessions();
  const schema = z.object({ port: z.number() });
  const config = stage.result(one.do(() => Config.open(sessions, "/config", schema)));
  const ports: number[] = [];
  one.do(async () => {
    for await (const { port } of config.changes()) ports.push(port);
  });
  stage.result(two.do((zk) => zk.setData("/config", "bad")));
  stage.until("the problem", () => config.problem !== null);
  stage.expire(one);
  stage.until("the next session", () => one.zk.state === "connected");
  stage.pass(50);
  expect(config.value).toEqual({ port: 81 });
  expect(config.problem).not.toBeNull();
  stage.expire(one, () => stage.result(two.do((zk) => zk.setData("/config", '{"port":82}'))));
  stage.until("the new value", () => config.value.port === 82);
  expect(config.problem).toBeNull();
  expect(ports).toEqual([82]);
  stage.result(one.do(() => sessions.close()));
});

test("members and services are back after their session has expired, and say what they went through", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const sessions = one.openSessions();
  const events: string[] = [];
  const published: unknown[] = [];
  provideEventChannel({ hasSubscribers: true, publish: (event) => published.push(event) });
  sessions.onEvent(({ recipe, path, type }: RecipeEvent) => events.push(`${recipe} ${path} ${type}`));
  const membership = stage.result(one.do(() => new Group(sessions, "/g").join("one")));
  const service = stage.result(
    one.do(() => new Services(sessions, "/s").register({ name: "api", address: "h", id: "1" })),
  );
  stage.expire(one, () => stage.until("the end of the member", () => stage.children("/g").length === 0));
  stage.until("the member", () => stage.children("/g").length === 1 && stage.children("/s/api").length === 1);
  stage.pass(10);
  expect([membership.signal.aborted, service.signal.aborted]).toEqual([false, false]);
  expect(stage.result(two.do((zk) => new Group(zk, "/g").members())).map(({ id }) => id)).toEqual(["one"]);
  const life = ["ready", "lost", "ready"];
  expect(events.filter((event) => event.startsWith("member"))).toEqual(
    life.map((type) => `member /g/one ${type}`),
  );
  expect(events.filter((event) => event.startsWith("service"))).toEqual(
    life.map((type) => `service /s/api/1 ${type}`),
  );
  expect(events.filter((event) => event.startsWith("session"))).toEqual(
    ["ready", "interrupted", "lost", "ready"].map((type) => `session null ${type}`),
  );
  expect(published.length).toBe(events.length);
  stage.result(one.do(() => membership.leave()));
  expect(stage.children("/g")).toEqual([]);
  stage.result(one.do(() => sessions.close()));
  expect(service.signal.aborted).toBe(true);
});

test("a candidate whose session expires campaigns again, and leads again", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const sessions = one.openSessions();
  const terms: Lock[] = [];
  const stopping = new AbortController();
  const running = one.do(() =>
    new Election(sessions, "/leader").run(async (term) => {
      terms.push(term);
      await new Promise((resolve) => term.signal.addEventListener("abort", resolve));
    }, { signal: stopping.signal })
  );
  stage.until("the first term", () => terms.length === 1);
  stage.expire(one);
  stage.until("the second term", () => terms.length === 2);
  expect([terms[0].held, terms[1].held]).toEqual([false, true]);
  one.do(() => stopping.abort(new Error("enough")));
  stage.until("the end", () => running.isOver);
  expect((running.error as Error).message).toBe("enough");
});

/** A call of each method that waits. */
const waits: readonly ((zk: ZooKeeper, options: WaitOptions) => Promise<unknown>)[] = [
  (zk, options) => Cache.open(zk, "/a", options),
  (zk, options) => Config.open(zk, "/a", z.any(), options),
  (zk, options) => new Services(zk, "/a").discover("api", options),
  (zk, options) => new Services(zk, "/a").names(options),
  (zk, options) => new Group(zk, "/a").members(options),
  (zk, options) => new Group(zk, "/a").join("me", options),
  (zk, options) => new Counter(zk, "/a").get(options),
  (zk, options) => new Counter(zk, "/a").add(1, options),
  (zk, options) => new UniqueIds(zk, "/a").next(options),
  (zk, options) => new Mutex(zk, "/a").tryAcquire(options),
  (zk, options) => new Semaphore(zk, "/a", 2).tryAcquire(options),
  (zk, options) => new Barrier(zk, "/a").set(options),
  (zk, options) => new Barrier(zk, "/a").remove(options),
  (zk, options) => new Queue(zk, "/a").size(options),
  (zk, options) => new Queue(zk, "/a").put("x", options),
  (zk, options) => new Election(zk, "/a").candidates(options),
];

test("every wait ends in time though no server answers", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  one.cut();
  const tasks = waits.map((wait) => one.do((zk) => wait(zk, { timeoutMs: 100 })));
  const gaveUp = new Error("gave up");
  const aborted = waits.map((wait) => one.do((zk) => wait(zk, { signal: AbortSignal.abort(gaveUp) })));
  stage.pass(150);
  for (const { isOver, error } of tasks) {
    expect(isOver).toBe(true);
    expect(error instanceof WaitTimeoutError || error instanceof ConnectionLossError).toBe(true);
  }
  expect(aborted.map(({ error }) => error)).toEqual(waits.map(() => gaveUp));
});

test("every wait fails at once if the client is closed or its session has expired", () => {
  const stage = new RecipeStage();
  const [closed, expired] = [stage.actor(), stage.actor()];
  stage.result(closed.do((zk) => zk.close()));
  stage.expire(expired);
  for (const [actor, name] of [[closed, "ClientClosedError"], [expired, "SessionExpiredError"]] as const) {
    const tasks = waits.map((wait) => actor.do((zk) => wait(zk, {})));
    stage.pass(10);
    expect(tasks.map(({ error }) => (error as Error | null)?.name)).toEqual(waits.map(() => name));
  }
});

test("every stream ends when its signal aborts, and throws the signal's reason", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const [cache, config] = stage.result(
    one.do((zk) => Promise.all([Cache.open(zk, "/a"), Config.open(zk, "/a", z.any())])),
  );
  const streams: readonly ((zk: ZooKeeper, options: SignalOption) => AsyncIterable<unknown>)[] = [
    (_zk, options) => cache.changes(options),
    (_zk, options) => config.changes(options),
    (zk, options) => new Group(zk, "/a").follow(options),
    (zk, options) => new Election(zk, "/a").leaders(options),
    (zk, options) => new Queue(zk, "/a").items(options),
  ];
  const gaveUp = new Error("gave up");
  const stopping = new AbortController();
  const tasks = [stopping.signal, AbortSignal.abort(gaveUp)].flatMap((signal) =>
    streams.map((stream) =>
      one.do(async (zk) => {
        for await (const _ of stream(zk, { signal }));
      })
    )
  );
  stage.pass(50);
  expect(tasks.map(({ isOver }) => isOver)).toEqual(tasks.map((_, index) => index >= streams.length));
  stopping.abort(gaveUp);
  stage.pass(50);
  expect(tasks.map(({ error }) => error)).toEqual(tasks.map(() => gaveUp));
});

test("an empty queue is no busy lock, whether others wait at it or not", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const expectNone = (timeoutMs: number) => {
    const late = two.do((zk) => new Queue(zk, "/q").take({ timeoutMs }));
    stage.until("the timeout", () => late.isOver);
    const message = `take "/q": no item arrived within ${timeoutMs} ms`;
    expect(late.error).toMatchObject({ name: "WaitTimeoutError", message });
  };
  expectNone(0);
  expectNone(100);
  one.do((zk) => new Queue(zk, "/q").take());
  stage.pass(50);
  expectNone(0);
  expectNone(100);
});

test("a consumer that finishes a lost item leaves the claim of the next consumer alone", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(one.do((zk) => new Queue(zk, "/q").put("a")));
  const lost = stage.result(one.do((zk) => new Queue(zk, "/q").take()));
  stage.pass(100);
  const [name] = stage.children("/q/taken");
  stage.result(two.do((zk) => zk.delete(`/q/taken/${name}`)));
  const item = stage.result(two.do((zk) => new Queue(zk, "/q").take()));
  const done = one.do(() => lost.done());
  stage.until("the answer", () => done.isOver);
  expect(done.error).toMatchObject({ name: "NotHeldError" });
  stage.result(one.do(() => lost.release()));
  stage.pass(20);
  expect(stage.children("/q/taken")).toEqual([name]);
  stage.result(two.do(() => item.done()));
  expect(stage.children("/q/taken")).toEqual([]);
});

test("a member that was replaced does not delete its successor when it leaves", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const first = stage.result(one.do((zk) => new Group(zk, "/g").join("me")));
  stage.result(two.do((zk) => new Group(zk, "/g").join("me")));
  stage.result(one.do(() => first.leave()));
  stage.pass(20);
  expect(stage.children("/g")).toEqual(["me"]);
  expect(stage.result(one.do((zk) => zk.getData("/g/me"))).data).toEqual(new Uint8Array());
});

test("many waits share one listener on their signal", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  stage.result(one.do((zk) => zk.create("/b")));
  const { signal } = new AbortController();
  let listeners = 0;
  const add = signal.addEventListener.bind(signal);
  signal.addEventListener = (...args: Parameters<typeof add>) => (listeners++, add(...args));
  const waits = Array.from({ length: 20 }, () => one.do((zk) => new Barrier(zk, "/b").wait({ signal })));
  stage.pass(20);
  expect(listeners).toBe(1);
  stage.result(one.do((zk) => zk.delete("/b")));
  for (const wait of waits) stage.result(wait);
});
