/**
 * Reads what ZooKeeper's own shell would get: the settings in JVM flags, and in the properties file of
 * its client.
 */
import { limits } from "../../../src/base/limits.ts";
import type { ClientOptions } from "../../../src/client/types.ts";
import { parseProperties } from "../../../src/base/properties_file.ts";
import { readApacheText } from "../kit/files/read_named_file.ts";
import { warnOnce } from "../kit/output.ts";
import { tlsVariables } from "./tls_flags.ts";

/** A setting of Apache's client, and the file or variable that it came from. */
export interface ClientSetting {
  readonly value: string;
  readonly where: string;
}

/** The settings of Apache's client. */
export interface ClientSettings {
  /** Returns a setting by its name without `zookeeper.`; undefined if it is not set. */
  (name: string): ClientSetting | undefined;
  /** The names of all settings, as written. */
  readonly keys: ReadonlySet<string>;
}

/** Variables with JVM flags, which `zkCli.sh` passes to Java. `JVMFLAGS` also applies to servers. */
export const flagVariables = ["CLIENT_JVMFLAGS", "JVMFLAGS"] as const;

/** Matches `-DKEY=VALUE`, with optional quotes around the whole flag or around the value. */
const flagPattern = /(^|\s)["']?-D([^\s=]+)=("[^"]*"|'[^']*'|\S*)/g;

/** Kafka's name for `client.secure`. Its other names differ from ZooKeeper's only in case. */
const kafkaSecure = "ssl.client.enable";

/**
 * @returns The settings of a properties file, if the environment names one, and those of
 *   {@link flagVariables}. The file takes precedence.
 * @throws {CliError} If the file cannot be read.
 */
export function readApacheClientSettings(environment: NodeJS.ProcessEnv): ClientSettings {
  const settings = new Map<string, ClientSetting>();
  const keys = new Set<string>();
  const add = (key: string, setting: ClientSetting) => {
    keys.add(key);
    const name = key.replace(/^zookeeper\./, "").toLowerCase();
    settings.set(name === kafkaSecure ? "client.secure" : name, setting);
  };
  for (const where of flagVariables.toReversed()) {
    for (const [, , key, value] of (environment[where] ?? "").matchAll(flagPattern)) {
      add(key, { value: value.replace(/["']/g, ""), where });
    }
  }
  const file = environment[tlsVariables.clientConfiguration] || undefined;
  if (file !== undefined) {
    for (const [key, { value }] of parseProperties(readApacheText(file))) {
      add(key, { value: value.trim(), where: file });
    }
  }
  return Object.assign((name: string) => settings.get(name.toLowerCase()), { keys });
}

/** Names settings for logins or TLS that Apache's client obeys, and this command does not. */
export function warnOfIgnoredSettings(names: readonly string[]): void {
  if (names.length > 0) {
    warnOnce(`this command ignores these settings of Apache's client: ${names.join(", ")}`);
  }
}

/** @returns The client's size limits from `jute.maxbuffer`; empty if that setting is missing or invalid. */
export function readClientByteLimits(): Pick<ClientOptions, "requestBytesMax" | "replyBytesMax"> {
  const bytes = Number(readApacheClientSettings(process.env)("jute.maxbuffer")?.value);
  if (!Number.isInteger(bytes) || bytes < 1) return {};
  return { requestBytesMax: bytes, replyBytesMax: Math.max(bytes, limits.clientReplyBytesMax) };
}
