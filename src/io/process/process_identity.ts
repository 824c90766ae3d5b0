import { statSync } from "node:fs";
import { hostname } from "node:os";
import type { LockHolder } from "../../storage/data_lock.ts";
import { takeSystemLock } from "./system_lock.ts";
import { isProcessRunning } from "./is_running.ts";
import { readProcessStat, readSystemFile } from "./system_file.ts";

/**
 * Identifies a process by its id and, on Linux, its start time, so that it is not confused with a later
 * process of the same id.
 */
export const processIdentity: LockHolder = {
  identity: readProcessIdentity(process.pid),
  isRunning(identity) {
    const pid = Number(identity.split(" ")[0]);
    return isProcessRunning(pid) && readProcessIdentity(pid) === identity;
  },
  identifyDirectory(directory) {
    const { dev, ino } = statSync(directory, { bigint: true });
    // Linux makes a random id at each boot.
    return `${dev}:${ino} ${hostname()} ${readSystemFile("/proc/sys/kernel/random/boot_id")}`.trim();
  },
  takeSystemLock,
};

function readProcessIdentity(pid: number): string {
  const fields = readProcessStat(pid);
  // Start time of the process, in clock ticks since the boot.
  return fields.length === 0 ? String(pid) : `${pid} ${fields[19]}`;
}
