import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import type { Network } from "../../../src/base/network.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { ServerEnvironment } from "../../../src/server/server.ts";
import { WorkerServer } from "../../../src/workers/worker_server.ts";
import type { ZnodeStore } from "../../../src/tree/znode_store.ts";
import { workerNode } from "../checkers/checker.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimHost, SimNetwork } from "./sim_network.ts";
import type { SimProcess } from "./sim_process.ts";

/** Port for the workers of a main process. A real server uses a socket file. */
export const doorPort = 1;

/** What a {@link SimWorker} is made of. */
export interface SimWorkerParts {
  /** Which worker of its server it is, from 1 on. */
  readonly index: number;
  readonly serverId: number;
  readonly host: SimHost;
  readonly network: SimNetwork;
  readonly scheduler: Scheduler;
  /** Makes a process. `onBug` is called with its uncaught errors. */
  makeProcess(onBug: (error: unknown) => void): SimProcess;
  /** Makes the clock, disk and network that a process of this machine uses. */
  makeWorld(
    process: SimProcess,
    onStore: (store: ZnodeStore) => void,
  ): Omit<ServerEnvironment, "disk" | "network">;
  /** Delay before a worker that has ended is started again, ms. */
  restartMs(): number;
  onTrace(worker: SimWorker, event: TraceEvent): void;
  onEnded(worker: SimWorker): void;
  onBug(worker: SimWorker, error: unknown): void;
}

/**
 * A worker of a simulated server: a process on the same machine, which the main process starts and outlives.
 */
export class SimWorker {
  readonly index: number;
  /** Its number for checkers. */
  readonly node: number;
  process: SimProcess | null = null;
  running: WorkerServer | null = null;
  store: ZnodeStore | null = null;
  zxid = 0;
  /** True if it is up to date and listens, by the trace. */
  isServing = false;
  readonly #parts: SimWorkerParts;
  /** Of the main process that it belongs to; null when there is none. */
  #config: ServerConfig | null = null;

  constructor(parts: SimWorkerParts) {
    this.#parts = parts;
    this.index = parts.index;
    this.node = workerNode(parts.serverId, parts.index);
  }

  /** Starts the worker, and starts it again whenever it ends, until {@link endForGood}. */
  keepRunning(config: ServerConfig): void {
    // Copied as JSON, as between real processes. Only the main process gets the part about the ensemble.
    this.#config = JSON.parse(JSON.stringify({ ...config, ensemble: undefined })) as ServerConfig;
    this.#start();
  }

  /** Ends the worker for good, as when the main process ends. */
  endForGood(): void {
    this.#config = null;
    this.kill();
  }

  /** Stops it in order, as the main process does. */
  stop(): void {
    this.process?.take("io", () => this.running?.stop());
  }

  /** Ends the process. */
  kill(): void {
    const { host, network, scheduler, restartMs, onEnded } = this.#parts;
    const { process } = this;
    if (process === null) return;
    process.end();
    network.onKilled(host, process);
    this.process = null;
    this.running = null;
    this.store = null;
    this.isServing = false;
    onEnded(this);
    const config = this.#config;
    if (config === null) return;
    scheduler.after(restartMs(), () => {
      if (this.#config === config) this.#start();
    });
  }

  #start(): void {
    if (this.process !== null) return;
    const process = this.#parts.makeProcess((error) => {
      if (this.process !== process) return;
      this.#parts.onBug(this, error);
      this.endForGood();
    });
    this.process = process;
    this.zxid = 0;
    process.take("io", () => this.#boot(process));
  }

  #boot(process: SimProcess): void {
    const { host, network, makeWorld, index } = this.#parts;
    const { listen, dial } = network.for(process, host);
    const local: Network = {
      listen,
      dial: (_host, _port, timeoutMs, open) => dial(host.name, doorPort, timeoutMs, open),
    };
    const server = this.running = process.program = new WorkerServer({
      index,
      config: this.#config!,
      world: {
        ...makeWorld(process, (store) => this.store = store),
        // A worker stores nothing.
        disk: new MemoryDisk(0),
        network: local,
        trace: (event) => this.#onTrace(process, event),
      },
    });
    server.failed.then(() => {
      if (this.process === process) this.kill();
    });
    server.start();
  }

  #onTrace(process: SimProcess, event: TraceEvent): void {
    if (this.process !== process) return;
    if (event.kind === "state") this.isServing = false;
    else if (event.kind === "upToDate") this.isServing = true;
    else if (event.kind === "apply" || event.kind === "load") this.zxid = event.zxid;
    // To a worker the main process has no number.
    this.#parts.onTrace(this, "peer" in event ? { ...event, peer: this.#parts.serverId } : event);
    process.checkAlive();
  }
}
