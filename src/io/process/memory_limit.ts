import { totalmem } from "node:os";
import { systemFile } from "./system_file.ts";

/**
 * @returns Bytes of memory for this process: the machine's, or less if a container or a service has a limit.
 */
export function memoryLimit(): number {
  return Math.min(totalmem(), cgroupMemoryLimit(systemFile));
}

/**
 * @param read Returns the text of a file; "" if it is missing.
 * @returns The lowest limit of this process's control group and those above it; Infinity for none.
 */
export function cgroupMemoryLimit(read: (path: string) => string): number {
  const groups = read("/proc/self/cgroup");
  const version1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(groups)?.[1];
  const [root, file] = version1 === undefined
    ? ["/sys/fs/cgroup", "memory.max"]
    : ["/sys/fs/cgroup/memory", "memory.limit_in_bytes"];
  // In a container the group's own directory is often mounted as the root.
  const directories = [root];
  for (const name of (version1 ?? /^0::(.*)$/m.exec(groups)?.[1] ?? "").split("/")) {
    if (name !== "") directories.push(`${directories.at(-1)}/${name}`);
  }
  return Math.min(...directories.map((directory) => Number(read(`${directory}/${file}`)) || Infinity));
}
