import { expect, test } from "bun:test";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { Cache } from "../../../src/recipes/cache.ts";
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
