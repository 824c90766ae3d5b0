/**
 * Locks in a program that runs for long. `npm_package_test.ts` runs this file with the package, since each
 * runtime follows the async context in its own way. Arguments: a server's address, and a path for the znodes.
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import process from "node:process";
import { setImmediate } from "node:timers";
import { connect, openClient } from "zoon";
import { Cache, Config, Election, Group, MultiLock, Mutex, Sessions, WorkSplit } from "zoon/recipes";

const [address, root] = process.argv.slice(2);
const other = await connect(address);
await other.create(root);
const chrooted = address + root;
const sessions = new Sessions(() => openClient(chrooted));
const zk = sessions.client;
await zk.connected();
const mutex = new Mutex(zk, "/lock", { reentrant: true });

/** Each gets a listener, and makes Zoon call it. They run within `mutex.run()`. */
const listeners = {
  "Sessions.onEvent at join()": (listener) => whileHeard(listener, () => new Group(sessions, "/g").join("a")),
  "Sessions.onEvent at Cache.open()": (listener) => whileHeard(listener, () => Cache.open(sessions, "/c")),
  "Sessions.onEvent at campaign()": (listener) =>
    whileHeard(listener, () => new Election(sessions, "/e").campaign()),
  "the diagnostics channel": async (listener) => {
    subscribe("zoon:recipes", listener);
    await new Group(zk, "/g").join("b");
    unsubscribe("zoon:recipes", listener);
  },
  "onState of a connection that was opened inside": async (listener) => {
    const client = openClient(chrooted);
    client.onState(listener);
    await client.connected();
    await client.close();
  },
  "a watch of a connection that was opened inside": async (listener) => {
    const client = await connect(chrooted);
    await client.exists("/watched", { watch: listener });
    await client.create("/watched");
    await client.close();
  },
  "the signal of a lock": async (listener) => {
    const lock = await new Mutex(zk, "/second").acquire();
    lock.signal.addEventListener("abort", listener);
    await lock.release();
  },
  "the signal of a membership": async (listener) => {
    const membership = await new Group(zk, "/g").join("c");
    membership.signal.addEventListener("abort", listener);
    await membership.leave();
  },
  "the signal of a WorkSplit's item": async (listener) => {
    const stop = new AbortController();
    const work = (_item, { signal }) =>
      new Promise((resolve) => {
        signal.addEventListener("abort", listener);
        signal.addEventListener("abort", resolve);
        stop.abort();
      });
    await assert.rejects(new WorkSplit(zk, "/split", ["a"]).run(work, stop), { name: "AbortError" });
  },
  "the schema of a Config, at a change": async (listener) => {
    const validate = (value) => (value === 1 && listener(), { value });
    await Config.open(zk, "/config", { "~standard": { version: 1, vendor: "test", validate } });
    await zk.create("/config", "1");
  },
};

async function whileHeard(listener, work) {
  const stop = sessions.onEvent(listener);
  await work();
  stop();
}

for (const [name, provoke] of Object.entries(listeners)) {
  let second;
  const first = await mutex.run(async ({ path }) => {
    await new Promise((resolve, reject) => {
      const listener = () => resolve(void (second ??= mutex.run((lock) => lock.path)));
      provoke(listener).catch(reject);
    });
    return path;
  });
  assert.notEqual(await second, first, `${name} shared the lock`);
}
console.log("listeners wait for their turn");

await mutex.run(async ({ path }) => {
  const findPath = () => mutex.run((lock) => lock.path);
  let resume;
  const resumed = new Promise((resolve) => resume = resolve);
  const { late } = await new Mutex(zk, "/second").run(() => ({ late: resumed.then(findPath) }));
  resume();
  assert.equal(await late, path);
  await new Promise((watch) => zk.exists("/event", { watch }).then(() => other.create(`${root}/event`)));
  assert.equal(await findPath(), path);
});
console.log("calls of work are nested");

const own = new AsyncLocalStorage();
await own.run("request", async () => {
  await mutex.run(async ({ signal }) => {
    assert.equal(own.getStore(), "request");
    await new Promise((watch) => zk.exists("/own", { watch }).then(() => zk.create("/own")));
    assert.equal(own.getStore(), "request");
    signal.addEventListener("abort", () => assert.equal(own.getStore(), "request"));
  });
  assert.equal(own.getStore(), "request");
});
console.log("the program's own context survives");

const runCount = 100;
const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

/** Runs a job that schedules its next run. @returns How many of their locks are in memory in the last run. */
function countKeptLocks(pickLock, overlaps) {
  const locks = [];
  return new Promise((resolve, reject) => {
    const tick = (onBegun) =>
      pickLock(locks.length).run(async (lock) => {
        onBegun?.();
        if (locks.push(new WeakRef(lock)) < runCount) {
          return overlaps ? new Promise((begun) => setImmediate(tick, begun)) : void setImmediate(tick);
        }
        await zk.sync();
        await nextTurn();
        globalThis.gc();
        resolve(locks.filter((each) => each.deref() !== undefined).length);
      }).catch(reject);
    tick();
  });
}

const jobs = {
  "one after another": [() => mutex, false],
  "overlapping, with different locks": [(count) => new Mutex(zk, `/lock${count % 3}`), true],
  "overlapping and reentrant": [() => mutex, true],
  "overlapping and reentrant, with a MultiLock": [
    () => new MultiLock(zk, ["/a", "/b"], { reentrant: true }),
    true,
  ],
};
for (const [name, [pickLock, overlaps]] of Object.entries(jobs)) {
  const count = await countKeptLocks(pickLock, overlaps);
  assert.ok(count < runCount / 4, `${name}: ${count} of ${runCount} locks are in memory`);
}
console.log("runs that have ended are freed");

await sessions.close();
await other.close();
