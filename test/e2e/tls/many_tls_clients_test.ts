/**
 * Many clients that connect by TLS at once, as after a restart, to servers with one process and with several.
 */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { connect as dial } from "node:net";
import { text } from "node:stream/consumers";
import { connect as dialSecurely } from "node:tls";
import { connect, type ZooKeeper } from "../../../mod.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { waitForWorkers } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";
import { connectFrame } from "../../wire/frames.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");
const tls = { ca: pem("ca.pem"), cert: pem("client.pem"), key: pem("client.pem") };

/** Starts a server whose only port for clients requires TLS and a certificate. */
async function startSecure(flags: string[] = []) {
  const port = await freePort();
  const lines = {
    secureClientPort: String(port),
    secureClientPortAddress: "127.0.0.1",
    // Workers run in another directory, and must still find these files.
    "ssl.keyStore.location": "plain.pem",
    "ssl.trustStore.location": "ca.pem",
    maxClientCnxns: "0",
  };
  const cfg = makeTempPath();
  await Bun.write(
    cfg,
    Object.entries({ dataDir: makeTempPath(), ...lines }).map(([key, value]) => `${key}=${value}\n`).join(""),
  );
  const server = startZoon(["server", cfg, ...flags], { cwd: locateStore(".") });
  await server.line(/^ready /);
  return { server, port };
}

test("a client is served while hundreds of others shake hands", async () => {
  const { server, port } = await startSecure();
  await using zk = await connect(`localhost:${port}`, { tls });
  // On a busy machine, all handshakes of one crowd may fit between two replies.
  await until(
    "three replies amid the handshakes",
    async () => await countRepliesAmidHandshakes(zk, port) > 2,
  );
  await server.stop();
});

async function countRepliesAmidHandshakes(zk: ZooKeeper, port: number): Promise<number> {
  // Also on a busy machine, the last one must be in before the server ends its handshake, after 10 s.
  const clients = 200;
  let handshakes = 0;
  /** How many handshakes were over at each reply. */
  const replies: number[] = [];
  const crowd = Promise.all(Array.from({ length: clients }, () => openSession(port, () => handshakes++)));
  while (Bun.peek.status(crowd) === "pending") {
    await zk.exists("/");
    replies.push(handshakes);
  }
  for (const socket of await crowd) socket.terminate();
  return new Set(replies.filter((count) => count > 0 && count < clients)).size;
}

/** @throws {Error} If the connection ends before the server has answered the request for a session. */
function openSession(port: number, onHandshake: () => void): Promise<Bun.Socket> {
  return new Promise((done, fail) => {
    const socket = {
      handshake(raw: Bun.Socket) {
        onHandshake();
        raw.write(connectFrame());
      },
      data: (raw: Bun.Socket) => done(raw),
      close: () => fail(new Error("The server has closed the connection")),
      connectError: (_raw: Bun.Socket, error: Error) => fail(error),
    };
    Bun.connect({ hostname: "127.0.0.1", port, tls, socket }).catch(fail);
  });
}

test.skipIf(process.platform !== "linux")(
  "workers serve clients on a port that requires TLS, without another",
  async () => {
    const { server, port } = await startSecure(["--workers", "3"]);
    await waitForWorkers(server, 2);
    const processes = new Set<bigint>();
    await until("a session with each process", async () => {
      await using zk = await connect(`localhost:${port}`, { tls });
      processes.add(BigInt(zk.sessionId) % 64n);
      return processes.size === 3 || undefined;
    });
    await server.stop();
  },
);

test.skipIf(process.platform !== "linux")("mntr counts the handshakes that fail at workers", async () => {
  const { server, port } = await startSecure(["--workers", "3", "--four-letter-words", "mntr"]);
  await waitForWorkers(server, 2);
  for (let count = 0; count < 30; count++) {
    const plain = dial(port, "127.0.0.1", () => plain.write("ruok"));
    await new Promise((resolve) => plain.on("error", () => {}).on("close", resolve).resume());
  }
  // A worker reports its failures a little later.
  const counted = await until("30 failed handshakes in mntr", async () => {
    const secure = dialSecurely({ ...tls, host: "localhost", port }, () => secure.write("mntr"));
    const count = Number(/^zk_unsuccessful_handshake\t(\d+)$/m.exec(await text(secure))![1]);
    return count >= 30 && count;
  });
  await server.stop();
  expect(counted).toBe(30);
});
