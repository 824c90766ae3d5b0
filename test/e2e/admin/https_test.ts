/** The HTTP ports of the executable by TLS, with the keys of Apache's AdminServer and of its metrics. */
import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { connect } from "../../../mod.ts";
import { computeDigestId } from "../../../src/auth/digest_auth.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const pem = (name: string) => readFileSync(locateStore(name), "utf8");
const set = (lines: Record<string, string>) =>
  Object.entries(lines).flatMap(([key, value]) => ["--set", `${key}=${value}`]);
const stores = {
  "ssl.quorum.keyStore.location": locateStore("plain.pem"),
  "ssl.quorum.trustStore.location": locateStore("ca.pem"),
};
const admin = { "admin.serverPort": "0", "admin.serverAddress": "127.0.0.1", ...stores };
const prometheus = {
  "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
  "metricsProvider.httpHost": "127.0.0.1",
};
const ca = { ca: pem("ca.pem") };
const client = { ...ca, cert: pem("client.pem"), key: pem("client.pem") };

/**
 * Starts a server with one HTTP port.
 * @returns What asks it, by TLS or without, and gives the status; 0 for no answer.
 */
async function serve(lines: Record<string, string>, env = {}) {
  const server = await startServer({ cfg: null, flags: set(lines), env });
  const port = await until(
    "an HTTP port",
    () => /HTTP port open address=127\.0\.0\.1:(\d+)/.exec(server.err)?.[1],
  );
  const ask = async (path: string, tls?: object, init: RequestInit = {}) => {
    const url = `${tls === undefined ? "http" : "https"}://localhost:${port}${path}`;
    return await fetch(url, { ...init, ...(tls === undefined ? {} : { tls }) });
  };
  const status = (path: string, tls?: object) => ask(path, tls).then((reply) => reply.status, () => 0);
  return { server, ask, status };
}

test("admin.forceHttps refuses plain HTTP, and snapshots are saved and restored by TLS", async () => {
  const superDigest = computeDigestId(systemHasher, "SHA1", "super:secret");
  const { server, ask, status } = await serve({
    ...admin,
    "admin.forceHttps": "true",
    "admin.rateLimiterIntervalInMS": "0",
    "DigestAuthenticationProvider.superDigest": superDigest,
  });
  for (const path of ["/commands/ruok", "/metrics", "/health"]) {
    expect([await status(path, ca), await status(path)]).toEqual([200, 0]);
  }
  const headers = { authorization: "digest super:secret" };
  const zk = await connect(`127.0.0.1:${server.port}`);
  const data = new Uint8Array(900_000).fill(7);
  for (const name of ["/a", "/b", "/c"]) await zk.create(name, data);
  const snapshot = await (await ask("/commands/snapshot", ca, { headers })).arrayBuffer();
  expect(snapshot.byteLength).toBeGreaterThan(2_700_000);
  await zk.delete("/c");
  await zk.close();
  const restored = await ask("/commands/restore", ca, { method: "POST", headers, body: snapshot });
  expect(restored.status).toBe(200);
  await using after = await connect(`127.0.0.1:${server.port}`);
  expect((await after.getData("/c")).data).toEqual(data);
  await server.stop();
});

test("admin.portUnification accepts both, and admin.needClientAuth only clients with a trusted certificate", async () => {
  const both = await serve({ ...admin, "admin.portUnification": "TRUE" });
  expect([await both.status("/health", ca), await both.status("/health")]).toEqual([200, 200]);
  await both.server.stop();
  const mutual = await serve({ ...admin, "admin.forceHttps": "true", "admin.needClientAuth": "true" });
  const foreign = { ...ca, cert: pem("foreign.pem"), key: pem("foreign.pem") };
  expect([
    await mutual.status("/health", client),
    await mutual.status("/health", ca),
    await mutual.status("/health", foreign),
  ]).toEqual([200, 0, 0]);
  expect(mutual.server.err).toContain("the client has no certificate");
  await mutual.server.stop();
});

test("a certificate is a login for snapshots, and lasts no longer than its connection", async () => {
  const { server, ask } = await serve({
    ...admin,
    "admin.forceHttps": "true",
    "admin.needClientAuth": "true",
    "admin.rateLimiterIntervalInMS": "0",
    "X509AuthenticationProvider.superUser": "CN=cli,O=Zoon",
  });
  const snapshot = async (tls: object, authorization = "x509") => {
    const reply = await ask("/commands/snapshot", tls, { headers: { authorization } });
    return [reply.status, (await reply.arrayBuffer()).byteLength > 100];
  };
  const other = { ...ca, cert: pem("plain.pem"), key: pem("plain.pem") };
  expect(await snapshot(client)).toEqual([200, true]);
  expect((await snapshot(other))[0]).toBe(403);
  expect(await snapshot(client)).toEqual([200, true]);
  expect((await snapshot(client, "digest super:guess"))[0]).toBe(403);
  await server.stop();
});

test.each([
  ["with", client, "true"],
  ["without", ca, "false"],
])(
  "a client %s a certificate is served after the directory for temporary files was emptied",
  async (_, tls, needsOne) => {
    const TMPDIR = makeTempDir();
    const keys = { ...admin, "admin.forceHttps": "true", "admin.needClientAuth": needsOne };
    const { server, ask } = await serve(keys, { TMPDIR });
    const status = () => ask("/health", tls, { keepalive: false }).then((reply) => reply.status, () => 0);
    expect(await status()).toBe(200);
    const [first] = readdirSync(TMPDIR);
    rmSync(TMPDIR, { recursive: true });
    expect(await status()).toBe(0);
    await until("the reason", () => server.err.includes(`needs a Unix socket below ${TMPDIR}`));
    mkdirSync(TMPDIR);
    expect([await status(), await status()]).toEqual([200, 200]);
    expect(readdirSync(TMPDIR)).toEqual([expect.not.stringContaining(first)]);
    expect(await server.stop()).toMatchObject({ code: 0 });
    expect(readdirSync(TMPDIR)).toEqual([]);
  },
);

test("metricsProvider.httpsPort opens no port without TLS", async () => {
  const { server, status } = await serve({
    ...prometheus,
    "metricsProvider.httpsPort": "0",
    "metricsProvider.ssl.keyStore.location": locateStore("plain.pem"),
    "metricsProvider.ssl.trustStore.location": locateStore("ca.pem"),
    "admin.enableServer": "false",
  });
  expect([await status("/metrics", client), await status("/metrics", ca), await status("/metrics")])
    .toEqual([200, 0, 0]);
  expect(server.err.match(/HTTP port open/g)).toHaveLength(1);
  // The commands are switched off, so they are not on this port either.
  expect(await status("/commands/configuration", client)).toBe(404);
  await server.stop();
});

test("a store that cannot be read stops the start", async () => {
  const run = startZoon([
    ...["server", "--client-port", "0", "--data-dir", makeTempPath()],
    ...set({ ...admin, "admin.forceHttps": "true", "ssl.quorum.keyStore.location": "/none.pem" }),
  ]);
  expect((await run.ended).code).not.toBe(0);
  expect(run.err).toContain("/none.pem: the file set in ssl.quorum.keyStore.location cannot be read");
});
