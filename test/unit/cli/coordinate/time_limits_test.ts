/** The flags of `lock`, `elect`, `barrier`, `watch` and `discover` that take a time, in virtual time. */
import { expect, jest, spyOn, test } from "bun:test";
import timers, { setImmediate as nextTurn } from "node:timers/promises";
import { loadCommands } from "../../../../cli/command_table.ts";
import * as sessions from "../../../../cli/lib/connect/client_session.ts";
import * as commands from "../../../../cli/lib/user_command/child_command.ts";
import { HeldRun } from "../../../../cli/lib/user_command/held_command.ts";
import { environmentOf } from "../../../../src/client/internals.ts";
import { Mutex } from "../../../../src/recipes/mod.ts";
import type { ManualClock } from "../../../kit/memory/manual_clock.ts";
import { collectPrinted } from "../../../kit/printed.ts";
import { MemoryServer } from "../memory_server.ts";
import { run } from "../_run.ts";

test.each([
  ["lock /held -w 500ms -- true", 124, 'zoon: /held is locked by "me", and was not free within 500 ms\n'],
  ["lock /free --hold 500ms -- true", 0, ""],
  ["elect /held --timeout 500ms -- true", 124, "zoon: not elected within 500 ms: me leads /held\n"],
  ["barrier /held --timeout 500ms", 124, "zoon: /held: the barrier was not removed within 500 ms\n"],
  [
    "barrier /free --count 2 --timeout 500ms",
    124,
    "zoon: /free: fewer than 2 programs arrived within 500 ms\n",
  ],
  ["watch /held --timeout 500ms", 124, "zoon: /held did not change within 500 ms\n"],
  ["discover /free web --timeout 500ms", 124, "no instance of web in /free within 500 ms\n"],
])("%s ends after that time, and no sooner", async (line, exitCode, message) => {
  const words = line.split(" ");
  const command = Object.values((await loadCommands(words[0])).groups).flat();
  // A module takes time to load, and not only turns of the event loop.
  await import(`../../../../cli/coordinate/${words[0]}/run.ts`);
  const server = new MemoryServer();
  const zk = await server.connect();
  const held = await new Mutex(await server.connect(), "/held", { data: "me" }).acquire();
  const clock = environmentOf(zk).clock as ManualClock;
  using mocks = new DisposableStack();
  jest.useFakeTimers();
  // A command below the holder may wait for the lock only because it has a time limit.
  process.env.ZOON_HELD_LOCKS = held.path;
  mocks.defer(() => {
    jest.useRealTimers();
    process.exitCode = 0;
  });
  // Bun's fake timers leave this module real.
  mocks.use(
    spyOn(timers, "setTimeout").mockImplementation((ms) => new Promise((end) => setTimeout(end, ms))),
  );
  const printed = mocks.use(collectPrinted());
  mocks.use(spyOn(HeldRun.prototype, "withSession").mockImplementation((work) => work(zk)));
  mocks.use(spyOn(sessions, "openSessionFromFlags").mockResolvedValue(zk));
  const start = () => ({ ended: Promise.resolve(0), [Symbol.dispose]() {} });
  mocks.use(spyOn(commands, "ChildCommand").mockImplementation(start as never));

  let end: unknown;
  void run(command, words).then(({ exitCode, err }) =>
    end = [exitCode ?? process.exitCode, printed.err + err]
  );
  const ends = [];
  for (const ms of [0, 499, 1]) {
    jest.advanceTimersByTime(ms);
    clock.fireDue(clock.nowMs += ms);
    for (let turn = 0; turn < 100; turn++) await nextTurn();
    ends.push(end);
  }
  expect(ends).toEqual([undefined, undefined, [exitCode, message]]);
});
