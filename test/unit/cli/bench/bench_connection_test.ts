import { expect, test } from "bun:test";
import { BenchConnection, type ConnectionHost } from "../../../../cli/bench/load/bench_connection.ts";
import { Written } from "../../../../cli/bench/load/written.ts";
import { FrameSplitter } from "../../../../src/jute/frame.ts";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { JuteWriter } from "../../../../src/jute/writer.ts";
import { encodeConnectResponse } from "../../../../src/protocol/connect.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";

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

function optionsFor(...listeners: { port: number }[]) {
  const servers = listeners.map(({ port }) => ({ host: "127.0.0.1", port }));
  const lost = { connections: 0, sessions: 0 };
  return { servers, sessionTimeoutMs: 10_000, inFlightMax: 1, connections: 1, written: new Written(), lost };
}

test("a reconnect passes a server that hangs within a quarter of a second, where a first attempt would wait", async () => {
  const listen = (data: (raw: Bun.Socket<undefined>) => void) =>
    Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
  let greeted = Promise.withResolvers<void>();
  using working = listen((raw) => raw.write(sessionAnswer()));
  using hanging = listen(() => greeted.resolve());
  const [again, first] = [0, 1].map((number) =>
    new BenchConnection(number, optionsFor(working, hanging), {})
  );
  const until = async (act: () => void) => {
    const beganMs = performance.now();
    greeted = Promise.withResolvers();
    act();
    await greeted.promise;
    return performance.now() - beganMs;
  };
  const beganMs = performance.now();
  await until(() => first.open());
  const openedMs = await until(() => again.open().then(greeted.resolve));
  await until(() => again.drop());
  first.onInterval(beganMs + 3_000);
  again.onInterval(performance.now() + 2 * openedMs + 250);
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
    onLost: () => void seen.push("lost"),
    onRefused: (connection) => {
      seen.push("refused");
      if (seen.length < 4) return;
      connection.abandon();
      enough.resolve();
    },
  };
  const options = optionsFor(listener);
  await new BenchConnection(0, options, host).open();
  await enough.promise;
  await Bun.sleep(200);
  listener.stop(true);
  expect(seen).toEqual(["lost", "refused", "refused", "refused"]);
  expect(server).toBe(4);
  expect(options.lost).toEqual({ connections: 1, sessions: 0 });
});

slowTest("requests arrive whole and in order, though the socket takes them in pieces", async () => {
  const [count, bytes] = [40, 500_000];
  const seen: number[] = [];
  const [splitter, all] = [new FrameSplitter(2 * bytes), Promise.withResolvers<void>()];
  const onFrame = (raw: Bun.Socket<undefined>, reader: JuteReader) => {
    const xid = reader.int();
    if (xid === 0) return raw.write(sessionAnswer());
    const data = reader.int() === OpCode.setData ? reader.buffer()! : [];
    seen.push(data.length === bytes && data.every((byte) => byte === xid) ? xid : -1);
    if (seen.length === count) all.resolve();
  };
  using listener = Bun.listen<undefined>({
    hostname: "127.0.0.1",
    port: 0,
    socket: {
      data: (raw, chunk) =>
        splitter.push(chunk, {
          onFrame: (...frame) => (onFrame(raw, new JuteReader(...frame)), true),
          onBadLength: () => all.resolve(),
        }),
    },
  });
  const connection = new BenchConnection(0, { ...optionsFor(listener), inFlightMax: count }, {});
  await connection.open();
  const xids = Array.from({ length: count }, (_, at) => at + 1);
  for (const xid of xids) {
    connection.beginRequest(OpCode.setData, 0, 0).buffer(new Uint8Array(bytes).fill(xid));
    connection.endRequest();
    connection.flush();
    if (xid % 16 === 0) await Bun.sleep(0);
  }
  await all.promise;
  connection.abandon();
  expect(seen).toEqual(xids);
});
