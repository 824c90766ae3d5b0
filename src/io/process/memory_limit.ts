import { totalmem } from "node:os";
import { findCgroup } from "./cgroup.ts";
import { readSystemFile } from "./system_file.ts";

/** The memory available to this process. */
export interface Memory {
  readonly bytes: number;
  /** The source of the memory limit, for the log. */
  readonly source: string;
}

/**
 * @param configured `maxMemoryBytes`; undefined or 0 for none.
 * @returns The machine's memory, or less if a container, a service or the configuration has a limit.
 */
export function findMemoryLimit(configured?: number, read = readSystemFile): Memory {
  const limits: Memory[] = [
    { bytes: configured || Infinity, source: "maxMemoryBytes" },
    { bytes: totalmem(), source: "the machine" },
    { bytes: cgroupMemoryLimit(read), source: "the cgroup of this service or container" },
    // In an LXC container only this file shows the limit. The runtime does not read it.
    {
      bytes: Number(/^MemTotal:\s*(\d+) kB$/m.exec(read("/proc/meminfo"))?.[1]) * 1024 || Infinity,
      source: "/proc/meminfo",
    },
  ];
  return limits.reduce((lowest, limit) => limit.bytes < lowest.bytes ? limit : lowest);
}

/** @returns The limit that {@link findMemoryLimit} finds, in bytes. */
export function memoryLimit(configured?: number): number {
  return findMemoryLimit(configured).bytes;
}

/**
 * @param read Returns the text of a file; "" if it is missing.
 * @returns The lowest limit of this process's control group and those above it; Infinity for none.
 */
export function cgroupMemoryLimit(read: (path: string) => string): number {
  const { version, directories } = findCgroup("memory", read);
  const limits = directories.flatMap((directory) =>
    version === 2
      // Above `memory.high` the kernel throttles a process so much that it is unusable.
      ? [read(`${directory}/memory.max`), read(`${directory}/memory.high`)]
      : [
        read(`${directory}/memory.limit_in_bytes`),
        // Includes parent groups that a container cannot see.
        /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`))?.[1],
      ]
  );
  return Math.min(...limits.map((limit) => Number(limit) || Infinity));
}
