/** Faults of locks, one at a time, on three servers in virtual time. */
import { expect, test } from "bun:test";
import { BadArgumentsError, ConnectionLossError, SessionExpiredError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { LockLostError, LockTimeoutError, NotHeldError } from "../../../src/recipes/errors.ts";
import { RecipeSession } from "../../../src/recipes/_session.ts";
import type { SessionLeaseHost } from "../../../src/recipes/_session_lease.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { ReadWriteLock } from "../../../src/recipes/read_write_lock.ts";
import type { Actor } from "./actor.ts";
import { RecipeStage, sessionTimeoutMs } from "./lock_stage.ts";

const path = "/locks/one";

test("the lock passes to the next in line when its holder releases it", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const first = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(5_000);
  expect(first.held).toBe(true);
  expect(waiting.isOver).toBe(false);
  one.do(() => first.release());
  const second = stage.result(waiting);
  expect(second.token).toBeGreaterThan(first.token);
  expect(first.held).toBe(false);
  expect(first.signal.aborted).toBe(true);
});

test("a release wakes the next two in line, not the whole line", () => {
  const stage = new RecipeStage();
  const actors = [1, 2, 3, 4, 5].map(() => stage.actor());
  const lock = stage.result(actors[0].do((zk) => new Mutex(zk, path).acquire()));
  const waiting = actors.slice(1).map((actor) => {
    const task = actor.do((zk) => new Mutex(zk, path).acquire());
    stage.pass(20);
    return task;
  });
  let bytes = 0;
  const others = actors.slice(3).flatMap(({ host }) => [...host.endpoints]);
  for (const endpoint of others) endpoint.peer.onWrite = () => bytes++;
  actors[0].do(() => lock.release());
  stage.until("the next holder", () => waiting[0].isOver);
  stage.pass(2);
  expect(bytes).toBe(0);
});

test("a create is not repeated if its reply is lost: the znode is found", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  stage.result(one.do((zk) => new Mutex(zk, path).run(() => {})));
  one.loseAnswers();
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  expect(stage.children(path)).toEqual([lock.path.slice(path.length + 1)]);
  expect(lock.held).toBe(true);
});

test("… also by way of a server that lags behind", () => {
  const stage = new RecipeStage({ syncLimit: 50 });
  const [follower, laggard] = stage.others;
  const one = stage.actor({ servers: [follower.id, laggard.id] });
  stage.result(one.do((zk) => zk.create("/locks")));
  stage.result(one.do((zk) => zk.create(path)));
  const [here, there] = one.server === follower.id ? [follower, laggard] : [laggard, follower];
  stage.pass(20);
  // Packets from the leader to the next server take long.
  const link = stage.ensemble.network.link(stage.leader.host, there.host);
  link.latencyMs = 80;
  stage.ensemble.network.cut(here.host, one.host);
  const taken = one.do((zk) => new Mutex(zk, path).acquire());
  stage.until("the znode", () => stage.children(path).length === 1);
  here.kill();
  const lock = stage.result(taken);
  expect(one.server).toBe(there.id);
  stage.pass(500);
  expect(stage.children(path)).toEqual([lock.path.slice(path.length + 1)]);
});

test("who gives up before the create is answered leaves no znode behind", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  stage.result(one.do((zk) => new Mutex(zk, path).run(() => {})));
  const aborting = new AbortController();
  const taken = one.do((zk) => new Mutex(zk, path).acquire({ signal: aborting.signal }));
  one.do(() => aborting.abort(new Error("no longer needed")));
  expect(() => stage.result(taken)).toThrow("no longer needed");
  stage.pass(100);
  expect(stage.children(path)).toEqual([]);
});

test("busy and broken are different errors, and neither leaves a znode behind", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const lock = stage.result(one.do((zk) => new Mutex(zk, path, { data: "host-7" }).acquire()));
  const busy = two.do((zk) => new Mutex(zk, path).acquire({ timeoutMs: 100 }));
  stage.until("the timeout", () => busy.isOver);
  expect(busy.error).toBeInstanceOf(LockTimeoutError);
  expect(busy.error).toMatchObject({ ahead: 1, holder: "host-7" });
  expect((busy.error as Error).message).toBe(
    'lock "/locks/one": not free within 100 ms: 1 ahead in line, the first is "host-7"',
  );
  two.cut();
  const broken = two.do((zk) => new Mutex(zk, path).acquire({ timeoutMs: 100 }));
  stage.until("the timeout", () => broken.isOver);
  expect(broken.error).toBeInstanceOf(ConnectionLossError);
  two.heal();
  stage.pass(1_000);
  expect(stage.children(path)).toEqual([lock.path.slice(path.length + 1)]);
});

test("a try takes a free lock and writes nothing when it is not free", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).tryAcquire()));
  expect(lock?.held).toBe(true);
  const { lastZxid } = stage.ensemble.history;
  expect(stage.result(two.do((zk) => new Mutex(zk, path).tryAcquire()))).toBeNull();
  expect(stage.ensemble.history.lastZxid).toBe(lastZxid);
});

test("a release while disconnected is done when the session comes back", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  one.cut();
  stage.until("the loss", () => one.zk.state === "disconnected");
  one.do(() => lock.release());
  stage.pass(50);
  expect(stage.children(path).length).toBe(1);
  one.heal();
  stage.until("the release", () => stage.children(path).length === 0);
});

test("a failover costs nobody a lock", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  let wasDisconnected = false;
  one.zk.onState(({ state }) => wasDisconnected ||= state === "disconnected");
  stage.leader.kill();
  stage.server(one.server || 1).kill();
  stage.pass(300);
  for (const server of stage.ensemble.servers) if (!server.isOn) server.start();
  stage.until("the session", () => wasDisconnected && one.zk.state === "connected");
  stage.pass(5_000);
  expect(lock.held).toBe(true);
  expect(lock.signal.aborted).toBe(false);
});

test("a lock with the longest grace outlives a connection that hangs for 7/30 of the session timeout", () => {
  for (const afterMs of [10, 320, 2_300]) {
    const stage = new RecipeStage();
    const one = stage.actor();
    const lock = stage.result(
      one.do((zk) => new Mutex(zk, path, { graceMs: sessionTimeoutMs / 5 }).acquire()),
    );
    expect(lock.signal.aborted).toBe(false);
    stage.pass(afterMs);
    one.cut();
    stage.pass(sessionTimeoutMs * 7 / 30);
    expect(lock.signal.aborted).toBe(false);
  }
});

test("a holder that is cut off is told before another one gets the lock", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const lock = stage.result(one.do((zk) => new Mutex(zk, path, { graceMs: 100 }).acquire()));
  let toldMs = Infinity;
  lock.signal.addEventListener("abort", () => toldMs = stage.ensemble.nowMs);
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(1_000);
  one.cut();
  stage.until("the holder to hear of it", () => lock.signal.aborted);
  expect(lock.signal.reason).toBeInstanceOf(LockLostError);
  expect(lock.signal.reason).toMatchObject({ why: "disconnected" });
  stage.result(waiting);
  expect(stage.ensemble.nowMs).toBeGreaterThan(toldMs + 100);
});

test("answered pings of a follower that has lost its leader keep no lock", () => {
  // The follower serves for 5 s without its leader, which ends the session after 2.
  const stage = new RecipeStage({ syncLimit: 50 });
  const [follower] = stage.others;
  const one = stage.actor({ servers: [follower.id] });
  const two = stage.actor({ servers: [stage.leader.id] });
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(500);
  stage.cut(follower);
  stage.until("the next holder", () => {
    expect(waiting.isOver && lock.held).toBe(false);
    return waiting.isOver;
  });
  expect(lock.signal.aborted).toBe(true);
});

test("a program that was paused knows at once that it lost its lock, and cannot write under it", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(100);
  one.process.pause();
  const next = stage.result(waiting);
  expect(next.token).toBeGreaterThan(lock.token);
  expect(lock.held).toBe(false);
  const written = one.do(() => lock.multi().setData("/locks", "late").commit());
  one.process.resume();
  stage.until("the write", () => written.isOver);
  expect(written.error === null).toBe(false);
  expect(stage.result(two.do((zk) => zk.getData("/locks"))).stat.version).toBe(0);
});

test("writes under a lock are done only while it is held", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  stage.result(one.do((zk) => zk.create("/report")));
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const results = stage.result(one.do(() => lock.multi().setData("/report", "1").commit()));
  expect(results.map(({ op }) => op)).toEqual(["setData"]);
  const wrong = one.do(() => lock.multi().setData("/report", "2").delete("/none").commit());
  stage.until("the answer", () => wrong.isOver);
  expect(wrong.error).toMatchObject({ name: "MultiError", index: 1, path: "/none" });
  const late = one.do((zk) => {
    void zk.delete(lock.path);
    return lock.multi().setData("/report", "3").commit();
  });
  stage.until("the answer", () => late.isOver);
  expect(late.error).toBeInstanceOf(NotHeldError);
  stage.pass(10);
  expect(lock.signal.reason).toMatchObject({ why: "deleted" });
  expect(stage.result(one.do((zk) => zk.getData("/report"))).stat.version).toBe(1);
});

test("the container of a lock may vanish between two uses", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const first = stage.result(one.do((zk) => new Mutex(zk, path).run(({ token }) => token)));
  stage.result(one.do((zk) => zk.delete(path)));
  stage.result(one.do((zk) => zk.delete("/locks")));
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  expect(lock.path).toEndWith("-lock-0000000000");
  expect(lock.token).toBeGreaterThan(first);
});

test("calls of one client pass the lock on without waiting for a server, but not past another client", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const acquire = (actor: Actor) => {
    const task = actor.do((zk) => new Mutex(zk, path).acquire());
    stage.pass(20);
    return task;
  };
  const [first, second, other, third] = [acquire(one), acquire(one), acquire(two), acquire(one)];
  one.cut();
  one.do(() => first.result.release());
  stage.pass(1);
  expect([first.result.held, second.result.held, other.isOver, third.isOver]).toEqual([
    false,
    true,
    false,
    false,
  ]);
  one.heal();
  one.do(() => second.result.release());
  stage.result(other);
  stage.pass(1_000);
  expect(third.isOver).toBe(false);
  two.do(() => other.result.release());
  expect(stage.result(third).token).toBeGreaterThan(other.result.token);
});

test("a call that gives up does not pass on the lock that it never had", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const holder = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const hasty = one.do((zk) => new Mutex(zk, path).acquire({ timeoutMs: 100 }));
  stage.pass(20);
  const patient = one.do((zk) => new Mutex(zk, path).acquire());
  stage.until("the timeout", () => hasty.isOver);
  stage.pass(1_000);
  expect(patient.isOver).toBe(false);
  one.do(() => holder.release());
  expect(stage.result(patient).held).toBe(true);
});

test("waits that gave up for the same client's lock leave no listeners behind", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const holder = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const { lease, ownNodes } = RecipeSession.of(one.zk);
  let calls = 0;
  const node = ownNodes.get(holder.path)!;
  const { onOver } = node;
  node.onOver = (callback) => onOver.call(node, () => (calls++, callback()));
  const users = new Set<SessionLeaseHost>();
  const { add, delete: remove } = lease;
  lease.add = (user) => (users.add(user), add.call(lease, user));
  lease.delete = (user) => (users.delete(user), remove.call(lease, user));
  const acquire = (timeoutMs: number) => one.do((zk) => new Mutex(zk, path).acquire({ timeoutMs }));
  for (let round = 0; round < 20; round++) {
    const hasty = acquire(50);
    stage.until("the timeout", () => hasty.isOver);
    expect(hasty.error).toBeInstanceOf(LockTimeoutError);
  }
  expect(users.size).toBe(0);
  const patient = acquire(1_000);
  stage.pass(50);
  one.do(() => holder.release());
  expect(stage.result(patient).held).toBe(true);
  expect(calls).toBe(1);
});

test("a waiter gets the lock when the session before it ends", () => {
  const stage = new RecipeStage();
  const [one, two, three] = [stage.actor(), stage.actor(), stage.actor()];
  stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(50);
  const last = three.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(50);
  two.kill();
  stage.pass(2 * sessionTimeoutMs);
  expect(last.isOver).toBe(false);
  one.kill();
  expect(stage.result(last).held).toBe(true);
});

test("a holder hears that its client is being closed before the next one gets the lock", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(50);
  one.do((zk) => {
    const { signal } = lock;
    void zk.close();
    expect(signal.reason).toMatchObject({ why: "closed" });
  });
  expect(lock.held).toBe(false);
  stage.result(waiting);
});

test("who waits hears that its own session has ended", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(50);
  two.cut();
  stage.until("the end", () => waiting.isOver);
  expect(waiting.error).toBeInstanceOf(SessionExpiredError);
});

test("a waiter whose znode was deleted lines up again", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  const lock = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const waiting = two.do((zk) => new Mutex(zk, path).acquire());
  stage.pass(50);
  const [, own] = stage.children(path);
  stage.result(one.do((zk) => zk.delete(`${path}/${own}`)));
  one.do(() => lock.release());
  expect(stage.result(waiting).path).not.toEndWith(own);
});

test("readers share, a writer waits for all of them and holds up those behind it", () => {
  const stage = new RecipeStage();
  const [one, two, three, four] = [1, 2, 3, 4].map(() => stage.actor());
  const readers = [one, two].map((actor) =>
    stage.result(actor.do((zk) => new ReadWriteLock(zk, path).read.acquire()))
  );
  const writer = three.do((zk) => new ReadWriteLock(zk, path).write.acquire());
  stage.pass(50);
  const later = four.do((zk) => new ReadWriteLock(zk, path).read.acquire());
  stage.pass(50);
  two.do(() => readers[1].release());
  stage.pass(50);
  expect([writer.isOver, later.isOver]).toEqual([false, false]);
  one.do(() => readers[0].release());
  const lock = stage.result(writer);
  stage.pass(50);
  expect(later.isOver).toBe(false);
  three.do(() => lock.release());
  stage.result(later);
});

test.each(["curator", "kazoo"] as const)(
  "a write lock becomes a read lock, and no writer gets in between (%s)",
  (layout) => {
    const stage = new RecipeStage();
    const [one, two, three] = [1, 2, 3].map(() => stage.actor());
    const lockOf = (zk: ZooKeeper) => new ReadWriteLock(zk, path, { layout });
    const written = stage.result(one.do((zk) => lockOf(zk).write.acquire()));
    const reader = two.do((zk) => lockOf(zk).read.acquire());
    stage.pass(50);
    const writer = three.do((zk) => lockOf(zk).write.acquire());
    stage.pass(50);
    const read = stage.result(one.do((zk) => lockOf(zk).downgrade(written)));
    expect([written.held, read.held, read.token]).toEqual([false, true, written.token]);
    const other = stage.result(reader);
    two.do(() => other.release());
    stage.pass(5_000);
    expect([writer.isOver, read.held]).toEqual([false, true]);
    one.do(() => read.release());
    expect(stage.result(writer).token).toBeGreaterThan(read.token);
  },
);

test("a writer that waits alone does not take a read lock's place for free", () => {
  const stage = new RecipeStage();
  for (const layout of ["curator", "kazoo"] as const) {
    const [one, two] = [stage.actor(), stage.actor()];
    const written = stage.result(one.do((zk) => new ReadWriteLock(zk, path, { layout }).write.acquire()));
    const writer = two.do((zk) => new ReadWriteLock(zk, path, { layout }).write.acquire());
    stage.pass(50);
    const read = stage.result(one.do((zk) => new ReadWriteLock(zk, path, { layout }).downgrade(written)));
    stage.pass(5_000);
    expect([writer.isOver, read.held]).toEqual([false, true]);
    one.do(() => read.release());
    const next = stage.result(writer);
    two.do(() => next.release());
  }
});

test("only a write lock that is held becomes a read lock, and a failure leaves no znode behind", () => {
  const stage = new RecipeStage();
  const one = stage.actor();
  const written = stage.result(one.do((zk) => new ReadWriteLock(zk, path).write.acquire()));
  const late = one.do((zk) => {
    void zk.delete(written.path);
    return new ReadWriteLock(zk, path).downgrade(written);
  });
  const again = one.do((zk) => new ReadWriteLock(zk, path).downgrade(written));
  const mutex = stage.result(one.do((zk) => new Mutex(zk, path).acquire()));
  const foreign = one.do((zk) => new ReadWriteLock(zk, path).downgrade(mutex));
  stage.until("the answers", () => late.isOver && again.isOver && foreign.isOver);
  expect(late.error).toBeInstanceOf(NotHeldError);
  expect(again.error).toBeInstanceOf(NotHeldError);
  expect(foreign.error).toBeInstanceOf(BadArgumentsError);
  expect(stage.children(path)).toHaveLength(1);
});
