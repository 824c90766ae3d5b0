/** The input of the functions that build a configuration, and the messages that they have in common. */
import type { LogFields, LogLevel } from "../base/log.ts";
import type { Membership } from "../quorum/membership.ts";
import type { ConfigProblem } from "./config_error.ts";
import type { ConfigEntry } from "./entries.ts";
import type { JavaProperties } from "./jaas.ts";
import type { KnownKey, ValuesWithDefaults } from "./keys.ts";

/** A log message about the configuration. It does not stop the server from starting. */
export interface ConfigNotice {
  readonly level: LogLevel;
  readonly message: string;
  readonly fields: LogFields;
  /** What to do about it. `zoon doctor` prints this, and the log does not. */
  readonly advice: string;
  /** Set only for the notices that some command treats differently from the others. */
  readonly kind?: NoticeKind;
}

export type NoticeKind =
  /** No client port opens. A member of an ensemble still votes, but a standalone server is useless. */
  | "no clients"
  /** The ensemble has two voters, or an even number. */
  | "voter count"
  /** Keys on which only Apache acts. */
  | "unused keys"
  /** Unknown keys that have a security prefix, such as `ssl.`. */
  | "unknown security keys"
  /** A setting that takes effect in Zoon, and that Apache ignores. */
  | "only in Zoon"
  /** Keys of zoo.cfg that Apache reads only as JVM flags. */
  | "flags for Apache"
  /** Logins or TLS may work differently than in Apache. */
  | "security differs"
  /** `kerberos.canonicalizeHostNames=true`. */
  | "no canonical names";

/** What a configuration is built from: checked values, and where they come from. */
export interface ConfigInput {
  /** Path of the zoo.cfg; undefined without one. */
  readonly file: string | undefined;
  readonly entries: readonly ConfigEntry[];
  readonly values: ValuesWithDefaults;
  /** The entry of each key that is set. */
  readonly whereOf: ReadonlyMap<KnownKey, ConfigEntry>;
  /** Maps the key that was probably meant to the entry with the misspelt key. */
  readonly misspelt: ReadonlyMap<string, ConfigEntry>;
  /** The entries that may contain the server list, and the version of that list. */
  readonly serverList: { readonly entries: readonly ConfigEntry[]; readonly version: number };
  /** Path of the zoo.cfg in whose directory membership changes are saved. */
  readonly keptBeside: string | undefined;
  /** The most recently proposed membership, if one was saved to a file. */
  readonly lastSeen: Membership | undefined;
  readonly serverId: number | undefined;
  /** Returns the text of a file; undefined if the file does not exist. */
  readonly readText: (path: string) => string | undefined;
  /** True if both paths name one directory. */
  readonly isSameDirectory: (one: string, other: string) => boolean;
  readonly propertyOf: JavaProperties;
  /** Collects the notices. */
  readonly notices: ConfigNotice[];
  /** Collects the mistakes that stop the server from starting. */
  readonly problems: ConfigProblem[];
}

/**
 * @returns The entry to cite in a message: that of the first key in `keys` that is set. If no key is set, the
 *   result has only the file name.
 */
export function findEntry(input: ConfigInput, ...keys: KnownKey[]): Omit<ConfigProblem, "rule"> {
  const key = keys.find((each) => input.whereOf.has(each));
  return key === undefined ? { where: input.file ?? "flags" } : input.whereOf.get(key)!;
}

/** Records an error: the value of `key` breaks `rule`. */
export function refuse(input: ConfigInput, key: KnownKey, rule: string): undefined {
  input.problems.push({ ...findEntry(input, key), rule });
}

/**
 * @returns The problem of a missing key. It says how to set the key, or names a line in which it is probably
 *   misspelt.
 */
export function makeMissingKeyProblem(
  { file, misspelt }: ConfigInput,
  key: KnownKey,
  example: string,
): ConfigProblem {
  const line = misspelt.get(key);
  const remedy = line === undefined
    ? `add a line such as ${key}=${example}`
    : `${line.where} has "${line.key}", which is a different key`;
  return { where: file ?? "flags", key, rule: `is not set: ${remedy}` };
}

export function makeWarning(
  message: string,
  fields: LogFields,
  advice: string,
  kind?: NoticeKind,
): ConfigNotice {
  return { level: "warn", message, fields, advice, ...kind && { kind } };
}

/** Adds one warning that lists all keys that are set but have no effect. */
export function warnAboutUnusedKeys(
  input: ConfigInput,
  isUnused: (key: KnownKey) => boolean,
  message: string,
  advice: string,
): void {
  const unused = [...input.whereOf.keys()].filter(isUnused);
  if (unused.length > 0) input.notices.push(makeWarning(message, { keys: unused.join(", ") }, advice));
}
