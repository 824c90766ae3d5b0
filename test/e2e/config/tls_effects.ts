/** What the keys for TLS do, on the ports for clients, for other servers and for metrics. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect, type ConnectionOptions, createServer } from "node:tls";
import type { KnownKey } from "../../../src/config/keys.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { handshake } from "../../kit/replication/election_station.ts";
import { defineEffects, failsWith, type KeyEffect, type Lines } from "../../kit/config/key_effect.ts";
import type { RunningServer } from "../../kit/processes/server.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";
import { within } from "../../kit/wait.ts";
import { runZoon } from "../../kit/processes/zoon.ts";
import { listWhere, locateFile, planMember, prometheus, startWith } from "./key_server.ts";

function readIdentity(path: string): { cert: string; key: string } {
  const pem = readFileSync(path, "utf8");
  return { cert: pem, key: pem };
}

/** Only `good` is signed by `ca.pem`. The certificate of `misnamed` is for another host. */
const callers = {
  good: readIdentity(locateStore("client.pem")),
  other: readIdentity(locateFile("other.pem")),
  revoked: readIdentity(locateFile("revoked.pem")),
  misnamed: readIdentity(locateStore("service.pem")),
  anonymous: {},
} satisfies Record<string, ConnectionOptions>;

const offers = {
  "1.2/AES128": { maxVersion: "TLSv1.2", ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256" },
  "1.2/AES256": { maxVersion: "TLSv1.2", ciphers: "ECDHE-ECDSA-AES256-GCM-SHA384" },
  "1.3": { minVersion: "TLSv1.3" },
} satisfies Record<string, ConnectionOptions>;

const password = "changeit";
const passwordFile = locateFile("password.txt");
const otherAuthority = locateFile("other_ca.pem");
const wrongPassword = failsWith(/password/);
const noList = failsWith(/no certificate revocation list/);

interface TlsPort {
  readonly prefix: "ssl." | "ssl.quorum." | "metricsProvider.ssl.";
  /** @returns A server, its port, and bytes that it answers there. */
  start(lines: Lines): Promise<readonly [RunningServer, number, Uint8Array | string]>;
}

const clientPort: TlsPort = {
  prefix: "ssl.",
  async start(lines) {
    const port = await freePort();
    const secure = { secureClientPort: `${port}`, secureClientPortAddress: "127.0.0.1" };
    return [await startWith({ ...secure, ...lines }), port, "ruok"];
  },
};

const plainClientPort: TlsPort = {
  prefix: "ssl.",
  async start(lines) {
    const server = await startWith(lines);
    return [server, server.port, "ruok"];
  },
};

const electionPort: TlsPort = {
  prefix: "ssl.quorum.",
  async start(lines) {
    const { lines: member, election, other } = await planMember();
    const server = await startWith({ ...member, sslQuorum: "true", ...lines }, election);
    return [server, election, handshake(2, { host: "127.0.0.1", port: other })];
  },
};

const metricsPort: TlsPort = {
  prefix: "metricsProvider.ssl.",
  async start(lines) {
    const port = await freePort();
    const secure = { "metricsProvider.httpsPort": `${port}`, "metricsProvider.httpHost": "127.0.0.1" };
    const server = await startWith({ ...prometheus, ...secure, ...lines }, port);
    return [server, port, "GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n"];
  },
};

function listStores(prefix: TlsPort["prefix"]): Lines {
  return {
    [`${prefix}keyStore.location`]: locateStore("plain.pem"),
    [`${prefix}trustStore.location`]: locateStore("ca.pem"),
  };
}

/** @returns A scene that names the ways to connect with which the port answers. */
function listAnswered(
  tlsPort: TlsPort,
  ways: Record<string, ConnectionOptions>,
  shared: ConnectionOptions = {},
) {
  return async (lines: Lines) => {
    const [started, port, request] = await tlsPort.start(lines);
    await using _server = started;
    return await listWhere(Object.keys(ways), (name) => {
      const socket = connect({
        host: "127.0.0.1",
        port,
        rejectUnauthorized: false,
        ...shared,
        ...ways[name],
      });
      const isAnswered = new Promise<boolean>((resolve) => {
        socket.on("secureConnect", () => socket.write(request)).on("data", () => resolve(true));
        socket.on("error", () => resolve(false)).on("close", () => resolve(false));
      });
      return within(`an answer to ${name}`, isAnswered).finally(() => socket.destroy());
    });
  };
}

type Rows = Parameters<typeof defineEffects>[3];

function defineCallerEffects(port: TlsPort, rows: Rows): KeyEffect[] {
  return defineEffects(
    `who gets in with ${port.prefix}*`,
    listStores(port.prefix),
    listAnswered(port, callers),
    rows,
  );
}

/** @returns The rows for the two passwords of a store. */
function listPasswordRows(store: string, withKey: unknown, withoutKey: unknown, lines: Lines): Rows {
  return [
    [`${store}.password` as KnownKey, password, withKey, withoutKey, lines],
    [`${store}.passwordPath` as KnownKey, passwordFile, withKey, withoutKey, {
      ...lines,
      [`${store}.password`]: "wrong",
    }],
  ];
}

/** The keys that all three ports have. */
function defineStoreEffects(port: TlsPort): KeyEffect[] {
  const { prefix } = port;
  const all = Object.keys(offers).join(" ");
  return [
    ...defineCallerEffects(port, [
      [`${prefix}keyStore.location`, locateStore("plain.pem"), "good", failsWith(/needs this server's key/)],
      [`${prefix}trustStore.location`, locateStore("ca.pem"), "good", failsWith(/trust store/)],
      ...listPasswordRows(`${prefix}keyStore`, "good", wrongPassword, {
        [`${prefix}keyStore.location`]: locateStore("openssl.p12"),
      }),
      ...listPasswordRows(`${prefix}trustStore`, "good", wrongPassword, {
        [`${prefix}trustStore.location`]: locateStore("trust.p12"),
      }),
    ]),
    ...defineEffects(
      "the versions and ciphers",
      listStores(prefix),
      listAnswered(port, offers, callers.good),
      [
        [`${prefix}enabledProtocols`, "TLSv1.2", "1.2/AES128 1.2/AES256", all],
        [`${prefix}ciphersuites`, "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "1.2/AES256 1.3", all],
        ...prefix === "metricsProvider.ssl." ? [] : [[`${prefix}protocol`, "TLSv1.3", "1.3", all] as const],
      ],
    ),
  ];
}

/** The keys that the ports for clients and for servers have. */
function defineTrustEffects(port: TlsPort, prefix: "ssl." | "ssl.quorum."): KeyEffect[] {
  const trustsOther = { [`${prefix}server.trustStore.location`]: otherAuthority };
  const list = locateFile("other_crl.pem");
  return defineCallerEffects(port, [
    [`${prefix}server.trustStore.location`, otherAuthority, "other revoked", "good"],
    ...listPasswordRows(`${prefix}server.trustStore`, "good", wrongPassword, {
      [`${prefix}trustStore.location`]: otherAuthority,
      [`${prefix}server.trustStore.location`]: locateStore("trust.p12"),
    }),
    [`${prefix}clientAuth`, "want", "good anonymous", "good"],
    [`${prefix}clientAuth`, "none", Object.keys(callers).join(" "), "good"],
    [`${prefix}crl.location`, list, "other", "other revoked", trustsOther],
    [`${prefix}crl`, "false", "other revoked", "other", { ...trustsOther, [`${prefix}crl.location`]: list }],
    [`${prefix}crl`, "true", noList, "good"],
    ["com.sun.net.ssl.checkRevocation", "true", noList, "good"],
  ]);
}

/** @returns The name in the certificate that a server dials with; "none" if it then sends nothing. */
async function watchDial(lines: Lines, store: string): Promise<string> {
  const { lines: member, election, other } = await planMember();
  const outcome = Promise.withResolvers<string>();
  const peer = createServer({
    ...readIdentity(locateStore(store)),
    requestCert: true,
    rejectUnauthorized: false,
  }, (socket) => {
    const name = `${socket.getPeerCertificate().subject?.CN}`;
    socket.on("data", () => outcome.resolve(name)).on("error", () => {}).on(
      "close",
      () => outcome.resolve("none"),
    );
  }).on("tlsClientError", () => outcome.resolve("none"));
  await once(peer.listen(other, "127.0.0.1"), "listening");
  try {
    await using _server = await startWith({ ...member, sslQuorum: "true", ...lines }, election);
    return await within("a dial", outcome.promise);
  } finally {
    peer.close();
  }
}

const everyAuthority = locateFile("authorities.pem");

export const tlsEffects: readonly KeyEffect[] = [
  ...[clientPort, electionPort, metricsPort].flatMap(defineStoreEffects),
  ...defineTrustEffects(clientPort, "ssl."),
  ...defineTrustEffects(electionPort, "ssl.quorum."),

  ...defineCallerEffects(clientPort, [
    ["ssl.clientHostnameVerification", "true", "good other revoked", "good other revoked misnamed", {
      "ssl.trustStore.location": everyAuthority,
    }],
  ]),

  ...defineCallerEffects(plainClientPort, [["client.portUnification", "true", "good", ""]]),

  ...defineCallerEffects(electionPort, [
    ["sslQuorum", "true", "good", ""],
    ["portUnification", "true", "good", "", { sslQuorum: "" }],
    ["ssl.quorum.clientHostnameVerification", "false", "good other revoked misnamed", "good other revoked", {
      "ssl.quorum.server.trustStore.location": everyAuthority,
    }],
  ]),

  ...defineCallerEffects(metricsPort, [
    ["metricsProvider.ssl.need.client.auth", "false", "good anonymous", "good"],
    ["metricsProvider.ssl.want.client.auth", "false", Object.keys(callers).join(" "), "good anonymous", {
      "metricsProvider.ssl.need.client.auth": "false",
    }],
  ]),

  ...defineEffects(
    "the certificate of a dial",
    listStores("ssl.quorum."),
    (lines) => watchDial(lines, "plain.pem"),
    [
      ["ssl.quorum.client.keyStore.location", locateStore("client.pem"), "cli", "srv"],
      ...listPasswordRows("ssl.quorum.client.keyStore", "cli", wrongPassword, {
        "ssl.quorum.client.keyStore.location": locateStore("client.p12"),
      }),
    ],
  ),

  ...defineEffects(
    "whether a server with another name is trusted",
    {
      ...listStores("ssl.quorum."),
      "ssl.quorum.trustStore.location": everyAuthority,
    },
    (lines) => watchDial(lines, "service.pem"),
    [["ssl.quorum.hostnameVerification", "false", "srv", "none"]],
  ),

  // The server does not trust its own certificate.
  ...defineEffects("whether zoon status gets in", {
    "ssl.keyStore.location": locateFile("other.pem"),
    "ssl.trustStore.location": otherAuthority,
    "ssl.server.trustStore.location": locateStore("ca.pem"),
    clientPort: "",
    clientPortAddress: "",
  }, async (lines) => {
    await using server = (await clientPort.start(lines))[0];
    return (await runZoon(["status", join(server.dataDir, "zoo.cfg")])).code === 0;
  }, [
    ["ssl.client.keyStore.location", locateStore("client.pem"), true, false],
    ...listPasswordRows("ssl.client.keyStore", true, false, {
      "ssl.client.keyStore.location": locateStore("client.p12"),
    }),
  ]),
];
