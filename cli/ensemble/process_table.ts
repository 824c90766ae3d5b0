/** Looks up processes by their ids. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { readSystemFile } from "../../src/io/process/system_file.ts";
import { readWorkingSet } from "../../src/io/process/windows_processes.ts";
import { isEnsemble } from "../lib/local_ensemble/ensemble_directory.ts";

/**
 * @returns The command line of a process, with a blank after each word; empty if it has ended or the system
 *   does not tell.
 */
function readCommandLine(pid: number): string {
  if (existsSync("/proc/self/cmdline")) return readSystemFile(`/proc/${pid}/cmdline`).replaceAll("\0", " ");
  return readPsColumn(pid, "command").replace("\n", " ");
}

function readPsColumn(pid: number, column: string): string {
  return spawnSync("ps", ["-ww", "-o", `${column}=`, "-p", String(pid)], { encoding: "utf8" }).stdout ?? "";
}

/** @returns True if process `pid` is a server that uses this zoo.cfg. This guards against reused pids. */
export function isServerProcess(pid: number, config: string): boolean {
  return readCommandLine(pid).includes(` server ${config} `);
}

/** @returns The local ensemble and the server that a process belongs to; undefined if there is none. */
export function findServerByPid(
  pid: number,
): { readonly directory: string; readonly id: string } | undefined {
  const [, home, id] = / server (.*[/\\]([0-9]+))[/\\]zoo\.cfg /.exec(readCommandLine(pid)) ?? [];
  return home !== undefined && isEnsemble(dirname(home)) ? { directory: dirname(home), id } : undefined;
}

/** @returns Resident memory of a process in bytes; null if the system does not report it. */
export function readRssBytes(pid: number): number | null {
  if (process.platform === "win32") return readWorkingSet(pid);
  const kilobytes = process.platform === "linux"
    ? /^VmRSS:\s+([0-9]+) kB$/m.exec(readSystemFile(`/proc/${pid}/status`))?.[1]
    : readCachedRssFromPs(pid);
  return Number(kilobytes) * 1024 || null;
}

/** How long the output of ps is cached, in ms. Starting ps takes several ms. */
const rssKeptMs = 3_000;
const keptRss = new Map<number, string>();

function readCachedRssFromPs(pid: number): string {
  if (!keptRss.has(pid)) {
    keptRss.set(pid, readPsColumn(pid, "rss"));
    setTimeout(() => keptRss.delete(pid), rssKeptMs).unref();
  }
  return keptRss.get(pid)!;
}
