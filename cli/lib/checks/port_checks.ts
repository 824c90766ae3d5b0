import { createServer } from "node:net";
import { formatHostAndPort } from "../../../src/base/host.ts";
import { noAddress } from "../../../src/base/host_names.ts";
import { findSettingsForPort, listPortsWithSettings } from "../../../src/config/named_ports.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { chooseBindAddress } from "../../../src/io/network/bun_network.ts";
import { useIpVersions } from "../../../src/io/network/system_names.ts";
import type { ClientAddress } from "../../../src/quorum/membership.ts";
import { describePortOwner, findPortOwner } from "../kit/process/port_owner.ts";
import type { AddFinding } from "../status/finding.ts";
import { adviseOnTakenId } from "../server_start/start_failure.ts";

/** Matches the keys of HTTP ports. These may share a port, and a server starts even if they fail to open. */
const ofHttp = /^(?:admin|metricsProvider)\./;

/** Reports a port that several lines of zoo.cfg name. */
export function checkSharedPorts(config: ServerConfig, add: AddFinding): void {
  for (const port of new Set(listPortsWithSettings(config).map(([, number]) => number))) {
    const settings = port === 0 ? [] : findSettingsForPort(config, port);
    const others = settings.filter((name) => !ofHttp.test(name));
    if (settings.length < 2 || others.length === 0) continue;
    add(
      others.length > 1 ? "error" : "warning",
      `${settings.join(" and ")} are the same port, ${port}`,
      others.length > 1
        ? "give each its own port; otherwise the server will not start"
        : "give each its own port",
    );
  }
}

/** Tries to listen on the ports of a server that is not running. */
export async function checkPorts(config: ServerConfig, add: AddFinding): Promise<void> {
  useIpVersions(config.ipVersions);
  const { client, tls, ensemble, serverId, http } = config;
  const own = ensemble?.membership.servers.find(({ id }) => id === serverId)?.addresses ?? [];
  const addresses: (readonly [key: string, address: ClientAddress | undefined])[] = [
    ["clientPort", client],
    ["secureClientPort", tls?.port],
    ...own.flatMap(({ host, quorumPort, electionPort }) =>
      [quorumPort, electionPort].map((port) =>
        [`server.${serverId}`, { host: ensemble?.listenOnAllAddresses ? "" : host, port }] as const
      )
    ),
    ["admin.serverPort", http.admin],
    ["metricsProvider.httpPort", http.metrics],
    ["metricsProvider.httpsPort", http.secureMetrics],
  ];
  for (const [key, address] of addresses) {
    if (address === undefined) continue;
    const { host, port } = address;
    const severity = ofHttp.test(key) ? "warning" : "error";
    const code = await findListenProblem(address);
    if (code === "EADDRINUSE") {
      const owner = findPortOwner(port);
      // A Java process is probably this server, run by Apache ZooKeeper, which writes no lock file.
      if (owner?.name === "java") continue;
      add(
        severity,
        `port ${port} is used by ${describePortOwner(owner)}`,
        `stop that process, or choose another port with ${key}${adviseOnTakenId(config, port)}`,
      );
    } else if (code === "EACCES") {
      add(
        severity,
        `this user is not allowed to listen on port ${port}`,
        `choose a port above 1023 with ${key}`,
      );
    } else if (key.startsWith("server.") ? code === "EADDRNOTAVAIL" : code !== undefined) {
      // A member's host name that does not resolve is left to `checkNetwork` to report.
      const remedy = `use one of this machine's addresses in ${key}`;
      add(
        severity,
        `the server cannot listen on ${formatHostAndPort(host, port)} (${code})`,
        key.startsWith("server.")
          ? `correct ${config.storage.dataDir}/myid if this is not server ${serverId}, or else ${remedy}`
          : remedy,
      );
    }
  }
}

/** @returns The system's error code; undefined if this process can listen on the address. */
async function findListenProblem({ host, port }: ClientAddress): Promise<string | undefined> {
  const address = host === "" ? undefined : await chooseBindAddress(host, port).catch(() => null);
  if (address === null) return noAddress;
  const server = createServer();
  return await new Promise((resolve) => {
    server.once("error", ({ code }: NodeJS.ErrnoException) => resolve(code));
    server.listen({ host: address, port }, () => server.close(() => resolve(undefined)));
  });
}
