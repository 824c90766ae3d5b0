/** What `doctor` and `upgrade-check` find when they connect a server to itself. */
import { generateKeyPairSync } from "node:crypto";
import { basename } from "node:path";
import { setImmediate } from "node:timers/promises";
import { describe, expect, spyOn, test } from "bun:test";
import { checkCertificates } from "../../../../../cli/lib/checks/certificate_checks.ts";
import { silentLogger } from "../../../../../src/base/log.ts";
import { BunSocket } from "../../../../../src/io/network/bun_socket.ts";
import { prepareTlsPeerNetwork } from "../../../../../src/io/network/peer_network.ts";
import { Usage } from "../../../../../src/io/tls/certificate_names.ts";
import { TlsIdentity } from "../../../../../src/io/tls/tls_identity.ts";
import {
  configureStores,
  makeAuthority,
  makeServerCertificate,
  type Stores,
} from "../../../../kit/tls/certificate_chains.ts";
import {
  type CertificateParts,
  commonName,
  extendedUsages,
  inDays,
  makeEd448Key,
  type RawCertificate,
} from "../../../../kit/tls/raw_certificate.ts";

const [peers, clients] = [["ssl.quorum."], ["ssl."]] as const;

/** @returns Each finding as one line: severity, the store's key, and text. */
async function check(...args: Parameters<typeof configureStores>): Promise<string[]> {
  const findings = await checkCertificates(configureStores(...args).config);
  return findings.map(({ severity, where, seen, advice }) =>
    `${severity} ${basename(where)}: ${seen} → ${advice}`
  );
}
const only = (pattern: string) => [expect.stringMatching(new RegExp(pattern))];

const signedBy = (authority: RawCertificate, changes?: Partial<CertificateParts>) => ({
  keyStore: [makeServerCertificate(authority, changes)],
  trustStore: [authority],
});
const expired = { from: inDays(-9), until: inDays(-2) };
const forServers = { extensions: [extendedUsages(Usage.serverAuth)] };
const forClients = { extensions: [extendedUsages(Usage.clientAuth)] };
const root = makeAuthority("root");
const rsaRoot = makeAuthority("rsa", { keys: generateKeyPairSync("rsa", { modulusLength: 2048 }) });
const sameName = signedBy(makeAuthority("zk"));
const oldRoot = makeAuthority("old", expired);
const issuing = makeAuthority("issuing", { signer: root });
const oldIssuing = makeAuthority("issuing", { signer: root, keys: issuing.keys, ...expired });
const issued = makeServerCertificate(issuing);

describe.each(["TLSv1.2", "TLSv1.3"])("with %s", (version) => {
  const lines = [`ssl.enabledProtocols=${version}`, `ssl.quorum.enabledProtocols=${version}`];

  test.each<[string, Stores, string]>([
    ["the name of its authority", sameName, "keyStore: .*self signed.* → .*same name as its authority"],
    ["an authority for servers only", signedBy(makeAuthority("a", forServers)), "keyStore: .*purpose"],
    ["an authority for clients only", signedBy(makeAuthority("a", forClients)), "keyStore: .*purpose"],
    [
      "an authority that is not valid yet",
      signedBy(makeAuthority("a", { from: inDays(2) })),
      "keyStore: .*not yet valid",
    ],
    ["a long salt of RSA-PSS", signedBy(rsaRoot, { saltLength: 99 }), "keyStore: .* → .*algorithm"],
    [
      "an Ed448 authority",
      signedBy(makeAuthority("a", { publicKey: makeEd448Key() })),
      "keyStore: .* → .*algorithm",
    ],
    [
      "an expired authority",
      { ...signedBy(oldRoot), trustStore: [oldRoot, root] },
      "trustStore: .*has expired: CN=old",
    ],
    [
      "an expired intermediate",
      { keyStore: [issued, oldIssuing, issuing], trustStore: [root] },
      "keyStore: .*has expired: CN=issuing",
    ],
  ])(
    "a certificate with %s is one error between servers, and one warning for clients",
    async (_, stores, text) => {
      expect(await check(peers, stores, ...lines)).toEqual(only(`^error ${text}`));
      expect(await check(clients, stores, ...lines)).toEqual(only(`^warning ${text}`));
      expect(await check([...clients, ...peers], stores, ...lines)).toEqual(only(`^error ${text}`));
    },
  );

  test("on the client port, a certificate for servers only is not tried as a client's", async () => {
    expect(await check(clients, signedBy(root, forServers), ...lines)).toEqual([]);
    expect(await check(clients, signedBy(makeAuthority("zk"), forServers), ...lines))
      .toEqual(only("^warning keyStore: Zoon's commands refuse"));
  });
});

test.each<[string, Stores]>([
  ["a usual authority", signedBy(root)],
  ["the usual salt of RSA-PSS", signedBy(rsaRoot, { saltLength: 32 })],
  ["an intermediate", { keyStore: [issued, issuing, oldIssuing], trustStore: [root] }],
  ["the certificate itself", { keyStore: [issued, oldIssuing], trustStore: [issued] }],
  ["only other members' certificates, of the same name", {
    keyStore: [makeServerCertificate(undefined)],
    trustStore: [makeServerCertificate(undefined)],
  }],
  ["the signer's name with another key", { ...signedBy(root), trustStore: [makeAuthority("root")] }],
  ["the signer's key with another name", {
    ...signedBy(root),
    trustStore: [makeAuthority("other", { keys: root.keys })],
  }],
  ["the name of an RSA-PSS signer with another key", {
    keyStore: [
      makeServerCertificate(
        { ...rsaRoot, keys: generateKeyPairSync("rsa", { modulusLength: 1024 }) },
        { saltLength: 20 },
      ),
    ],
    trustStore: [rsaRoot],
  }],
])("a trust store with %s gets no finding", async (_, stores) => {
  expect(await check(peers, stores)).toEqual([]);
});

test("a signer's name counts in any letter case", async () => {
  const authority = makeAuthority("root", forServers);
  const keyStore = [makeServerCertificate({ ...authority, subject: commonName("ROOT") })];
  expect(await check(peers, { keyStore, trustStore: [authority] })).toEqual(only("^error .*purpose"));
});

test("a fault that another check names gets no second finding", async () => {
  expect(await check(peers, signedBy(root, expired))).toEqual(
    only("^error .*server's certificate has expired"),
  );
  expect(await check(peers, signedBy(oldRoot))).toEqual(
    only("^error .*last trusted CA certificate has expired"),
  );
  expect(await check(peers, signedBy(root, forServers))).toEqual(only("^error .*extended key usage"));
});

test("a warning of two authorities with one name becomes an error for the one that fails", async () => {
  const trustStore = [makeAuthority("twin"), makeAuthority("twin")];
  const found = [];
  for (const twin of trustStore) found.push(...await check(peers, { ...signedBy(twin), trustStore }));
  expect(found.sort()).toEqual([...only("^error .*the same name"), ...only("^warning .*the same name")]);
});

test("a certificate that expires soon hides no refusal", async () => {
  expect(await check(peers, signedBy(makeAuthority("zk"), { until: inDays(5) })))
    .toEqual([...only("^warning .*expires soon"), ...only("^error .*self signed")]);
});

describe.each([["error", peers], ["warning", clients]] as const)(
  "separate stores (%s)",
  (severity, prefixes) => {
    const pair = (ofServers: RawCertificate, ofClients: RawCertificate): Stores => ({
      keyStore: [makeServerCertificate(ofServers, forServers)],
      trustStore: [ofServers],
      "client.keyStore": [makeServerCertificate(ofClients, forClients)],
      "server.trustStore": [ofClients],
    });
    const [good, bad] = [makeAuthority("good"), makeAuthority("zk")];

    test("are paired crosswise", async () => {
      expect(await check(prefixes, pair(root, good))).toEqual([]);
      expect(await check(prefixes, pair(bad, good))).toEqual(only(`^${severity} keyStore`));
      expect(await check(prefixes, pair(good, bad))).toEqual(only(`^${severity} client.keyStore`));
    });

    test("are tried one by one", async () => {
      expect(await check(prefixes, { ...pair(good, bad), trustStore: [root] }))
        .toEqual(only(`^${severity} client.keyStore`));
    });
  },
);

test("servers that ask for no certificate are not tried with one", async () => {
  expect(await check(peers, signedBy(makeAuthority("a", forServers)), "ssl.quorum.clientAuth=none")).toEqual(
    [],
  );
});

test("a store that only commands use need not be readable", async () => {
  expect(await check(clients, signedBy(root), "ssl.client.keyStore.location=/none")).toEqual([]);
});

test("the handshake stays on a free port of loopback, and leaves no connection", async () => {
  using listen = spyOn(Bun, "listen");
  using connect = spyOn(Bun, "connect");
  const before = BunSocket.openCount;
  await check(peers, signedBy(root));
  expect(listen.mock.calls).toMatchObject(Array(2).fill([{ hostname: "127.0.0.1", port: 0 }]));
  expect(connect.mock.calls).toMatchObject(Array(2).fill([{ hostname: "127.0.0.1" }]));
  expect(BunSocket.openCount).toBeLessThanOrEqual(before);
});

test("without loopback there is no finding", async () => {
  const error = Object.assign(new Error("no loopback"), { code: "EADDRNOTAVAIL" });
  using _connect = spyOn(Bun, "connect").mockRejectedValue(error);
  expect(await check(peers, sameName)).toEqual([]);
  using _listen = spyOn(Bun, "listen").mockImplementation(() => {
    throw error;
  });
  expect(await check(peers, sameName)).toEqual([]);
});

test("a server that reads its stores makes no handshake", async () => {
  using listen = spyOn(Bun, "listen");
  const { tls, ensemble } = configureStores([...clients, ...peers], sameName).config;
  new TlsIdentity(tls!, silentLogger);
  prepareTlsPeerNetwork(ensemble!, 1, silentLogger)(() => []);
  await setImmediate();
  expect(listen).not.toHaveBeenCalled();
});
