/** Recipes that run in the background: after an error they recover, or say that they have stopped. */
import { expect, test } from "bun:test";
import { z } from "zod";
import { openAcl, Perms } from "../../../src/protocol/acl.ts";
import { checkMs } from "../../../src/recipes/_session.ts";
import {
  Barrier,
  Cache,
  Config,
  Election,
  Group,
  Mutex,
  Services,
  WorkSplit,
} from "../../../src/recipes/mod.ts";
import { RecipeStage } from "./lock_stage.ts";

const allBut = (perms: number) => [{ perms: Perms.all & ~perms, scheme: "world", id: "anyone" }];
const unreadable = allBut(Perms.read);

/** A program under test, and an operator who changes znodes and their ACLs. */
function setUp() {
  const stage = new RecipeStage();
  const [user, operator] = [stage.actor(), stage.actor()];
  const sessions = user.openSessions();
  const events: string[] = [];
  sessions.onEvent(({ recipe, type }) => recipe !== "session" && events.push(type));
  const operate: <T>(work: Parameters<typeof operator.do<T>>[0]) => T = (work) =>
    stage.result(operator.do(work));
  /** Makes a change for which the servers send no event. */
  const hide = (path: string, work: Parameters<typeof operate>[0]) =>
    operate(async (zk) => {
      await zk.setAcl(path, unreadable);
      await work(zk);
      await zk.setAcl(path, openAcl).catch(() => {});
    });
  return { stage, user, sessions, events, operate, hide };
}

test("discovery continues beside an unreadable instance, and finds it once it is readable", () => {
  const { stage, user, sessions, events, operate } = setUp();
  const register = (id: string, acl = openAcl) =>
    operate((zk) => new Services(zk, "/s", { acl }).register({ name: "api", id, address: "h" }));
  const first = register("a");
  const api = stage.result(user.do(() => new Services(sessions, "/s").discover("api")));
  const ids = () => api.instances.map(({ id }) => id).join();
  register("secret", unreadable);
  stage.expire(user);
  stage.until("the problem", () => api.problem !== null && api.isCurrent);
  operate(() => first.unregister());
  register("b");
  stage.until("the change", () => ids() === "b");
  stage.pass(2 * checkMs);
  expect(user.warnings).toEqual([
    "The cache /s/api omits znodes that it cannot read, and will retry: " +
    'getData "/s/api/secret": the ACL does not give this session permission (NOAUTH)',
  ]);
  operate((zk) => zk.setAcl("/s/api/secret", openAcl));
  stage.until("the recovery", () => ids() === "b,secret" && api.problem === null);
  expect(events).toEqual(["ready", "interrupted", "lost", "ready", "refused", "ready"]);
});

test("a cache opens without unreadable znodes, but not if its root is one", () => {
  const { stage, user, operate } = setUp();
  operate(async (zk) => {
    for (const path of ["/c/a/x", "/c/b/y"]) await zk.create(path, "", { parents: true });
    await zk.setAcl("/c/b", unreadable);
  });
  const cache = stage.result(user.do((zk) => Cache.open(zk, "/c")));
  expect(cache.paths()).toEqual(["/c", "/c/a", "/c/a/x"]);
  expect(cache.problem).toMatchObject({ name: "NoAuthError", path: "/c/b" });
  expect(() => stage.result(user.do((zk) => Cache.open(zk, "/c/b")))).toThrow("NOAUTH");
  operate((zk) => zk.setAcl("/c/b", openAcl));
  stage.until("the rest", () => cache.get("/c/b/y") !== undefined);
  expect(cache.problem).toBeNull();
});

test("a cache keeps following the children of a root that has become unreadable", () => {
  const { stage, user, sessions, operate } = setUp();
  for (const path of ["/c/a", "/c/b"]) operate((zk) => zk.create(path, "", { parents: true }));
  const cache = stage.result(user.do(() => Cache.open(sessions, "/c")));
  operate((zk) => zk.setAcl("/c", unreadable));
  stage.until("the problem", () => cache.problem !== null);
  expect(cache.paths()).toEqual(["/c/a", "/c/b"]);
  stage.expire(user, () => operate((zk) => zk.multi().delete("/c/a").create("/c/new").commit()));
  stage.until("the deletion", () => cache.paths().join() === "/c/b");
  operate((zk) => zk.setAcl("/c", openAcl));
  stage.until("the recovery", () => cache.paths().join() === "/c,/c/b,/c/new");
});

test("recipes notice a change for which no event was sent", () => {
  const { stage, user, operate, hide } = setUp();
  operate((zk) => zk.multi().create("/config", "1").create("/barrier").create("/c").create("/c/a").commit());
  const [holder, term] = operate((zk) =>
    Promise.all([new Mutex(zk, "/lock").acquire(), new Election(zk, "/leader", { id: "one" }).campaign()])
  );
  const [config, cache] = stage.result(user.do((zk) =>
    Promise.all([
      Config.open(zk, "/config", z.number()),
      Cache.open(zk, "/c"),
      new Group(zk, "/g").join("me"),
    ])
  ));
  const waits = [
    user.do((zk) => new Barrier(zk, "/barrier").wait()),
    user.do((zk) => new Mutex(zk, "/lock").acquire()),
    user.do(async (zk) => {
      for await (const leader of new Election(zk, "/leader").leaders()) if (leader === null) break;
    }),
  ];
  stage.pass(100);
  hide("/config", (zk) => zk.setData("/config", "2"));
  for (const path of ["/barrier", "/c/a", "/g/me", holder.path, term.path]) {
    hide(path, (zk) => zk.delete(path));
  }
  stage.pass(checkMs + 1_000);
  expect([config.value, cache.paths(), stage.children("/g")]).toEqual([2, ["/c"], ["me"]]);
  expect([holder.held, term.held]).toEqual([false, false]);
  expect(waits.map(({ isOver, error }) => [isOver, error])).toEqual(waits.map(() => [true, null]));
});

test("a configuration keeps its value while it is unreadable or its schema throws, and then recovers", () => {
  const { stage, user, sessions, events, operate } = setUp();
  operate((zk) => zk.create("/config", '"http://a/"'));
  const schema = z.string().transform((text) => new URL(text).host);
  const config = stage.result(user.do(() => Config.open(sessions, "/config", schema)));
  operate((zk) => zk.setAcl("/config", unreadable));
  stage.until("the problem", () => config.problem?.name === "NoAuthError");
  stage.expire(user);
  stage.pass(1_000);
  operate((zk) => zk.setAcl("/config", openAcl));
  stage.until("the recovery", () => config.problem === null);
  operate((zk) => zk.setData("/config", '"no URL"'));
  stage.until("the problem", () => config.problem?.name === "InvalidDataError");
  expect(config.value).toBe("a");
  operate((zk) => zk.setData("/config", '"http://b/"'));
  stage.until("the new value", () => config.value === "b");
  expect(events).toEqual(["ready", "refused", "ready", "refused", "ready"]);
  expect(user.warnings).toEqual([
    expect.stringContaining("The config /config keeps its last value, and will retry: "),
    expect.stringContaining("The config /config keeps its last valid value: the schema threw an error: "),
  ]);
});

test("the error for a missing or empty configuration says what to write", () => {
  const { stage, user, operate } = setUp();
  operate((zk) => zk.create("/empty", ""));
  const schema = z.object({ port: z.number().default(80) });
  for (const path of ["/missing", "/empty"]) {
    expect(() => stage.result(user.do((zk) => Config.open(zk, path, schema)))).toThrow(".prefault({})");
    expect(stage.result(user.do((zk) => Config.open(zk, path, schema.prefault({})))).value).toEqual({
      port: 80,
    });
  }
  expect(user.warnings).toEqual([]);
});

test("a member that may not join its next session keeps trying", () => {
  const { stage, user, sessions, events, operate } = setUp();
  // Joining needs no permission to read the group.
  operate((zk) => zk.create("/g", "", { acl: unreadable }));
  const membership = stage.result(user.do(() => new Group(sessions, "/g").join("me")));
  operate((zk) => zk.setAcl("/g", allBut(Perms.create)));
  stage.expire(user, () => stage.until("the member's end", () => stage.children("/g").length === 0));
  stage.until("the warning", () => user.warnings.length > 0);
  stage.result(user.do(() => membership.update("new")));
  stage.pass(1_000);
  operate((zk) => zk.setAcl("/g", openAcl));
  stage.until("the recovery", () => events.at(-1) === "ready");
  expect(operate((zk) => zk.getData("/g/me")).text).toBe("new");
  expect([events, user.warnings.length]).toEqual([["ready", "lost", "refused", "ready"], 1]);
});

test("an unreadable member is left out of the list, and can leave", () => {
  const { stage, user, operate } = setUp();
  operate((zk) => new Group(zk, "/g").join("a"));
  const secret = operate((zk) => new Group(zk, "/g", { acl: unreadable }).join("b"));
  expect(stage.result(user.do((zk) => new Group(zk, "/g").members())).map(({ id }) => id)).toEqual(["a"]);
  expect(user.warnings).toEqual([expect.stringContaining('getData "/g/b"')]);
  operate(() => secret.leave());
  expect(stage.children("/g")).toEqual(["a"]);
});

test("a recipe that stops with its session warns, unless a stream or a signal tells the program", () => {
  const { stage, user } = setUp();
  const [api, config] = stage.result(user.do(async (zk) => {
    void (await new Group(zk, "/g").join("observed")).signal;
    (await Cache.open(zk, "/observed")).changes().next().catch(() => {});
    await new Group(zk, "/g").join("me");
    return [await new Services(zk, "/s").discover("api"), await Config.open(zk, "/config", z.any())] as const;
  }));
  stage.expire(user);
  stage.pass(10);
  expect(user.warnings.map((warning) => warning.split(":")[0]).sort()).toEqual(
    ["cache /s/api", "config /config", "member /g/me"].map((recipe) => `The ${recipe} has stopped`),
  );
  expect([api.problem?.name, config.problem?.name]).toEqual(["SessionExpiredError", "SessionExpiredError"]);
  expect(api.isCurrent).toBe(false);
});

test("closing the client warns of nothing, and ends split work with an error", () => {
  const { stage, user } = setUp();
  stage.result(
    user.do((zk) =>
      Promise.all([Cache.open(zk, "/c"), Config.open(zk, "/c", z.any()), new Group(zk, "/g").join("me")])
    ),
  );
  const splitting = user.do((zk) => new WorkSplit(zk, "/split", []).run(() => {}));
  stage.pass(1_000);
  stage.result(user.do((zk) => zk.close()));
  expect(() => stage.result(splitting)).toThrow("(CLOSING)");
  expect(user.warnings).toEqual([]);
});

test("a member that was replaced stops its split work, and cannot change its successor", () => {
  const { stage, user, operate } = setUp();
  const splitting = user.do((zk) => new WorkSplit(zk, "/split", []).run(() => {}, { id: "me" }));
  const first = stage.result(user.do((zk) => new Group(zk, "/g").join("me")));
  stage.pass(100);
  for (const path of ["/g", "/split/members"]) {
    operate((zk) => new Group(zk, path).join("me", { data: "new" }));
  }
  stage.until("the news", () => first.signal.aborted && splitting.isOver);
  expect(splitting.error).toMatchObject({ name: "LockLostError" });
  expect(() => stage.result(user.do(() => first.update("old")))).toThrow("no longer held");
  expect(operate((zk) => zk.getData("/g/me")).text).toBe("new");
});
