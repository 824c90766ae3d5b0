/** With `ssl.quorum.client.keyStore` a server dials with a second identity, which obeys the same keys. */
import { beforeAll, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CertificateFiles } from "../../../../cli/lib/certificates/certificate_files.ts";
import { silentLogger } from "../../../../src/base/log.ts";
import { ignoringEvents } from "../../../../src/base/network.ts";
import type { QuorumTlsConfig } from "../../../../src/config/tls_config.ts";
import { prepareTlsPeerNetwork } from "../../../../src/io/network/peer_network.ts";
import { parseMembershipText } from "../../../../src/quorum/membership_text.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

type Changes = Partial<QuorumTlsConfig>;

let directory = "";
const locate = (name: string) => join(directory, `${name}.pem`);
const makeStore = (name: string) => ({
  path: locate(name),
  password: "",
  passwordPath: undefined,
  key: "ssl.keyStore",
});

beforeAll(async () => {
  directory = makeTempDir();
  const terms = { days: 40, renew: false };
  const files = await CertificateFiles.open(directory, terms);
  for (const name of ["server", "dialler", "stolen"]) {
    await files.ensureCertificate({ name, hosts: ["127.0.0.1"] }, terms);
  }
  const stolen = readFileSync(locate("stolen"));
  await files.revoke("stolen");
  writeFileSync(locate("stolen"), stolen);
});

function makeNetwork(changes: Changes) {
  const tls: QuorumTlsConfig = {
    prefix: "ssl.quorum.",
    dials: true,
    takesPlain: false,
    checksNames: false,
    checksCallers: false,
    keyStore: makeStore("server"),
    trustStore: makeStore("ca"),
    revokedPath: undefined,
    clientAuth: "need",
    versions: ["TLSv1.2", "TLSv1.3"],
    cipherSuites: undefined,
    ...changes,
  };
  const membership = parseMembershipText("server.2=127.0.0.1:2888:3888");
  return prepareTlsPeerNetwork({ membership, tcpKeepAlive: false, tls }, 1, silentLogger)(
    () => ["127.0.0.1"],
  );
}

/** Dials with a key store for dials. @returns "connected", or why not. */
async function dial(own: Changes, other: Changes): Promise<string> {
  const dialStores = { keyStore: makeStore("dialler"), trustStore: makeStore("ca") };
  const network = makeNetwork({ ...own, dialStores });
  const listener = await makeNetwork(other).listen("127.0.0.1", 0, () => ignoringEvents);
  try {
    (await network.dial("127.0.0.1", listener.port, 60_000, () => ignoringEvents)).end();
    return "connected";
  } catch (error) {
    return (error as Error).message;
  } finally {
    listener.close();
  }
}

test("a dial with its own key store obeys the protocols", async () => {
  const other: Changes = { versions: ["TLSv1.2"] };
  expect(await dial({ versions: ["TLSv1.2"] }, other)).toBe("connected");
  expect(await dial({ versions: ["TLSv1.3"] }, other)).toContain("no TLS handshake;");
});

test("a dial with its own key store obeys the ciphers", async () => {
  const [aes128, aes256] = ["128_GCM_SHA256", "256_GCM_SHA384"].map((end): Changes => ({
    versions: ["TLSv1.2"],
    cipherSuites: [`TLS_ECDHE_ECDSA_WITH_AES_${end}`],
  }));
  expect(await dial(aes128, aes128)).toBe("connected");
  expect(await dial(aes256, aes128)).toContain("no TLS handshake;");
});

test("a dial with its own key store obeys the revocation list", async () => {
  const [own, stolen] = [{ revokedPath: locate("revoked") }, { keyStore: makeStore("stolen") }];
  expect([await dial(own, {}), await dial({}, stolen)]).toEqual(["connected", "connected"]);
  expect(await dial(own, stolen)).toContain("certificate revoked");
});
