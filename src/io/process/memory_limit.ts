import { totalmem } from "node:os";
import { systemFile } from "./system_file.ts";

/**
 * @param configured `maxMemoryBytes`; undefined or 0 for none.
 * @returns Bytes of memory for this process: the machine's, or less if a container or a service has a limit.
 */
export function memoryLimit(configured?: number): number {
  return Math.min(configured || Infinity, totalmem(), cgroupMemoryLimit(systemFile));
}

/**
 * @param read Returns the text of a file; "" if it is missing.
 * @returns The lowest limit of this process's control group and those above it; Infinity for none.
 */
export function cgroupMemoryLimit(read: (path: string) => string): number {
  const groups = read("/proc/self/cgroup");
  const version1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1];
  const root = version1 === undefined ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
  // In a container the group's own directory is often mounted as the root.
  const directories = [root];
  for (const name of (version1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? "").split("/")) {
    if (name !== "") directories.push(`${directories.at(-1)}/${name}`);
  }
  const limits = directories.flatMap((directory) =>
    version1 === undefined
      // Above `memory.high` the kernel throttles a process until it is of no use.
      ? [read(`${directory}/memory.max`), read(`${directory}/memory.high`)]
      : [
        read(`${directory}/memory.limit_in_bytes`),
        // Includes parent groups that a container cannot see.
        /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`))?.[1],
      ]
  );
  return Math.min(...limits.map((limit) => Number(limit) || Infinity));
}
