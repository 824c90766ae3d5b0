/** What a lock's `run()` does if the lock is lost while `work` runs. */
import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, test } from "bun:test";
import { provideAsyncContext } from "../../../src/client/async_context.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { RecipeSession } from "../../../src/recipes/_session.ts";
import { LockLostError } from "../../../src/recipes/errors.ts";
import type { Lock, Lockable, LockOptions } from "../../../src/recipes/lock.ts";
import { MultiLock } from "../../../src/recipes/multi_lock.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { ReadWriteLock } from "../../../src/recipes/read_write_lock.ts";
import { Semaphore } from "../../../src/recipes/semaphore.ts";
import { RecipeStage, sessionTimeoutMs } from "./lock_stage.ts";

provideAsyncContext(new AsyncLocalStorage());

type MakeLock = (zk: ZooKeeper, options?: LockOptions) => Lockable;

const makeMutex: MakeLock = (zk, options) => new Mutex(zk, "/lock", options);

/** Begins a `run()`. Its `work` calls `use`, and returns "done" once the test calls `endWork`. */
function begin(make = makeMutex, use: (lock: Lock) => unknown = () => {}, signal?: AbortSignal) {
  const stage = new RecipeStage();
  const [holder, other] = [stage.actor({ servers: [1] }), stage.actor({ servers: [2] })];
  const gate = Promise.withResolvers<void>();
  let path = "";
  const run = holder.do((zk) =>
    make(zk).run(async (lock) => {
      path = lock.path;
      await gate.promise;
      await use(lock);
      return "done";
    }, { signal })
  );
  stage.until("the work to begin", () => path !== "");
  const endWork = () => void holder.do(() => gate.resolve());
  return {
    stage,
    holder,
    run,
    endWork,
    cutUntilLeaseEnds() {
      const { clock, lease } = RecipeSession.of(holder.zk);
      holder.cut();
      stage.until("the lease to end", () => clock.monotonicMs() >= lease.endMs);
    },
    deleteZnode: () => stage.result(other.do((zk) => zk.delete(path))),
    /** Ends the work. @returns The result of `run()`, or why it has lost the lock. */
    finish(): string {
      endWork();
      stage.until("run() to end", () => run.isOver);
      if (!(run.error instanceof LockLostError)) return run.result;
      expect(run.error.mayHaveHappened).toBe(true);
      return run.error.why;
    },
  };
}

describe.each<[string, MakeLock]>([
  ["Mutex", makeMutex],
  ["read lock", (zk, options) => new ReadWriteLock(zk, "/lock", options).read],
  ["write lock", (zk, options) => new ReadWriteLock(zk, "/lock", options).write],
  ["Semaphore", (zk, options) => new Semaphore(zk, "/lock", 2, options)],
  ["MultiLock", (zk, options) => new MultiLock(zk, ["/lock", "/second"], options)],
])("run() of a %s", (_, make) => {
  test("rejects if the session has expired", () => {
    const { stage, holder, finish } = begin(make);
    stage.expire(holder);
    expect(finish()).toBe("expired");
  });

  test("rejects if the session has expired while the program was blocked, and the client does not know yet", () => {
    const { stage, holder, endWork, finish } = begin(make);
    holder.process.pause();
    stage.pass(2 * sessionTimeoutMs);
    endWork();
    holder.process.resume();
    expect(finish()).toBe("expired");
  });

  test("rejects if the znode was deleted, also a moment before", () => {
    const { deleteZnode, finish } = begin(make);
    deleteZnode();
    expect(finish()).toBe("deleted");
  });

  test("rejects if an operator has ended the session while the program was blocked within its lease", () => {
    const { stage, holder, endWork, finish } = begin(make);
    const { process, running } = stage.leader;
    const caller = { authorization: "digest super:any" };
    let isEnded = false;
    holder.process.pause();
    endWork();
    process!.take(
      "io",
      () => running!.admin.sessions.expire(holder.zk.sessionId, caller, () => isEnded = true),
    );
    stage.until("the end of the session", () => isEnded);
    holder.process.resume();
    expect(finish()).toBe("expired");
  });

  test("resolves after an outage that the session survives", () => {
    const { stage, holder, run, cutUntilLeaseEnds, endWork, finish } = begin(make);
    cutUntilLeaseEnds();
    endWork();
    expect([stage.pass(20), run.isOver][1]).toBe(false);
    holder.heal();
    expect(finish()).toBe("done");
  });
});

test.each([false, true])("run() resolves during an outage if the lease is valid; strict: %p", (strict) => {
  const { stage, holder, finish } = begin((zk) => makeMutex(zk, { strict }));
  stage.server(1).kill();
  stage.until("the connection to end", () => holder.zk.state === "disconnected");
  expect([finish(), holder.zk.state]).toEqual(["done", "disconnected"]);
});

test("the signal of run() ends its wait for a server", () => {
  const stop = new AbortController();
  const { stage, holder, cutUntilLeaseEnds, endWork, finish } = begin(makeMutex, () => {}, stop.signal);
  cutUntilLeaseEnds();
  endWork();
  stage.pass(20);
  holder.do(() => stop.abort());
  expect(finish()).toBe("disconnected");
});

test("run() still asks a server after an outage if its signal has aborted during work", () => {
  const stop = new AbortController();
  const { holder, cutUntilLeaseEnds, finish } = begin(makeMutex, () => stop.abort(), stop.signal);
  cutUntilLeaseEnds();
  holder.heal();
  expect(finish()).toBe("done");
});

test.each([false, true])("run() resolves if its signal aborts during work; with close(): %p", (closes) => {
  const stop = new AbortController();
  const { holder, finish } = begin(makeMutex, () => {
    stop.abort();
    return closes && holder.zk.close();
  }, stop.signal);
  expect(finish()).toBe("done");
});

test("run() resolves if the replies to its check and its release are lost", () => {
  const { holder, finish } = begin();
  holder.loseAnswers();
  expect(finish()).toBe("done");
});

test.each([true, false])("run() resolves after close(), which work awaits: %p", (isAwaited) => {
  const { holder, finish } = begin(makeMutex, () => isAwaited ? holder.zk.close() : void holder.zk.close());
  expect(finish()).toBe("done");
});

test.each<[string, (lock: Lock) => unknown]>([
  ["signal", ({ signal }) => signal],
  ["multi()", (lock) => lock.multi()],
  ["release()", (lock) => lock.release()],
  ["held, which is false", ({ held }) => held],
])("a loss is left to work that uses %s", (_, use) => {
  const { stage, deleteZnode, finish } = begin(makeMutex, use);
  deleteZnode();
  stage.pass(200);
  expect(finish()).toBe("done");
});

test.each<[string, (lock: Lock) => unknown]>([
  ["reads the token", ({ token }) => token],
  ["prints the lock as JSON", (lock) => JSON.stringify(lock)],
  ["inspects the lock", (lock) => Bun.inspect(lock)],
])("work that %s does not watch for a loss", (_, use) => {
  const { stage, deleteZnode, finish } = begin(makeMutex, use);
  deleteZnode();
  stage.pass(200);
  expect(finish()).toBe("deleted");
});

test("a copy of the lock has its signal", () => {
  let copy: Lock | undefined;
  const { stage, deleteZnode, finish } = begin(makeMutex, (lock) => copy = { ...lock });
  deleteZnode();
  stage.pass(200);
  expect(finish()).toBe("done");
  expect(copy?.signal.aborted).toBe(true);
});

test("work that has only seen that held is true does not watch for a loss", () => {
  const { deleteZnode, finish } = begin(makeMutex, ({ held }) => expect(held).toBe(true));
  deleteZnode();
  expect(finish()).toBe("deleted");
});

test("an error of work stays as it is", () => {
  const { deleteZnode, finish } = begin(makeMutex, () => Promise.reject(new RangeError("its own")));
  deleteZnode();
  expect(finish).toThrow("its own");
});

test("a nested run() rejects at a loss, and resolves if it outlasts the outer one", () => {
  const stage = new RecipeStage();
  const actor = stage.actor();
  const mutex = new Mutex(actor.zk, "/lock", { reentrant: true });
  const outlasting = actor.do(() => mutex.run(() => [mutex.run(() => actor.pause(500).then(() => "late"))]));
  const [inner] = stage.result(outlasting);
  expect(stage.result(actor.do(() => inner))).toBe("late");
  const losing = actor.do((zk) =>
    mutex.run((lock) => lock.signal && mutex.run(({ path }) => zk.delete(path)))
  );
  expect(() => stage.result(losing)).toThrow(LockLostError);
});
