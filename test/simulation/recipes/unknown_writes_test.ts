/** When the errors of recipes have `mayHaveHappened`. */
import { expect, test } from "bun:test";
import { ZkError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import {
  Barrier,
  Counter,
  DoubleBarrier,
  Group,
  MultiLock,
  Mutex,
  Queue,
  Services,
  type WaitOptions,
} from "../../../src/recipes/mod.ts";
import { pickCases } from "../../kit/runner/quick_run.ts";
import type { Actor, Task } from "./actor.ts";
import { RecipeStage } from "./lock_stage.ts";

type Call = (options: WaitOptions) => Promise<unknown>;
/** Prepares a call while the servers answer. */
type Prepare = (zk: ZooKeeper) => Call | Promise<Call>;

const service = { name: "api", address: "h" };

/** Calls whose first request is their write. */
const writes: [string, Prepare][] = [
  ["put", async (zk) => {
    const queue = new Queue(zk, "/q");
    await queue.put("first");
    return (options) => queue.put("second", options);
  }],
  ["done", async (zk) => {
    await new Queue(zk, "/q").put("first");
    const item = await new Queue(zk, "/q").take();
    return (options) => item.done(options);
  }],
  ["a member's update", async (zk) => {
    const membership = await new Group(zk, "/g").join("a");
    return (options) => membership.update("new", options);
  }],
  ["a service's update", async (zk) => {
    const registered = await new Services(zk, "/s").register(service);
    return (options) => registered.update({ port: 1 }, options);
  }],
  [
    "a static service's register",
    (zk) => (options) => new Services(zk, "/s").register({ ...service, serviceType: "STATIC" }, options),
  ],
  ["a barrier's set", (zk) => (options) => new Barrier(zk, "/b").set(options)],
  ["a barrier's remove", (zk) => (options) => new Barrier(zk, "/b").remove(options)],
];

function prepareCall(prepare: Prepare) {
  const stage = new RecipeStage();
  const actor = stage.actor();
  const call = stage.result(actor.do(prepare));
  const findError = (task: Task<unknown>) => {
    stage.until("the end of the call", () => task.isOver);
    return task.error;
  };
  return { stage, actor, call, findError };
}

/** Cuts the actor off as soon as it begins a transaction, or creates a znode. */
function cutAt(actor: Actor, method: "multi" | "create"): void {
  const { zk } = actor;
  const original = zk[method].bind(zk) as (...args: unknown[]) => unknown;
  Object.assign(zk, {
    [method]: (...args: unknown[]) => {
      actor.cut();
      return original(...args);
    },
  });
}

test.each(pickCases(writes))("%s may have happened if it times out", (_, prepare) => {
  const { actor, call, findError } = prepareCall(prepare);
  actor.cut();
  const error = findError(actor.do(() => call({ timeoutMs: 100 })));
  expect(error).toMatchObject({ name: "WaitTimeoutError", mayHaveHappened: true });
});

test.each(pickCases(writes))(
  "%s may have happened if the session ends before it is repeated",
  (_, prepare) => {
    const { actor, call, findError } = prepareCall(prepare);
    actor.cut();
    expect(findError(actor.do(() => call({})))).toMatchObject({
      name: "SessionExpiredError",
      mayHaveHappened: true,
    });
  },
);

test.each(pickCases(writes))("%s has not happened if it comes after close()", (_, prepare) => {
  const { actor, call, findError } = prepareCall(prepare);
  expect(findError(actor.do((zk) => Promise.all([zk.close(), call({})])))).toMatchObject({
    name: "ClientClosedError",
    mayHaveHappened: false,
  });
});

test.each(pickCases(writes))("%s throws the reason of its signal unchanged", (_, prepare) => {
  const { stage, actor, call, findError } = prepareCall(prepare);
  const stop = new AbortController();
  const reason = new ZkError(-1, { op: null, path: null });
  actor.cut();
  const task = actor.do(() => call({ signal: stop.signal }));
  stage.pass(100);
  actor.do(() => stop.abort(reason));
  expect(findError(task)).toBe(reason);
  stage.until("the end of the session", () => actor.zk.state === "expired");
  expect(reason.mayHaveHappened).toBe(false);
});

test("a put that times out without a connection may happen, since it is sent with the next one", () => {
  const { stage, actor, call, findError } = prepareCall(writes[0][1]);
  actor.loseAnswers();
  stage.until("the lost connection", () => actor.zk.state === "disconnected");
  actor.cut();
  expect(findError(actor.do(() => call({ timeoutMs: 50 })))).toMatchObject({ mayHaveHappened: true });
  actor.heal();
  stage.until("the second item", () => stage.children("/q/entries").length === 2);
});

test.each(
  [
    ["add", "multi", (zk) => (options) => new Counter(zk, "/n").add(1, options)],
    ["enter", "create", (zk) => (options) => new DoubleBarrier(zk, "/d", 2).enter(options)],
  ] satisfies [string, "multi" | "create", Prepare][],
)("%s may have happened only once it has got from its reads to its write", (_, method, prepare) => {
  const { actor, call, findError } = prepareCall(prepare);
  const timeOut = () => findError(actor.do(() => call({ timeoutMs: 100 })));
  actor.cut();
  expect(timeOut()).toMatchObject({ name: "WaitTimeoutError", mayHaveHappened: false });
  actor.heal();
  findError(actor.do((zk) => zk.sync()));
  findError(actor.do((zk) => zk.create("/n", "0")));
  cutAt(actor, method);
  expect(timeOut()).toMatchObject({ name: "WaitTimeoutError", mayHaveHappened: true });
});

test("a member that waits in vain has not entered, and one that leaves may have left", () => {
  const { stage, actor, call, findError } = prepareCall((zk) => (options) =>
    new DoubleBarrier(zk, "/d", 2).enter(options)
  );
  expect(findError(actor.do(() => call({ timeoutMs: 300 })))).toMatchObject({ mayHaveHappened: false });
  const round = stage.result(actor.do((zk) => new DoubleBarrier(zk, "/one", 1).enter()));
  actor.cut();
  expect(findError(actor.do(() => round.leave({ timeoutMs: 100 })))).toMatchObject({ mayHaveHappened: true });
});

test.each(pickCases<[string, Prepare]>([
  ["a mutex", (zk) => (options) => new Mutex(zk, "/m").acquire(options)],
  ["a MultiLock", (zk) => (options) => new MultiLock(zk, ["/a", "/b"]).acquire(options)],
  ["a barrier's wait", (zk) => (options) => new Barrier(zk, "/b").wait(options)],
  ["take", (zk) => (options) => new Queue(zk, "/q").take(options)],
]))("%s has not happened if it times out", (_, prepare) => {
  const { actor, call, findError } = prepareCall(prepare);
  actor.cut();
  expect(findError(actor.do(() => call({ timeoutMs: 100 })))).toMatchObject({ mayHaveHappened: false });
});
