/** Looks up processes by their ids. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { systemFile } from "../../src/io/process/system_file.ts";
import { isEnsemble } from "../lib/servers/ensemble_directory.ts";

/**
 * @returns The command line of a process, with a blank after each word; empty if it has ended or the system
 *   does not tell.
 */
function commandOf(pid: number): string {
  if (existsSync("/proc/self/cmdline")) return systemFile(`/proc/${pid}/cmdline`).replaceAll("\0", " ");
  const ps = spawnSync("ps", ["-ww", "-o", "command=", "-p", String(pid)], { encoding: "utf8" });
  return (ps.stdout ?? "").replace("\n", " ");
}

/** @returns True if a process is a server with this zoo.cfg. Another process may have got its id since. */
export function runsNode(pid: number, config: string): boolean {
  return commandOf(pid).includes(` server ${config} `);
}

/** @returns The local ensemble and the node that a process belongs to; undefined if to none. */
export function nodeOf(pid: number): { readonly directory: string; readonly id: string } | undefined {
  const [, home, id] = / server (.*[/\\]([0-9]+))[/\\]zoo\.cfg /.exec(commandOf(pid)) ?? [];
  return home !== undefined && isEnsemble(dirname(home)) ? { directory: dirname(home), id } : undefined;
}

/** @returns Resident memory of a process in bytes; null if the system does not tell. */
export function rssBytesOf(pid: number): number | null {
  const [, kilobytes] = /^VmRSS:\s+([0-9]+) kB$/m.exec(systemFile(`/proc/${pid}/status`)) ?? [];
  return kilobytes === undefined ? null : Number(kilobytes) * 1024;
}
