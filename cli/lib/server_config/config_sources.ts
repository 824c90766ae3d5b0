import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { ConfigSources } from "../../../src/config/zoo_cfg.ts";
import type { ConfigEntry } from "../../../src/config/entries.ts";
import { wrongUsage } from "../kit/errors.ts";
import { readFile } from "../kit/files/read_file.ts";
import { getBuiltInProperty } from "../connect/java_properties.ts";
import { isSameDirectory } from "./same_directory.ts";
import { serverFlagRows, type ServerFlags } from "./server_flags.ts";
import { toCamelCase } from "../kit/command_line/flag_rows.ts";

/** Commands of Apache's zkServer.sh. */
const serverScriptWords: ReadonlySet<string> = new Set([
  "start",
  "start-foreground",
  "stop",
  "restart",
  "status",
  "print-cmd",
  "version",
]);

/**
 * Collects the sources of a server's configuration: the file, the flags and the environment.
 *
 * @throws {CliError} If `--set` or `--id` is malformed. The values of keys are checked later.
 */
export function collectConfigSources(
  file: string | undefined,
  flags: Partial<ServerFlags> = {},
): ConfigSources {
  if (file !== undefined && serverScriptWords.has(file) && !existsSync(file)) {
    throw wrongUsage(
      `"${file}" is a zkServer.sh command. With Zoon, "zoon server [zoo.cfg]" runs a server in the foreground until ` +
        'SIGTERM or Ctrl-C, and "zoon status" shows its state',
    );
  }
  const overrides: ConfigEntry[] = (flags.set ?? []).map(readSetting);
  for (const [flag, row] of Object.entries(serverFlagRows)) {
    const value = flags[toCamelCase(flag) as keyof ServerFlags];
    if ("key" in row && typeof value === "string") overrides.push(parseOverride(row.key, value, `--${flag}`));
  }
  return {
    file,
    overrides,
    serverId: readServerId(flags.id),
    environment: process.env,
    isWindows: process.platform === "win32",
    readFile,
    absolute: (path) => resolve(path),
    isDirectory,
    isSameDirectory,
    builtInProperty: getBuiltInProperty,
  };
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

function readSetting(setting: string): ConfigEntry {
  const at = setting.indexOf("=");
  if (at < 1) {
    throw wrongUsage(
      `--set ${/^[\w.]*/.exec(setting)![0]} must be a key and a value, such as --set snapCount=1000`,
    );
  }
  const key = setting.slice(0, at).trim();
  return parseOverride(key, setting.slice(at + 1).trim(), "--set");
}

/** A relative path on the command line is resolved against the current directory. */
function parseOverride(key: string, value: string, where: string): ConfigEntry {
  if (/^~(?:\/|$)/.test(value)) {
    throw wrongUsage(`${where}: the shell did not expand the ~ in ${value}; write the full path`);
  }
  const isDirectory = (key === "dataDir" || key === "dataLogDir") && value !== "";
  return { key, value: isDirectory ? resolve(value) : value, where, override: true };
}

function readServerId(id: string | undefined): number | undefined {
  if (id === undefined) return undefined;
  if (!/^[0-9]{1,15}$/.test(id)) {
    throw wrongUsage(`--id ${id} must be a whole number (this server's id)`);
  }
  return Number(id);
}
