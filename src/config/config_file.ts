import { LineError } from "../base/text.ts";
import { decodeApacheText, normalizeText } from "../base/text_files.ts";
import { isMemberKey } from "../quorum/member_lines.ts";
import { parseProperties, parsePropertiesLeniently } from "../base/properties_file.ts";
import { ConfigError, type ConfigProblem } from "./config_error.ts";
import type { ConfigEntry } from "./entries.ts";

/** Access to the files that a configuration consists of. */
export interface ConfigFiles {
  /**
   * Reads a whole file.
   * @returns undefined if there is no such file.
   * @throws {Error} If it is there and cannot be read.
   */
  readFile(path: string): Uint8Array | undefined;
  /** Makes a path absolute. If this function is absent, paths are used as they are. */
  absolute?(path: string): string;
  /** True if the directory exists. If this function is absent, no directory is assumed to exist. */
  isDirectory?(path: string): boolean;
}

function readAndDecode<T>(path: string, files: ConfigFiles, decode: (bytes: Uint8Array) => T): T | undefined {
  try {
    const bytes = files.readFile(path);
    return bytes === undefined ? undefined : decode(bytes);
  } catch (error) {
    throw new ConfigError([{ where: path, rule: describeReadError(error) }]);
  }
}

/** Reads a text file. @returns undefined if it is missing. @throws {ConfigError} If it is unreadable. */
export function readText(path: string, files: ConfigFiles): string | undefined {
  return readAndDecode(path, files, (bytes) => normalizeText(decodeApacheText(bytes)));
}

/** @returns The size of a file, which need not be text; undefined if it is missing. @throws {ConfigError} */
export function readSize(path: string, files: ConfigFiles): number | undefined {
  return readAndDecode(path, files, (bytes) => bytes.length);
}

function describeReadError(error: unknown): string {
  const { code, message } = error as { code?: string; message?: string };
  if (code === "EISDIR") return "this is a directory: specify a file in it, such as zoo.cfg";
  return `cannot be read: ${message ?? String(error)}`;
}

/**
 * Reads the lines of a properties file: a zoo.cfg or the dynamic file beside it.
 *
 * @throws {ConfigError} If it is missing or broken, or describes a server twice and differently.
 */
export function readEntries(path: string, files: ConfigFiles): ConfigEntry[] {
  const text = readRequiredText(path, files);
  const entries: ConfigEntry[] = [];
  const problems: ConfigProblem[] = [];
  try {
    for (const [key, { value, raw, line, earlier }] of parseProperties(text)) {
      const where = `${path}:${line}`;
      const replaces = earlier === undefined || earlier.value === value
        ? undefined
        : `${path}:${earlier.line}`;
      if (replaces !== undefined && isMemberKey(key)) {
        problems.push({ where, key, value, rule: `contradicts ${replaces}, where ${key}=${earlier!.value}` });
      }
      entries.push({ key: key.trim(), value: value.trim(), raw, where, replaces });
    }
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new ConfigError([{ where: `${path}:${error.line}`, rule: error.message }]);
  }
  if (problems.length > 0) throw new ConfigError(problems);
  return entries;
}

/** Like {@link readEntries}, but ignores all mistakes. @throws {ConfigError} If the file cannot be read. */
export function readEntriesLeniently(path: string, files: ConfigFiles): ConfigEntry[] {
  const properties = parsePropertiesLeniently(readRequiredText(path, files));
  return Array.from(properties, ([key, value]) => ({ key, value, where: path }));
}

function readRequiredText(path: string, files: ConfigFiles): string {
  const text = readText(path, files);
  if (text === undefined) throw new ConfigError([{ where: path, rule: "there is no such file" }]);
  return text;
}

/**
 * Reads `myid` in the data directory. Spaces and empty lines around the id are allowed.
 *
 * @param isNeeded False for a standalone server. Debian's package `zookeeper` puts a file with an instruction
 *   there.
 * @returns undefined if there is no id.
 */
export function readMyId(
  dataDir: string | undefined,
  files: ConfigFiles,
  isNeeded: boolean,
): number | undefined {
  if (dataDir === undefined) return undefined;
  const path = `${dataDir}/myid`;
  const text = readText(path, files);
  if (text === undefined) return undefined;
  const [line] = text.trimStart().split(/\r\n|\n|\r/);
  const [, id] = /^["']?([+-]?[0-9]{1,15})["']?$/.exec(line.trim()) ?? [];
  if (id === undefined) {
    if (!isNeeded) return undefined;
    throw new ConfigError([{ where: path, rule: `must be the server's id, a whole number, not "${line}"` }]);
  }
  return Number(id);
}
