import { readdirSync } from "node:fs";
import process from "node:process";
import { readProcessStat, readSystemFile } from "./system_file.ts";

const pidMax = 2 ** 31 - 1;

/**
 * True if a process with this id runs, of any user. A frozen process runs. A zombie does not: it has ended,
 * and in a container without init it stays listed for ever. A thread is no process, although Linux takes
 * its id for signals.
 */
export function isProcessRunning(pid: number): boolean {
  if (!Number.isInteger(pid) || pid <= 0 || pid > pidMax || isZombie(pid) || isThread(pid)) return false;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}

function isThread(id: number): boolean {
  const processId = /^Tgid:\s*(\d+)$/m.exec(readSystemFile(`/proc/${id}/status`))?.[1];
  return processId !== undefined && Number(processId) !== id;
}

function isZombie(pid: number): boolean {
  if (!["Z", "X"].includes(readProcessStat(pid)[0])) return false;
  try {
    // Other threads of a killed process may still be in the middle of a write.
    return readdirSync(`/proc/${pid}/task`).length <= 1;
  } catch {
    return true;
  }
}
