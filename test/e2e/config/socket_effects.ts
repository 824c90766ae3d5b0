/** What the keys for addresses, ports and the options of sockets do. */
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { hasIpv6 } from "../../kit/network/ipv6.ts";
import {
  defineEffects,
  failsWith,
  type KeyEffect,
  type Lines,
  requiring,
} from "../../kit/config/key_effect.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";
import { until, within } from "../../kit/wait.ts";
import { WireSession } from "../../wire/session.ts";
import { isOpen, listWhere, planMember, prometheus, startWith } from "./key_server.ts";

/** Only Linux has `/proc/net`, and answers at 127.0.0.2 without a setup. */
const isLinux = process.platform === "linux";
const isLocalhostBoth =
  new Set((await lookup("localhost", { all: true })).map(({ family }) => family)).size > 1;
const [first, second] = ["127.0.0.1", "127.0.0.2"];
const both = `${first} ${second}`;

function listAddresses(port: number, hosts = [first, second]): Promise<string> {
  return listWhere(hosts, (host) => isOpen(port, host));
}

/** @returns A scene that names the addresses at which the port of a key is open. */
function watchPort(key: keyof Lines, hosts?: string[]) {
  return async (lines: Lines) => {
    const port = await freePort();
    await using _server = await startWith({ ...lines, [key]: `${port}` });
    return await listAddresses(port, hosts);
  };
}

/** @returns True if the kernel runs the keepalive timer of the socket between these ports. */
async function hasKeepAlive(localPort: number, remotePort: number): Promise<boolean> {
  const [local, remote] = [localPort, remotePort].map((port) => port.toString(16).padStart(4, "0"));
  // The timer is 1 while bytes are unacknowledged, and then 2 for keepalive or 0 for none.
  const row = new RegExp(`:${local} \\w+:${remote} 01 \\S+ 0([02]):`, "i");
  return await until("an idle socket", () => row.exec(readFileSync("/proc/net/tcp", "utf8"))?.[1]) === "2";
}

export const socketEffects: readonly KeyEffect[] = requiring(isLinux, [
  ...defineEffects("where clients connect", {}, watchPort("clientPort"), [
    ["clientPortAddress", second, second, both],
  ]),
  ...requiring(
    hasIpv6,
    defineEffects(
      "where clients connect",
      { clientPortAddress: "" },
      watchPort("clientPort", [first, "::1"]),
      [
        ["java.net.preferIPv4Stack", "true", first, `${first} ::1`],
      ],
    ),
  ),
  ...requiring(
    hasIpv6 && isLocalhostBoth,
    defineEffects(
      "where clients connect",
      { clientPortAddress: "localhost" },
      watchPort("clientPort", [first, "::1"]),
      [
        ["java.net.preferIPv6Addresses", "true", "::1", first],
      ],
    ),
  ),
  ...defineEffects(
    "where clients connect by TLS",
    {
      "ssl.keyStore.location": locateStore("plain.pem"),
      "ssl.clientAuth": "none",
    },
    watchPort("secureClientPort"),
    [["secureClientPortAddress", second, second, both]],
  ),
  ...defineEffects(
    "where the AdminServer listens",
    { "admin.enableServer": "true" },
    watchPort("admin.serverPort"),
    [
      ["admin.serverAddress", second, second, both],
    ],
  ),
  ...defineEffects(
    "whether the AdminServer's port is open",
    { "admin.serverAddress": first },
    async (lines) => {
      const port = await freePort();
      await using _server = await startWith({ ...lines, "admin.serverPort": `${port}` });
      return await isOpen(port);
    },
    [["admin.enableServer", "false", false, true]],
  ),
  ...defineEffects("where Prometheus connects", prometheus, watchPort("metricsProvider.httpPort"), [
    ["metricsProvider.httpHost", second, second, both],
  ]),

  ...defineEffects("where the quorum port and the election port are open", {}, async (lines) => {
    const { lines: member, quorum, election } = await planMember();
    const own = "multiAddress.enabled" in lines
      ? `${first}:${quorum}:${election}|${second}:${quorum}:${election}`
      : member["server.1"];
    await using server = await startWith({ ...member, "server.1": own, ...lines }, election);
    await server.until("the election", () => server.err.includes("looking for a leader"));
    return [await listAddresses(quorum), await listAddresses(election)];
  }, [
    ["quorumListenOnAllIPs", "true", [both, both], [first, first]],
    ["multiAddress.enabled", "true", [both, both], failsWith(/multiAddress\.enabled/)],
  ]),

  ...defineEffects("whether a client's connection has keepalive", {}, async (lines) => {
    await using server = await startWith(lines);
    using connection = (await WireSession.open(server, { timeoutMs: 40_000 })).connection;
    return await hasKeepAlive(server.port, connection.localPort);
  }, [["clientTcpKeepAlive", "true", true, false]]),

  ...defineEffects("whether a connection to another server has keepalive", {}, async (lines) => {
    // Only the server with the higher id keeps the connection that it has dialled.
    const { lines: { "server.2": peerLine, ...member }, election, other } = await planMember();
    const dial = Promise.withResolvers<Socket>();
    const peer = createServer((socket) =>
      socket.on("error", () => {}).on("data", () => dial.resolve(socket))
    );
    await once(peer.listen(other, first), "listening");
    try {
      await using _server = await startWith({ ...member, "server.0": peerLine, ...lines }, election);
      return await hasKeepAlive((await within("a dial", dial.promise)).remotePort!, other);
    } finally {
      peer.close();
    }
  }, [
    ["tcpKeepAlive", "true", true, false],
    ["tcpKeepAlive", "true", true, false, {
      sslQuorum: "true",
      "ssl.quorum.keyStore.location": locateStore("plain.pem"),
      "ssl.quorum.trustStore.location": locateStore("ca.pem"),
    }],
  ]),
]);
