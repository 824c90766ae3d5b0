/** CPU time, memory and cores of processes. Only Linux tells them; elsewhere figures are unknown and nothing is pinned. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { cpus } from "node:os";

/** Where servers and load generator run. */
export interface Cores {
  /** A command that starts another on its core, such as `taskset -c 0`; empty if any core will do. */
  readonly server: readonly string[];
  readonly generator: readonly string[];
  /** For the report. */
  readonly text: string;
}

const anywhere = { server: [], generator: [] } as const;

/** @returns One core for the server and one for the generator, if there are two and `taskset` works. */
export function coresApart(): Cores {
  if (cpus().length < 2) return { ...anywhere, text: "server and generator share the only core" };
  if (spawnSync("taskset", ["-c", "0", "true"]).status !== 0) {
    return { ...anywhere, text: "server and generator are not pinned to cores (there is no taskset)" };
  }
  return {
    server: ["taskset", "-c", "0"],
    generator: ["taskset", "-c", "1"],
    text: "server on core 0, generator on core 1",
  };
}

/** @returns All cores for all processes: there are more processes than cores. */
export function coresShared(): Cores {
  return { ...anywhere, text: `servers and generator share ${cpus().length} cores` };
}

/** Moves a running process to the core that a command of {@linkcode Cores} names. */
export function movePid(pid: number, command: readonly string[]): void {
  const cores = command.at(-1);
  if (cores !== undefined) spawnSync("taskset", ["-acp", cores, String(pid)]);
}

/** @returns CPU time that processes used so far, with all their threads, in seconds; NaN if the system does not tell. */
export function cpuSecondsOf(pids: readonly number[]): { readonly all: number; readonly kernel: number } {
  const times = pids.map((pid) => cpuSecondsOfStat(readProc(pid, "stat") ?? ""));
  return {
    all: times.reduce((sum, { user, system }) => sum + user + system, 0),
    kernel: times.reduce((sum, { system }) => sum + system, 0),
  };
}

/** Reads the text of `/proc/PID/stat`. Its times are in hundredths of a second. */
export function cpuSecondsOfStat(stat: string): { readonly user: number; readonly system: number } {
  // The program's name, in parentheses, may contain anything.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return { user: Number(fields[11]) / 100, system: Number(fields[12]) / 100 };
}

/** @returns A process and its child processes. */
export function familyOf(pid: number): number[] {
  const children = readProc(pid, `task/${pid}/children`)?.trim() ?? "";
  return [pid, ...children === "" ? [] : children.split(" ").map(Number)];
}

/** @returns The text of `/proc/stat`, for {@link loadBetween}; "" if there is none. */
export function readSystemStat(): string {
  return readProc("", "stat") ?? "";
}

/** Parts of the time of all cores, from 0 to 1. */
export interface SystemLoad {
  readonly busy: number;
  /** The host of this virtual machine ran something else. It counts as busy, too. */
  readonly stolen: number;
}

/** @returns The load between two readings of `/proc/stat`; null if they do not tell. */
export function loadBetween(before: string, after: string): SystemLoad | null {
  const [first, second] = [before, after].map((text) =>
    /^cpu +([\d ]+)$/m.exec(text)?.[1].split(" ").map(Number)
  );
  if (first === undefined || second === undefined) return null;
  const spent = second.map((ticks, field) => ticks - first[field]);
  const all = spent.reduce((sum, ticks) => sum + ticks, 0);
  const [, , , idle, waitingForDisk, , , stolen] = spent;
  return all === 0 ? null : { busy: 1 - (idle + waitingForDisk) / all, stolen: stolen / all };
}

/** Measures for a time how busy all cores are. It blocks, so that this process adds nothing. */
export function busyPart(forMs: number): number | undefined {
  const before = readSystemStat();
  Bun.sleepSync(forMs);
  return loadBetween(before, readSystemStat())?.busy;
}

/** @returns Resident bytes of a process, with pages that it shares with others; NaN if unknown. */
export function rssBytesOf(pid: number): number {
  return rssBytesOfStatus(readProc(pid, "status") ?? "") ?? NaN;
}

/** The same from the text of `/proc/PID/status`; null if the process has ended. */
export function rssBytesOfStatus(status: string): number | null {
  const kib = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
  return kib === undefined ? null : Number(kib) * 1024;
}

/**
 * Raises the limit of open files, for this process and those that it starts, as far as the system allows.
 *
 * @returns The limit; Infinity if it is unknown.
 */
export function raiseFilesMax(): number {
  const { hard } = filesMaxOfLimits(readProc("self", "limits") ?? "");
  if (hard !== Infinity) spawnSync("prlimit", ["--pid", String(process.pid), `--nofile=${hard}:${hard}`]);
  return filesMaxOfLimits(readProc("self", "limits") ?? "").soft;
}

/** The limits of open files in the text of `/proc/PID/limits`; Infinity for none. */
export function filesMaxOfLimits(limits: string): { readonly soft: number; readonly hard: number } {
  const [, soft, hard] = /^Max open files\s+(\S+)\s+(\S+)/m.exec(limits) ?? [];
  const read = (text: string | undefined) =>
    text === undefined || text === "unlimited" ? Infinity : Number(text);
  return { soft: read(soft), hard: read(hard) };
}

function readProc(pid: number | "self" | "", file: string): string | null {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "latin1");
  } catch {
    return null;
  }
}
