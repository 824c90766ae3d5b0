/**
 * Many guides tell operators to write `-D` flags into Apache's zkServer.sh. A Zoon server never reads that
 * script, so the upgrade would lose those settings. This file finds them, without running the script.
 */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type ConfigEntry, isReadByApache } from "../../../src/config/entries.ts";
import { envFilesVariable } from "../../../src/config/env_files.ts";
import { isJavaOnly, withoutPrefix } from "../../../src/config/keys.ts";
import { ConfigError, type ConfigSources, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import type { Finding } from "../../lib/status/finding.ts";

/**
 * @param sources The configuration that a Zoon server would have. It must be valid.
 * @returns The flags that the upgrade would lose, and the reason if the script could not be read.
 */
export function checkStartScript(
  zooCfg: string,
  sources: ConfigSources,
): { readonly obstacles: Finding[]; readonly unread?: string } {
  const obstacles: Finding[] = [];
  let isFound = false;
  for (const path of findScripts(zooCfg, sources.environment?.ZOOBINDIR)) {
    let bytes: Buffer;
    try {
      bytes = readFileSync(path);
    } catch (error) {
      return { obstacles, unread: `${path} cannot be read: ${describeFileError(error)}` };
    }
    // "zoon install-links" has put its own script there, or a link to the executable.
    if (bytes.includes(envFilesVariable)) continue;
    isFound = true;
    const lost = findLostFlags(readServerFlags(bytes.toString(), path), sources);
    obstacles.push(...lost.map((flag) => describeLostFlag(flag, zooCfg)));
  }
  return isFound ? { obstacles } : { obstacles, unread: "Apache's zkServer.sh was not found" };
}

/** @returns Each zkServer.sh that may belong to this zoo.cfg, once. */
function findScripts(zooCfg: string, namedBin: string | undefined): string[] {
  // The directory or the file may be a link, either into the installation or out of it.
  const confs = statSync(zooCfg).isFile()
    ? [resolve(dirname(zooCfg)), realpathSync(dirname(zooCfg)), dirname(realpathSync(zooCfg))]
    : [];
  const bins = namedBin ? [namedBin] : confs.flatMap((conf) => {
    // Apache's scripts also look in PREFIX/etc/zookeeper. Debian's package has no prefix.
    const [, prefix] = /^(.*)\/etc\/zookeeper(?:\/|$)/.exec(conf) ?? [];
    const beside = join(conf, "../bin");
    return prefix === undefined ? [beside] : [beside, `${prefix}/bin`, `${prefix}/usr/share/zookeeper/bin`];
  });
  const scripts = bins.map((bin) => join(bin, "zkServer.sh")).filter((path) => existsSync(path));
  return [...new Set(scripts.map((path) => realpathSync(path)))];
}

/** Text of the script whose flags do not reach a server. */
const notForServer = [
  /(?<!\S)#.*/g,
  /\bCLIENT_JVMFLAGS\+?=(?:"(?:\\.|[^"\\])*"|'[^']*'|\S*)/gs,
  // The branches for commands that start no server.
  /^[ \t]*(?:status|print-cmd|stop|version|upgrade)\).*?;;/gms,
  // Apache's own flag for ZOO_DATADIR_AUTOCREATE_DISABLE. Zoon obeys that variable.
  /(?:_AUTOCREATE=|\bflags=\()"-Dzookeeper\.datadir\.autocreate=false"/g,
];

/** A `-D` flag: in quotes as a whole, with its value in quotes, or without quotes. */
const flagPattern =
  /(?<=(?:^|[\s(])["'])-D([\w.-]+)=((?:(?! -D)[^"'])*)|(?<![\w-])-D([\w.-]+)=(?:\\?["']([^\s"'][^"']*?)\\?["']|([^\s"'\\);]*))/g;

/** @returns The `-D` flags of the script that are settings of an Apache server. */
function readServerFlags(script: string, path: string): ConfigEntry[] {
  const keepLineBreaks = (text: string) => text.replace(/[^\n]/g, "");
  const lines = notForServer.reduce((text, pattern) => text.replace(pattern, keepLineBreaks), script);
  return lines.split("\n").flatMap((line, at) =>
    Array.from(line.matchAll(flagPattern), (match): ConfigEntry => {
      const [key, value] = match.slice(1).filter((group) => group !== undefined);
      return { key, value, where: `${path}:${at + 1}`, isJavaFlag: true };
    })
  ).filter(isReadByApache);
}

/** @returns The flags with which a Zoon server would act differently, alone or together with the others. */
function findLostFlags(flags: readonly ConfigEntry[], sources: ConfigSources): ConfigEntry[] {
  const loadWith = (added: readonly ConfigEntry[]) => {
    const overrides = added.map((flag): ConfigEntry => ({ ...flag, override: true }));
    try {
      // `settings` only repeats the keys, also those without an effect.
      return { ...loadServerConfig({ ...sources, overrides }).config, settings: undefined };
    } catch (error) {
      if (error instanceof ConfigError) return error.message;
      throw error;
    }
  };
  const [withNone, withAll] = [loadWith([]), loadWith(flags)];
  return flags.filter((flag) =>
    !isDeepStrictEqual(loadWith([flag]), withNone) ||
    !isDeepStrictEqual(loadWith(flags.filter(({ key }) => key !== flag.key)), withAll)
  );
}

/** The finding never has the value, which may be a secret. */
function describeLostFlag({ key, where }: ConfigEntry, zooCfg: string): Finding {
  // Debian's scripts source `environment` instead of `java.env`.
  const debianFile = join(dirname(zooCfg), "environment");
  const envFile = existsSync(debianFile) ? debianFile : join(dirname(zooCfg), "java.env");
  return {
    severity: "error",
    where,
    seen: `Zoon does not read this script, and would run without its -D${key}`,
    advice: isJavaOnly(key)
      ? `move the flag to SERVER_JVMFLAGS in ${envFile}, which both Zoon and Apache read. ` +
        `If ${zooCfg} has this key, give it the same value there`
      : `move the setting to ${zooCfg} as ${withoutPrefix(key)}=…, which both Zoon and Apache read. ` +
        "If that file has such a line already, Apache obeys that line: only remove the flag",
  };
}
