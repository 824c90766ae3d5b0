/**
 * The promises of `zoon watch` in docs/guide/locks.md, with a server in memory. The test decides when a run
 * of the command ends, and when time passes.
 */
import { afterEach, beforeEach, expect, jest, spyOn, test } from "bun:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { readsAheadMax, runWatch } from "../../../../cli/coordinate/watch/run.ts";
import * as sessions from "../../../../cli/lib/connect/client_session.ts";
import * as commands from "../../../../cli/lib/user_command/child_command.ts";
import { Client } from "../../../../src/client/client.ts";
import { Perms } from "../../../../src/protocol/acl.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { collectPrinted } from "../../../kit/printed.ts";
import { type MemoryClientOptions, MemoryServer } from "../memory_server.ts";
import type { WatchFlags } from "../../../../cli/coordinate/watch/command.ts";

/** A run of the command. */
interface Run {
  readonly env: Readonly<Record<string, string>>;
  readonly input: string | undefined;
  readonly signals: string[];
  end(code: number): void;
}

const timeout = 60_000;
let mocks: DisposableStack;

beforeEach(() => {
  mocks = new DisposableStack();
  jest.useFakeTimers();
  mocks.defer(() => jest.useRealTimers());
});
afterEach(() => mocks.dispose());

/** Lets all requests, replies and events arrive. They take turns of the event loop, and no time. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 40; turn++) await nextTurn();
}

/** Watches /a, which has the data "0". */
async function watch(flags: Partial<WatchFlags>, command = ["reload"], options?: MemoryClientOptions) {
  const server = new MemoryServer();
  const zk = await server.connect();
  await zk.create("/a", "0");
  const runs: Run[] = [];
  const printed = mocks.use(collectPrinted());
  mocks.use(spyOn(sessions, "openSessionFromFlags").mockImplementation(() => server.connect(options)));
  mocks.use(spyOn(sessions, "reopenSessionFromFlags").mockImplementation(() => server.connect()));
  const start = (_words: string[], env: Run["env"], input?: Uint8Array) => {
    const { promise: ended, resolve: end } = Promise.withResolvers<number>();
    const signals: string[] = [];
    runs.push({ env, input: input && Buffer.from(input).toString(), signals, end });
    return { ended, forward: (name: string) => signals.push(name), [Symbol.dispose]() {} };
  };
  mocks.use(spyOn(commands, "ChildCommand").mockImplementation(start as never));
  let onSignal: (name: commands.CommandSignal) => void;
  const listen = (listener: typeof onSignal) => (onSignal = listener, { [Symbol.dispose]() {} });
  mocks.use(spyOn(commands, "SignalListener").mockImplementation(listen as never));

  const watching = {
    server,
    zk,
    runs,
    printed,
    /** Undefined while it runs. */
    code: undefined as number | undefined,
    async set(...values: string[]) {
      for (const value of values) await zk.setData("/a", value);
      await settle();
    },
    endRun: (code = 0) => (runs.at(-1)!.end(code), settle()),
    signal: (name: commands.CommandSignal) => (onSignal(name), settle()),
    pass: (ms: number) => (jest.advanceTimersByTime(ms), settle()),
  };
  void runWatch("/a", command, flags as WatchFlags).then((code) => watching.code = code);
  await settle();
  return watching;
}

test("runs never overlap, and five changes during a run start the command once more", async () => {
  const { runs, set, endRun } = await watch({ data: true });
  await set("first");
  await set("1", "2", "3", "4", "5");
  expect(runs).toHaveLength(1);
  for (let left = 5; left > 0; left--) await endRun();
  expect(runs.map(({ input }) => input)).toEqual(["first", "5"]);
  await set("later");
  expect(runs).toHaveLength(3);
});

test("without a command, each event sends its read at once, and the lines keep their order", async () => {
  const held = Promise.withResolvers<void>();
  const onRequest = (opCode: number) => opCode === OpCode.getData ? held.promise : undefined;
  const { zk, printed } = await watch({ data: true, recursive: true }, [], { onRequest });
  using getData = spyOn(Client.prototype, "getData");
  for (const name of ["x", "y", "z"]) await zk.create(`/a/${name}`, name);
  await settle();
  expect([getData.mock.calls.length, printed.out]).toEqual([3, ""]);
  held.resolve();
  await settle();
  expect(printed.out).toBe("NodeCreated /a/x x\nNodeCreated /a/y y\nNodeCreated /a/z z\n");
});

test("a burst of events keeps the reads in flight below the client's limit, and each event is printed", async () => {
  const held = Promise.withResolvers<void>();
  const { zk, printed } = await watch({ data: true }, []);
  using getData = spyOn(Client.prototype, "getData").mockImplementation(() =>
    held.promise.then(() => ({ data: null }) as never)
  );
  const count = readsAheadMax + 10;
  await Promise.all(Array.from({ length: count }, () => zk.setData("/a", "")));
  await settle();
  expect(getData.mock.calls.length).toBe(1 + readsAheadMax);
  held.resolve();
  await settle();
  expect(printed.out).toBe("NodeDataChanged /a\n".repeat(count));
});

test("the changes that wait for their turn are printed after a lost connection", async () => {
  const held = Promise.withResolvers<"lose request">();
  let reads = 0;
  const { zk, printed } = await watch({ data: true, recursive: true }, [], {
    onRequest: (code) => code === OpCode.getData && reads++ === 0 ? held.promise : "pass",
  });
  for (const name of ["x", "y", "z"]) await zk.create(`/a/${name}`, name);
  await settle();
  held.resolve("lose request");
  await settle();
  await settle();
  expect(printed.out).toBe("NodeCreated /a/y y\nNodeCreated /a/z z\nReconnected /a 0\n");
});

test("the run after several changes gets the newest event", async () => {
  const { zk, runs, set, endRun } = await watch({ initial: true, recursive: true });
  await set("1");
  const { stat } = await zk.create("/a/b");
  await settle();
  await endRun();
  expect(runs.map(({ env, input }) => [env, input])).toEqual([
    [{ ZOON_EVENT: "Initial", ZOON_PATH: "/a", ZOON_ZXID: "-1" }, undefined],
    [{ ZOON_EVENT: "NodeCreated", ZOON_PATH: "/a/b", ZOON_ZXID: String(stat.czxid) }, undefined],
  ]);
});

test.each(
  [
    [{}, [
      "NodeDataChanged /a",
      "NodeChildrenChanged /a",
      "NodeChildrenChanged /a",
      "NodeDeleted /a",
      "NodeCreated /a",
    ]],
    [{ recursive: true }, [
      "NodeDataChanged /a",
      "NodeCreated /a/b",
      "NodeDeleted /a/b",
      "NodeDeleted /a",
      "NodeCreated /a",
    ]],
    [{ once: true }, ["NodeDataChanged /a"]],
    [{ once: true, initial: true }, ["Initial /a"]],
  ] as const,
)("without a command, %j prints a line for each event", async (flags, lines) => {
  const watching = await watch(flags, []);
  await watching.zk.multi().setData("/a", "1").create("/a/b").delete("/a/b").delete("/a").create("/a")
    .commit();
  await settle();
  expect([watching.printed.out, watching.code]).toEqual([
    `${lines.join("\n")}\n`,
    "once" in flags ? 0 : undefined,
  ]);
});

test("--data tells an empty znode from a missing one", async () => {
  const { zk, runs, set, endRun } = await watch({ data: true });
  await set("");
  await zk.delete("/a");
  await settle();
  await endRun();
  expect(runs.map(({ env, input }) => [env.ZOON_EXISTS, input])).toEqual([["true", ""], ["false", ""]]);
});

test.each(
  [
    [{}, 7, 7, 1],
    [{ keepGoing: true }, 7, undefined, 2],
    [{ once: true }, 0, 0, 1],
    [{ once: true, keepGoing: true }, 7, 7, 1],
  ] as const,
)("with %j and a command that ends with %d, the exit code is %p", async (flags, ending, code, runs) => {
  const watching = await watch(flags);
  await watching.set("1", "2");
  await watching.endRun(ending);
  expect([watching.code, watching.runs.length]).toEqual([code, runs]);
});

test.each([[{}, 1], [{ keepGoing: true }, undefined]] as const)(
  "with %j, data that cannot be read starts no command, and the exit code is %p",
  async (flags, code) => {
    const watching = await watch({ ...flags, data: true });
    await watching.set("1", "secret");
    await watching.zk.setAcl("/a", [{ perms: Perms.write, scheme: "world", id: "anyone" }]);
    await watching.endRun();
    expect([watching.code, watching.runs.length]).toEqual([code, 1]);
  },
);

test("--timeout ends with 124 if no event came", async () => {
  const watching = await watch({ timeout });
  await watching.pass(timeout - 1);
  expect(watching.code).toBeUndefined();
  await watching.pass(1);
  expect([watching.code, watching.printed.err]).toEqual([124, expect.stringContaining("/a did not change")]);
});

test("--timeout ends with 0 after an event", async () => {
  const watching = await watch({ timeout }, []);
  await watching.set("1");
  await watching.pass(timeout);
  expect(watching.code).toBe(0);
});

test.each(["--timeout", "SIGTERM"])("%s lets a run end, and starts no other", async (cause) => {
  const watching = await watch({ timeout, keepGoing: true });
  await watching.set("1", "2");
  await (cause === "SIGTERM" ? watching.signal(cause) : watching.pass(timeout));
  expect(watching.code).toBeUndefined();
  await watching.endRun(9);
  expect([watching.code, watching.runs.map(({ signals }) => signals)])
    .toEqual([9, [cause === "SIGTERM" ? [cause] : []]]);
});

test("SIGUSR1 goes to the command and ends nothing, and SIGINT between runs ends with 130", async () => {
  const watching = await watch({ initial: true });
  await watching.signal("SIGUSR1");
  await watching.endRun();
  await watching.signal("SIGUSR1");
  expect([watching.code, watching.runs[0].signals]).toEqual([undefined, ["SIGUSR1"]]);
  await watching.signal("SIGINT");
  expect(watching.code).toBe(130);
});

test("after a lost connection the command runs at Reconnected", async () => {
  let reads = 0;
  const { runs, set } = await watch({ data: true }, ["reload"], {
    onRequest: (code) => code === OpCode.getData && reads++ === 0 ? "lose request" : "pass",
  });
  await set("1");
  await settle();
  expect(runs.map(({ env, input }) => [env.ZOON_EVENT, input])).toEqual([["Reconnected", "1"]]);
});

test("after its session has expired it says Reconnected, and watches again", async () => {
  const { server, printed } = await watch({}, []);
  server.clock.nowMs += 600_000;
  server.hub.tick();
  server.settle();
  await settle();
  await settle();
  await (await server.connect()).setData("/a", "1");
  await settle();
  expect(printed.out).toBe("Reconnected /a\nNodeDataChanged /a\n");
});

test("with -r --data, the command runs for the newest change of each znode", async () => {
  const { zk, runs, endRun } = await watch({ recursive: true, data: true });
  await zk.multi().create("/a/x", "1").create("/a/y", "2").create("/a/z", "3").setData("/a/y", "4").commit();
  await settle();
  for (let left = 4; left > 0; left--) await endRun();
  expect(runs.map(({ env, input }) => `${env.ZOON_PATH} ${input}`)).toEqual(["/a/x 1", "/a/z 3", "/a/y 4"]);
});

test.each(
  [[{}, false, undefined], [{}, true, 0], [{ recursive: true }, false, 0]] as const,
)(
  "with --once %j and a change during the outage: %p, the exit code after a reconnect is %p",
  async (flags, isChanged, code) => {
    const watching = await watch({ ...flags, once: true }, []);
    const { server } = watching;
    const reopening = Promise.withResolvers<void>();
    spyOn(sessions, "reopenSessionFromFlags").mockImplementation(() =>
      reopening.promise.then(() => server.connect())
    );
    server.clock.nowMs += 600_000;
    server.hub.tick();
    server.settle();
    await settle();
    if (isChanged) await (await server.connect()).setData("/a", "1");
    reopening.resolve();
    await settle();
    await settle();
    expect([watching.code, watching.printed.out]).toEqual([code, code === 0 ? "Reconnected /a\n" : ""]);
  },
);
