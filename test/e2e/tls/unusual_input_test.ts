/** Unusual certificates, and damaged handshakes, requests and logins, at each port of the executable. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { connect } from "../../../mod.ts";
import { concatBytes } from "../../../src/base/bytes.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { encodeQuorumAuth, QuorumAuthStatus } from "../../../src/protocol/sasl/quorum_auth_packet.ts";
import { Random } from "../../differential/random.ts";
import { listCertificateCases, usualCertificate, writeStores } from "../../fuzz/certificate_cases.ts";
import { brokenBody } from "../../fuzz/client_cases.ts";
import { handshake } from "../../fuzz/peer_wire.ts";
import {
  askSecurely,
  damageHandshake,
  damages,
  handshakeRecords,
  sendAndEnd,
  showCertificate,
} from "../../fuzz/tls_wire.ts";
import { type RunningServer, startServer } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { opcode } from "../../wire/codes.ts";
import { unlessLost } from "../../wire/connection.ts";
import { bodies } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";

const cases = listCertificateCases(2, 15);
const encode = (text: string) => new TextEncoder().encode(text);

/** Starts server 1 of an ensemble, with TLS between servers. `cfg` has the lines of the members. */
function startMember(cfg: Record<string, string>, options: Parameters<typeof startServer>[0] = {}) {
  const { keyStore, trustStore } = writeStores();
  const stores = ["ssl.", "ssl.quorum.", "metricsProvider.ssl."].flatMap((prefix) => [
    [`${prefix}keyStore.location`, keyStore],
    [`${prefix}trustStore.location`, trustStore],
  ]);
  const dataDir = makeTempDir();
  writeFileSync(`${dataDir}/myid`, "1");
  return startServer({
    ...options,
    dataDir,
    cfg: { ...Object.fromEntries(stores), initLimit: "30", syncLimit: "30", sslQuorum: "true", ...cfg },
  });
}

async function expectUnharmed(server: RunningServer): Promise<void> {
  expect(await server.stop()).toMatchObject({ code: 0 });
  expect(server.err).not.toMatch(/bug in zoon|worker has exited|undefined|password of its key/);
}

const variants = [["one process", []], ["--workers", ["--workers", "2"]]] as const;

describe.each(variants.slice(0, process.platform === "linux" ? 2 : 1))("a server with %s", (_, flags) => {
  const ports = { client: 0, admin: 0, metrics: 0, quorum: 0, election: 0 };
  let server: RunningServer;

  beforeAll(async () => {
    for (const name of Object.keys(ports)) ports[name as keyof typeof ports] = await freePort();
    const jaas = makeTempPath("jaas.conf");
    const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    const sections = ["Server", "QuorumServer"].map((name) => `${name} { ${module} user_bob="secret"; };`);
    writeFileSync(
      jaas,
      [...sections, `QuorumLearner { ${module} username="bob" password="secret"; };`].join("\n"),
    );
    server = await startMember(
      {
        "server.1": `127.0.0.1:${ports.quorum}:${ports.election}`,
        "server.2": `127.0.0.1:${await freePort()}:${await freePort()}:observer`,
        standaloneEnabled: "false",
        secureClientPort: String(ports.client),
        secureClientPortAddress: "127.0.0.1",
        "admin.enableServer": "true",
        "admin.serverAddress": "127.0.0.1",
        "admin.serverPort": String(ports.admin),
        "admin.portUnification": "true",
        "admin.needClientAuth": "true",
        "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
        "metricsProvider.httpHost": "127.0.0.1",
        "metricsProvider.httpsPort": String(ports.metrics),
        "java.security.auth.login.config": jaas,
        "quorum.auth.enableSasl": "true",
      },
      { flags },
    );
    await server.until(
      "all ports",
      () =>
        server.err.split("HTTP port open").length === 3 &&
        (flags.length === 0 || server.err.includes("A worker serves")),
    );
  });
  afterAll(() => expectUnharmed(server));

  test("serves an unusual certificate at the ports for clients only if it is valid", async () => {
    const request = "GET /health HTTP/1.0\r\n\r\n";
    for (const shown of cases) {
      const replies = await Promise.all([
        askSecurely(ports.client, shown, "ruok"),
        askSecurely(ports.admin, shown, request),
        askSecurely(ports.metrics, shown, request),
        sendAndEnd(ports.election, shown, encode("hello")),
        sendAndEnd(ports.quorum, shown, encode("hello")),
      ]);
      const served = ["imok", expect.stringContaining(" 200 "), expect.stringContaining(" 200 ")];
      expect([shown.title, replies.slice(0, 3)]).toEqual([
        shown.title,
        shown.isValid ? served : ["", "", ""],
      ]);
    }
  });

  test.each([
    ["a UUID as an attribute", "2.25.329800735698586629295641978511506172918=#0c0161"],
    ["a SPIFFE id", ""],
  ])("gives a certificate with %s the id that Java gives it", async (trait, user) => {
    const { cert, key } = cases.find(({ title }) => title === `${trait}: trusted`)!;
    await using zk = await connect(`localhost:${ports.client}`, {
      tls: { ca: usualCertificate.cert, cert, key },
    });
    expect(await zk.whoAmI()).toContainEqual({ scheme: "x509", user });
  });

  test("outlasts handshakes that are damaged at each step", async () => {
    for (const [maxVersion, records] of handshakeRecords) {
      for (const damage of damages) {
        for (let step = 0; step < records; step++) {
          await Promise.all(
            Object.values(ports).map((port) =>
              damageHandshake(port, { ...usualCertificate, maxVersion }, step, damage)
            ),
          );
        }
      }
    }
    expect(await askSecurely(ports.client, usualCertificate, "ruok")).toBe("imok");
  });

  test("outlasts damaged HTTP requests, with and without TLS", async () => {
    const random = new Random(3);
    const requests = [
      "GET /metrics?name=%ff HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n",
      "GET /commands/snapshot?streaming=true HTTP/1.0\r\nAuthorization: x509\r\n\r\n",
      "POST /commands/restore HTTP/1.1\r\nHost: a\r\nAuthorization: digest a:b\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nZKSN\r\n0\r\n\r\n",
    ].map(encode);
    for (let round = 0; round < 60; round++) {
      const bytes = brokenBody(random, random.pick(requests));
      await Promise.all([
        sendAndEnd(ports.admin, undefined, bytes),
        sendAndEnd(ports.admin, usualCertificate, bytes),
        sendAndEnd(ports.metrics, usualCertificate, bytes),
      ]);
    }
    expect(await askSecurely(ports.metrics, usualCertificate, "GET /health HTTP/1.0\r\n\r\n")).toContain(
      " 200 ",
    );
  });

  test("lets nobody in with a damaged SASL token", async () => {
    const random = new Random(4);
    const makeToken = (challenge: string) =>
      brokenBody(
        random,
        encode(
          `username="bob",${challenge},nc=00000001,cnonce="a\\"b",digest-uri="zookeeper/zk-sasl-md5",response=00,qop=auth`,
        ),
      );
    const packet = (token: Uint8Array) => encodeQuorumAuth(QuorumAuthStatus.inProgress, token);
    for (let round = 0; round < 60; round++) {
      const session = await WireSession.open(server);
      const { token } = (await session.request(opcode.sasl, "token", bodies.sasl(""))).body;
      const reply = await unlessLost(
        session.raw(opcode.sasl, bodies.sasl(makeToken(new TextDecoder().decode(token!)))),
      );
      expect(reply?.name).not.toBe("OK");
      await session.vanish();
      const login = concatBytes([packet(encode("")), brokenBody(random, packet(makeToken('nonce="a"')))]);
      await sendAndEnd(ports.quorum, usualCertificate, login);
      await sendAndEnd(ports.election, usualCertificate, concatBytes([handshake(2n, "127.0.0.1:1"), login]));
    }
    expect(server.err).toContain("A server failed to log in");
  });
});

test("a server refuses members with unusual certificates when it dials them, and says why", async () => {
  // `test/unit/io/tls/unusual_peers_test.ts` dials all cases. None of these names the member's host.
  const shown = cases.filter(({ title }) =>
    /^(?:no subject|a SPIFFE id|a UUID as an attribute):/.test(title)
  );
  const others = await Promise.all(shown.map(showCertificate));
  // Nobody leads, so no quorum port is dialled.
  const lines = await Promise.all(
    others.map(async (port, at) => [`server.${at + 2}`, `127.0.0.1:${await freePort()}:${port}`]),
  );
  const own = `127.0.0.1:${await freePort()}:${await freePort()}`;
  const server = await startMember({ "server.1": own, ...Object.fromEntries(lines) }, { readyTimeoutMs: 0 });
  const isRefused = (port: number) => new RegExp(`:${port}: .*certificate`).test(server.err);
  await server.until("a refusal of each member", () => others.every(isRefused));
  expect(server.err).toContain("the certificate of URI:spiffe://test/pod, signed by CN=Trusted");
  await expectUnharmed(server);
});
