/** The network between servers that speak TLS to each other, with the stores of `test/unit/tls/stores`. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { afterEach, describe, expect, spyOn, test } from "bun:test";
import type { LogFields } from "../../../../src/base/log.ts";
import { silentLogger } from "../../../../src/base/log.ts";
import type { Listener, Network, Socket } from "../../../../src/base/network.ts";
import type { QuorumTlsConfig } from "../../../../src/config/tls_config.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { FailedHandshakes } from "../../../../src/io/tls/failed_handshakes.ts";
import { findOwnCertificateProblem } from "../../../../src/io/tls/own_certificate.ts";
import { PeerNames } from "../../../../src/io/tls/peer_names.ts";
import { prepareTlsPeerNetwork } from "../../../../src/io/network/peer_network.ts";
import { PeerIdentities } from "../../../../src/io/tls/peer_identities.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { parseMembershipText } from "../../../../src/quorum/membership_text.ts";
import { until } from "../../../kit/wait.ts";
import { networkSuite } from "../network/network_suite.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const file = (name: string) => ({
  path: locateStore(name),
  password: "changeit",
  passwordPath: undefined,
  key: "ssl.keyStore",
});

const configOf = (changes: Partial<QuorumTlsConfig> = {}): QuorumTlsConfig => ({
  prefix: "ssl.quorum.",
  dials: true,
  takesPlain: false,
  checksNames: true,
  checksCallers: true,
  keyStore: file("plain.pem"),
  trustStore: file("trust.jks"),
  revokedPath: undefined,
  clientAuth: "need",
  versions: ["TLSv1.2", "TLSv1.3"],
  cipherSuites: undefined,
  ...changes,
});

const listeners: Listener[] = [];
afterEach(() => {
  for (const listener of listeners.splice(0)) listener.close();
});

/** A server's network, and what it logs about refused connections. */
function server(changes: Partial<QuorumTlsConfig> = {}, hosts = ["localhost"]) {
  const refused: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (_message: string, fields: LogFields = {}) => void refused.push(fields.reason),
  };
  // This server has no line, so its own certificate is not checked against a host.
  const membership = parseMembershipText("server.2=localhost:2888:3888");
  const make = prepareTlsPeerNetwork({ membership, tcpKeepAlive: false, tls: configOf(changes) }, 1, logger);
  return { network: make(() => hosts), refused };
}

/** Listens, and collects the text of each connection until its end. */
async function listen(network: Network) {
  const texts: string[] = [];
  let wake = () => {};
  const listener = await network.listen("127.0.0.1", 0, (socket) => {
    let text = "";
    return {
      onData(bytes) {
        text += new TextDecoder().decode(bytes);
        socket.write(bytes);
      },
      onDrain() {},
      onClose() {
        texts.push(text);
        wake();
      },
    };
  });
  listeners.push(listener);
  /** Resolves once as many connections have ended. */
  const ended = async (count: number) => {
    while (texts.length < count) await new Promise<void>((resolve) => wake = resolve);
    return texts;
  };
  return { port: listener.port, ended, texts };
}

/** Connects, sends a text and hangs up, as servers do on the election port. */
async function say(
  network: Network,
  port: number,
  text = "hello",
  timeoutMs = 5000,
  host = "localhost",
): Promise<void> {
  await network.dial(host, port, timeoutMs, (socket) => {
    socket.write(new TextEncoder().encode(text));
    socket.end();
    return { onData() {}, onDrain() {}, onClose() {} };
  });
}

/** @returns Why a connection does not come about. */
function problem(dialled: Promise<unknown>): Promise<string> {
  return dialled.then(() => "none", (error: Error) => error.message);
}

const foreign = { keyStore: file("foreign.pem"), trustStore: file("foreign.pem") };
const plain = new BunNetwork();

networkSuite("the network between servers with TLS", () => server().network, 100);

describe("a dial whose handshake takes longer than its timeout", () => {
  /** Dials a port that takes the connection and reads nothing, like that of a frozen server. */
  async function dialPastTimeout() {
    using timers = spyOn(globalThis, "setTimeout");
    const frozen = createServer().listen(0, "127.0.0.1").unref();
    await once(frozen, "listening");
    const { address, port } = frozen.address() as AddressInfo;
    // Not localhost: its two addresses would share the timeout.
    const dialled = problem(say(server().network, port, "late", 600_000, address));
    const [socket] = await once(frozen, "connection");
    frozen.close();
    await once(socket.on("error", () => {}), "readable");
    const findTimer = (isIt: (ms: number) => boolean) => timers.mock.calls.find(([, ms]) => isIt(ms!))![0];
    findTimer((ms) => ms > 500_000)();
    expect(await dialled).toMatch(/no TLS handshake within \d+ ms$/);
    return { socket, endHandshake: findTimer((ms) => ms === 10_000) };
  }

  test("closes its socket after 10 s", async () => {
    const { socket, endHandshake } = await dialPastTimeout();
    endHandshake();
    socket.resume();
    await until("the end of the connection", () => socket.closed);
  });

  // Otherwise no leader is elected if cnxTimeout is less than two round trips.
  test("is still used if the handshake ends before that", async () => {
    const { port, ended } = await listen(server().network);
    const { socket } = await dialPastTimeout();
    socket.pipe(connect(port, "127.0.0.1").on("error", () => {})).pipe(socket);
    expect(await ended(1)).toEqual(["late"]);
  });
});

describe("two servers with TLS", () => {
  test("leave no timer of their handshake", async () => {
    using timers = spyOn(globalThis, "setTimeout");
    using cancel = spyOn(globalThis, "clearTimeout");
    const { port, ended } = await listen(server().network);
    await say(server().network, port);
    await ended(1);
    await problem(say(server(foreign).network, port));
    const limits = timers.mock.results.filter((_, at) => timers.mock.calls[at][1] === 10_000);
    expect(limits).toHaveLength(4);
    await until(
      "no timer",
      () => limits.every(({ value }) => cancel.mock.calls.flat().includes(value as never)),
    );
  });

  test("understand each other, even if one hangs up at once", async () => {
    const [one, other] = [server(), server()];
    const { port, ended } = await listen(one.network);
    await Promise.all(Array.from({ length: 50 }, () => say(other.network, port)));
    expect(await ended(50)).toEqual(Array.from({ length: 50 }, () => "hello"));
    expect(one.refused).toEqual([]);
  });

  test.each(["chain_root.pem", "chain_issuing.pem", "chain_own_server.pem"])(
    "trust each certificate of their trust store by itself: %s",
    async (name) => {
      const own = { keyStore: file("chain_server.pem"), trustStore: file(name) };
      const { port, ended } = await listen(server(own).network);
      await say(server(own).network, port);
      expect(await ended(1)).toEqual(["hello"]);
    },
  );

  test("both watch for the revocation of the other's certificate", async () => {
    using watch = spyOn(TlsIdentity.prototype, "watch");
    const { port, ended } = await listen(server().network);
    await say(server().network, port);
    await ended(1);
    expect(watch).toHaveBeenCalledTimes(2);
  });

  test("take a certificate for clients only if their own stores have a single usage", async () => {
    const accepting = { keyStore: file("chain_server.pem"), trustStore: file("chain_root.pem") };
    const single = { ...accepting, dialStores: { ...accepting, keyStore: file("chain_for_clients.pem") } };
    const { port, ended } = await listen(server(single).network);
    await say(server(single).network, port);
    expect(await ended(1)).toEqual(["hello"]);

    const strict = server(accepting);
    await say(server(single).network, (await listen(strict.network)).port);
    await until("a refusal", () => strict.refused.length > 0 || undefined);
    expect(strict.refused).toEqual([expect.stringContaining("in ssl.quorum.server.trustStore.location")]);
  });

  test("of different authorities refuse each other, and say whose certificate it was", async () => {
    const own = server();
    const { port, texts } = await listen(own.network);
    expect(await problem(say(server(foreign).network, port))).toContain(
      "the certificate of O=Zoon, CN=srv, signed by CN=Test CA, is not valid here",
    );
    await until("a refusal", () => own.refused.length > 0 || undefined);
    expect(own.refused).toEqual(["the other server ended the handshake: its log says why"]);

    const strict = server();
    const other = await listen(strict.network);
    // By TLS 1.3 the side that connects is done before the other one has seen its certificate.
    await say(server({ ...foreign, trustStore: file("ca.pem") }).network, other.port);
    await until("a refusal", () => strict.refused.length > 0 || undefined);
    expect(strict.refused).toEqual([
      "the certificate of CN=Foreign, signed by CN=Foreign, is not valid here: self signed certificate",
    ]);
    expect([...texts, ...other.texts]).toEqual([]);
  });

  test("log each new reason for a refusal at once, and report it for ten seconds", async () => {
    using now = spyOn(performance, "now").mockReturnValue(0);
    const [own, stranger] = [server(), server(foreign)];
    const { port } = await listen(own.network);
    await problem(say(stranger.network, port));
    const trusting = server({ ...foreign, trustStore: file("ca.pem") });
    for (const { network } of [trusting, trusting]) await say(network, port);
    await until("three refusals", () => own.network.handshakes!.failed === 3);
    const naming = (name: string) => [{ address: "127.0.0.1", reason: expect.stringContaining(name) }];
    expect(own.refused.filter((reason) => String(reason).includes("CN=Foreign"))).toHaveLength(1);
    now.mockReturnValue(9999);
    expect(own.network.failedHandshakes).toEqual(naming("CN=Foreign"));
    expect(stranger.network.failedHandshakes).toEqual(naming("CN=srv"));
    now.mockReturnValue(10_000);
    expect(own.network.failedHandshakes).toEqual([]);
  });

  test("name two authorities with one name as the cause, also when they dial", async () => {
    const dialling = server({ trustStore: file("twin_authorities.pem") }).network;
    const problems = [];
    for (const name of ["twin_old.pem", "twin_new.pem"]) {
      problems.push(
        await problem(say(dialling, (await listen(server({ keyStore: file(name) }).network)).port)),
      );
    }
    expect(problems.sort()).toEqual([expect.stringContaining("authorities have the same name"), "none"]);
  });

  test("keep at most eight reasons, each of a bounded length", () => {
    const failures = new FailedHandshakes();
    const added = Array.from({ length: 9 }, (_, at) => failures.record(`10.0.0.${at}`, "x".repeat(9000)));
    expect([added.indexOf(false), failures.recent.length, failures.recent[0].reason.length]).toEqual([
      8,
      8,
      600,
    ]);
  });

  test("keep each reason of an address, and renew a known one also when there is no more room", () => {
    using now = spyOn(performance, "now").mockReturnValue(0);
    const failures = new FailedHandshakes();
    for (const reason of "abcdefgh") expect(failures.record("10.0.0.1", reason)).toBe(true);
    now.mockReturnValue(5000);
    expect(failures.record("10.0.0.1", "c")).toBe(false);
    now.mockReturnValue(10_000);
    expect(failures.recent).toEqual([{ address: "10.0.0.1", reason: "c" }]);
  });

  test("do not report a handshake in which the dialled server showed no certificate", async () => {
    const { network } = server();
    // It sends back what it gets.
    const { port } = await listen(plain);
    expect(await problem(say(network, port))).not.toBe("none");
    expect(network.failedHandshakes).toEqual([]);
  });

  test("with clientAuth=none still check the host in their own certificate", async () => {
    const identities = new PeerIdentities(configOf({ clientAuth: "none" }), silentLogger);
    const found = await identities.findProblem(["elsewhere"], () => Promise.resolve([]));
    expect(found?.reason).toContain("elsewhere");
  });

  test.each(
    [["none", undefined], ["want", "client authentication"], ["need", "client authentication"]] as const,
  )(
    "with clientAuth=%s and a certificate for servers only, expect the problem %p",
    async (clientAuth, reason) => {
      const config = configOf({
        keyStore: file("for_servers.pem"),
        trustStore: file("for_servers.pem"),
        clientAuth,
      });
      const found = await new PeerIdentities(config, silentLogger).findProblem(
        ["localhost"],
        () => Promise.resolve([]),
      );
      expect(found?.reason).toEqual(reason && expect.stringContaining(reason));
    },
  );
});

describe("a server with TLS", () => {
  test("and one without TLS report that on both sides", async () => {
    const secure = server();
    const { port, ended } = await listen(secure.network);
    await say(plain, port);
    await say(secure.network, port);
    expect(secure.refused).toEqual(["the other server does not speak TLS, but this port requires it"]);
    expect(await ended(1)).toEqual(["hello"]);
    const listener = await plain.listen("127.0.0.1", 0, (socket) => {
      socket.end();
      return { onData() {}, onDrain() {}, onClose() {} };
    });
    listeners.push(listener);
    expect(await problem(say(secure.network, listener.port))).toContain(
      "does that server speak TLS (sslQuorum, portUnification)?",
    );
  });

  test("accepts one without TLS during the change-over, and connects to it", async () => {
    const first = server({ dials: false, takesPlain: true });
    const { port, ended } = await listen(first.network);
    await say(plain, port, "plain");
    await say(server().network, port, "by TLS");
    expect(await ended(2)).toEqual(["plain", "by TLS"]);
    const old = await listen(plain);
    await say(first.network, old.port);
    expect(await old.ended(1)).toEqual(["hello"]);
  });

  test("accepts others while many connections are silent", async () => {
    const { network } = server();
    const { port, ended } = await listen(network);
    const silent: Socket[] = [];
    for (let count = 0; count < 300; count++) {
      silent.push(
        await plain.dial("127.0.0.1", port, 5000, () => ({ onData() {}, onDrain() {}, onClose() {} })),
      );
    }
    await say(server().network, port);
    expect(await ended(1)).toEqual(["hello"]);
    expect(network.handshakes!.exceeded).toBeGreaterThan(40);
    for (const socket of silent) socket.destroy();
  });
});

describe("the names in a server's certificate", () => {
  const certificate = new Uint8Array(new X509Certificate(readFileSync(file("plain.pem").path)).raw);
  const names = (hosts: string[], found: string[] = [], checks = true) =>
    new PeerNames({
      config: { checksNames: checks, checksCallers: checks },
      memberHosts: () => hosts,
      resolve: () => Promise.resolve(found),
    });

  test("include the host or the address that was dialled", () => {
    const problemOf = (host: string, address: string, checks = true) =>
      names([], [], checks).findDialledPeerProblem(certificate, null, { host, address });
    expect(problemOf("localhost", "10.0.0.7")).toBeUndefined();
    expect(problemOf("zk2.example", "127.0.0.1")).toBeUndefined();
    expect(problemOf("zk2.example", "10.0.0.7", false)).toBeUndefined();
    expect(problemOf("zk2.example", "10.0.0.7")).toBe(
      "it presents a certificate for localhost, 127.0.0.1, expected zk2.example or 10.0.0.7 (ssl.quorum.hostnameVerification)",
    );
  });

  test("are checked in its own certificate, too", async () => {
    const pem = (name: string) => readFileSync(file(name).path, "utf8");
    const problemOf = (host: string, address: string) =>
      findOwnCertificateProblem(pem("plain.pem"), [host], () => Promise.resolve([address]));
    expect(await problemOf("localhost", "10.0.0.7")).toBeUndefined();
    expect(await problemOf("zk1", "127.0.0.1")).toBeUndefined();
    expect(await problemOf("0.0.0.0", "0.0.0.0")).toBeUndefined();
    expect(await problemOf("zk1", "10.0.0.7")).toBe(
      "it is for localhost, 127.0.0.1, but the server.N line has zk1",
    );
  });

  test.each([
    ["plain.pem", true, false, "the server.N line has zk1"],
    ["plain.pem", false, true, "the server.N line has zk1"],
    ["plain.pem", false, false, "none"],
    ["chain_for_clients.pem", false, false, "does not allow server authentication"],
  ])(
    "of its own %s, with checks of servers %p and of callers %p, have the problem: %s",
    async (name, checksNames, checksCallers, reason) => {
      const config = configOf({ keyStore: file(name), checksNames, checksCallers });
      const found = await new PeerIdentities(config, silentLogger).findProblem(
        ["zk1"],
        () => Promise.resolve([]),
      );
      expect(found?.reason ?? "none").toContain(reason);
    },
  );

  test.each([["ERR_TLS_CERT_ALTNAME_INVALID", true], ["CERT_HAS_EXPIRED", false]])(
    "can make up for the error %s: %p",
    (code, isAccepted) => {
      const error = Object.assign(new Error(code), { code });
      const dialled = { host: "zk2.example", address: "127.0.0.1" };
      expect(names([]).findDialledPeerProblem(certificate, error, dialled) === undefined).toBe(isAccepted);
    },
  );

  test("are those of a member, or of the address that it comes from", async () => {
    const from = "10.0.0.7";
    expect(await names(["zk1", "localhost"]).findCallerProblem(certificate, from)).toBeUndefined();
    expect(await names(["zk1"]).findCallerProblem(certificate, "127.0.0.1")).toBeUndefined();
    expect(await names(["zk1"], [from]).findCallerProblem(certificate, from)).toBeUndefined();
    expect(await names(["zk1"], [], false).findCallerProblem(certificate, from)).toBeUndefined();
    expect(await names(["zk1", "zk2"], ["10.0.0.8"]).findCallerProblem(certificate, from)).toBe(
      "its certificate is for localhost, 127.0.0.1, expected a server of this ensemble (zk1, zk2) or 10.0.0.7 " +
        "(ssl.quorum.clientHostnameVerification)",
    );
  });
});

test("a server warns if others may refuse its own certificate", async () => {
  const found = Promise.resolve({ reason: "expired" });
  using _find = spyOn(PeerIdentities.prototype, "findProblem").mockReturnValue(found as never);
  const { refused } = server();
  await found;
  expect(refused).toEqual(["expired"]);
});
