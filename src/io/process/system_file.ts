import { readFileSync } from "node:fs";

/** @returns The text of a file that not every system has, such as those in /proc; "" if it cannot be read. */
export function readSystemFile(path: string, encoding: "utf8" | "latin1" = "utf8"): string {
  try {
    return readFileSync(path, encoding);
  } catch {
    return "";
  }
}

/**
 * @returns The fields of /proc/PID/stat after the process's name: state, parent, group, session and so on.
 *   None if there is no such file.
 * @param thread Gives the fields of this thread alone. The main thread has the id of its process.
 */
export function readProcessStat(pid: number, thread?: number): string[] {
  const stat = readSystemFile(`/proc/${pid}${thread === undefined ? "" : `/task/${thread}`}/stat`);
  // Skip the command name, which is in parentheses and may contain any character.
  return stat === "" ? [] : stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** @returns The ids of the children of a process; none on a system without /proc. */
export function listChildPids(pid: number): number[] {
  return readSystemFile(`/proc/${pid}/task/${pid}/children`).split(" ").filter(Boolean).map(Number);
}
