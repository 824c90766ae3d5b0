/** The name that each kind of connection sends in its hello (SNI), as a real listener receives it. */
import { describe, expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { toBunTlsOptions } from "../../../../cli/lib/connect/client_tls.ts";
import { formatHostAndPort } from "../../../../src/base/host.ts";
import { ignoringEvents } from "../../../../src/base/network.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { connectSecurely, maySendName } from "../../../../src/io/network/node_network.ts";
import { toServerName } from "../../../../src/io/tls/certificate_names.ts";
import { FailedHandshakes } from "../../../../src/io/tls/failed_handshakes.ts";
import { PeerNames, type PeerNamesOptions } from "../../../../src/io/tls/peer_names.ts";
import { failure } from "../../../kit/failure.ts";
import { hasIpv6 } from "../../../kit/network/ipv6.ts";
import { alternativeNames, buildCertificate, commonName, dnsName } from "../../../kit/tls/raw_certificate.ts";

/** Each resolves once the server's certificate has been accepted. */
const dials: Record<string, (host: string, port: number, ca?: string) => Promise<unknown>> = {
  async "another server"(host, port, ca) {
    const identity = {
      options: { ca, allowPartialTrustChain: true },
      explainSharedNames: () => "",
      watch() {},
    };
    const peers = new PeerNames({ config: { checksNames: true } } as PeerNamesOptions);
    const network = new BunNetwork({
      dialTls: { identity: identity as never, peers, failures: new FailedHandshakes() },
    });
    using _ = spyOn(network.names, "dial").mockImplementation((_host, _port, timeoutMs, connect) =>
      connect(findAddress(host), timeoutMs, new AbortController().signal)
    );
    (await network.dial(host, port, 60_000, () => ignoringEvents)).destroy();
  },
  "a client": (host, port, ca) =>
    once(connectSecurely(findAddress(host), port, { ca, serverName: host }, () => {}), "secureConnect"),
  "a session of the bench"(host, port, ca) {
    const options = { ca, serverName: host, [maySendName]: (name: string) => toServerName(name) !== "" };
    return once(connectSecurely(findAddress(host), port, options, () => {}), "secureConnect");
  },
  "the bench": (hostname, port, ca) =>
    new Promise((resolve, reject) =>
      Bun.connect({
        hostname,
        port,
        tls: toBunTlsOptions({ ca }, hostname),
        socket: { data() {}, handshake: (_socket, _success, error) => error ? reject(error) : resolve(null) },
      }).catch(reject)
    ),
  "a backup by HTTPS": (host, port, ca) => {
    const url = new URL(`https://${formatHostAndPort(host, port)}/`);
    return fetch(url, { tls: toBunTlsOptions({ ca }, url.hostname), proxy: false } as never);
  },
};

/** Bun's own clients resolve all names below `localhost`, but the operating system may not. */
const findAddress = (host: string) => host === "::1" ? host : "127.0.0.1";

function readServerName(hello: Buffer): string | undefined {
  // The headers, the version and 32 random bytes; then the session id, the suites and the compressions.
  let at = 43;
  for (const lengthBytes of [1, 2, 1]) at += lengthBytes + hello.readUIntBE(at, lengthBytes);
  for (at += 2; at < hello.length; at += 4 + hello.readUInt16BE(at + 2)) {
    if (hello.readUInt16BE(at) === 0) {
      return hello.toString("ascii", at + 9, at + 9 + hello.readUInt16BE(at + 7));
    }
  }
}

describe.each(Object.keys(dials))("%s", (kind) => {
  /** These two send even a name that Java refuses: their runtime checks the certificate against it. */
  const ifNeeded = (name: string) => kind === "a client" || kind === "a backup by HTTPS" ? name : undefined;

  test.each([
    ["localhost", "localhost"],
    ["zk-1.localhost", "zk-1.localhost"],
    ["zk1.localhost.", "zk1.localhost"],
    ["zk_1.localhost", ifNeeded("zk_1.localhost")],
    ["zk-.localhost", ifNeeded("zk-.localhost")],
    ["127.0.0.1", undefined],
    ...hasIpv6 ? [["::1", undefined]] : [],
  ])(
    "that dials %s sends the name %p",
    async (host, name) => {
      await using server = createServer().listen(0, findAddress(host!));
      await once(server, "listening");
      dials[kind](host!, (server.address() as AddressInfo).port).catch(() => {});
      const [socket] = await once(server, "connection");
      const [hello] = await once(socket, "data");
      socket.destroy();
      expect(readServerName(hello)).toBe(name);
    },
  );

  test.each(["zk1.localhost.", "zk_1.localhost"])(
    "that dials %s accepts only a certificate for it",
    async (host) => {
      const dial = async (name: string) => {
        const tls = buildCertificate({
          subject: commonName("zk"),
          extensions: [alternativeNames(dnsName(name))],
        });
        const server = Bun.serve({ hostname: "127.0.0.1", port: 0, tls, fetch: () => new Response() });
        return await dials[kind](host, server.port!, tls.cert).finally(() => server.stop(true));
      };
      await dial(host);
      await dial(host.replace(/\.$/, ""));
      const { message, code } = await failure(dial("zk2.localhost")) as NodeJS.ErrnoException;
      expect(code ?? message).toMatch(kind === "another server" ? "for zk2.localhost" : "ALTNAME_INVALID");
    },
  );
});
