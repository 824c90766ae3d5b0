import type { Logger } from "../../../src/base/log.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import { openStderrLog } from "../../../src/io/stderr_log.ts";
import { removePlace } from "../../../src/io/network/private_socket.ts";
import { operatorSignals } from "../../../src/io/process/operator_signals.ts";
import {
  createWorkerLogger,
  readWorkerSettings,
  serveAsWorker,
  type WorkerSettings,
} from "../../../src/io/workers/serve_as_worker.ts";
import { ExitCode, wrongUsage } from "../../lib/kit/errors.ts";

/**
 * Takes part in a server until its main process ends or tells it to stop. Then ends the process.
 *
 * @throws {CliError} If the settings on its input are malformed, or of another version.
 */
export async function runServerWorker(): Promise<void> {
  let isOver = false;
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, end);
  // `systemctl kill` and `pkill` send a signal to all processes. Only the main process acts on these.
  for (const signal of ["SIGHUP", ...operatorSignals] as const) process.on(signal, () => {});
  const settings = await readWorkerSettings(() => {
    isOver = true;
    end();
  }).catch((error: Error) => {
    throw wrongUsage(`server-worker is started by "zoon server --workers N" only: ${error.message}`);
  });
  const { logger: sink, drain } = openStderrLog(settings.logLevel, settings.logFormat);
  const logger = createWorkerLogger(sink, settings.index);
  const failure = await serveUntil(ended, settings, logger);
  if (failure !== undefined) {
    logger.error("A worker is stopping because it cannot continue", { error: failure.message });
  }
  await drain();
  // Remove the socket: a killed main process leaves it behind, and a stopping one no longer needs it.
  if (isOver) removePlace(settings.socket);
  process.exit(failure === undefined ? ExitCode.done : ExitCode.failed);
}

/** @returns The error that has ended the worker, if there is one. */
async function serveUntil(
  ended: Promise<void>,
  settings: WorkerSettings,
  logger: Logger,
): Promise<Error | undefined> {
  try {
    const server = serveAsWorker(settings, logger);
    const failure = await Promise.race([ended, server.failed]);
    if (failure instanceof Error) return failure;
    server.stop();
    return undefined;
  } catch (error) {
    // A certificate may be half renewed. The main process then starts another worker.
    if (error instanceof ConfigError) return error;
    throw error;
  }
}
