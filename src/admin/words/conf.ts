import { findMember, formatMembership } from "../../quorum/membership.ts";
import type { CommandContext, CommandFields } from "../command.ts";
import type { StatusView } from "../status_view.ts";

/** @returns The reply to `conf` (ZooKeeperServer.dumpConf, QuorumZooKeeperServer.dumpConf). */
export function conf(view: StatusView): string {
  const { config } = view;
  const membership = view.ensemble?.member?.membership;
  const lines = [
    `clientPort=${view.clientPort}`,
    `secureClientPort=${config.tls?.port?.port ?? -1}`,
    `dataDir=${view.snapshotDir}`,
    `dataDirSize=${view.snapshotDirBytes()}`,
    `dataLogDir=${view.logDir}`,
    `dataLogSize=${view.logDirBytes()}`,
    `tickTime=${config.tickMs}`,
    `maxClientCnxns=${config.limits.connectionsPerAddressMax}`,
    `minSessionTimeout=${config.minSessionTimeoutMs}`,
    `maxSessionTimeout=${config.maxSessionTimeoutMs}`,
    `clientPortListenBacklog=${config.listenBacklog}`,
    `serverId=${config.serverId ?? 0}`,
    ...Object.entries(collectMemberSettings(view)).map(([key, value]) => `${key}=${value}`),
    membership === undefined ? "" : `membership: \n${formatMembership(membership)}`,
  ];
  return lines.join("\n");
}

/** @returns The HTTP form of the `conf` reply. */
export function configuration({ view }: CommandContext): CommandFields {
  const { config } = view;
  const securePort = config.tls?.port?.port ?? -1;
  const snakeCase = (key: string) => key.replace(/[A-Z]/g, "_$&").toLowerCase();
  return {
    client_port: view.clientPort,
    ...(securePort > 0 && { secure_client_port: securePort }),
    data_dir: view.snapshotDir,
    data_log_dir: view.logDir,
    tick_time: config.tickMs,
    max_client_cnxns: config.limits.connectionsPerAddressMax,
    min_session_timeout: config.minSessionTimeoutMs,
    max_session_timeout: config.maxSessionTimeoutMs,
    server_id: config.serverId ?? 0,
    client_port_listen_backlog: config.listenBacklog,
    ...Object.fromEntries(
      Object.entries(collectMemberSettings(view)).map(([key, value]) => [snakeCase(key), value]),
    ),
  };
}

/** @returns The extra settings that `conf` reports for an ensemble member, both as text and over HTTP. */
function collectMemberSettings({ config, ensemble }: StatusView): Record<string, number> {
  if (ensemble?.member === undefined) return {};
  const own = findMember(ensemble.member.membership, config.serverId!);
  return {
    initLimit: config.ensemble!.initLimitTicks,
    syncLimit: config.ensemble!.syncLimitTicks,
    electionAlg: 3,
    electionPort: own?.addresses[0].electionPort ?? -1,
    quorumPort: own?.addresses[0].quorumPort ?? -1,
    peerType: own?.observer ? 1 : 0,
  };
}

/** @returns The text of zoo.cfg, with its secrets masked. */
export function initialConfiguration({ view }: CommandContext): CommandFields {
  const lines = Object.entries(view.config.settings).map(([key, value]) => `${key}=${value}\n`);
  return { initial_configuration: lines.join("") };
}

/** @returns The settings as Java's system properties, with their secrets masked. */
export function systemProperties({ view }: CommandContext): CommandFields {
  const settings = Object.entries(view.config.settings).map(([key, value]) => [`zookeeper.${key}`, value]);
  return Object.fromEntries([...view.process.environment(), ...settings]);
}
