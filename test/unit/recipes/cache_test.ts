import { expect, test } from "bun:test";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { Cache } from "../../../src/recipes/cache.ts";
import { dataBody, writeStat } from "../../kit/memory/scripted_servers.ts";
import { connectFake } from "../client/session.ts";

test("a cache is not current while its watch is refused, and tries again", async () => {
  const { world, client, connection } = await connectFake();
  const answer = async (code: number) => {
    await world.settle();
    connection.reply(connection.expect(OpCode.addWatch), { code, body: (writer) => writer.int(0) });
    for (const op of [OpCode.getChildren2, OpCode.getData]) {
      connection.reply(connection.expect(op), { code: ErrorCode.noNode });
    }
    await world.settle();
  };
  const opening = Cache.open(client, "/c");
  await answer(0);
  const cache = await opening;
  // The cache sets its watch again when the program removes it.
  void client.removeWatches("/c");
  await world.settle();
  connection.reply(connection.expect(OpCode.removeWatches));
  await answer(ErrorCode.throttledOp);
  expect([cache.isCurrent, cache.problem?.name]).toEqual([false, "ThrottledOpError"]);
  await world.advance(250);
  await answer(0);
  expect([cache.isCurrent, cache.problem]).toEqual([true, null]);
});

test("a cache reads 500 znodes at a time, each once, and again if it changes during its read", async () => {
  const { world, client, connection } = await connectFake();
  const names = Array.from({ length: 1_200 }, (_, index) => `n${index}`);
  const opening = Cache.open(client, "/c");
  await world.settle();
  connection.reply(connection.expect(OpCode.addWatch), { body: (writer) => writer.int(0) });
  const rounds: string[][] = [];
  while (connection.requests.length > 0) {
    const read: string[] = [];
    // The first is being read, and the second waits for its read.
    if (rounds.length === 1) {
      for (const name of ["n0", "n0", "n1000"]) connection.notify(EventType.nodeDataChanged, `/c/${name}`);
    }
    for (const request of connection.requests.splice(0)) {
      const path = request.body.string()!;
      if (request.op === OpCode.getData) read.push(path);
      connection.reply(request, {
        body: request.op === OpCode.getData ? dataBody("") : (writer) => {
          writer.vector(path === "/c" ? names : [], (writer, name) => writer.string(name));
          writeStat(writer);
        },
      });
    }
    rounds.push(read);
    await world.settle();
  }
  expect(Math.max(...rounds.map(({ length }) => length))).toBe(500);
  expect(rounds.flat()).toEqual(["/c", ...names.map((name) => `/c/${name}`), "/c/n0"]);
  expect((await opening).children()).toHaveLength(1_200);
});
