/** What a lock asks of its server, request by request. */
import { expect, test } from "bun:test";
import { AsyncLocalStorage } from "node:async_hooks";
import { provideAsyncContext } from "../../../src/client/async_context.ts";
import { BadArgumentsError } from "../../../src/client/errors.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { nodeName } from "../../../src/protocol/path.ts";
import { SelfDeadlockError } from "../../../src/recipes/errors.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { ReadWriteLock } from "../../../src/recipes/read_write_lock.ts";
import { failure } from "../../kit/failure.ts";
import { writeStat } from "../../kit/memory/scripted_servers.ts";
import { connectFake, type FakeSession, reconnect } from "../client/session.ts";

const context = new AsyncLocalStorage();
provideAsyncContext(context);

/** Answers a create and the list behind it. @param ahead Paths of the znodes that are there already. */
function grant({ connection }: FakeSession, ahead: readonly string[] = []): string {
  const created = connection.expect(OpCode.create2);
  const path = `${created.body.string()}000000000${ahead.length}`;
  connection.reply(created, {
    body: (writer: JuteWriter) => {
      writer.string(path);
      writeStat(writer);
    },
  });
  connection.reply(connection.expect(OpCode.getChildren2), {
    body: (writer: JuteWriter) => {
      writer.vector([...ahead, path], (writer, each) => writer.string(nodeName(each)));
      writeStat(writer);
    },
  });
  return path;
}

/** Answers the check at the end of a `run()`: the lock's znode still exists. */
async function confirm({ world, connection }: FakeSession, times = 1): Promise<void> {
  for (let count = 0; count < times; count++) {
    await world.settle();
    const sync = connection.expect(OpCode.sync);
    connection.reply(sync, { body: (writer: JuteWriter) => writer.string(sync.body.string()) });
    connection.reply(connection.expect(OpCode.exists), { body: writeStat });
  }
}

/** Answers the deletion of a lock's znode. */
function giveBack({ connection }: FakeSession): void {
  connection.reply(connection.expect(OpCode.delete));
}

test("a free lock costs one round trip, and its release does not wait", async () => {
  const session = await connectFake();
  const { world, client, connection } = session;
  const writes = connection.writes;
  const taken = new Mutex(client, "/lock").acquire();
  await world.settle();
  expect(connection.writes).toBe(writes + 1);
  expect(grant(session)).toMatch(
    /^\/lock\/_c_[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}-lock-0000000000$/,
  );
  const lock = await taken;
  expect(lock.held).toBe(true);
  await lock[Symbol.asyncDispose]();
  expect(lock.held).toBe(false);
  await world.settle();
  giveBack(session);
});

test("run() sends its check and its release together, and no check if work has begun a multi", async () => {
  const session = await connectFake();
  const { world, client, connection } = session;
  const checked = new Mutex(client, "/lock").run(() => "done");
  await world.settle();
  grant(session);
  await confirm(session);
  giveBack(session);
  expect(await checked).toBe("done");
  const fenced = new Mutex(client, "/lock").run((lock) => lock.multi());
  await world.settle();
  grant(session);
  await fenced;
  await world.settle();
  giveBack(session);
  expect(connection.requests).toEqual([]);
});

test("a lock that ends with its client gives no warning, though it is released while the client closes", async () => {
  const session = await connectFake();
  const { world, client, connection } = session;
  const warnings: string[] = [];
  Object.assign(world, { warn: (message: string) => void warnings.push(message) });
  const running = new Mutex(client, "/lock").run(({ signal }) =>
    new Promise((resolve) => signal.addEventListener("abort", resolve))
  );
  await world.settle();
  grant(session);
  await world.settle();
  connection.reply(connection.expect(OpCode.exists), { body: writeStat });
  const closed = client.close();
  await running;
  await world.settle();
  connection.reply(connection.expect(OpCode.closeSession));
  await closed;
  expect(warnings).toEqual([]);
});

test.each(["its own client's", "another client's"])(
  "a call behind %s lock fails and leaves no timer, if the line and the session's end arrive together",
  async (whose) => {
    const session = await connectFake();
    const { world, client, connection } = session;
    const mutex = new Mutex(client, "/lock");
    let holder = "/lock/other-lock-0000000000";
    if (whose === "its own client's") {
      void mutex.acquire();
      await world.settle();
      holder = grant(session);
      await world.settle();
    }
    const errors: string[] = [];
    mutex.acquire().catch(({ name }) => errors.push(name));
    await world.settle();
    void client.close();
    grant(session, [holder]);
    connection.reply(connection.expect(OpCode.closeSession));
    await world.advance(100);
    expect([errors, world.clock.timers.size]).toEqual([["ClientClosedError"], 0]);
  },
);

test("the async context does not grow if each run starts the next", async () => {
  const session = await connectFake();
  const mutex = new Mutex(session.client, "/lock");
  let inContext = <T>(work: () => T) => work();
  for (let count = 0; count < 3; count++) {
    const running = inContext(() => mutex.run(() => AsyncLocalStorage.snapshot()));
    await session.world.settle();
    grant(session);
    await confirm(session);
    inContext = await running;
    await session.world.settle();
    giveBack(session);
  }
  expect(inContext(() => context.getStore())).toEqual([{ scopes: [] }]);
});

test("a reentrant run that outlasts the outer one does not pass the released lock on", async () => {
  const session = await connectFake();
  const mutex = new Mutex(session.client, "/lock", { reentrant: true });
  const { promise: released, resolve: onReleased } = Promise.withResolvers<void>();
  const outer = mutex.run(async () => {
    const inner = mutex.run(() => released.then(() => mutex.acquire()));
    await session.world.settle();
    return { inner };
  });
  await session.world.settle();
  grant(session);
  await session.world.settle();
  await confirm(session);
  const { inner } = await outer;
  onReleased();
  await session.world.settle();
  giveBack(session);
  grant(session);
  expect((await inner).held).toBe(true);
});

test("a create without a reply is looked for behind another write, which comes after all that was proposed", async () => {
  const session = await connectFake();
  new Mutex(session.client, "/lock").acquire().catch(() => {});
  await session.world.settle();
  session.connection.expect(OpCode.create2);
  await reconnect(session);
  const { connection } = session;
  const write = connection.expect(OpCode.multi);
  expect(connection.requests).toEqual([]);
  connection.reply(write, {
    body: (writer) => {
      for (const [type, isLast, code] of [[OpCode.check, false, 0], [-1, true, -1]] as const) {
        writer.int(type);
        writer.bool(isLast);
        writer.int(code);
      }
    },
  });
  await session.world.settle();
  connection.expect(OpCode.getChildren2);
});

test("a nested call fails instead of waiting for itself, or takes part where that was asked for", async () => {
  const session = await connectFake();
  const nested = new Mutex(session.client, "/lock", { reentrant: true });
  const running = new Mutex(session.client, "/lock").run(async (lock) => {
    expect(await failure(new Mutex(session.client, "/lock").acquire())).toBeInstanceOf(SelfDeadlockError);
    expect(await failure(new Mutex(session.client, "/lock").tryAcquire())).toBeInstanceOf(SelfDeadlockError);
    return await nested.run(async (inner) => {
      await inner.release();
      return [inner.path === lock.path, inner.held, lock.held];
    });
  });
  await session.world.settle();
  grant(session);
  await confirm(session);
  expect(await running).toEqual([true, true, true]);
  // The lock has been given back, so the next call is no nested one.
  const next = nested.acquire();
  await session.world.settle();
  giveBack(session);
  grant(session);
  expect((await next).held).toBe(true);
});

test("the write lock cannot be taken within a read lock; the read lock can be taken within the write lock", async () => {
  const session = await connectFake();
  const { read, write } = new ReadWriteLock(session.client, "/lock", { reentrant: true });
  const reading = read.run(() => failure(write.acquire()));
  await session.world.settle();
  grant(session);
  await confirm(session);
  expect((await reading).message).toContain("acquire the write lock first");
  const writing = write.run(() => read.run(({ held }) => held));
  await session.world.settle();
  giveBack(session);
  grant(session);
  await confirm(session, 2);
  expect(await writing).toBe(true);
});

test("a write lock within a read lock within the write lock shares it, and only while that is held", async () => {
  const session = await connectFake();
  const { world } = session;
  const { read, write } = new ReadWriteLock(session.client, "/lock", { reentrant: true });
  const { promise: released, resolve: onReleased } = Promise.withResolvers<void>();
  const outer = write.run(async (lock) => {
    const innermost = await read.run(() => write.run(({ path }) => path));
    const late = read.run(() => released.then(() => write.acquire()));
    await world.settle();
    return { innermost, isHeld: lock.held, late };
  });
  await world.settle();
  const path = grant(session);
  await confirm(session, 2);
  await world.settle();
  await confirm(session);
  const { innermost, isHeld, late } = await outer;
  expect([innermost, isHeld]).toEqual([path, true]);
  onReleased();
  await world.settle();
  giveBack(session);
  const next = grant(session);
  expect(await late).toMatchObject({ path: next, held: true });
});

test("a grace that is too long for the session timeout is refused", async () => {
  const { client } = await connectFake();
  const error = await failure(new Mutex(client, "/lock", { graceMs: 2_000 }).acquire());
  expect(error).toBeInstanceOf(BadArgumentsError);
  expect(error.message).toContain("graceMs must be 0 to 1800, a fifth of the session timeout, not 2000");
});
