import { readdirSync } from "node:fs";
import { arch, freemem, homedir, hostname, release, tmpdir, type, userInfo } from "node:os";
import type { ProcessStatus } from "../../admin/status_view.ts";
import { formatFullVersion } from "../../admin/version.ts";
import { memoryLimit } from "./memory_limit.ts";
import { readOpenFilesLimits } from "./open_files_limit.ts";
import { readSystemFile } from "./system_file.ts";

/** Commit that the binary was built from; "" when it runs from source. */
export const buildCommit: string = process.env.ZOON_COMMIT ?? "";

/** Time of that commit, as `2026-11-21 01:17 UTC`; `source` when it runs from source. */
export const buildDate: string = formatUtcTime(process.env.ZOON_COMMIT_DATE ?? "");

/** @param iso A date with time and zone; anything else gives `source`. */
export function formatUtcTime(iso: string): string {
  const time = Date.parse(iso);
  return Number.isNaN(time) ? "source" : `${new Date(time).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

/** This process's version, environment and open files, for the admin commands. */
export const processStatus: ProcessStatus = {
  version: formatFullVersion(buildDate),
  environment: readEnvironment,
  openFiles: countOpenFiles,
  openFilesMax: () => readOpenFilesLimits().soft,
  cpuSeconds() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  },
  residentBytes: () => process.memoryUsage.rss(),
};

const notAvailable = "<NA>";
const megabyte = 1024 * 1024;
/** Java's names for operating systems and architectures. */
const osNames: Readonly<Record<string, string>> = { Darwin: "Mac OS X", Windows_NT: "Windows" };
const archNames: Readonly<Record<string, string>> = { x64: "amd64", arm64: "aarch64" };

/** Apache's keys in its order (Environment). Those about Java have no value. */
function readEnvironment(): ReadonlyArray<readonly [string, string]> {
  const memory = process.memoryUsage();
  return [
    ["host.name", hostname()],
    ["java.version", notAvailable],
    ["java.vendor", notAvailable],
    ["java.home", notAvailable],
    ["java.class.path", notAvailable],
    ["java.library.path", notAvailable],
    ["java.io.tmpdir", tmpdir()],
    ["java.compiler", notAvailable],
    ["os.name", osNames[type()] ?? type()],
    ["os.arch", archNames[arch()] ?? arch()],
    ["os.version", release()],
    ["user.name", userName()],
    ["user.home", homeDirectory()],
    ["user.dir", process.cwd()],
    ["os.memory.free", `${Math.floor(freemem() / megabyte)}MB`],
    ["os.memory.max", `${Math.floor(memoryLimit() / megabyte)}MB`],
    ["os.memory.total", `${Math.floor(memory.rss / megabyte)}MB`],
  ];
}

/** The runtime throws if the user has neither $HOME nor an entry in /etc/passwd, as in some containers. */
function homeDirectory(): string {
  try {
    return homedir();
  } catch {
    return notAvailable;
  }
}

/**
 * Looks up the user's id in /etc/passwd, as Java does. The runtime would read $USER, which services often do
 * not have.
 */
export function userName(): string {
  const id = process.getuid?.();
  if (id === undefined) return userInfo().username;
  for (const line of readSystemFile("/etc/passwd").split("\n")) {
    const [name, , lineId] = line.split(":");
    if (lineId === String(id)) return name;
  }
  return process.env.USER ?? notAvailable;
}

function countOpenFiles(): number {
  try {
    return readdirSync(process.platform === "darwin" ? "/dev/fd" : "/proc/self/fd").length;
  } catch {
    return -1;
  }
}
