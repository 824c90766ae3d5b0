import { expect, test } from "bun:test";
import { BenchConnection, type ConnectionHost } from "../../../../cli/bench/load/bench_connection.ts";
import { Written } from "../../../../cli/bench/load/written.ts";
import { JuteWriter } from "../../../../src/jute/writer.ts";
import { encodeConnectResponse } from "../../../../src/protocol/connect.ts";

/** Bytes of the answer to a connect request. */
function sessionAnswer(): Uint8Array {
  const out = new JuteWriter(64);
  encodeConnectResponse(out, {
    timeoutMs: 10_000,
    sessionId: 1n,
    password: new Uint8Array(16),
    readOnly: false,
  });
  return out.copy();
}

test("a reconnect passes a server that hangs within a quarter of a second, where a first attempt would wait", async () => {
  const listen = (data: (raw: Bun.Socket<undefined>) => void) =>
    Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
  let greeted = Promise.withResolvers<void>();
  using working = listen((raw) => raw.write(sessionAnswer()));
  using hanging = listen(() => greeted.resolve());
  const servers = [working, hanging].map(({ port }) => ({ host: "127.0.0.1", port }));
  const options = {
    servers,
    sessionTimeoutMs: 10_000,
    inFlightMax: 1,
    connections: 1,
    written: new Written(),
  };
  const host = { onOpen: () => greeted.resolve(), onExpired() {} };
  const [again, first] = [0, 1].map((number) => new BenchConnection(number, options, host));
  const until = async (act: () => void) => {
    const beganMs = performance.now();
    greeted = Promise.withResolvers();
    act();
    await greeted.promise;
    return performance.now() - beganMs;
  };
  const beganMs = performance.now();
  await until(() => first.open());
  const openedMs = await until(() => again.open());
  await until(() => again.drop());
  first.onTime(beganMs + 3_000);
  again.onTime(performance.now() + 2 * openedMs + 250);
  expect([first.serverIndex, again.serverIndex]).toEqual([1, 0]);
  for (const connection of [first, again]) connection.abandon();
});

test("a lost connection reconnects at once, then after pauses, but not after it was abandoned", async () => {
  const seen: string[] = [];
  let server = 0;
  const enough = Promise.withResolvers<void>();
  const listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: {
      data(raw) {
        server++;
        // The first one is lost after it had a session; the others never get one.
        if (server === 1) raw.write(sessionAnswer());
        raw.end();
      },
    },
  });
  const host: ConnectionHost = {
    onOpen: () => void seen.push("open"),
    onLost: () => void seen.push("lost"),
    onRefused: (connection) => {
      seen.push("refused");
      if (seen.length < 5) return;
      connection.abandon();
      enough.resolve();
    },
    onExpired() {},
  };
  const servers = [{ host: "127.0.0.1", port: listener.port }];
  const connection = new BenchConnection(0, {
    servers,
    sessionTimeoutMs: 10_000,
    inFlightMax: 1,
    connections: 1,
    written: new Written(),
  }, host);
  connection.open();
  await enough.promise;
  await Bun.sleep(200);
  listener.stop(true);
  expect(seen).toEqual(["open", "lost", "refused", "refused", "refused"]);
  expect(server).toBe(4);
});
