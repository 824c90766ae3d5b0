/** Clients that are refused although their certificate is valid: it is revoked, or for another machine. */
import { beforeAll, expect, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CertificateFiles } from "../../../../cli/lib/certificates/certificate_files.ts";
import { type LogFields, silentLogger } from "../../../../src/base/log.ts";
import type { TlsSettings } from "../../../../src/config/tls_config.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { ExpiryWarnings } from "../../../../src/io/tls/expiry_warnings.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { readPeerFrom } from "../../../kit/tls/tls_stores.ts";
import { until } from "../../../kit/wait.ts";

const terms = { days: 40, renew: false };
let directory = "";
let files: CertificateFiles;
const pathOf = (name: string) => join(directory, `${name}.pem`);
const storeOf = (name: string) => ({
  path: pathOf(name),
  password: "",
  passwordPath: undefined,
  key: "ssl.keyStore",
});

beforeAll(async () => {
  directory = makeTempDir();
  files = await CertificateFiles.open(directory, terms);
  for (const name of ["server", "localhost", "127.0.0.1"]) {
    await files.ensureCertificate({ name, hosts: [name] }, terms);
  }
  for (const name of ["ada", "bob", "carl"]) await files.ensureCertificate({ name }, terms);
  const bob = readFileSync(pathOf("bob"));
  await files.revoke("bob");
  await Bun.write(pathOf("bob"), bob);
});

const configOf = (revokedPath: string | undefined): TlsSettings => ({
  prefix: "ssl.",
  keyStore: storeOf("server"),
  trustStore: storeOf("ca"),
  revokedPath,
  clientAuth: "need",
  versions: ["TLSv1.3"],
  cipherSuites: undefined,
});

/** Connects with the certificate of that name. */
function connectAs(name: string, port: number, onClose = () => {}): Promise<Bun.Socket> {
  const text = readFileSync(pathOf(name), "utf8");
  return Bun.connect({
    hostname: "127.0.0.1",
    port,
    tls: { key: text, cert: text, ca: readFileSync(pathOf("ca"), "utf8"), rejectUnauthorized: false },
    socket: { data() {}, close: onClose },
  });
}

/** Lets clients connect one after the other. @returns Those that were served, and why others were not. */
async function connectAll(
  names: readonly string[],
  checks: { revokedPath?: string; checksClientHosts?: boolean },
) {
  const served: string[] = [], refused: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_message: string, { reason }: LogFields = {}) => void refused.push(String(reason)),
  };
  const { revokedPath, checksClientHosts = false } = checks;
  const expiry = new ExpiryWarnings(silentLogger, Date.now);
  const identity = new TlsIdentity(configOf(revokedPath), logger, expiry);
  expect(Math.round((expiry.firstEndMs! - Date.now()) / 86_400_000)).toBe(40);
  const network = new BunNetwork({ tls: { identity, logger, checksClientHosts } });
  let name = "";
  const accept = () => {
    served.push(name);
    return { onData() {}, onDrain() {}, onClose() {} };
  };
  const listener = await network.listen("127.0.0.1", 0, accept, undefined, "required");
  for (name of names) {
    const before = served.length + refused.length;
    const socket = await connectAs(name, listener.port);
    await until("the connection to be served or refused", () => served.length + refused.length !== before);
    socket.terminate();
  }
  listener.close();
  return { served, refused };
}

test("a revoked certificate is refused", async () => {
  const { served, refused } = await connectAll(["ada", "bob"], { revokedPath: pathOf("revoked") });
  expect(served).toEqual(["ada"]);
  expect(refused).toEqual([expect.stringContaining("certificate of CN=bob")]);
  expect(refused[0]).toEndWith("certificate revoked");
});

test("a connection ends if its certificate was revoked during the handshake", () => {
  const identity = new TlsIdentity(configOf(pathOf("revoked")), silentLogger);
  const closed: string[] = [];
  for (const name of ["ada", "bob"]) {
    const connection = {
      certificate: readPeerFrom(pathOf(name)),
      trackIn: (open: Set<unknown>) => void open.add(connection),
      destroy: () => closed.push(name),
    };
    identity.watch(connection as never);
  }
  expect(closed).toEqual(["bob"]);
});

slowTest("connections end once a newer list revokes their certificates", async () => {
  const warnings: unknown[] = [];
  const logger = {
    ...silentLogger,
    warn: (_message: string, fields?: LogFields) => void warnings.push(fields),
  };
  const identity = new TlsIdentity(configOf(pathOf("revoked")), logger);
  const network = new BunNetwork({ tls: { identity, logger } });
  let served = 0;
  const accept = () => {
    served++;
    return { onData() {}, onDrain() {}, onClose() {} };
  };
  const listener = await network.listen("127.0.0.1", 0, accept, undefined, "required");
  const closed: string[] = [];
  const sockets = await Promise.all(
    ["ada", "carl", "carl"].map((name) => connectAs(name, listener.port, () => void closed.push(name))),
  );
  await until("all connections to be served", () => served >= sockets.length);
  await files.revoke("carl");
  await until("the revoked connections to close", () => closed.length >= 2);
  expect(closed).toEqual(["carl", "carl"]);
  expect(warnings).toEqual([{ connections: 2, certificates: "CN=carl" }]);
  expect(sockets[0].readyState).toBe(1);
  sockets[0].terminate();
  listener.close();
});

test("a certificate for another machine is refused where that is checked", async () => {
  const { served, refused } = await connectAll(["localhost", "127.0.0.1", "ada"], {
    checksClientHosts: true,
  });
  expect(served).toEqual(["localhost", "127.0.0.1"]);
  expect(refused).toEqual([
    "its certificate is for CN=ada, expected 127.0.0.1 (ssl.clientHostnameVerification)",
  ]);
});
