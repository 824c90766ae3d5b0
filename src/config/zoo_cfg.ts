/**
 * Reads zoo.cfg and flags, and makes a checked {@link ServerConfig} of them (QuorumPeerConfig). It refuses
 * all that Apache refuses, and also invalid values for which Apache silently takes the default. Messages name
 * file, line, key, value and the remedy.
 */
import { decodeLatin1 } from "../base/bytes.ts";
import { nextConfigPath, parseDynamicConfigVersion } from "../quorum/config_files.ts";
import { isMemberKey } from "../quorum/member_lines.ts";
import type { Membership } from "../quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../quorum/membership_text.ts";
import { ConfigError, type ConfigProblem, isSecret } from "./config_error.ts";
import type { ConfigInput, ConfigNotice } from "./config_input.ts";
import {
  type ConfigFiles,
  readEntries,
  readEntriesLeniently,
  readMyId,
  readSize,
  readText,
} from "./config_file.ts";
import { type ConfigEntry, keepLastEntryPerKey } from "./entries.ts";
import type { Environment } from "./env_files.ts";
import { type JavaProperties, resolveJaasPath } from "./jaas.ts";
import { jaasKey } from "./jaas_file.ts";
import { readJavaFlags } from "./java_flags.ts";
import { reportJavaSecurity } from "./java_security.ts";
import { reportKeys } from "./key_report.ts";
import type { KeyRow } from "./key_row.ts";
import {
  findKnownKey,
  type KnownKey,
  knownKeys,
  type KnownValues,
  withDefaults,
  withoutPrefix,
} from "./keys.ts";
import { findMistake } from "./mistakes.ts";
import { reportSettingsApacheIgnores } from "./only_in_zoon.ts";
import { buildServerConfig, type ServerConfig } from "./server_config.ts";
import { describeBrokenBound } from "./values.ts";

export { ConfigError, type ConfigProblem } from "./config_error.ts";
export type { ConfigNotice } from "./config_input.ts";

export interface ConfigSources extends ConfigFiles {
  /** Path of the zoo.cfg; undefined for {@link entriesWithoutFile}. */
  readonly file: string | undefined;
  /** Command-line flags. They override the file, and later ones override earlier ones. */
  readonly overrides: readonly ConfigEntry[];
  /** Value of `--id`, which overrides `myid`. */
  readonly serverId: number | undefined;
  /** Environment variables. Some contain JVM flags, which zoo.cfg overrides. */
  readonly environment?: Environment;
  /** True if this system is Windows; absent if that is unknown. */
  readonly isWindows?: boolean;
  /** The properties that Java sets itself, such as `user.home`. */
  readonly builtInProperty?: JavaProperties;
  /** True if both paths name one directory. If this function is absent, different paths never do. */
  readonly isSameDirectory?: (one: string, other: string) => boolean;
  /** True for a tool that serves no clients. It ignores JVM security flags that Zoon cannot evaluate. */
  readonly isOffline?: boolean;
}

/** A configuration, and the notices to log about it. */
export interface LoadedConfig {
  readonly config: ServerConfig;
  readonly notices: readonly ConfigNotice[];
}

/**
 * The configuration without a zoo.cfg: a standalone server for clients on this machine, with its data in this
 * directory.
 */
const entriesWithoutFile: readonly ConfigEntry[] = [
  { key: "dataDir", value: "./zoon-data", where: "default" },
  { key: "clientPort", value: "2181", where: "default" },
  { key: "clientPortAddress", value: "127.0.0.1", where: "default" },
];

/**
 * Reads and checks the whole configuration of a server: zoo.cfg, its dynamic file, `myid`, and flags.
 *
 * @throws {ConfigError} With all mistakes.
 */
export function loadServerConfig(sources: ConfigSources): LoadedConfig {
  const { file, overrides } = sources;
  const fromFile = file === undefined ? entriesWithoutFile : readEntries(file, sources);
  const fromJava = readJavaFlags(file, sources.environment ?? {}, sources);
  // As in Apache, zoo.cfg overrides -D flags, and `KEY` overrides `zookeeper.KEY`.
  const order = file === undefined
    ? [...fromFile, ...fromJava.entries]
    : [...fromJava.entries, ...fromFile.toSorted(compareByPrefix)];
  const propertyOf: JavaProperties = (name) =>
    fromFile.find(({ key }) => `zookeeper.${key}` === name)?.value ?? fromJava.properties.get(name) ??
      sources.builtInProperty?.(name);
  const entries = keepLastEntryPerKey([...order, ...overrides]).map((entry) =>
    findKnownKey(entry.key) === jaasKey
      ? { ...entry, value: resolveJaasPath(entry.value, propertyOf) }
      : entry
  );

  const { values, whereOf, problems } = checkEntries(entries, sources);
  // A flag that cannot be evaluated does not matter if zoo.cfg or an option overrides it.
  const nameOf = ({ key = "" }: { key?: string }) => findKnownKey(key) ?? withoutPrefix(key);
  const overridden = new Set([...fromFile, ...overrides].map(nameOf).filter((name) => name !== ""));
  if (!sources.isOffline) problems.push(...fromJava.problems.filter((each) => !overridden.has(nameOf(each))));
  if (problems.length > 0) throw new ConfigError(problems);
  const report = reportKeys(entries, values);
  if (report.problems.length > 0) throw new ConfigError(report.problems);

  const serverList = values.dynamicConfigFile === undefined
    ? { entries, version: 0 }
    : readDynamicFile(values.dynamicConfigFile, entries, sources);
  const notices: ConfigNotice[] = [...fromJava.notices];
  const config = buildServerConfig({
    file,
    entries,
    values: withDefaults(values),
    whereOf,
    misspelt: report.misspelt,
    serverList,
    keptBeside: findConfigToRewrite(entries, sources),
    lastSeen: values.dynamicConfigFile === undefined ? undefined : readLastSeenMembership(sources),
    serverId: sources.serverId ??
      readMyId(values.dataDir, sources, serverList.entries.some(({ key }) => isMemberKey(key))),
    readText: (path) => readText(path, sources),
    isSameDirectory: sources.isSameDirectory ?? (() => false),
    propertyOf,
    notices,
    problems: [],
  });
  notices.push(...reportJavaSecurity(fromJava.names, config));
  return { config, notices: [...notices, ...report.notices, ...reportSettingsApacheIgnores(entries)] };
}

/**
 * Reads the valid keys of a zoo.cfg and of the JVM flags in the environment, and ignores all mistakes. This
 * is for commands that need only a directory or a port, such as `zkServer.sh stop`.
 *
 * @throws {ConfigError} If the zoo.cfg cannot be read.
 */
export function readValuesLeniently(sources: ConfigSources): KnownValues {
  const lines = readEntriesLeniently(sources.file!, sources);
  const flags = readJavaFlags(undefined, sources.environment ?? {}, { readFile: () => undefined }).entries;
  return checkEntries([...flags, ...lines.toSorted(compareByPrefix)], sources).values;
}

function compareByPrefix(left: ConfigEntry, right: ConfigEntry): number {
  return Number(right.key.startsWith("zookeeper.")) - Number(left.key.startsWith("zookeeper."));
}

function checkEntries(
  entries: readonly ConfigEntry[],
  sources: ConfigSources,
): Pick<ConfigInput, "whereOf" | "problems"> & { values: KnownValues } {
  const values: Record<string, unknown> = {};
  const whereOf = new Map<KnownKey, ConfigEntry>();
  const problems: ConfigProblem[] = [];
  for (const entry of entries) {
    const key = findKnownKey(entry.key);
    if (key === undefined) continue;
    whereOf.set(key, entry);
    const row: KeyRow<unknown> = knownKeys[key] as KeyRow<unknown>;
    const isPath = row.isPath === true;
    const value = isPath ? findExistingPath(entry.value, sources) : entry.value;
    // Secrets are not checked for common mistakes, since a password may contain any character.
    const odd = entry.override || isSecret(key)
      ? undefined
      : findMistake(entry, { isPath, isWindows: sources.isWindows });
    const mistake = odd !== undefined && isPath && isExistingFileOrDataDir(value, sources) ? undefined : odd;
    const result = mistake === undefined ? row.schema().safeParse(value) : undefined;
    const rule = mistake ?? `must be ${row.expected}${describeBrokenBound(row.expected, result?.error)}`;
    if (result?.success) values[key] = result.data;
    else problems.push({ ...entry, value: entry.raw ?? entry.value, rule });
  }
  return { values, whereOf, problems };
}

/** True if the path is an existing file or data directory. Such a path is accepted even if it looks wrong. */
function isExistingFileOrDataDir(path: string, sources: ConfigSources): boolean {
  if (sources.isDirectory?.(`${path}/version-2`) === true) return true;
  return sources.isDirectory?.(path) !== true && readSize(path, sources) !== undefined;
}

/**
 * Java reads a zoo.cfg in UTF-8 as ISO-8859-1, so that Apache keeps the data of `/m\u00fcll` in
 * `/m\u00c3\u00bcll`.
 *
 * @returns The directory that has the data.
 */
function findExistingPath(path: string, { isDirectory }: ConfigSources): string {
  if (isDirectory === undefined || isDirectory(path)) return path;
  const asInJava = decodeLatin1(new TextEncoder().encode(path));
  return asInJava !== path && isDirectory(asInJava) ? asInJava : path;
}

/** @throws {ConfigError} If the file is missing or has other keys, or if zoo.cfg lists servers, too. */
function readDynamicFile(
  path: string,
  staticEntries: readonly ConfigEntry[],
  sources: ConfigSources,
): { entries: ConfigEntry[]; version: number } {
  const problems = staticEntries.filter(({ key }) => isMemberKey(key))
    .map((entry) => ({ ...entry, rule: `must be in the dynamic file ${path}, as dynamicConfigFile is set` }));
  const entries = readEntries(path, sources);
  for (const entry of entries) {
    const rule = entry.key === "version"
      ? "must not be in the dynamic file: the version is taken from the suffix of the file name"
      : "is not allowed in a dynamic file, which takes only server.N, group.N and weight.N";
    if (!isMemberKey(entry.key)) problems.push({ ...entry, rule });
  }
  if (problems.length > 0) throw new ConfigError(problems);
  return { entries, version: parseDynamicConfigVersion(path) };
}

/**
 * @returns The zoo.cfg beside which a changed membership is written; undefined if flags list the servers and
 *   would win.
 */
function findConfigToRewrite(
  entries: readonly ConfigEntry[],
  { file, absolute }: ConfigSources,
): string | undefined {
  if (file === undefined) return undefined;
  for (const { key, override } of entries) {
    if (override && (isMemberKey(key) || key === "dynamicConfigFile")) return undefined;
  }
  return absolute === undefined ? file : absolute(file);
}

/**
 * Reads `<zoo.cfg>.dynamic.next`. It holds a membership that was proposed, and perhaps committed, when the
 * server stopped (QuorumPeerConfig.parse).
 *
 * @throws {ConfigError} It cannot be parsed. To ignore it could break a reconfiguration that this server has
 *   acknowledged.
 */
function readLastSeenMembership(sources: ConfigSources): Membership | undefined {
  if (sources.file === undefined) return undefined;
  const path = nextConfigPath(sources.file);
  const text = readText(path, sources);
  if (text === undefined) return undefined;
  try {
    return parseMembershipText(text);
  } catch (error) {
    if (!(error instanceof MembershipTextError)) throw error;
    throw new ConfigError([{ where: path, rule: error.message }]);
  }
}
