/** Finds the files of the installation that ZooKeeper's scripts belong to. */
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { ConfigError } from "../../../src/config/config_error.ts";
import { readEnvFiles } from "../../../src/config/env_files.ts";
import { resolveText } from "../../../src/config/shell_script.ts";
import type { KnownValues } from "../../../src/config/keys.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { type ConfigSources, loadServerConfig, readValuesLeniently } from "../../../src/config/zoo_cfg.ts";
import { CliError, wrongUsage } from "../kit/errors.ts";
import { findInstalledZooCfg } from "../connect/which_server/installed_config.ts";
import { collectConfigSources } from "./config_sources.ts";
import { writeErr } from "../kit/output.ts";
import { isSameDirectory } from "./same_directory.ts";
import type { ServerFlags } from "./server_flags.ts";

const bitnami = "/opt/bitnami/zookeeper/conf";

/** @returns The root of the installation: the parent of its `bin` directory. */
export function findInstallationRoot(): string {
  return toAbsolutePath(`${process.env.ZOOBINDIR || dirname(process.argv0)}/..`);
}

export const sampleName = "zoo_sample.cfg";

/**
 * True if there is a `conf` next to `bin`. One with only the sample of `install-links` does not count: it
 * would hide a configuration in /etc.
 */
export function hasOwnConf(): boolean {
  const conf = join(findInstallationRoot(), "conf");
  return existsSync(join(conf, sampleName)) ? readdirSync(conf).length > 1 : existsSync(conf);
}

/** Chooses the configuration directory by the rules of `script.sh`, which may not have run. */
export function chooseConfigDirectory(file = process.env.ZOOCFG || "zoo.cfg"): string {
  const { ZOOCFGDIR } = process.env;
  if (ZOOCFGDIR === "/conf" && !existsSync("/conf/zoo.cfg") && existsSync(bitnami)) return bitnami;
  const [conf, etc] = ["conf", "etc/zookeeper"].map((name) => join(findInstallationRoot(), name));
  if (ZOOCFGDIR || hasOwnConf()) return ZOOCFGDIR || conf;
  if (existsSync(etc) && !existsSync(join(etc, "conf"))) return etc;
  if (file.includes("/")) return dirname(file);
  return ["/etc/zookeeper/conf", "/conf", bitnami].find((each) => existsSync(join(each, file))) ?? conf;
}

/** @param given A path, or the name of a file in the configuration directory. */
export function resolveConfigPath(given?: string): string {
  const file = given || process.env.ZOOCFG || "zoo.cfg";
  return toAbsolutePath(file.includes("/") ? file : `${chooseConfigDirectory(file)}/${file}`);
}

/** Makes a path absolute. Symbolic links are resolved only where `..` follows them. */
export function toAbsolutePath(path: string): string {
  const [, before, after] = /^(.+?)\/\.\.(\/.*|)$/s.exec(path) ?? [];
  if (before === undefined || !existsSync(before)) return resolve(path);
  const [named, real] = [resolve(before), realpathSync(before)].map((each) => dirname(each));
  return toAbsolutePath((realpathSync(named) === real ? named : real) + after);
}

/**
 * @returns A variable from the environment, or from `java.env` and the like if no shell has sourced them.
 *   Undefined if it is empty. It warns of a value that it cannot read.
 */
export function readEnvFileVariable(name: string, zooCfg?: string): string | undefined {
  try {
    const sources = collectConfigSources(zooCfg);
    const { main, other } = readEnvFiles(zooCfg, process.env, sources);
    for (const script of [other.debian, other.apache, main.debian, main.apache]) {
      const where = script.assignedAt.get(name);
      if (where === undefined) continue;
      const text = resolveText(script.valueOf(name) ?? []);
      if (text !== undefined) return text || undefined;
      writeErr(`${where}: only a shell can evaluate ${name}, so it is ignored\n`);
    }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    writeErr(`${error.message}. Any value of ${name} set there is ignored\n`);
  }
  return process.env[name] || undefined;
}

/** @throws {CliError} If `read` finds the configuration invalid. */
export function readConfig<T>(
  zooCfg: string | undefined,
  read: (sources: ConfigSources) => T,
  flags?: Partial<ServerFlags>,
): T {
  try {
    return read(collectConfigSources(zooCfg, flags));
  } catch (error) {
    if (error instanceof ConfigError) throw wrongUsage(error.message);
    throw error;
  }
}

/** @throws {CliError} If the zoo.cfg is invalid or cannot be read. */
export function loadZooCfg(zooCfg: string): ServerConfig {
  return readConfig(zooCfg, loadServerConfig).config;
}

/**
 * @returns The valid keys, whatever is wrong with the others.
 * @throws {CliError} If the file cannot be read.
 */
export function readZooCfgValues(zooCfg: string): KnownValues {
  return readConfig(zooCfg, readValuesLeniently);
}

/** @throws {CliError} If `dataDir` is missing or wrong. */
export function readDataDirSetting(zooCfg: string): string {
  return readZooCfgValues(zooCfg).dataDir ?? loadZooCfg(zooCfg).storage.dataDir;
}

/** @returns Undefined if the zoo.cfg is missing, cannot be read, or has no valid `dataDir`. */
export function readDataDirLeniently(zooCfg: string): string | undefined {
  try {
    return readZooCfgValues(zooCfg).dataDir;
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

/**
 * @param installed The zoo.cfg of the installed server.
 * @returns The zoo.cfg that names this data directory; undefined if it is in none of the usual places.
 */
export function findZooCfgOfData(dataDir: string, installed = findInstalledZooCfg()): string | undefined {
  return [installed, resolveConfigPath(), resolve(dataDir, "..", "zoo.cfg")].find((path) => {
    const named = path === undefined ? undefined : readDataDirLeniently(path);
    return named !== undefined && isSameDirectory(named, dataDir);
  });
}
