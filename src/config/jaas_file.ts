/** Reads the parts of the JAAS file that client logins and server logins both need. */
import { LineError } from "../base/text.ts";
import { ConfigError } from "./config_error.ts";
import { type ConfigInput, findEntry } from "./config_input.ts";
import { type JaasConfig, type LoginModule, parseJaas } from "./jaas.ts";
import type { KnownKey } from "./keys.ts";

/** Key with the path of the JAAS file. */
export const jaasKey = "java.security.auth.login.config";
/** Options of a section that carry a user's password: `user_bob="secret"`. */
const userPrefix = "user_";

export function makeKeyError(input: ConfigInput, key: KnownKey, rule: string): ConfigError {
  return new ConfigError([{ ...findEntry(input, key), rule }]);
}

/**
 * @returns The sections of the JAAS file; undefined if no key names one.
 * @throws {ConfigError} It is missing or cannot be parsed.
 */
export function readJaasFile(input: ConfigInput): JaasConfig | undefined {
  const file = input.values[jaasKey];
  if (file === undefined) return undefined;
  const text = input.readText(file);
  if (text === undefined) throw makeKeyError(input, jaasKey, "does not exist");
  try {
    return parseJaas(text, input.propertyOf);
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new ConfigError([{ where: `${file}:${error.line}`, rule: error.message }]);
  }
}

/** @returns The error for a key that needs a section, if there is no JAAS file or it lacks the section. */
export function makeMissingSectionError(input: ConfigInput, key: KnownKey, section: string): ConfigError {
  const file = input.values[jaasKey];
  const rule = file === undefined
    ? `needs users and passwords: set ${jaasKey} to the path of a JAAS file`
    : `needs a section ${section}, which is missing from ${file}`;
  return makeKeyError(input, key, rule);
}

/**
 * Refuses logins with passwords if `fips-mode=true` is set: they use DIGEST-MD5, which FIPS 140 does not
 * allow. Without the key they are allowed, although Apache's default is true.
 *
 * @throws {ConfigError}
 */
export function refusePasswordsInFipsMode(input: ConfigInput): void {
  if (input.values["fips-mode"] !== true) return;
  const rule =
    "forbids SASL password logins, which use MD5: remove this key or the passwords, or use certificates";
  throw makeKeyError(input, "fips-mode", rule);
}

/** @returns The passwords of a section that lists users who may log in, by user. */
export function readPasswords(modules: readonly LoginModule[]): Record<string, string> {
  const passwords: Record<string, string> = {};
  for (const { options } of modules) {
    for (const [key, value] of options) {
      if (key.startsWith(userPrefix)) passwords[key.slice(userPrefix.length)] = value;
    }
  }
  return passwords;
}
