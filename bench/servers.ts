/** Servers to measure: Zoon's and Apache's, with the same zoo.cfg, one or an ensemble. */
import { Cluster } from "../test/chaos/cluster.ts";
import { LoopbackNetwork } from "../test/chaos/loopback_network.ts";
import {
  type ApacheVersion,
  type RunningServer,
  startApache,
  startZoon,
} from "../test/interop/apache_server.ts";
import type { Target } from "./load.ts";
import { movePid } from "./processes.ts";
import type { Rig } from "./rig.ts";

/** The product that is measured. */
export type Side = "zoon" | "apache";

/** The heap that zkServer.sh gives Apache by default. */
const apacheHeapMb = 1000;
const readyTimeoutMs = 120_000;

export interface ServerOptions {
  readonly dataDir?: string;
  readonly cfg?: Record<string, string>;
  /** Flags of `zoon server`. */
  readonly flags?: readonly string[];
  /** A command such as `taskset -c 0`. The server moves there once it serves. */
  readonly cores?: readonly string[];
  /** Version of Apache (default: 3.8). */
  readonly version?: ApacheVersion;
  /** Zoon's executable (default: that of the rig). */
  readonly binary?: string;
}

export async function startServer(rig: Rig, side: Side, options: ServerOptions = {}): Promise<RunningServer> {
  const { dataDir = rig.directory(side), cfg, flags = [], cores = [], version = "3.8", binary = rig.binary } =
    options;
  const server = side === "zoon"
    ? await startZoon({ cfg, dataDir, readyTimeoutMs, binary, flags: [...flags] })
    : await startApache({ cfg, dataDir, readyTimeoutMs, version, heapMb: apacheHeapMb });
  movePid(server.pid, cores);
  return server;
}

export function targetOf(server: RunningServer): Target {
  return { servers: [server], pids: [server.pid] };
}

/** Runs `work` with a new server, and ends the server afterwards. */
export async function withServer<T>(
  rig: Rig,
  side: Side,
  options: ServerOptions,
  work: (server: RunningServer) => Promise<T>,
): Promise<T> {
  const server = await startServer(rig, side, options);
  try {
    return await work(server);
  } finally {
    await stopServer(server);
  }
}

/** Stops a server, and kills it if that takes too long. */
export async function stopServer(server: RunningServer): Promise<void> {
  const stopped = await Promise.race([server.stop().then(() => true), Bun.sleep(20_000).then(() => false)]);
  if (!stopped) await server.kill();
}

/** An ensemble on loopback. */
export interface RunningEnsemble extends Target {
  /** From the first process until all servers served under a leader. */
  readonly startMs: number;
  close(): Promise<void>;
}

/** Starts an ensemble with empty disks and waits until all servers serve. */
export async function startEnsemble(
  rig: Rig,
  side: Side,
  { voters, observers = 0, cfg, version, binary = rig.binary }: {
    readonly voters: number;
    readonly observers?: number;
    readonly cfg?: Record<string, string>;
    readonly version?: ApacheVersion;
    /** Zoon's executable (default: that of the rig). */
    readonly binary?: string;
  },
): Promise<RunningEnsemble> {
  const size = voters + observers;
  const network = await LoopbackNetwork.open(size);
  let death: string | null = null;
  const cluster = new Cluster({
    flavor: side,
    version,
    size,
    observers,
    dir: rig.directory(`${side}-ensemble`),
    binary,
    network,
    // As in Apache's sample zoo.cfg.
    cfg: { tickTime: "2000", initLimit: "10", syncLimit: "5", maxClientCnxns: "0", ...cfg },
    heapMb: apacheHeapMb,
    onDeath: (id, how) => death = `server ${id} of ${side} ${how}; its log:\n${cluster.log(id).slice(-2000)}`,
  });
  const beganMs = performance.now();
  for (const id of cluster.ids) cluster.start(id);
  const missing = await cluster.settled(readyTimeoutMs);
  if (missing.length > 0 || death !== null) {
    throw new Error(death ?? `Servers ${missing} of ${side} do not serve within ${readyTimeoutMs} ms`);
  }
  return {
    servers: cluster.ids.map((id) => network.statusTarget(id)),
    pids: cluster.ids.map((id) => cluster.pid(id)!),
    startMs: performance.now() - beganMs,
    async close() {
      await cluster.close();
      if (death !== null) throw new Error(death);
    },
  };
}
