/** Servers to measure: Zoon's and Apache's, with the same zoo.cfg, one or an ensemble. */
import { spawnSync } from "node:child_process";
import { readMemoryBytes } from "../cli/bench/server_memory.ts";
import { freePort } from "../src/local_ensemble/free_port.ts";
import { alike, createEnsemble, sampleCfg } from "../test/kit/processes/ensemble.ts";
import type { ApacheVersion } from "../test/interop/apache_install.ts";
import { startServer as startKitServer } from "../test/kit/processes/server.ts";
import { type Rig, startChild } from "./rig.ts";

/** The product that is measured. */
export type Side = "zoon" | "apache";

/** The version of Apache that speed is compared with. */
export const apacheVersion: ApacheVersion = "3.9";
export type Sides = readonly (readonly [Side, ServerOptions?])[];
export const bothSides: Sides = [["zoon"], ["apache", { version: apacheVersion }]];

/** The heap that zkServer.sh gives Apache by default. */
const defaultHeapMb = 1000;
/** Apache keeps its last 500 txns in memory. With the largest values they need more than its default heap. */
export const loadedHeapMb = 3000;
const readyTimeoutMs = 120_000;
const canPin = spawnSync("taskset", ["-c", "1", "true"]).status === 0;
export const coresText = canPin
  ? "server on core 0, generator on core 1"
  : "server and generator are not pinned to cores";

export interface ServerOptions {
  readonly dataDir?: string;
  readonly cfg?: Record<string, string>;
  /** Flags of `zoon server`. If this list is given, even an empty one, the server is not pinned to a core. */
  readonly flags?: string[];
  /** Version of Apache (default: 3.8). */
  readonly version?: ApacheVersion;
  /** Apache's heap. */
  readonly heapMb?: number;
  /** Zoon's executable (default: that of the rig). */
  readonly binary?: string;
  /** More than one make an ensemble, which shares all cores with the generator. */
  readonly voters?: number;
  readonly observers?: number;
  /** Each member of an ensemble also gets a `secureClientPort`, and the load goes there. */
  readonly hasSecurePorts?: boolean;
  /** The members of an ensemble reach each other through proxies. The load does not. */
  readonly hasProxies?: boolean;
}

/** @returns The keys of zoo.cfg with which either side serves TLS at its `secureClientPort`. */
export function makeTlsCfg(keyStore: string, trustStore: string): Record<string, string> {
  return {
    serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": keyStore,
    "ssl.trustStore.location": trustStore,
    // Without it Apache's servers read their stores anew for each connection.
    "ssl.authProvider": "x509",
  };
}

/** Moves a process to core 0. @returns What starts the generator on core 1. */
export function pin(pid: number): string[] {
  if (canPin) spawnSync("taskset", ["-acp", "0", String(pid)]);
  return canPin ? ["taskset", "-c", "1"] : [];
}

export function start(rig: Rig, side: Side, options: ServerOptions = {}) {
  return (options.voters ?? 1) > 1 ? startEnsemble(rig, side, options) : startServer(rig, side, options);
}

export async function startServer(rig: Rig, side: Side, options: ServerOptions = {}) {
  const { dataDir = rig.directory(side), cfg, flags, version = "3.8", binary = rig.binary } = options;
  const beganMs = performance.now();
  const server = side === "zoon"
    ? await startKitServer({ cfg, dataDir, readyTimeoutMs, zoon: [binary], flags })
    : await startKitServer({
      cfg,
      dataDir,
      readyTimeoutMs,
      flavor: `apache-${version}`,
      heapMb: options.heapMb ?? defaultHeapMb,
    });
  return {
    host: server.host,
    port: server.port,
    address: server.address,
    dataDir,
    pid: server.pid,
    log: server.log,
    stop: () => server.stop(),
    kill: () => server.kill(),
    startMs: performance.now() - beganMs,
    servers: [{ host: server.host, port: server.port }],
    pids: [server.pid],
    generator: flags === undefined ? pin(server.pid) : [],
    [Symbol.asyncDispose]: async () => void await server.stop(),
  };
}

/** Starts an ensemble on loopback with empty disks, and waits until all servers serve. */
export async function startEnsemble(rig: Rig, side: Side, options: ServerOptions = {}) {
  const { voters = 3, observers = 0, cfg, version = "3.8", binary = rig.binary } = options;
  const members = alike(side === "zoon" ? side : `apache-${version}`, voters + observers, observers);
  const ensemble = await createEnsemble(members, {
    ...{ dir: rig.directory(side), binary, heapMb: options.heapMb ?? defaultHeapMb, base: sampleCfg(), cfg },
    hasProxies: options.hasProxies,
    onDeath: (what) => what.includes("SIGKILL") || rig.say(`${side}: ${what}`),
  });
  const servers = ensemble.members.map(({ host, port }) => ({ host, port }));
  if (options.hasSecurePorts) {
    for (const [index, server] of servers.entries()) {
      server.port = await freePort();
      ensemble.members[index].configure({ secureClientPort: String(server.port) });
    }
  }
  const beganMs = performance.now();
  await ensemble.start();
  return {
    ensemble,
    startMs: performance.now() - beganMs,
    servers,
    pids: ensemble.members.map(({ pid }) => pid!),
    [Symbol.asyncDispose]: () => ensemble.destroy(),
  };
}

/**
 * @param words `server` or `ensemble`, with its flags.
 * @returns Time from the start until it prints that it is ready.
 */
export async function readyMs(rig: Rig, binary: string, words: string): Promise<number> {
  const beganMs = performance.now();
  await using child = startChild([binary, ...words.split(" "), "--data-dir", rig.directory("start")]);
  await child.line(/^ready\b/);
  return performance.now() - beganMs;
}

/**
 * @param field `VmHWM` for the most since its start.
 * @returns Resident memory of a process in MB; NaN if unknown.
 */
export function memoryMb(pid: number, field = "VmRSS"): number {
  return readMemoryBytes(pid, field) / 1e6;
}
