import type { Logger } from "../base/log.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { QuorumTlsConfig, TlsSettings } from "../config/tls_config.ts";
import { serverOf } from "../quorum/membership.ts";
import { type RunningServer, type ServerEnvironment, startServer } from "../server/server.ts";
import { machine } from "./machine.ts";
import { ExpiryWarnings } from "./tls/expiry_warnings.ts";
import type { HttpPorts } from "./network/http_ports.ts";
import type { TlsIdentity } from "./tls/tls_identity.ts";
import type { WorkersOptions } from "./workers/start_with_workers.ts";

export type { RunningServer } from "../server/server.ts";

const expiryCheckMs = 3_600_000;

/**
 * Starts a server with this machine's disk, network and clock.
 *
 * @param workers Default: this process only.
 * @param stopAsked Ends a start that still waits, for example for a name in DNS. Then `serve` throws the signal's reason.
 * @param onCut Called with a function that cuts the server off from the other servers (`zoon ensemble cut`).
 * @throws What {@link startServer} throws.
 */
export async function serve(
  config: ServerConfig,
  logger: Logger,
  workers?: WorkersOptions,
  stopAsked?: AbortSignal,
  onCut?: (setCut: (isCut: boolean) => void) => void,
): Promise<RunningServer> {
  const certificates = expiryOf(config, logger);
  const identity = config.tls && await identityOf(config.tls, logger, certificates);
  const here = machine(config, logger, identity);
  const peers = config.ensemble?.tls &&
    await peersOf(config, config.ensemble.tls, logger, certificates);
  const http = await httpOf(config, logger, certificates);
  const world: ServerEnvironment = {
    ...here,
    peerNetwork: onCut === undefined
      ? peers
      : (await import("./network/cuttable_network.ts")).cuttablePeers(peers ?? (() => here.network), onCut),
    certificates,
    stopAsked,
  };
  // Loaded only with workers, as it makes a start slower.
  const server = workers === undefined
    ? await startServer(config, world)
    : await (await import("./workers/start_with_workers.ts")).startWithWorkers(config, world, workers);
  return await withHttp(server, http);
}

/** Loaded only where an HTTP port is wanted. @throws {ConfigError} If a file for TLS cannot be used. */
async function httpOf(
  { http }: ServerConfig,
  logger: Logger,
  certificates: ExpiryWarnings | undefined,
): Promise<HttpPorts | undefined> {
  if ((http.admin ?? http.metrics ?? http.secureMetrics) === undefined) return undefined;
  const { HttpPorts } = await import("./network/http_ports.ts");
  return new HttpPorts(http, logger, certificates);
}

async function withHttp(server: RunningServer, http: HttpPorts | undefined): Promise<RunningServer> {
  if (http === undefined) return server;
  const close = await http.open(server);
  const stop = server.stop.bind(server);
  server.stop = () => {
    close();
    return stop();
  };
  return server;
}

/** @returns The warnings before certificates expire; undefined without TLS. */
function expiryOf({ tls, ensemble, http }: ServerConfig, logger: Logger): ExpiryWarnings | undefined {
  if ((tls ?? ensemble?.tls ?? http.admin?.tls ?? http.secureMetrics) === undefined) return undefined;
  const warnings = new ExpiryWarnings(logger, Date.now);
  // New connections cause checks, too, but there may be none for weeks.
  setInterval(() => warnings.check(), expiryCheckMs).unref();
  return warnings;
}

/** Loaded only for servers with TLS, as it makes a start slower. @throws {ConfigError} */
async function identityOf(
  tls: TlsSettings,
  logger: Logger,
  certificates: ExpiryWarnings | undefined,
): Promise<TlsIdentity> {
  const { TlsIdentity } = await import("./tls/tls_identity.ts");
  return new TlsIdentity(tls, logger, certificates);
}

/** Loaded only for servers with TLS between them. @throws {ConfigError} */
async function peersOf(
  { ensemble, serverId }: ServerConfig,
  tls: QuorumTlsConfig,
  logger: Logger,
  certificates: ExpiryWarnings | undefined,
): Promise<ServerEnvironment["peerNetwork"]> {
  const { securePeers } = await import("./network/peer_network.ts");
  const { membership, tcpKeepAlive: keepAlive } = ensemble!;
  const ownHosts = serverOf(membership, serverId!)?.addresses.map(({ host }) => host) ?? [];
  return securePeers(tls, { keepAlive, ownHosts, logger, certificates });
}
