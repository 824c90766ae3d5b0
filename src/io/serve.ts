import type { Logger } from "../base/log.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { type RunningServer, type ServerEnvironment, startServer } from "../server/server.ts";
import { prepareKerberos } from "./kerberos/kerberos_setup.ts";
import { createMachineEnvironment } from "./machine.ts";
import { ExpiryWarnings } from "./tls/expiry_warnings.ts";
import type { WorkersOptions } from "./workers/start_with_workers.ts";
import type { PeerDistance } from "./faults/peer_distance.ts";

export type { RunningServer } from "../server/server.ts";

const expiryCheckMs = 3_600_000;
/** How long a stop waits for the snapshot of the start, in ms. People start and stop a server to get one. */
const startSnapshotMsMax = 5000;

export interface ServeOptions extends Pick<ServerEnvironment, "stopAsked" | "onRole"> {
  /** The worker processes to start. Default: none. */
  readonly workers?: WorkersOptions;
  /** True in a local ensemble: commands on stdin can then partition the server, or slow its disk. */
  readonly takesFaults?: boolean;
  /** With `takesFaults`: delays the connections to other servers. */
  readonly distance?: PeerDistance;
}

/**
 * Starts a server with this machine's disk, network and clock.
 *
 * @throws {ConfigError} If a file for TLS cannot be used.
 * @throws What {@link startServer} throws.
 */
export async function serve(
  config: ServerConfig,
  logger: Logger,
  { workers, takesFaults, distance, stopAsked, onRole }: ServeOptions = {},
): Promise<RunningServer> {
  const certificates = makeExpiryWarnings(config, logger);
  const { tls, ensemble, http: ports } = config;
  // The TLS, HTTP and worker modules are imported only if needed, since loading them slows startup.
  const identity = tls && new (await import("./tls/tls_identity.ts")).TlsIdentity(tls, logger, certificates);
  for (const { message, fields } of prepareKerberos(config)) logger.warn(message, fields);
  const here = createMachineEnvironment(config, logger, identity);
  const peers = ensemble?.tls &&
    (await import("./network/peer_network.ts")).prepareTlsPeerNetwork(
      ensemble,
      config.serverId!,
      logger,
      certificates,
    );
  const http = (ports.admin ?? ports.metrics ?? ports.secureMetrics) &&
    new (await import("./network/http_ports.ts")).HttpPorts(ports, logger, certificates);
  const healthy: ServerEnvironment = { ...here, peerNetwork: peers, certificates, stopAsked, onRole };
  const world = takesFaults
    ? (await import("./faults/fault_orders.ts")).withFaultInjection(healthy, distance)
    : healthy;
  const server = workers === undefined
    ? await startServer(config, world)
    : await (await import("./workers/start_with_workers.ts")).startWithWorkers(config, world, workers);
  const closeHttp = await http?.open(server);
  const stop = server.stop.bind(server);
  server.stop = async () => {
    const dueMs = performance.now() + startSnapshotMsMax;
    while (server.isWritingStartSnapshot && performance.now() < dueMs) await Bun.sleep(5);
    closeHttp?.();
    return stop();
  };
  return server;
}

/** @returns The object that warns before certificates expire; undefined without TLS. */
function makeExpiryWarnings(
  { tls, ensemble, http }: ServerConfig,
  logger: Logger,
): ExpiryWarnings | undefined {
  if ((tls ?? ensemble?.tls ?? http.admin?.tls ?? http.secureMetrics) === undefined) return undefined;
  const warnings = new ExpiryWarnings(logger, Date.now);
  // Each new connection also checks for expiry, but a server may get no new connection for weeks.
  setInterval(() => warnings.check(), expiryCheckMs).unref();
  return warnings;
}
