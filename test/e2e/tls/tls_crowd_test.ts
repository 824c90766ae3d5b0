/**
 * A server while a crowd waits for its signatures. They take seconds with this key, so anything that is
 * served in its turn comes before most of the crowd.
 */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { listChildPids } from "../../../src/io/process/system_file.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { withEnsemble } from "../../kit/processes/ensemble.ts";
import { startServer, waitForWorkers } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { makeHello, RawCrowd, writeKeyStore } from "../../kit/tls/tls_crowd.ts";
import { until } from "../../kit/wait.ts";
import { WireSession } from "../../wire/session.ts";

const size = 1500;
const store = writeKeyStore(makeTempPath(), "RSA-4096");
const pem = readFileSync(store, "utf8");
const storesOf = (prefix: string) => ({
  [`${prefix}.keyStore.location`]: store,
  [`${prefix}.trustStore.location`]: store,
});

function ask(port: number, request: string, maxVersion?: "TLSv1.2"): Promise<string> {
  const options = { host: "127.0.0.1", port, ca: pem, cert: pem, key: pem, maxVersion };
  const socket = connectTls(options, () => socket.write(request));
  return text(socket);
}

/** Sends the hellos of a crowd, and waits until the server has begun to answer them. */
async function startCrowd(port: number, maxVersion?: "TLSv1.2"): Promise<RawCrowd> {
  const crowd = await RawCrowd.open(port, size);
  crowd.send(await makeHello({ maxVersion }));
  await until("the first answer", () => crowd.answered.size > 0);
  return crowd;
}

const settings = [
  ["TLS 1.3", 1, undefined],
  ["TLS 1.2", 1, "TLSv1.2"],
  ...process.platform === "linux" ? [["workers", 2, undefined] as const] : [],
] as const;

test.each(settings)(
  "with %s and port unification, a session, a probe and SIGTERM come before a crowd",
  async (_name, processes, maxVersion) => {
    const httpsPort = await freePort();
    const cfg = {
      ...storesOf("ssl"),
      ...storesOf("ssl.quorum"),
      "client.portUnification": "true",
      "admin.enableServer": "true",
      "admin.forceHttps": "true",
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": String(httpsPort),
    };
    const server = await startServer({ cfg, flags: ["--workers", String(processes)] });
    await waitForWorkers(server, processes - 1);
    const session = await WireSession.open(server);
    const crowd = await startCrowd(server.port, maxVersion);
    await session.exists("/");
    expect(await ask(httpsPort, "GET /commands/ruok HTTP/1.0\r\n\r\n")).toStartWith("HTTP/1.1 200");
    expect(await ask(server.port, "ruok", maxVersion)).toBe("imok");
    expect((await server.stop()).code).toBe(0);
    await until("the end of all connections", () => crowd.closed === size);
    // Only one process must leave most of its share unanswered. A worker is detached (setsid), so under load
    // Linux can give it several times the CPU time of the main process and of this test.
    const share = size / processes;
    expect(size - crowd.answered.size).toBeGreaterThan(share / 2);
  },
);

test.skipIf(process.platform !== "linux")("a worker stops before it has answered its crowd", async () => {
  const cfg = { ...storesOf("ssl"), "client.portUnification": "true" };
  const server = await startServer({ cfg, flags: ["--workers", "2"] });
  await waitForWorkers(server, 1);
  const [worker] = listChildPids(server.pid);
  const [crowd, hello] = [await RawCrowd.open(server.port, size), await makeHello()];
  // Only the worker answers, and it finds all its hellos at once.
  server.signal("SIGSTOP");
  process.kill(worker, "SIGSTOP");
  crowd.send(hello);
  process.kill(worker, "SIGCONT");
  await until("the first answer", () => crowd.answered.size > 0);
  await server.kill();
  await until("the end of all connections", () => crowd.closed === size);
  expect(crowd.answered.size).toBeLessThan(size / 4);
});

test("the ports between servers answer, and a write is committed, before a crowd of clients", async () => {
  const cfg = {
    ...storesOf("ssl"),
    ...storesOf("ssl.quorum"),
    sslQuorum: "true",
    "client.portUnification": "true",
  };
  await withEnsemble(["zoon", "zoon", "zoon"], { cfg }, async (servers) => {
    await servers.start(1, 2);
    const member = servers.member(1);
    const session = await WireSession.open(member);
    const other = await RawCrowd.open(member.ports.election, 1);
    const crowd = await startCrowd(member.port);
    other.send(await makeHello());
    await session.create("/written");
    await until("the answer of the election port", () => other.answered.size === 1);
    expect(crowd.answered.size).toBeLessThan(size / 2);
  });
});
