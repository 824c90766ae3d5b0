/** The name that each kind of connection sends in its hello (SNI), as a real listener receives it. */
import { describe, expect, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { toBunTlsOptions } from "../../../cli/lib/kit/connect/client_tls.ts";
import { formatHostAndPort } from "../../../src/base/host.ts";
import { ignoringEvents } from "../../../src/base/network.ts";
import { BunNetwork } from "../../../src/io/network/bun_network.ts";
import { connectSecurely } from "../../../src/io/network/node_network.ts";
import { hasIpv6 } from "../../kit/ipv6.ts";

const dials: Record<string, (host: string, port: number) => Promise<unknown>> = {
  "another server": (host, port) =>
    new BunNetwork({ dialTls: { identity: { options: {} } } as never }).dial(
      host,
      port,
      60_000,
      () => ignoringEvents,
    ),
  "a client": (host, port) => once(connectSecurely(host, port, {}, () => {}), "close"),
  "the bench": (hostname, port) =>
    Bun.connect({ hostname, port, tls: toBunTlsOptions({}, hostname), socket: { data() {} } }),
  "a backup by HTTPS": (host, port) => {
    const url = new URL(`https://${formatHostAndPort(host, port)}/`);
    return fetch(url, { tls: toBunTlsOptions({}, url.hostname), proxy: false } as never);
  },
};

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
  test.each([["localhost", "localhost"], ["127.0.0.1", undefined], ...hasIpv6 ? [["::1", undefined]] : []])(
    "that dials %s sends the name %p",
    async (host, name) => {
      await using server = createServer().listen(0, host === "::1" ? host : "127.0.0.1");
      await once(server, "listening");
      dials[kind](host!, (server.address() as AddressInfo).port).catch(() => {});
      const [socket] = await once(server, "connection");
      const [hello] = await once(socket, "data");
      socket.destroy();
      expect(readServerName(hello)).toBe(name);
    },
  );
});
