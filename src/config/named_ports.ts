import type { ServerConfig } from "./server_config.ts";

/** @returns Each port of a server and the setting that defines it, for messages. */
export function listPortsWithSettings(
  { client, tls, ensemble, serverId, http }: ServerConfig,
): readonly (readonly [name: string, port: number])[] {
  const own = ensemble?.membership.servers.find(({ id }) => id === serverId);
  const named: readonly (readonly [string, number | undefined])[] = [
    ["clientPort", client?.port],
    ["secureClientPort", tls?.port?.port],
    ...(own?.addresses ?? []).flatMap(({ quorumPort, electionPort }) =>
      [
        [`the first port of server.${serverId}`, quorumPort],
        [`the second port of server.${serverId}`, electionPort],
      ] as const
    ),
    ["admin.serverPort", http.admin?.port],
    ["metricsProvider.httpPort", http.metrics?.port],
    ["metricsProvider.httpsPort", http.secureMetrics?.port],
  ];
  return named.filter((each): each is [string, number] => each[1] !== undefined);
}

/** @returns The settings that make this server listen on the given port, for messages. */
export function findSettingsForPort(config: ServerConfig, port: number): readonly string[] {
  return [
    ...new Set(listPortsWithSettings(config).filter(([, number]) => number === port).map(([name]) => name)),
  ];
}
