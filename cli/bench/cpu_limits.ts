/**
 * The part of this machine's CPU that a run may use. Linux has two limits: the cores on which a process may
 * run (`taskset`, a cpuset), and a cgroup's quota of CPU time (`docker run --cpus`, a pod's limit).
 */
import { cpus } from "node:os";
import { findCgroup } from "../../src/io/process/cgroup.ts";
import { readSystemFile } from "../../src/io/process/system_file.ts";

/** @returns The idle time so far, in ms, of each core by its number. */
export function readIdleMs(): Map<number, number> {
  const lines = [...readSystemFile("/proc/stat").matchAll(/^cpu(\d+) +\d+ \d+ \d+ (\d+) (\d+)/gm)];
  if (lines.length === 0) return new Map(cpus().map(({ times }, core) => [core, times.idle]));
  // Linux counts I/O wait separately from other idle time.
  return new Map(
    lines.map(([, core, idle, waiting]) => [Number(core), (Number(idle) + Number(waiting)) * 10]),
  );
}

/** @returns The numbers of the cores on which this process, or one of these others, may run. */
export function listUsableCores(others: readonly number[] = []): number[] {
  const all = [...readIdleMs().keys()];
  const allowed = new Set([process.pid, ...others].flatMap(listAllowedCores));
  const usable = all.filter((core) => allowed.has(core));
  // An LXC container lists only its own cores, and numbers them from 0.
  return usable.length === 0 || allowed.size >= all.length ? all : usable;
}

/** Reads a list such as `0-3,8`. @returns None if the system does not tell. */
function listAllowedCores(pid: number): number[] {
  const [, list] = /^Cpus_allowed_list:\s*(\S+)/m.exec(readSystemFile(`/proc/${pid}/status`)) ?? [];
  return list?.split(",").flatMap((range) => {
    const [first, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  }) ?? [];
}

/** A cgroup's quota, and what it did to a run. */
export interface QuotaUse {
  /** CPU time per elapsed time that the quota allows. */
  readonly cores: number;
  /** The share of the scheduler's periods in which the group used up its quota, and had to wait. */
  readonly throttled: number;
}

/** @returns The quotas of this process's cgroup and of those above it, the lowest first. */
export function listQuotas(): { readonly directory: string; readonly cores: number }[] {
  const { version, directories } = findCgroup("cpu", readSystemFile);
  return directories.flatMap((directory) => {
    const read = (name: string) => readSystemFile(`${directory}/${name}`);
    const [quotaUs, periodUs] = version === 2
      ? read("cpu.max").split(" ")
      : [read("cpu.cfs_quota_us"), read("cpu.cfs_period_us")];
    // No quota is written as "max" or -1.
    const cores = Number((Number(quotaUs) / Number(periodUs)).toFixed(3));
    return cores > 0 && cores < Infinity ? { directory, cores } : [];
  }).sort((one, other) => one.cores - other.cores);
}

/** @returns A function that gives the quota that has throttled most since now, or else the lowest. */
export function watchQuotas(): () => QuotaUse | undefined {
  const quotas = listQuotas().map((quota) => ({ ...quota, before: countPeriods(quota.directory) }));
  return () =>
    quotas.map(({ directory, cores, before }) => {
      const now = countPeriods(directory);
      const throttled = Math.max(0, now.throttled - before.throttled);
      return { cores, throttled: throttled / Math.max(1, throttled, now.all - before.all) };
    }).sort((one, other) => other.throttled - one.throttled).at(0);
}

function countPeriods(directory: string): { readonly all: number; readonly throttled: number } {
  const stat = readSystemFile(`${directory}/cpu.stat`);
  const count = (pattern: RegExp) => Number(pattern.exec(stat)?.[1] ?? 0);
  return { all: count(/^nr_periods (\d+)/m), throttled: count(/^nr_throttled (\d+)/m) };
}
