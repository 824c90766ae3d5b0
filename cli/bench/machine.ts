/** Describes the machine that generates the load, and measures its CPU use. */
import { arch, cpus, loadavg, networkInterfaces, release, totalmem, type } from "node:os";
import { basename } from "node:path";
import type { ServerAddress } from "../../src/client/connection_string.ts";
import { nodeDialer } from "../../src/io/network/node_network.ts";
import { listChildPids, readProcessStat, readSystemFile } from "../../src/io/process/system_file.ts";
import { findListener, listProcEntries, readProcLink } from "../lib/kit/process/port_owner.ts";
import { formatVersion } from "../lib/kit/version.ts";
import { listQuotas, listUsableCores, type QuotaUse, readIdleMs, watchQuotas } from "./cpu_limits.ts";
import { maxOf, sumOf } from "./statistics.ts";

export function describeThisMachine() {
  const cores = cpus();
  const model = cores[0]?.model.trim() ?? "";
  return {
    // On arm64, Linux names no model.
    cpu: model === "" || model === "unknown" ? arch() : model,
    cores: cores.length,
    /** The cores on which the bench may run. */
    usableCores: listUsableCores().length,
    /** The CPU quota of the bench's cgroup; undefined if there is none. */
    quotaCores: listQuotas().at(0)?.cores,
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
  /** The cores on which the bench or the servers on this machine may run. */
  readonly cores: number;
  /** All cores of the machine (default: `cores`). */
  readonly machineCores?: number;
  readonly quota?: QuotaUse;
  /** Total use of `cores`, including steal time on a virtual machine. */
  readonly busy: number;
  /** CPU use of the servers on this machine. Null if their processes cannot be identified. */
  readonly servers: number | null;
  /** The part of the servers' CPU use that is spent in the kernel. */
  readonly serversKernel: number;
  /** CPU use of the busiest main thread among the servers' processes (default: 0). */
  readonly mainThread?: number;
}

/** @returns The processes of the servers that run on this machine; null if one of them is not known. */
export async function findLocalProcesses(servers: readonly ServerAddress[]): Promise<number[] | null> {
  const own = new Set(Object.values(networkInterfaces()).flat().map((each) => each?.address));
  const pids = new Set<number>();
  for (const { host, port } of servers) {
    const addresses = (await nodeDialer.resolve(host).catch(() => []))
      .map((address) => address === "0.0.0.0" ? "127.0.0.1" : address)
      .filter((address) => own.has(address) || address.startsWith("127."));
    if (addresses.length === 0) continue;
    const owners = addresses.flatMap((address) => findListener(address, port).pid ?? []).map(findMainProcess);
    if (owners.length === 0 || !owners.every(isServerProcess)) return null;
    for (const pid of owners) {
      for (const each of [pid, ...listChildPids(pid)]) pids.add(each);
    }
  }
  return [...pids];
}

/** With `zoon server --workers`, the main process or any worker may own the port. */
function findMainProcess(pid: number): number {
  const isWorker = readSystemFile(`/proc/${pid}/cmdline`).split("\0").includes("server-worker");
  return isWorker ? Number(readProcessStat(pid)[1]) : pid;
}

/**
 * True for Zoon, Keeper, and any process that has Apache's jar or a transaction log open. Another program may
 * only forward the port. The arguments prove nothing: those of a forwarder often name ZooKeeper, too.
 */
function isServerProcess(pid: number): boolean {
  const names = [readSystemFile(`/proc/${pid}/comm`), basename(readProcLink(`/proc/${pid}/exe`))];
  return names.some((name) => /^(?:zoon|clickhouse)/.test(name)) ||
    listProcEntries(`/proc/${pid}/fd`).some((descriptor) =>
      /\/(?:zookeeper[^/]*\.jar|version-2\/log\.[0-9a-f]+)$/.test(
        readProcLink(`/proc/${pid}/fd/${descriptor}`),
      )
    );
}

/**
 * Starts to watch the cores that the run may use.
 *
 * @returns Tells their use since then. A process that has ended counts up to the last call that found it.
 *   Those in `startedSince` that are new count with all their time.
 */
export function watchCpu(pids: readonly number[] | null): (startedSince?: readonly number[]) => CpuUse {
  const cores = listUsableCores(pids ?? []);
  const readQuota = watchQuotas();
  const before = { ms: performance.now(), idleMs: readIdleMs() };
  const readTimes = (pid: number) => ({ ...readCpuMs(pid), main: readCpuMs(pid, pid).all });
  const first = new Map(pids?.map((pid) => [pid, readTimes(pid)]));
  const last = new Map(first);
  return (startedSince = []) => {
    for (const pid of [...last.keys(), ...startedSince]) {
      const times = readTimes(pid);
      if (!Number.isNaN(times.all)) last.set(pid, times);
    }
    const elapsedMs = Math.max(1, performance.now() - before.ms);
    const listShares = (name: "all" | "kernel" | "main") =>
      [...last].map(([pid, times]) => (times[name] - (first.get(pid)?.[name] ?? 0)) / elapsedMs);
    const used = (name: "all" | "kernel") => sumOf(listShares(name));
    const idleMs = readIdleMs();
    // A core that has gone offline counts as busy.
    const idle = sumOf(cores.map((core) => idleMs.get(core)! - before.idleMs.get(core)! || 0)) / elapsedMs;
    return {
      cores: cores.length,
      machineCores: idleMs.size,
      quota: readQuota(),
      busy: Math.max(0, cores.length - idle),
      // The time is NaN if one of the processes has already ended.
      servers: pids === null || Number.isNaN(used("all")) ? null : used("all"),
      serversKernel: used("kernel") || 0,
      mainThread: maxOf(listShares("main").filter(Boolean)),
    };
  };
}

/** @returns CPU time so far of all threads of a process, or of one; NaN if the system does not report it. */
export function readCpuMs(pid: number, thread?: number): { readonly all: number; readonly kernel: number } {
  const stat = readProcessStat(pid, thread);
  const [user, kernel] = [11, 12].map((field) => Number(stat[field]) * 10);
  return { all: user + kernel, kernel };
}
