/** Which certificates a server watches for expiry. */
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, jest, test } from "bun:test";
import { type LogFields, silentLogger } from "../../../../src/base/log.ts";
import { ExpiryWarnings } from "../../../../src/io/tls/expiry_warnings.ts";
import { PeerIdentities } from "../../../../src/io/tls/peer_identities.ts";
import { TlsIdentity } from "../../../../src/io/tls/tls_identity.ts";
import { Tag } from "../../../../src/tls/der.ts";
import {
  configureStores,
  makeAuthority,
  makeServerCertificate,
  type Stores,
} from "../../../kit/tls/certificate_chains.ts";
import { der, inDays, makeEd448Key, type RawCertificate } from "../../../kit/tls/raw_certificate.ts";
import { until } from "../../../kit/wait.ts";

const [peers, clients] = [["ssl.quorum."], ["ssl."]] as const;

/** Reads the stores as a server does. `warned` has each warning's store, and its subject or text. */
function watch(...args: Parameters<typeof configureStores>) {
  const { config: { tls, ensemble }, directory } = configureStores(...args);
  const warned: string[] = [];
  const warn = (message: string, { path, subject }: LogFields = {}) =>
    void warned.push(`${basename(String(path))} ${subject ?? message}`);
  const expiry = new ExpiryWarnings({ ...silentLogger, warn }, Date.now);
  if (tls !== undefined) new TlsIdentity(tls, silentLogger, expiry);
  if (ensemble?.tls !== undefined) new PeerIdentities(ensemble.tls, silentLogger, expiry);
  return {
    directory,
    warned,
    get days() {
      return Math.round((expiry.firstEndMs! - Date.now()) / 86_400_000);
    },
  };
}

const lasting = (days: number) => ({ from: inDays(-50), until: inDays(days) });
const root = makeAuthority("root", lasting(500));
const other = makeAuthority("other", lasting(900));
const issuing = makeAuthority("issuing", { signer: root, ...lasting(400) });
const rootFor = (days: number) => makeAuthority("root", { keys: root.keys, ...lasting(days) });
const issuingFor = (days: number) =>
  makeAuthority("issuing", { signer: root, keys: issuing.keys, ...lasting(days) });
const own = makeServerCertificate(issuing);
const chain = (signers: RawCertificate[], trustStore: RawCertificate[]) => ({
  keyStore: [own, ...signers],
  trustStore,
});

test.each<[string, Stores, number, string[]]>([
  ["its authority, though another lasts longer", chain([issuing], [rootFor(9), other]), 9, [
    "trustStore CN=root",
  ]],
  ["its only authority once", chain([issuing], [rootFor(9)]), 9, [
    "trustStore The last trusted CA certificate expires soon",
  ]],
  ["an intermediate", chain([issuingFor(9)], [root]), 9, ["keyStore CN=issuing"]],
  ["an expired intermediate", chain([issuingFor(-3)], [root]), -3, ["keyStore CN=issuing"]],
  ["nothing beyond the first trusted one", chain([issuing, rootFor(9)], [issuing, rootFor(9)]), 365, []],
  ["no signer of a certificate that is trusted itself", chain([issuingFor(9)], [own, rootFor(9)]), 365, []],
  ["no signer if none is trusted", chain([issuingFor(9)], [other]), 365, []],
  ["no other authority", chain([issuing], [root, makeAuthority("other", lasting(9))]), 365, []],
  [
    "no authority that only has the name",
    chain([issuing], [rootFor(9), makeAuthority("root", lasting(900))]),
    9,
    ["trustStore CN=root"],
  ],
  [
    "the latest renewal in a trust store",
    chain([issuing], [rootFor(9), rootFor(99), rootFor(-3), other]),
    99,
    [],
  ],
  ["the trust store's renewal, not the key store's", chain([issuingFor(-3)], [issuing]), 365, []],
  ["the first renewal in a key store", chain([issuingFor(99), issuing, issuingFor(9)], [root]), 99, []],
  [
    "separate stores crosswise",
    {
      ...chain([issuing], [rootFor(9), makeAuthority("long", lasting(900))]),
      "client.keyStore": [makeServerCertificate(other)],
      "server.trustStore": [makeAuthority("other", { keys: other.keys, ...lasting(5) }), root],
    },
    5,
    ["trustStore CN=root", "server.trustStore CN=other"],
  ],
])("a member watches %s", (_, stores, days, warned) => {
  expect(watch(peers, stores)).toMatchObject({ days, warned });
});

test("on the client port an authority counts until it has expired, and is then only a warning", () => {
  const warned = ["trustStore CN=root"];
  expect(watch(clients, chain([issuing], [rootFor(9), other]))).toMatchObject({ days: 9, warned });
  const expired = chain([issuing], [rootFor(-3), other]);
  expect(watch(clients, expired)).toMatchObject({ days: 365, warned });
  expect(watch([...clients, ...peers], expired)).toMatchObject({ days: -3, warned });
});

test("a client port without a trust store watches the chain of its key store", () => {
  expect(watch(clients, { keyStore: [own, issuingFor(9)] }, "ssl.clientAuth=none"))
    .toMatchObject({ days: 9, warned: ["keyStore CN=issuing"] });
});

test("authorities with a key or date that the runtime cannot read stop no start", () => {
  const ed448 = (days: number) => makeAuthority("root", { publicKey: makeEd448Key(), ...lasting(days) });
  expect(watch(peers, chain([issuing, ed448(5)], [ed448(5), ed448(9), other])).days).toBe(9);
  const undated = makeAuthority("issuing", {
    signer: root,
    keys: issuing.keys,
    until: der(Tag.utcTime, "300101000000+0100"),
  });
  expect(watch(peers, chain([undated], [root])).days).toBe(365);
});

test("a renewed authority counts within a minute, also without a connection", async () => {
  jest.useFakeTimers();
  try {
    const watched = watch(peers, chain([issuing], [rootFor(9), other]));
    writeFileSync(
      join(watched.directory, "trustStore"),
      root.cert + makeAuthority("root", { publicKey: makeEd448Key() }).cert,
    );
    expect(watched.days).toBe(9);
    jest.advanceTimersByTime(60_000);
    jest.useRealTimers();
    await until("the new files", () => watched.days !== 9);
    expect(watched.days).toBe(365);
  } finally {
    jest.useRealTimers();
  }
});
