/** The pace of handshakes, on real sockets. Crowds speak no TLS, so that they use none of Bun's reads. */
import { expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { type LogFields, silentLogger } from "../../../../src/base/log.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { handshakeReadsPerTurn, HelloQueue } from "../../../../src/io/tls/hello_queue.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { onCleanUp } from "../../../kit/runner/clean_up.ts";
import { makeHello, RawCrowd } from "../../../kit/tls/tls_crowd.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";
import { until } from "../../../kit/wait.ts";

const hello = await makeHello();

/** An echo on a port with TLS. `begun()` counts the handshakes that it has begun. */
async function serveEcho() {
  const keyStore = { path: locateStore("plain.pem"), password: "", passwordPath: undefined, key: "" };
  const settings = { keyStore, clientAuth: "none", versions: ["TLSv1.2", "TLSv1.3"] };
  const { options } = new TlsIdentity(settings as never, silentLogger);
  let begun = 0;
  const identity = {
    get options() {
      begun++;
      return options;
    },
    findPeerProblem() {},
    watch() {},
  } as unknown as TlsIdentity;
  const reasons: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, { reason }: LogFields = {}) => void reasons.push(reason),
  };
  const network = new BunNetwork({ tls: { identity, logger } });
  const listener = await network.listen(
    "127.0.0.1",
    0,
    (socket) => ({ onData: (bytes) => void socket.write(bytes), onDrain() {}, onClose() {} }),
    undefined,
    "required",
  );
  onCleanUp(() => listener.close());
  const counts = network.handshakes;
  async function openCrowd(size: number): Promise<RawCrowd> {
    const pending = counts.pending + size;
    const crowd = await RawCrowd.open(listener.port, size);
    await until("all connections", () => counts.pending === pending);
    return crowd;
  }
  return { listener, counts, reasons, openCrowd, begun: () => begun };
}

/** Sends on all connections. The pause lets the bytes arrive, also where loopback is asynchronous. */
function sendAtOnce(crowd: RawCrowd, bytes: Uint8Array): void {
  crowd.send(bytes);
  Bun.sleepSync(20);
}

/** Keeps all hellos in the queue, until it is disposed. */
const holdHellos = () => spyOn(HelloQueue.prototype, "takeForTurn").mockReturnValue([]);

test("a crowd is answered four hellos a turn, and then nothing is scheduled", async () => {
  const { openCrowd, begun } = await serveEcho();
  const crowd = await openCrowd(40);
  using turns = spyOn(HelloQueue.prototype, "takeForTurn");
  sendAtOnce(crowd, hello);
  let most = 0;
  for (let before = 0; before < 40; before = begun()) {
    await nextTurn();
    most = Math.max(most, begun() - before);
  }
  expect(most).toBe(4);
  await until("all answers", () => crowd.answered.size === 40);
  turns.mockClear();
  await nextTurn();
  await nextTurn();
  expect(turns).not.toHaveBeenCalled();
});

// If this fails with a new Bun, read its loop.c again, and adapt hello_queue.ts.
test("Bun reads five sockets in a handshake in each turn, and shows those reads", async () => {
  const { openCrowd, begun } = await serveEcho();
  const [crowd, waiting] = [await openCrowd(23), await openCrowd(1)];
  crowd.send(hello.subarray(0, 10));
  await until("the start of all handshakes", () => begun() === 23);
  using turns = holdHellos();
  waiting.send(hello);
  await until("a waiting hello", () => turns.mock.calls.length > 0);
  turns.mockClear();
  sendAtOnce(crowd, hello.subarray(10));
  await until("all answers", () => crowd.answered.size === 23);
  await nextTurn();
  expect(handshakeReadsPerTurn).toBe(5);
  expect(turns.mock.calls.flat().filter((reads) => reads > 0)).toEqual([5, 5, 5, 5, 3]);
});

test("reads after the handshake do not count", async () => {
  const { listener, openCrowd } = await serveEcho();
  const client = connectTls({ host: "127.0.0.1", port: listener.port, rejectUnauthorized: false });
  onCleanUp(() => void client.destroy());
  const echo = () => (client.write("x"), once(client, "data"));
  await echo();
  const waiting = await openCrowd(1);
  using turns = holdHellos();
  waiting.send(hello);
  await until("a waiting hello", () => turns.mock.calls.length > 0);
  turns.mockClear();
  await echo();
  await nextTurn();
  expect(new Set(turns.mock.calls.flat())).toEqual(new Set([0]));
});

test("a client that has left costs no signature", async () => {
  const { openCrowd, begun, counts, reasons } = await serveEcho();
  const [leaving, staying] = [await openCrowd(2), await openCrowd(1)];
  {
    using turns = holdHellos();
    leaving.send(hello);
    await until("a waiting hello", () => turns.mock.calls.length > 0);
    leaving.sockets[0].end();
    leaving.sockets[1].terminate();
    await until("the end of both", () => counts.pending === 1);
  }
  staying.send(hello);
  await until("the answer", () => staying.answered.size === 1);
  expect([begun(), reasons]).toEqual([1, ["the connection closed during the handshake"]]);
});

test("a lone hello that is followed by a half-close is answered", async () => {
  const { listener } = await serveEcho();
  const [answer] = await once(connect(listener.port, "127.0.0.1").on("error", () => {}).end(hello), "data");
  expect(answer[0]).toBe(0x16);
});

test("a port that closes drops its hellos in silence, and another port keeps its own", async () => {
  const [closing, other] = [await serveEcho(), await serveEcho()];
  const crowds = [await closing.openCrowd(10), await other.openCrowd(10)];
  {
    using added = spyOn(HelloQueue.prototype, "add");
    using _held = holdHellos();
    for (const crowd of crowds) crowd.send(hello);
    await until("all hellos", () => added.mock.calls.length === 20);
    closing.listener.close();
  }
  await until("the end of one crowd", () => crowds[0].closed === 10 && crowds[1].answered.size === 10);
  expect([closing.begun(), closing.reasons]).toEqual([0, []]);
  expect(closing.counts).toEqual({ pending: 0, failed: 0, exceeded: 0 });
});

test.each([[32_768, 1, []], [32_769, 0, ["its hello has more than 32768 bytes"]]])(
  "a connection that has sent %d bytes begins %d handshakes",
  async (size, handshakes, expected) => {
    const { openCrowd, begun, reasons } = await serveEcho();
    const crowd = await openCrowd(1);
    {
      using _held = holdHellos();
      sendAtOnce(crowd, Buffer.concat([hello], size));
      await nextTurn();
      await nextTurn();
      expect(reasons).toEqual(expected);
    }
    await until("the end of the connection", () => crowd.closed === 1);
    expect(begun()).toBe(handshakes);
  },
);

test.each(["TLSv1.2", "TLSv1.3"] as const)(
  "with %s, a crowd is served if its hellos have 6 kB, and all its bytes come in pieces",
  async (maxVersion) => {
    const { listener, counts } = await serveEcho();
    const options = { maxVersion, ALPNProtocols: Array(24).fill("p".repeat(250)), rejectUnauthorized: false };
    expect((await makeHello(options)).length).toBeGreaterThan(6000);
    await Promise.all(Array.from({ length: 30 }, async () => {
      const raw = connect({ port: listener.port, host: "127.0.0.1", noDelay: true });
      const socket = new Duplex({
        read() {},
        async write(bytes: Buffer, _encoding, done) {
          const size = Math.ceil(bytes.length / 8);
          for (let at = 0; at < bytes.length; at += size) {
            raw.write(bytes.subarray(at, at + size));
            await nextTurn();
          }
          done();
        },
      });
      raw.on("data", (bytes) => socket.push(bytes));
      const client = connectTls({ ...options, socket });
      client.write("hello");
      expect(String(await once(client, "data"))).toBe("hello");
      raw.destroy();
    }));
    expect(counts).toEqual({ pending: 0, failed: 0, exceeded: 0 });
  },
);
