import { join } from "node:path";
import { adviseOnDiskError, DiskError } from "../../../src/base/disk.ts";
import { formatHostAndPort } from "../../../src/base/host.ts";
import { ListenError } from "../../../src/base/network.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import { findSettingsForPort } from "../../../src/config/named_ports.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { GssError } from "../../../src/protocol/sasl/gssapi.ts";
import {
  BadSnapshotError,
  CorruptLogError,
  DataDirectoryError,
  NoDatabaseError,
  RecoveryError,
} from "../../../src/storage/errors.ts";
import { quoteForShell } from "../kit/text/shell_word.ts";
import { describePortOwner, findPortOwner, type PortOwner } from "../kit/process/port_owner.ts";
import { failure, wrongUsage } from "../kit/errors.ts";

/** @returns A message for the user about a failed start. An unexpected error is returned unchanged. */
export function explainStartError(error: unknown, config: ServerConfig): unknown {
  if (error instanceof ConfigError) return wrongUsage(error.message);
  if (error instanceof GssError) {
    return failure(`cannot enable Kerberos authentication: ${error.message}`);
  }
  if (error instanceof ListenError) return failure(explainListenError(error, config));
  if (error instanceof DiskError) {
    return failure(`cannot use ${error.path}: ${error.reason}. ${adviseOnDiskError(error)}`);
  }
  const isDamage = error instanceof CorruptLogError ||
    (error instanceof RecoveryError && !(error instanceof NoDatabaseError));
  if (isDamage && config.ensemble === undefined) {
    const server = quoteForShell(config.configFile ?? config.storage.dataDir);
    return failure(
      `${error.message}. Put missing files back, or restore a backup. To continue with the data that is still readable: zoon backup repair ${server}`,
    );
  }
  const isAboutData = error instanceof DataDirectoryError || error instanceof RecoveryError ||
    error instanceof CorruptLogError || error instanceof BadSnapshotError;
  return isAboutData ? failure(error.message) : error;
}

/** What a port is for, and how to choose another one. */
interface PortUse {
  readonly host: string;
  readonly port: number;
  readonly purpose: string;
  readonly remedy: string;
}

/** @returns This server's own `server.N` line; undefined for a standalone server. */
function findOwnMember({ ensemble, serverId }: ServerConfig) {
  return ensemble?.membership.servers.find(({ id }) => id === serverId);
}

function describePortPurpose({ address }: ListenError, config: ServerConfig): PortUse {
  const id = config.serverId;
  const own = findOwnMember(config);
  for (const { host, quorumPort, electionPort } of own?.addresses ?? []) {
    const remedy = `give server.${id} other ports in the configuration of every server`;
    if (address?.port === quorumPort) return { host, port: quorumPort, purpose: " for its learners", remedy };
    if (address?.port === electionPort) {
      return { host, port: electionPort, purpose: " for elections", remedy };
    }
  }
  const secure = config.tls?.port;
  if (secure !== undefined && (address?.port === secure.port || config.client === undefined)) {
    return { ...secure, purpose: " for TLS clients", remedy: "choose another secureClientPort" };
  }
  const { host, port } = config.client ?? { host: "", port: 0 };
  return { host, port, purpose: "", remedy: "choose another with --client-port" };
}

/** @returns The hosts in this server's own `server.N` line. */
function listOwnHosts(config: ServerConfig): string[] {
  const own = findOwnMember(config);
  return [...own?.addresses ?? [], own?.client, own?.secureClient].flatMap((address) => address?.host ?? []);
}

/** @returns A sentence to append for a port of the own `server.N` line, which another member may have. */
export function adviseOnTakenId(config: ServerConfig, port: number): string {
  const { serverId, storage } = config;
  const own = findOwnMember(config);
  return own?.addresses.some(({ quorumPort, electionPort }) => port === quorumPort || port === electionPort)
    ? `. But if that process is server ${serverId}, correct the id in ${join(storage.dataDir, "myid")}`
    : "";
}

/** @param ownerOf Finds the process that uses a port. */
export function explainListenError(
  error: ListenError,
  config: ServerConfig,
  ownerOf: (port: number) => PortOwner | undefined = findPortOwner,
): string {
  const { host, port, purpose, remedy } = describePortPurpose(error, config);
  const what = `cannot listen on ${formatHostAndPort(host === "" ? "0.0.0.0" : host, port)}${purpose}`;
  switch (error.code) {
    case "EADDRINUSE": {
      const settings = findSettingsForPort(config, port);
      if (settings.length > 1) return `${what}: ${settings.join(" and ")} are the same port; ${remedy}`;
      const owner = ownerOf(port);
      if (owner?.outgoing === true) return `${what}: ${describePortOwner(owner)}. Try again, or ${remedy}`;
      const onTakenId = adviseOnTakenId(config, port);
      return `${what}: ${describePortOwner(owner)} uses it; stop that process, or ${remedy}${onTakenId}`;
    }
    case "EACCES":
      return `${what}: permission denied (ports below 1024 need privileges)`;
    case "EADDRNOTAVAIL":
    case "ENOTFOUND": {
      const seen = `${host} is not an address of this machine`;
      if (!listOwnHosts(config).includes(host)) return `${what}: ${seen}`;
      const { serverId, storage } = config;
      const myidFile = join(storage.dataDir, "myid");
      return `${what}: by ${myidFile} or --id this is server ${serverId}, but ${seen}. ` +
        `Correct the id, or else the address in the line server.${serverId}`;
    }
    default:
      return `${what}: ${error.message}`;
  }
}
