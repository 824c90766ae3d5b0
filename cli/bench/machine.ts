/** Describes the machine that generates the load, and measures its CPU use. */
import { arch, cpus, loadavg, networkInterfaces, release, totalmem, type } from "node:os";
import type { ServerAddress } from "../../src/client/connection_string.ts";
import { nodeDialer } from "../../src/io/network/node_network.ts";
import { readProcessStat, readSystemFile } from "../../src/io/process/system_file.ts";
import { findPortOwner } from "../lib/kit/process/port_owner.ts";
import { formatVersion } from "../lib/kit/version.ts";
import { sumOf } from "./statistics.ts";

export function describeThisMachine() {
  const cores = cpus();
  return {
    cpu: cores[0]?.model.trim() ?? "unknown",
    cores: cores.length,
    memoryBytes: totalmem(),
    system: `${type()} ${release()} ${arch()}`,
    /** Load average of the last minute. */
    load: Number(loadavg()[0].toFixed(2)),
    runtime: `Bun ${Bun.version}`,
    generator: formatVersion(),
  };
}

/** CPU time divided by elapsed time: 1 means one fully used core. */
export interface CpuUse {
  readonly cores: number;
  /** Total use of all cores, including steal time on a virtual machine. */
  readonly busy: number;
  /** CPU use of the servers on this machine. Null if their processes cannot be identified. */
  readonly servers: number | null;
  /** The part of the servers' CPU use that is spent in the kernel. */
  readonly serversKernel: number;
}

/** @returns The processes of the servers that run on this machine; null if one of them is not known. */
export async function findLocalProcesses(servers: readonly ServerAddress[]): Promise<number[] | null> {
  const own = new Set(Object.values(networkInterfaces()).flat().map((each) => each?.address));
  const pids = new Set<number>();
  for (const { host, port } of servers) {
    const addresses = await nodeDialer.resolve(host).catch(() => []);
    if (!addresses.some((address) => own.has(address) || address.startsWith("127."))) continue;
    const pid = findPortOwner(port)?.pid;
    if (pid === undefined) return null;
    // With `zoon server --workers`, the main process or any worker may own the port.
    const parent = Number(readProcessStat(pid)[1]);
    const isWorker = readSystemFile(`/proc/${parent}/cmdline`).split("\0").slice(1, 3).includes("server");
    const head = isWorker ? parent : pid;
    const children = readSystemFile(`/proc/${head}/task/${head}/children`).match(/\d+/g) ?? [];
    for (const each of [head, ...children]) pids.add(Number(each));
  }
  return [...pids];
}

/**
 * Starts to watch the cores.
 *
 * @returns Tells their use since then. A process that has ended counts up to the last call that found it.
 *   Those in `startedSince` that are new count with all their time.
 */
export function watchCpu(pids: readonly number[] | null): (startedSince?: readonly number[]) => CpuUse {
  const cores = cpus().length;
  const before = { ms: performance.now(), idleMs: readIdleMs() };
  const first = new Map(pids?.map((pid) => [pid, readCpuMs(pid)]));
  const last = new Map(first);
  return (startedSince = []) => {
    for (const pid of [...last.keys(), ...startedSince]) {
      const times = readCpuMs(pid);
      if (!Number.isNaN(times.all)) last.set(pid, times);
    }
    const elapsedMs = Math.max(1, performance.now() - before.ms);
    const used = (name: "all" | "kernel") =>
      sumOf([...last].map(([pid, times]) => times[name] - (first.get(pid)?.[name] ?? 0))) / elapsedMs;
    return {
      cores,
      busy: Math.max(0, cores - (readIdleMs() - before.idleMs) / elapsedMs),
      // The time is NaN if one of the processes has already ended.
      servers: pids === null || Number.isNaN(used("all")) ? null : used("all"),
      serversKernel: used("kernel") || 0,
    };
  };
}

/** @returns CPU time of all threads of a process so far; NaN if the system does not report it. */
export function readCpuMs(pid: number): { readonly all: number; readonly kernel: number } {
  const [user, kernel] = [11, 12].map((field) => Number(readProcessStat(pid)[field]) * 10);
  return { all: user + kernel, kernel };
}

function readIdleMs(): number {
  // Linux counts I/O wait separately from other idle time.
  const [, idle, waiting] = /^cpu +\d+ \d+ \d+ (\d+) (\d+)/.exec(readSystemFile("/proc/stat")) ?? [];
  if (idle !== undefined) return (Number(idle) + Number(waiting)) * 10;
  return cpus().reduce((sum, { times }) => sum + times.idle, 0);
}
