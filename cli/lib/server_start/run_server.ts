import type { ServerMode } from "../../../src/admin/status_view.ts";
import { formatHostAndPort, isLoopback, isNumeric } from "../../../src/base/host.ts";
import type { Logger } from "../../../src/base/log.ts";
import { type LoadedConfig, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { openStderrLog } from "../../../src/io/stderr_log.ts";
import { chooseListenAddress } from "../../../src/io/network/address.ts";
import { answersOnLoopback } from "../../../src/io/network/loopback_probe.ts";
import { systemNames } from "../../../src/io/network/system_names.ts";
import { findMemoryLimit } from "../../../src/io/process/memory_limit.ts";
import { operatorSignals } from "../../../src/io/process/operator_signals.ts";
import type { Notify } from "../../../src/io/process/service_manager.ts";
import { processStatus } from "../../../src/io/process/process_info.ts";
import { type RunningServer, serve } from "../../../src/io/serve.ts";
import { readConfig } from "../server_config/installation.ts";
import { readWorkers, warnOfManyWorkers } from "./workers.ts";
import { findVolatileDirectories } from "../kit/files/emptied_directory.ts";
import { ExitCode, wrongUsage } from "../kit/errors.ts";
import { writeAll } from "../kit/output.ts";
import { describePortOwner, findPortOwner } from "../kit/process/port_owner.ts";
import { nothingToReload, onStopRequest } from "../kit/process/stop_signals.ts";
import type { ServerFlags } from "../server_config/server_flags.ts";
import { explainStartError } from "./start_failure.ts";
import { findDataNearConfig, refuseDataNearConfig } from "../server_data/data_near_config.ts";
import { refuseOtherServer } from "../server_data/data_user.ts";
import { recordSampleDataDir } from "./sample_data_dir.ts";
import { checkOpenFileLimit } from "./open_files.ts";

/** How long a process may take to end by itself after a failed start, ms. */
const halfStartedMs = 500;

/**
 * Runs a server until a signal stops it or it fails, then ends the process.
 *
 * @throws {CliError} If it cannot start.
 */
export async function runServer(file: string | undefined, flags: ServerFlags): Promise<void> {
  const { logger, drain } = openStderrLog(flags.logLevel, flags.logFormat);
  const stopAsked = waitForStopRequest(flags.exitWithParent === true, logger);
  ignoreOperatorSignals(logger);
  const { config, notices } = load(file, flags);
  checkOpenFileLimit(config);
  if (flags.dataDir === undefined) refuseDataNearConfig(config);
  const workers = readWorkers(flags, config);
  logger.info("Starting", { version: processStatus.version, pid: process.pid, config: file ?? "none" });
  const memory = findMemoryLimit(config.memoryBytesMax);
  logger.info("Memory for this server", { MiB: Math.floor(memory.bytes / 2 ** 20), source: memory.source });
  for (const { level, message, fields } of notices) logger[level](message, fields);
  warnOfManyWorkers(workers, logger);
  if (flags.consoleWrite && flags.console === undefined) {
    logger.warn("--console-write has no effect without --console PORT");
  }
  // Warn of volatile directories only if there is a config file: without one, the server is just a trial.
  for (const { key, path, reason } of file === undefined ? [] : findVolatileDirectories(config)) {
    logger.warn(`The data will be lost: set ${key} to another directory, and move the data there`, {
      path,
      reason,
    });
  }
  const nearby = findDataNearConfig(config);
  if (nearby !== undefined) logger.warn(nearby.seen, { remedy: `${nearby.advice}, and restart` });

  const isPortBusy = (await findSharedPorts(config)).length > 0;
  // The probe misses a port on another address, and the port of zoo.cfg if a flag replaces it.
  const isPortUnknown = !ofLocalhost.has(config.client?.host ?? "") || Boolean(file && flags.clientPort);
  await refuseOtherServer(config, isPortBusy || isPortUnknown);
  // A server that was stopping has ended by now.
  const sharedPorts = isPortBusy ? await findSharedPorts(config) : [];
  const stopStart = new AbortController();
  void stopAsked.then((reason) => stopStart.abort(reason));
  const service = new ServiceStatus();
  let server: RunningServer;
  try {
    server = await serve(config, logger, {
      workers,
      takesFaults: flags.faultsByStdin,
      distance: { roundTripMs: flags.peerDelayMs, sitePorts: flags.sitePorts },
      stopAsked: stopStart.signal,
      onRole: (mode) => service.onRole(mode),
    });
  } catch (error) {
    if (stopStart.signal.aborted) {
      logger.info("Stopped before serving clients", { reason: stopStart.signal.reason });
    }
    await drain();
    if (stopStart.signal.aborted) process.exit(ExitCode.done);
    // After an unexpected error a part of the server may still run. The process must end, since nothing could
    // stop that part.
    setTimeout(() => process.exit(), halfStartedMs).unref();
    throw explainStartError(error, config);
  }
  if (flags.mainClass !== undefined) recordSampleDataDir(config, logger);
  for (const shared of sharedPorts) {
    logger.warn("Another program listens on this port, too: clients of localhost may reach either", {
      ...shared,
      remedy: "stop that program, or choose another port",
    });
  }
  void warnOfLoopbackName(config, logger);
  const consolePort = await openConsole(server, config, flags, logger);
  await service.onStarted(server, logger);
  void server.serving.then((mode) => {
    logger.info("Serving", { mode, address: formatClientAddress(server), dataDir: config.storage.dataDir });
    // If the reader has closed stdout, the server keeps running.
    writeAll(1, formatReadyLine(server, mode, config, flags.json === true));
  });

  const failure = await Promise.race([stopAsked, server.failed]);
  if (failure instanceof Error) {
    logger.error("The server is stopping because of an error", { error: failure.message });
  } else {
    logger.info("Stopping", { reason: failure });
    service.onStopping();
    consolePort?.close();
    await server.stop();
    logger.info("Stopped");
  }
  await drain();
  process.exit(failure instanceof Error ? ExitCode.failed : ExitCode.done);
}

/** Listen addresses that a client of localhost can reach. "" means all addresses. */
const ofLocalhost: ReadonlySet<string> = new Set(["", "0.0.0.0", "::", "localhost", "127.0.0.1", "::1"]);

/** @returns The client ports on which another program is already listening before this server starts. */
async function findSharedPorts({ client, tls }: ServerConfig): Promise<{ port: number; program: string }[]> {
  const shared = [];
  for (const { host, port } of [client, tls?.port].filter((address) => address !== undefined)) {
    if (port === 0 || !ofLocalhost.has(host) || !await answersOnLoopback(port)) continue;
    shared.push({ port, program: describePortOwner(findPortOwner(port)) });
  }
  return shared;
}

/** Warns if this member's name resolves only to loopback, although other members are remote. */
async function warnOfLoopbackName({ ensemble, serverId }: ServerConfig, logger: Logger): Promise<void> {
  if (ensemble === undefined || ensemble.listenOnAllAddresses) return;
  const listHosts = (isOwn: boolean) =>
    ensemble.membership.servers.filter(({ id }) => (id === serverId) === isOwn)
      .flatMap(({ addresses }) => addresses.map(({ host }) => host));
  for (const host of listHosts(true).filter((host) => !isNumeric(host))) {
    const address = chooseListenAddress(systemNames.lastKnown(host));
    if (address === undefined || !isLoopback(address)) continue;
    const others = await Promise.all(listHosts(false).map((other) => systemNames.resolveOrEmpty(other)));
    if (others.every((addresses) => addresses.length === 0 || addresses.some(isLoopback))) return;
    logger.warn("Other servers cannot connect: this server's name resolves to a loopback address here", {
      host,
      address,
      remedy: "remove the name from that line of /etc/hosts, or set quorumListenOnAllIPs=true; then restart",
    });
  }
}

const waitingStatus = "STATUS=Waiting for a leader";

/** Keeps what `systemctl status` shows up to date. Without `NOTIFY_SOCKET` it does nothing. */
class ServiceStatus {
  #mode: ServerMode | null = null;
  /** Null until the server has started, and again once it begins to stop. */
  #running: { readonly server: RunningServer; readonly notify: Notify } | null = null;

  /**
   * Reports readiness even without a leader. Otherwise, when servers are started one by one, the first would
   * wait forever for a quorum.
   */
  async onStarted(server: RunningServer, logger: Logger): Promise<void> {
    const socketPath = process.env.NOTIFY_SOCKET;
    if (socketPath === undefined) return;
    const { openServiceManager } = await import("../../../src/io/process/service_manager.ts");
    this.#running = { server, notify: openServiceManager(socketPath, logger) };
    this.#running.notify("READY=1", waitingStatus);
    if (this.#mode !== null) this.onRole(this.#mode);
  }

  onRole(mode: ServerMode | null): void {
    this.#mode = mode;
    if (this.#running === null) return;
    const { server, notify } = this.#running;
    notify(
      mode === null
        ? waitingStatus
        : `STATUS=Serving as ${mode} on ${formatClientAddress(server) ?? "no port"}`,
    );
  }

  onStopping(): void {
    this.#running?.notify("STOPPING=1", "STATUS=Stopping");
    this.#running = null;
  }
}

/** Opens the port of the console if `--console` is given. */
async function openConsole(
  server: RunningServer,
  { storage }: ServerConfig,
  { console: port, consoleWrite }: ServerFlags,
  logger: Logger,
): Promise<{ close(): void } | undefined> {
  if (port === undefined) return undefined;
  const { openConsolePort } = await import("./console_port.ts");
  return await openConsolePort(server, { port, mayWrite: consoleWrite === true, storage, logger });
}

function load(file: string | undefined, flags: ServerFlags): LoadedConfig {
  const loaded = readConfig(file, loadServerConfig, flags);
  const useless = loaded.config.ensemble === undefined &&
    loaded.notices.find(({ kind }) => kind === "no clients");
  if (useless) {
    throw wrongUsage(`${useless.fields.cause}; without it no client can connect`);
  }
  return loaded;
}

/** Resolves with the reason when the process is asked to stop. A second request ends the process at once. */
function waitForStopRequest(exitWithParent: boolean, logger: Logger): Promise<string> {
  return new Promise((resolve) => {
    let isAsked = false;
    onStopRequest(exitWithParent, (reason) => {
      if (isAsked) process.exit(ExitCode.failed);
      isAsked = true;
      resolve(reason);
    }, () => logger.warn(nothingToReload));
  });
}

function ignoreOperatorSignals(logger: Logger): void {
  for (const signal of operatorSignals) {
    const reason = signal === "SIGQUIT"
      ? 'Zoon has no JVM, and so no thread dump. "zoon status" shows the state of this server'
      : "it has no meaning for this server. SIGTERM stops the server";
    process.on(signal, () => logger.warn(`${signal} is ignored: ${reason}`));
  }
}

function formatReadyLine(server: RunningServer, mode: string, config: ServerConfig, json: boolean): string {
  const { dataDir } = config.storage;
  // The runtime's clock counts from the start of the process.
  const startMs = Math.round(performance.now());
  const address = formatClientAddress(server);
  if (json) return `${JSON.stringify({ event: "ready", mode, address, dataDir, startMs })}\n`;
  return `ready ${mode} ${address ?? "without a port for clients,"} data ${dataDir} in ${startMs} ms\n`;
}

function formatClientAddress({ address, port }: RunningServer): string | undefined {
  return address === undefined || port === undefined ? undefined : formatHostAndPort(address, port);
}
