import { readdirSync, statSync } from "node:fs";
import { hostname } from "node:os";
import type { LockHolder } from "../../storage/data_lock.ts";
import { takeSystemLock } from "../system_lock.ts";
import { exists } from "./parent_process.ts";
import { readProcessStat, readSystemFile } from "./system_file.ts";

/**
 * Identifies a process by its id and, on Linux, its start time, so that it is not confused with a later
 * process of the same id.
 */
export const processIdentity: LockHolder = {
  identity: readProcessIdentity(process.pid),
  isRunning(identity) {
    const pid = Number(identity.split(" ")[0]);
    if (!Number.isInteger(pid) || pid <= 0) return false;
    return exists(pid) && readProcessIdentity(pid) === identity && !hasEnded(pid);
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

/** True for a zombie: the process has ended, but its parent has not asked for the exit code yet. */
function hasEnded(pid: number): boolean {
  if (readProcessStat(pid)[0] !== "Z") return false;
  try {
    // Other threads of a killed process may still be in the middle of a write.
    return readdirSync(`/proc/${pid}/task`).length <= 1;
  } catch {
    return true;
  }
}
