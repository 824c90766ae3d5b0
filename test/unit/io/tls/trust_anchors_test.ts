/**
 * Who is trusted, and by which key a server proves itself, as in Java. The stores `chain_*.pem` are from
 * OpenSSL: a root authority signed an issuing one, which signed a server and a client. `three_keys.p12` is
 * from keytool.
 */
import { describe, expect, mock, spyOn, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type LogFields, silentLogger } from "../../../../src/base/log.ts";
import type { TlsSettings } from "../../../../src/config/tls_config.ts";
import { describeDialError } from "../../../../src/client/dial_problem.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { chooseKey } from "../../../../src/io/tls/choose_key.ts";
import { nodeDialer } from "../../../../src/io/network/node_network.ts";
import { Usage } from "../../../../src/io/tls/certificate_names.ts";
import { ExpiryWarnings } from "../../../../src/io/tls/expiry_warnings.ts";
import { PeerNames } from "../../../../src/io/tls/peer_names.ts";
import { storeCrypto } from "../../../../src/io/tls/store_crypto.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { buildCertificateChain } from "../../../../src/tls/chain.ts";
import { parsePemBlocks } from "../../../../src/tls/pem.ts";
import { readStore } from "../../../../src/tls/read_store.ts";
import { failure } from "../../../kit/failure.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const textOf = (name: string) => readFileSync(locateStore(name), "utf8");
const storeOf = (name: string) => ({
  path: locateStore(name),
  password: "changeit",
  passwordPath: undefined,
  key: "ssl.keyStore",
});
const ignoring = { onData() {}, onDrain() {}, onClose() {} };

const settingsOf = (keyStore: string, trustStore: string): TlsSettings => ({
  prefix: "ssl.",
  keyStore: storeOf(keyStore),
  trustStore: { ...storeOf(trustStore), key: "ssl.trustStore" },
  revokedPath: undefined,
  clientAuth: "need",
  versions: ["TLSv1.2", "TLSv1.3"],
  cipherSuites: undefined,
});

/** Connects a client to a server with a trust store each. @returns "served", or who refused whom. */
async function meet(serverTrusts: string, clientTrusts: string): Promise<string> {
  let outcome = "";
  const logger = {
    ...silentLogger,
    warn: (_message: string, { reason }: LogFields = {}) => void (outcome ||= `server: ${reason}`),
  };
  const identity = new TlsIdentity(settingsOf("chain_server.pem", serverTrusts), logger);
  const listener = await new BunNetwork({ tls: { identity, logger } }).listen(
    "127.0.0.1",
    0,
    () => {
      outcome ||= "served";
      return ignoring;
    },
    undefined,
    "required",
  );
  const own = textOf("chain_for_clients.pem");
  const socket = await nodeDialer.dial("127.0.0.1", listener.port, 5000, () => ignoring, {
    ca: textOf(clientTrusts),
    cert: own,
    key: own,
    serverName: "localhost",
  }).catch((error) => void (outcome ||= `client: ${describeDialError(error)}`));
  await until("an outcome", () => outcome !== "" || undefined);
  socket?.destroy();
  listener.close();
  return outcome;
}

describe("each certificate of a trust store is trusted by itself", () => {
  test.each(["chain_root.pem", "chain_issuing.pem", "chain_own_client.pem"])(
    "by a server: %s",
    async (name) => {
      expect(await meet(name, "chain_root.pem")).toBe("served");
    },
  );

  test.each(["chain_root.pem", "chain_issuing.pem", "chain_own_server.pem"])(
    "by a client: %s",
    async (name) => {
      expect(await meet("chain_root.pem", name)).toBe("served");
    },
  );

  test("and no other certificate is", async () => {
    expect(await meet("chain_own_server.pem", "chain_root.pem")).toContain(
      "server: the certificate of CN=localhost, signed by",
    );
    expect(await meet("chain_root.pem", "chain_own_client.pem")).toBe(
      "client: its certificate is signed by an authority that is not trusted",
    );
  });
});

describe("of several keys in a store, a server takes", () => {
  const { keys } = readStore(readFileSync(locateStore("three_keys.p12")), "changeit", storeCrypto);
  const forClients = keys.filter(({ chain }) => new X509Certificate(chain[0]).subject === "CN=client");
  const chosen = (ms: number) => {
    const { own, untilMs } = chooseKey(keys, ms);
    return [new X509Certificate(own).subject, untilMs];
  };

  test("the one that is valid and for servers", () => {
    const renewedEndMs = Date.parse(new X509Certificate(chooseKey(keys, Date.now()).own).validTo);
    expect(chosen(Date.now())).toEqual(["CN=renewed", renewedEndMs]);
  });

  test("another one when that has changed", () => {
    const old = new X509Certificate(keys[0].chain[0]);
    const startMs = Date.parse(old.validFrom), endMs = Date.parse(old.validTo);
    const withoutRenewed = keys.filter(({ chain }) => new X509Certificate(chain[0]).subject !== "CN=renewed");
    const found = chooseKey(withoutRenewed, startMs);
    expect([new X509Certificate(found.own).subject, found.untilMs]).toEqual(["CN=old", endMs]);
    expect(new X509Certificate(chooseKey(withoutRenewed, endMs).own).subject).toBe("CN=client");
    // Of two that are valid, it is the one that ends last.
    expect(chosen(startMs)[0]).toBe("CN=renewed");
    expect(chooseKey(keys.toReversed(), startMs).own).toBe(chooseKey(keys, startMs).own);
  });

  slowTest("another one while it runs, once the first has expired", () => {
    using monotonic = spyOn(performance, "now");
    using wall = spyOn(Date, "now");
    const endMs = Date.parse(new X509Certificate(keys[0].chain[0]).validTo);
    monotonic.mockReturnValue(0);
    wall.mockReturnValue(endMs - 1);
    const identity = new TlsIdentity(settingsOf("three_keys.p12", "ca.pem"), silentLogger);
    const { options } = identity;
    monotonic.mockReturnValue(1000);
    wall.mockReturnValue(endMs);
    expect(identity.options).not.toBe(options);
  });

  slowTest("the one for clients, if it connects with a store of its own", () => {
    const identity = new TlsIdentity(
      settingsOf("three_keys.p12", "ca.pem"),
      silentLogger,
      undefined,
      { usage: Usage.clientAuth, checkedWith: undefined },
    );
    expect(identity.certificate).toBe(chooseKey(keys, Date.now(), Usage.clientAuth).own);
  });

  test("none that lacks its certificate", () => {
    expect(() => chooseKey([{ ...keys[0], chain: keys[1].chain }], 0)).toThrow("no certificate for its key");
  });

  test("the certificate that is valid, if its key has several", () => {
    const { keys } = readStore(readFileSync(locateStore("renewed_certificate.pem")), "", storeCrypto);
    const certificates = keys[0].chain;
    const renewedMs = Date.parse(new X509Certificate(certificates[1]).validFrom);
    expect(chooseKey(keys, renewedMs - 1)).toMatchObject({
      own: certificates[0],
      others: [],
      untilMs: renewedMs,
    });
    expect(chooseKey([...keys, ...forClients], renewedMs)).toMatchObject({
      own: certificates[1],
      others: [],
    });
    expect(chooseKey([{ ...keys[0], chain: [certificates[0]] }], 0).untilMs).toBe(Infinity);
  });
});

test("a server that connects must not show a certificate for clients only, whatever its name is", async () => {
  const problemOf = async (name: string, checksCallers: boolean) => {
    const peers = new PeerNames({
      config: { checksNames: true, checksCallers },
      memberHosts: () => ["localhost"],
      resolve: () => Promise.resolve([]),
    });
    const { der } = parsePemBlocks(textOf(name)).find(({ label }) => label === "CERTIFICATE")!;
    return await peers.findCallerProblem(der, "127.0.0.1");
  };
  for (const checksCallers of [true, false]) {
    expect(await problemOf("chain_for_clients.pem", checksCallers)).toContain("is for clients only");
    // It names no use at all.
    expect(await problemOf("chain_server.pem", checksCallers)).toBeUndefined();
  }
});

test("a trust store without a certificate stops the start, or the system's authorities would count", () => {
  const path = join(makeTempDir(), "key.pem");
  writeFileSync(path, parsePemBlocks(textOf("plain.pem")).find(({ label }) => label.endsWith("KEY"))!.text);
  const settings = {
    ...settingsOf("chain_server.pem", "ca.pem"),
    trustStore: { ...storeOf("ca.pem"), path },
  };
  expect(() => new TlsIdentity(settings, silentLogger)).toThrow("has no CA certificate");
});

test("a chain goes from a certificate to its root, and leaves other certificates out", () => {
  const [own, issuing, root, foreign] = ["chain_own_server", "chain_issuing", "chain_root", "foreign"]
    .map((name) => new X509Certificate(textOf(`${name}.pem`)).raw);
  for (const others of [[root, issuing], [foreign, root, own, issuing]]) {
    expect(buildCertificateChain(own, others)).toEqual([own, issuing, root]);
  }
});

test("a damaged trust store is not blamed on the key store", () => {
  const directory = makeTempDir();
  const path = join(directory, "ca.pem");
  writeFileSync(path, textOf("chain_root.pem").replace(/\n.{30}/, `\n${"A".repeat(30)}`));
  const settings = {
    ...settingsOf("chain_server.pem", "ca.pem"),
    trustStore: { ...storeOf("ca.pem"), key: "ssl.trustStore", path },
  };
  expect(() => new TlsIdentity(settings, silentLogger)).toThrow(
    `${path}: the file set in ssl.trustStore.location cannot be used`,
  );
});

test("a revocation list that TLS cannot use, as the root authority is missing, is named at the start", () => {
  const warned = (trustStore: string) => {
    const missing: unknown[] = [];
    const logger = {
      ...silentLogger,
      warn: (_message: string, fields: LogFields = {}) => void missing.push(fields.missing),
    };
    new TlsIdentity({
      ...settingsOf("chain_server.pem", trustStore),
      revokedPath: locateStore("chain_issuing_crl.pem"),
    }, logger);
    return missing;
  };
  expect(warned("chain_issuing.pem")).toEqual(["CN=Root CA"]);
  expect(warned("chain_root.pem")).toEqual([]);
});

test("the end of a revocation list gets a warning", () => {
  const warn = mock();
  const revokedPath = locateStore("chain_issuing_crl.pem");
  const expiry = new ExpiryWarnings({ ...silentLogger, warn }, () => Date.parse("2035-03-09"));
  new TlsIdentity({ ...settingsOf("chain_server.pem", "chain_root.pem"), revokedPath }, silentLogger, expiry);
  expect(warn.mock.calls.join()).toContain("A certificate revocation list");
});

test("a client without a trust store keeps the system's authorities", async () => {
  using connect = spyOn(process.getBuiltinModule("node:tls"), "connect").mockImplementation(() => {
    throw new Error("far enough");
  });
  await failure(nodeDialer.dial("127.0.0.1", 1, 5000, () => ignoring, {}));
  expect(connect.mock.calls[0][0]).not.toHaveProperty("ca");
});
