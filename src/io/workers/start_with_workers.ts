import type { Logger } from "../../base/log.ts";
import type { ServerConfig } from "../../config/server_config.ts";
import { type RunningServer, type ServerEnvironment, startServer } from "../../server/server.ts";
import { makeWorkerSupport } from "../../workers/worker_hub.ts";
import { describeSocketError, listenOnUnixSocket, PrivateSocket } from "../network/private_socket.ts";
import { encodeWorkerSettings, type WorkerSettings } from "./serve_as_worker.ts";
import { resolveWorkerFiles, resolveWorkerVariables } from "./worker_paths.ts";
import { WorkerProcesses } from "./worker_processes.ts";

/** The worker processes of a server (`--workers`). */
export interface WorkersOptions extends Pick<WorkerSettings, "logLevel" | "logFormat"> {
  readonly count: number;
  /** The command line of a worker. */
  readonly command: readonly string[];
}

/** Time between two checks that the workers' socket exists, ms. */
const checkEveryMs = 1000;

/** Starts a server and its workers, which end with it. @throws What {@link startServer} throws. */
export async function startWithWorkers(
  config: ServerConfig,
  world: ServerEnvironment,
  { count, command, logLevel, logFormat }: WorkersOptions,
): Promise<RunningServer> {
  const socket = new PrivateSocket("workers");
  const { version } = world.process;
  // Split the memory evenly, since each process holds a full copy of the tree.
  const memoryBytes = world.memoryBytes && world.memoryBytes / (count + 1);
  const workerConfig = { ...resolveWorkerFiles(config), memoryBytesMax: memoryBytes };
  const processes = new WorkerProcesses({
    command,
    env: resolveWorkerVariables(process.env),
    count,
    logger: world.logger,
    settingsFor: (index) =>
      encodeWorkerSettings({
        version,
        index,
        socket: socket.place,
        config: workerConfig,
        logLevel,
        logFormat,
      }),
  });
  const workers = makeWorkerSupport({
    listen(accept) {
      socket.listen((path) => listenOnUnixSocket(path, accept).close);
      return Promise.resolve(socket);
    },
    onSilent: (index) => processes.kill(index),
  });
  try {
    const server = await startServer(config, { ...world, workers, memoryBytes });
    processes.start();
    const watch = keepSocket(socket, processes, world.logger);
    const stop = server.stop.bind(server);
    server.stop = async () => {
      clearInterval(watch);
      // A leader first answers the pending requests, including those of the workers' clients.
      await stop();
      await processes.stop();
      socket.close();
    };
    return server;
  } catch (error) {
    socket.close();
    throw error;
  }
}

/** Restores the socket whenever it was removed. Workers dial it at their start, and after each election. */
function keepSocket(socket: PrivateSocket, processes: WorkerProcesses, logger: Logger) {
  let hasFailed = false;
  return setInterval(() => {
    try {
      if (socket.restore()) processes.resendSettings();
      hasFailed = false;
    } catch (error) {
      const fields = { path: socket.place.path, reason: describeSocketError(error) };
      if (!hasFailed) {
        logger.error("The workers' socket is missing: no worker can connect to the server", fields);
      }
      hasFailed = true;
    }
  }, checkEveryMs).unref();
}
