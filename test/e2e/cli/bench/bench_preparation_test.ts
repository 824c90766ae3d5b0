/** `zoon bench` loses connections while it creates its znodes. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";
import { WireSession } from "../../../wire/session.ts";

let server: RunningServer;
beforeAll(async () => void (server = await startServer({ cfg: null })));
afterAll(() => server.stop());

/** @param isLost Gets the number of each create, from 1. The server carries it out, but its reply is lost. */
async function bench(isLost: (create: number) => boolean) {
  let creates = 0;
  using proxy = await startProxy(server.address, (cut) => {
    const lostXids = new Set<number>();
    return {
      onRequest(frame) {
        if (frame.readInt32BE(8) === OpCode.create && isLost(++creates)) lostXids.add(frame.readInt32BE(4));
      },
      onReply: (frame) => lostXids.has(frame.readInt32BE(4)) ? (cut(), null) : undefined,
    };
  });
  return await runZoon(`bench -s ${proxy.address} --keys 20 --connections 1 --mix get --warmup 0 --ops 200`);
}

test.each([
  ["its parent", [1]],
  ["a directory", [2]],
  ["a key, again and again", [5, 25, 44, 62, 79, 95, 110]],
])("the bench repeats the create of %s, and leaves nothing", async (_what, lost) => {
  const { code, out, err } = await bench((create) => lost.includes(create));
  expect([code, err]).toEqual([0, ""]);
  expect(out).toEndWith("; 0 errors.\n");
  const session = await WireSession.open(server);
  expect((await session.getChildren("/")).body.children).toEqual(["zookeeper"]);
  await session.close();
});

test("the bench gives up if no create gets through", async () => {
  const { code, err } = await bench((create) => create > 1);
  expect(code).toBe(1);
  expect(err).toStartWith("zoon: cannot prepare /zoon-bench-");
});
