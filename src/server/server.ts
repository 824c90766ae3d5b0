import type { ServerConfig } from "../config/server_config.ts";
import { openDataDirs } from "../storage/data_dirs.ts";
import { lockDataDirs } from "../storage/data_lock.ts";
import { withOptionalDirectoryFsync } from "../storage/directory_fsync.ts";
import { EnsembleServer } from "./ensemble_server.ts";
import { StandaloneServer } from "./standalone.ts";
import type { RunningServer, ServerEnvironment } from "./environment.ts";

export type { RunningServer, ServerEnvironment } from "./environment.ts";

/**
 * Starts a server: standalone, as a member of an ensemble, or as a mirror of one. The last two then look for
 * a leader.
 *
 * @throws {DataDirectoryError} If its directories cannot be used or belong to a running server.
 * @throws {RecoveryError | CorruptLogError} If its data cannot be loaded.
 * @throws {ListenError} If one of its ports cannot be opened.
 * @throws {DiskError} If a file cannot be read or the first snapshot not written.
 */
export async function startServer(
  config: ServerConfig,
  environment: ServerEnvironment,
): Promise<RunningServer> {
  const { logger } = environment;
  const disk = withOptionalDirectoryFsync(environment.disk, logger);
  const world = { ...environment, disk };
  const { storage, ensemble } = config;
  const dirs = openDataDirs({
    disk,
    dataDir: storage.dataDir,
    dataLogDir: storage.dataLogDir,
    create: storage.createDirectories,
  });
  const lock = lockDataDirs(disk, [storage.dataDir, storage.dataLogDir], world.lockHolder, logger);
  try {
    const server = ensemble === undefined
      ? new StandaloneServer(config, world, dirs)
      : new EnsembleServer(config, ensemble, world, dirs);
    await listenUnlessStopped(server, world.stopAsked);
    const stop = server.stop.bind(server);
    server.stop = () => stop().finally(() => lock.release());
    return server;
  } catch (error) {
    lock.release();
    logger.debug("Starting failed", { error: (error as Error).message });
    throw error;
  }
}

/**
 * Opens the server's ports. That waits until its own host name can be resolved.
 *
 * @throws {ListenError} Or the reason of `stopAsked`, if it is aborted. The server is stopped then.
 */
async function listenUnlessStopped(
  server: StandaloneServer | EnsembleServer,
  stopAsked: AbortSignal | undefined,
): Promise<void> {
  const stopped = Promise.withResolvers<never>();
  const stop = () => stopped.reject(stopAsked!.reason);
  stopAsked?.addEventListener("abort", stop);
  if (stopAsked?.aborted) stop();
  try {
    await Promise.race([server.listen(), stopped.promise]);
  } catch (error) {
    await server.stop();
    throw error;
  } finally {
    stopAsked?.removeEventListener("abort", stop);
  }
}
