/** Recipes as plain JavaScript calls them, without types to catch a mistake. */
import { expect, test } from "bun:test";
import { BadArgumentsError } from "../../../src/client/errors.ts";
import * as recipes from "../../../src/recipes/mod.ts";
import { connectFake } from "../client/session.ts";

// eslint-disable-next-line @typescript-eslint/no-explicit-any
type Untyped = Record<string, any>;
const r = recipes as Untyped;
const noWork = () => {};

const mistakes: [string, (zk: unknown) => unknown, string][] = [
  ["no client", () => new r.Mutex(undefined, "/a"), "must be a client from connect()"],
  ["a promise of a client", (zk) => new r.Mutex(Promise.resolve(zk), "/a"), "write await connect("],
  ["Sessions for a lock", (zk) => new r.Mutex(new r.Sessions(() => zk), "/a"), "pass sessions.client"],
  ["a missing path", (zk) => new r.Barrier(zk), "a path must be a string"],
  [
    "an unknown kind of service",
    (zk) => new r.Services(zk, "/a").register({ name: "a", address: "h", serviceType: "static" }),
    "STATIC",
  ],
  ["a path without a slash", (zk) => new r.Queue(zk, "a"), 'must start with "/"'],
  [
    "a time limit for the lock itself",
    (zk) => new r.Mutex(zk, "/a", { timeoutMs: 5 }),
    "in acquire() or run()",
  ],
  ["a misspelt option", (zk) => new r.Semaphore(zk, "/a", 2, { reentrent: true }), "write reentrant"],
  ["an unknown layout", (zk) => new r.ReadWriteLock(zk, "/a", { layout: "zoon" }), "curator, kazoo"],
  ["a number as text", (zk) => new r.Mutex(zk, "/a", { graceMs: "5" }), "graceMs must be a number"],
  ["no work", (zk) => new r.Mutex(zk, "/a").run(), "must be a function, not undefined"],
  ["one path for several", (zk) => new r.MultiLock(zk, "/a"), 'must be an array, not "/a"'],
  ["no lock to downgrade", (zk) => new r.ReadWriteLock(zk, "/a").downgrade(), "from write.acquire()"],
  ["a name for an id", (zk) => new r.Election(zk, "/a", { name: "x" }), "write id"],
  ["no leader's work", (zk) => new r.Election(zk, "/a").run(), "must be a function"],
  ["no number of members", (zk) => new r.DoubleBarrier(zk, "/a"), "at least 1 member"],
  ["an unknown format", (zk) => new r.Counter(zk, "/a", { format: "int" }), "text, int32, int64"],
  ["text to add", (zk) => new r.Counter(zk, "/a").add("1"), 'must be a number, not "1"'],
  ["no ids in a block", (zk) => new r.UniqueIds(zk, "/a", { blockSize: 0 }), "blockSize must be 1 or more"],
  ["a misspelt size", (zk) => new r.UniqueIds(zk, "/a", { blocksize: 5 }), "write blockSize"],
  ["a priority's short name", (zk) => new r.Queue(zk, "/a").put("x", { prio: 1 }), "write priority"],
  ["no schema", (zk) => r.Config.open(zk, "/a"), "needs a schema"],
  ["a cache without a path", (zk) => r.Cache.open(zk), "a path must be a string"],
  ["an id with a slash", (zk) => new r.Group(zk, "/a").join("b/c"), "without a slash"],
  ["a service without address", (zk) => new r.Services(zk, "/a").register({ name: "api" }), "an address"],
  ["an unknown strategy", (zk) => new r.Services(zk, "/a").discover("api", { strategy: "x" }), "roundRobin"],
  ["no instance", () => r.uriOf(null), "pick() returns null"],
  ["no items", (zk) => new r.WorkSplit(zk, "/a"), "must be an array"],
  ["a client for a function", (zk) => new r.Sessions(zk), "() => openClient("],
  ["a promise for a session", (zk) => new r.Sessions(() => Promise.resolve(zk)), "not connect("],
  ["a session for a function", (zk) => r.eachSession(zk, noWork), "() => connect("],
  ["a session without work", () => r.eachSession(noWork), "must be a function"],
];

test.each(mistakes)("%s is refused with the remedy", async (_, call, remedy) => {
  const { client } = await connectFake();
  const error = await new Promise((resolve) => resolve(call(client))).then(() => undefined, (each) => each);
  expect(error).toBeInstanceOf(BadArgumentsError);
  expect((error as Error).message).toContain(remedy);
});
