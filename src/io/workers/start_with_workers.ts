import type { ServerConfig } from "../../config/server_config.ts";
import { type RunningServer, type ServerEnvironment, startServer } from "../../server/server.ts";
import { makeWorkerSupport } from "../../workers/worker_hub.ts";
import { listenOnUnixSocket, makePrivateSocket } from "../network/private_socket.ts";
import { encodeWorkerSettings, type WorkerOrders } from "./serve_as_worker.ts";
import { WorkerProcesses } from "./worker_processes.ts";

/** The worker processes of a server (`--workers`). */
export interface WorkersOptions extends Pick<WorkerOrders, "logLevel" | "logFormat"> {
  readonly count: number;
  /** The command line of a worker. */
  readonly command: readonly string[];
}

/** Starts a server and its workers, which end with it. @throws What {@link startServer} throws. */
export async function startWithWorkers(
  config: ServerConfig,
  world: ServerEnvironment,
  { count, command, logLevel, logFormat }: WorkersOptions,
): Promise<RunningServer> {
  const { path: socketPath, remove } = makePrivateSocket("workers");
  const { version } = world.process;
  // Split the memory evenly, since each process holds a full copy of the tree.
  const memoryBytes = world.memoryBytes && world.memoryBytes / (count + 1);
  const workerConfig = { ...config, memoryBytesMax: memoryBytes };
  const processes = new WorkerProcesses({
    command,
    count,
    logger: world.logger,
    ordersFor: (index) =>
      encodeWorkerSettings({ version, index, socketPath, config: workerConfig, logLevel, logFormat }),
  });
  const workers = makeWorkerSupport({
    listen: (accept) => Promise.resolve(listenOnUnixSocket(socketPath, accept)),
    onSilent: (index) => processes.kill(index),
  });
  try {
    const server = await startServer(config, { ...world, workers, memoryBytes });
    processes.start();
    const stop = server.stop.bind(server);
    server.stop = async () => {
      // A leader first answers the pending requests, including those of the workers' clients.
      await stop();
      await processes.stop();
      remove();
    };
    return server;
  } catch (error) {
    remove();
    throw error;
  }
}
