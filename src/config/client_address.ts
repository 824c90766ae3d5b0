import { type ClientAddress, type Membership, normalizeHost } from "../quorum/membership.ts";
import { type ConfigInput, refuse } from "./config_input.ts";
import { findOwnMember } from "./ensemble_config.ts";

/**
 * @param kind The port without TLS, or the one with it.
 * @returns Address and port for clients: from the server's `server.N` line, or else from the keys. If both
 *   are set, they must agree (QuorumPeerConfig.setupClientPort).
 */
export function resolveClientAddress(
  input: ConfigInput,
  membership: Membership,
  kind: "client" | "secureClient",
): ClientAddress | undefined {
  const { values, serverId } = input;
  const keys = { port: `${kind}Port`, host: `${kind}PortAddress` } as const;
  const port = values[keys.port];
  const fromKeys = port === undefined ? undefined : { host: values[keys.host] ?? "", port };
  // If there is only one server.N line, it describes this server, even if there is no myid.
  const own = serverId === undefined && membership.servers.length === 1
    ? membership.servers[0]
    : findOwnMember(input, membership);
  const fromList = own?.[kind];
  if (fromList === undefined || fromKeys === undefined) return fromList ?? fromKeys;
  if (input.whereOf.get(keys.port)?.override) return fromKeys;
  if (fromKeys.port !== fromList.port || areDifferentHosts(fromKeys.host, fromList.host)) {
    const { host, port } = fromList;
    const rule = `disagrees with the client address of server.${own!.id}, which is ${host}:${port}`;
    refuse(input, fromKeys.port === port ? keys.host : keys.port, rule);
  }
  return fromList;
}

/**
 * True if the hosts are two different IP addresses. A host name could resolve to any address, so it never
 * counts as different.
 */
function areDifferentHosts(left: string, right: string): boolean {
  if (isAnyAddress(left) || isAnyAddress(right)) return false;
  const [one, other] = [left, right].map((host) =>
    /^localhost$/i.test(host) ? "127.0.0.1" : normalizeHost(host)
  );
  return one !== other && isAddress(one) && isAddress(other);
}

function isAddress(host: string): boolean {
  return host.includes(":") || /^[0-9.]+$/.test(host);
}

/** True for a wildcard address. */
export function isAnyAddress(host: string): boolean {
  return host === "" || host === "0.0.0.0" || host === "::";
}
