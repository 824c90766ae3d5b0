/** Groups, services, split work and sessions that follow each other, on three servers in virtual time. */
import { expect, test } from "bun:test";
import { eachSession } from "../../../src/recipes/each_session.ts";
import { Group } from "../../../src/recipes/group.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { serviceTypes } from "../../../src/recipes/_service_instance.ts";
import { type Registration, Services, uriOf } from "../../../src/recipes/services.ts";
import type { SessionSource } from "../../../src/recipes/sessions.ts";
import { WorkSplit } from "../../../src/recipes/work_split.ts";
import { RecipeStage } from "./lock_stage.ts";

test("members come and go, and a restarted one takes its own place", () => {
  const stage = new RecipeStage();
  const [one, two, observer] = [stage.actor(), stage.actor(), stage.actor()];
  const seen: string[] = [];
  observer.do(async (zk) => {
    for await (const members of new Group(zk, "/workers").follow()) {
      seen.push(members.map(({ id, data }) => `${id}=${new TextDecoder().decode(data ?? undefined)}`).join());
    }
  });
  stage.pass(50);
  stage.result(one.do((zk) => new Group(zk, "/workers").join("a", { data: "1" })));
  stage.pass(50);
  const second = stage.result(two.do((zk) => new Group(zk, "/workers").join("b")));
  stage.pass(50);
  stage.result(two.do(() => second.update("2")));
  stage.pass(50);
  one.kill();
  const restarted = stage.actor();
  const again = stage.result(restarted.do((zk) => new Group(zk, "/workers").join("a", { data: "3" })));
  stage.pass(50);
  stage.result(two.do((zk) => zk.delete("/workers/a")));
  stage.until("it to be there again", () => stage.children("/workers").length === 2);
  expect(again.signal.aborted).toBe(false);
  stage.result(two.do(() => second.leave()));
  stage.pass(50);
  expect(seen).toEqual([
    "",
    "a=1",
    "a=1,b=",
    "a=1,b=2",
    // The newer one makes room for itself.
    "b=2",
    "a=3,b=2",
    // It was deleted, and is back.
    "b=2",
    "a=3,b=2",
    "a=3",
  ]);
  expect(stage.result(two.do((zk) => new Group(zk, "/workers").members())).map(({ id }) => id)).toEqual([
    "a",
  ]);
});

test("who is replaced under its id hears of it and does not come back", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const first = stage.result(one.do((zk) => new Group(zk, "/workers").join("a", { data: "1" })));
  stage.result(two.do((zk) => new Group(zk, "/workers").join("a", { data: "2" })));
  stage.until("the news", () => first.signal.aborted);
  stage.pass(2_000);
  const [member] = stage.result(two.do((zk) => new Group(zk, "/workers").members()));
  expect(new TextDecoder().decode(member.data!)).toBe("2");
  const twice = two.do((zk) => new Group(zk, "/workers").join("a"));
  stage.until("the refusal", () => twice.isOver);
  expect(twice.error).toMatchObject({ name: "NodeExistsError" });
  expect(stage.children("/workers")).toEqual(["a"]);
});

test("services are found as long as they are there, and those that failed are left alone for a while", () => {
  const stage = new RecipeStage();
  const [one, two, three] = [stage.actor(), stage.actor(), stage.actor()];
  const register = (port: number) => (zk: typeof one.zk) =>
    new Services(zk, "/services").register({ name: "api", id: `i${port}`, address: "10.0.0.1", port });
  const first = stage.result(one.do(register(1)));
  stage.result(two.do(register(2)));
  const api = stage.result(three.do((zk) => new Services(zk, "/services").discover("api")));
  const ids = (count: number) => Array.from({ length: count }, () => api.pick()?.id).join(" ");
  expect(ids(4)).toBe("i1 i2 i1 i2");
  expect(uriOf(api.pick()!)).toBe("http://10.0.0.1:1");
  api.failed(first.instance);
  expect(ids(2)).toBe("i2 i1");
  api.failed(first.instance);
  expect(ids(3)).toBe("i2 i2 i2");
  stage.pass(30_001);
  expect(ids(2).split(" ").sort()).toEqual(["i1", "i2"]);
  stage.result(one.do(() => first.update({ enabled: false })));
  stage.pass(20);
  expect(ids(2)).toBe("i2 i2");
  two.kill();
  stage.until("it to go", () => api.pick() === null);
  expect(stage.result(three.do((zk) => new Services(zk, "/services").names()))).toEqual(["api"]);
  const sticky = stage.result(
    three.do((zk) => new Services(zk, "/services").discover("api", { strategy: "sticky" })),
  );
  stage.result(one.do(() => first.update({ enabled: true })));
  stage.result(one.do(register(3)));
  stage.pass(20);
  const picked = new Set(Array.from({ length: 20 }, () => sticky.pick()?.id));
  expect(picked.size).toBe(1);
});

test("each item is worked on by one member at a time, also when members come and go", () => {
  const stage = new RecipeStage();
  const items = ["a", "b/1", "c", "d", "e", "f"];
  const workers = new Map<string, string>();
  const join = (aborting = new AbortController()) => {
    const actor = stage.actor();
    const task = actor.do((zk) =>
      new WorkSplit(zk, "/shards", items).run(async (item, { signal }) => {
        expect(workers.has(item)).toBe(false);
        workers.set(item, actor.name);
        if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
        await actor.pause(5);
        workers.delete(item);
      }, { signal: aborting.signal, id: actor.name })
    );
    return { actor, task, leave: () => actor.do(() => aborting.abort(new Error("enough"))) };
  };
  const share = (name: string) => [...workers.values()].filter((worker) => worker === name).length;
  const one = join();
  stage.until("one to have all", () => share(one.actor.name) === 6);
  const two = join();
  stage.until("even shares", () => share(one.actor.name) === 3 && share(two.actor.name) === 3);
  const three = join();
  stage.until("even shares", () => [one, two, three].every(({ actor }) => share(actor.name) === 2));
  two.leave();
  stage.until("even shares", () => share(one.actor.name) === 3 && share(three.actor.name) === 3);
  stage.until("its end", () => two.task.isOver);
  expect((two.task.error as Error).message).toBe("enough");
});

test("work goes on with a new session when one has expired", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const sessions: bigint[] = [];
  const connect = async () => {
    if (sessions.length > 0) one.reconnect();
    await one.zk.connected();
    return one.zk;
  };
  const working = one.do(() =>
    eachSession(connect, async (zk, signal) => {
      sessions.push(zk.sessionId);
      const lock = await new Mutex(zk, "/lock").acquire();
      if (sessions.length === 3) return lock.held;
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      throw new Error("interrupted");
    })
  );
  for (const count of [1, 2]) {
    stage.until("a session", () => sessions.length === count);
    stage.pass(50);
    const { zk } = one;
    one.cut();
    stage.until("its end", () => zk.state === "expired");
    one.heal();
  }
  expect(stage.result(working)).toBe(true);
  expect(new Set(sessions).size).toBe(3);
  const failing = two.do((zk) =>
    eachSession(() => Promise.resolve(zk), () => Promise.reject(new Error("a bug")))
  );
  expect(() => stage.result(failing)).toThrow("a bug");
});

test("each kind of service stays as long as it does with Curator", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const sessions = one.openSessions();
  const register = (source: SessionSource, port: number) =>
    Promise.all(
      serviceTypes.map((serviceType) =>
        new Services(source, "/s").register({ name: "api", id: serviceType, address: "h", port, serviceType })
      ),
    );
  const names = () => stage.children("/s/api").map((name) => name.replace(/\d{10}$/, "#")).sort();
  const all = ["DYNAMIC", "DYNAMIC_SEQUENTIAL#", "PERMANENT", "STATIC"];
  stage.result(one.do(() => register(sessions, 1)));
  expect(names()).toEqual(all);
  stage.expire(one, () => {
    stage.until("the persistent ones alone", () => names().join() === "PERMANENT,STATIC");
    stage.result(two.do((zk) => zk.delete("/s/api/STATIC")));
  });
  stage.until("all of them", () => names().join() === all.join());
  stage.result(one.do(() => sessions.close()));
  expect(names()).toEqual(["PERMANENT", "STATIC"]);

  const again = stage.result(two.do((zk) => register(zk, 2)));
  const api = stage.result(two.do((zk) => new Services(zk, "/s").discover("api")));
  expect(api.instances.map(({ port }) => port)).toEqual([2, 2, 2, 2]);
  stage.result(two.do(() => Promise.all(again.map((service) => service.update({ port: 3 })))));
  stage.until("the updates", () => api.instances.every(({ port }) => port === 3));
  expect(() => stage.result(two.do(() => again[0].update({ serviceType: "STATIC" })))).toThrow(
    "cannot change",
  );
  stage.result(two.do(() => Promise.all(again.map((service) => service.unregister()))));
  expect([names(), one.warnings, two.warnings]).toEqual([[], [], []]);
});

test("sequential instances share an id, and a lost reply registers none twice", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const instance = { name: "api", id: "a", address: "h", serviceType: "DYNAMIC_SEQUENTIAL" } as const;
  const register = (port: number) => one.do((zk) => new Services(zk, "/s").register({ ...instance, port }));
  const first = stage.result(register(1));
  one.loseAnswers();
  const second = stage.result(register(2));
  const api = stage.result(one.do((zk) => new Services(zk, "/s").discover("api")));
  expect(api.instances.map(({ id, port }) => `${id} ${port}`)).toEqual(["a 1", "a 2"]);
  for (let count = 0; count < 2; count++) api.failed(first.instance);
  expect([api.pick()?.port, api.pick()?.port]).toEqual([2, 2]);
  stage.result(one.do(() => second.unregister()));
  expect(stage.children("/s/api")).toEqual(["a0000000000"]);
});

test("a field that is undefined has its default", () => {
  const stage = new RecipeStage();
  const blank = { id: undefined, port: undefined, enabled: undefined, serviceType: undefined };
  const given = { name: "api", address: "h", ...blank } as unknown as Registration;
  const { instance } = stage.result(stage.actor().do((zk) => new Services(zk, "/s").register(given)));
  expect(instance).toMatchObject({
    id: expect.any(String),
    port: null,
    enabled: true,
    serviceType: "DYNAMIC",
  });
});

test("work is told when its login is refused, and does not begin again", () => {
  const stage = new RecipeStage();
  const working = stage.actor().do((zk) =>
    eachSession(() => Promise.resolve(zk), async (zk, signal) => {
      zk.addAuth("unknown", "x").catch(() => {});
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    })
  );
  expect(() => stage.result(working)).toThrow("AUTHFAILED");
});
