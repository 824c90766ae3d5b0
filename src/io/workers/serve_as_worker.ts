import { createInterface } from "node:readline";
import { z } from "zod";
import type { Logger, LogLevel } from "../../base/log.ts";
import type { Network } from "../../base/network.ts";
import type { ServerConfig } from "../../config/server_config.ts";
import { WorkerServer } from "../../workers/worker_server.ts";
import { dialUnixSocket } from "../network/private_socket.ts";
import { createMachineEnvironment } from "../machine.ts";
import { processStatus } from "../process/process_info.ts";
import { TlsIdentity } from "../tls/tls_identity.ts";

/**
 * Settings of a worker. The main process sends them as one line of JSON: at the worker's start, and again
 * whenever its socket has moved.
 */
const settingsSchema = z.object({
  /**
   * Version of the main process. The worker must have the same, as their protocol may change with each
   * version.
   */
  version: z.string(),
  index: z.number().int().positive(),
  /** Where the main process listens. */
  socket: z.object({ path: z.string(), owner: z.number() }),
  /** The main process has already checked the configuration. */
  config: z.custom<ServerConfig>((value) => typeof value === "object" && value !== null),
  logLevel: z.enum(["debug", "info", "warn", "error"]),
  logFormat: z.enum(["text", "json"]),
});

export type WorkerSettings = z.infer<typeof settingsSchema>;

/**
 * @returns The line that a worker reads. It leaves out the ensemble, as only the main process talks to other
 *   servers.
 */
export function encodeWorkerSettings(settings: WorkerSettings): string {
  // JSON would turn Infinity, which means "no limit", into null.
  const keepUnlimited = (_key: string, value: unknown) => value === Infinity ? Number.MAX_VALUE : value;
  const json = JSON.stringify(
    { ...settings, config: { ...settings.config, ensemble: undefined } },
    keepUnlimited,
  );
  return `${json}\n`;
}

/**
 * Reads the settings from stdin. Each later line updates their `socket`.
 *
 * @param onEnd Called when stdin ends. Then the main process has ended, or wants this worker to end.
 * @throws {Error} If the settings are invalid or of another version, or if stdin ends without any.
 */
export function readWorkerSettings(onEnd: () => void): Promise<WorkerSettings> {
  return new Promise((done, fail) => {
    const lines = createInterface({ input: process.stdin });
    let settings: WorkerSettings | undefined;
    lines.on("line", (line) => {
      try {
        const latest = parseSettings(JSON.parse(line));
        settings ??= latest;
        settings.socket = latest.socket;
        done(settings);
      } catch (error) {
        fail(error);
      }
    });
    lines.once("close", () => {
      fail(new Error("stdin was closed before the worker's settings arrived"));
      onEnd();
    });
  });
}

/** Checks the version first, since another version may send other fields. */
function parseSettings(value: unknown): WorkerSettings {
  const { version } = settingsSchema.pick({ version: true }).parse(value);
  if (version === processStatus.version) return settingsSchema.parse(value);
  throw new Error(`the server is version ${version} but this worker is version ${processStatus.version}`);
}

/** Starts a worker. @throws {ConfigError} If a file for TLS cannot be read. */
export function serveAsWorker(settings: WorkerSettings, logger: Logger): WorkerServer {
  const { index, config } = settings;
  const world = createMachineEnvironment(config, logger, config.tls && new TlsIdentity(config.tls, logger));
  const ports = world.network;
  const network: Network = {
    handshakes: ports.handshakes,
    get isFull() {
      return ports.isFull;
    },
    listen: (...args) => ports.listen(...args),
    dial: (_host, _port, _timeoutMs, open) => dialUnixSocket(settings.socket, open),
  };
  const server = new WorkerServer({ index, config, world: { ...world, network } });
  server.start();
  return server;
}

/** @returns A logger that adds the worker's number to every line. */
export function createWorkerLogger(logger: Logger, index: number): Logger {
  const of = (level: LogLevel): Logger["info"] => (message, fields) =>
    logger[level](message, { worker: index, ...fields });
  return { debug: of("debug"), info: of("info"), warn: of("warn"), error: of("error"), audit: logger.audit };
}
