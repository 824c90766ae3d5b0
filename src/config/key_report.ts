import { findClosestWord } from "../base/nearest.ts";
import { isMemberKey } from "../quorum/member_lines.ts";
import type { ConfigProblem } from "./config_error.ts";
import { type ConfigNotice, makeWarning } from "./config_input.ts";
import type { ConfigEntry } from "./entries.ts";
import { isSuperUserKey } from "./sasl.ts";
import type { KeyRow, Refusal } from "./key_row.ts";
import {
  findKeyFamily,
  findKnownKey,
  hasSecurityPrefix,
  type KnownKey,
  knownKeys,
  type KnownValues,
} from "./keys.ts";

/** Errors and warnings about the keys of a configuration. Their values are checked elsewhere. */
export interface KeyReport {
  /**
   * Keys that ask for protection which Zoon does not have, and misspelt keys without which the server would
   * be unprotected.
   */
  readonly problems: readonly ConfigProblem[];
  readonly notices: readonly ConfigNotice[];
  /** Maps the key that was probably meant to the entry with the misspelt key. */
  readonly misspelt: ReadonlyMap<string, ConfigEntry>;
}

const unusedApacheKeys = "These keys of Apache ZooKeeper have no effect in Zoon";

const builtInProviders = "These authentication providers are built into Zoon, so it does not need their keys";

const unknownGuardKeys = "Security may differ from Apache's: Zoon does not know these keys, and ignores them";

const unknownGuardAdvice =
  "if the key is misspelt, correct it. If it is from a newer ZooKeeper, it may restrict clients that Zoon would accept: " +
  "look up what it does, and remove it only if you do not need it";

const rows: Readonly<Record<string, KeyRow<unknown>>> = knownKeys as Record<string, KeyRow<unknown>>;

/** Apache's classes for authentication. Zoon has the same schemes, and other keys turn them on. */
const apacheProviders =
  /^org\.apache\.zookeeper\.server\.auth\.(?:Digest|Ensemble|IP|SASL|X509)AuthenticationProvider$/;
const ownProvider: Refusal = {
  protection: "a custom Java authentication provider",
  instead: "users can log in by SASL, x509 and digest",
};

/** @returns True for `authProvider.1` and the like, which name a Java class for authentication. */
function isProviderKey(key: string): boolean {
  return /^(?:zookeeper\.)?authProvider\./.test(key);
}

/** @returns True for all keys that some version of ZooKeeper has. */
export function isKnown(key: string): boolean {
  return findKnownKey(key) !== undefined || isSuperUserKey(key) || isProviderKey(key) || isMemberKey(key) ||
    key === "version" ||
    findKeyFamily(key) !== undefined;
}

/** @returns Why a server would ignore this line as a mistake; undefined if it would not. */
export function explainIgnoredLine(key: string, value: string): string | undefined {
  const known = findKnownKey(key);
  if (known !== undefined) return rows[known].isIgnored?.(value) ? `${key} must be yes or no` : undefined;
  if (isKnown(key)) return undefined;
  const meant = guessIntendedKey(key);
  return `${key} is not a key of zoo.cfg${meant === undefined ? "" : `. Did you mean ${meant}?`}`;
}

/** Finds keys that have no effect, by the table in `keys.ts`. @param values The checked values. */
export function reportKeys(entries: Iterable<ConfigEntry>, values: KnownValues): KeyReport {
  const problems: ConfigProblem[] = [];
  const notices: ConfigNotice[] = [];
  const misspelt = new Map<string, ConfigEntry>();
  const unused: string[] = [];
  const builtIn: string[] = [];
  const unknown: string[] = [];
  const unknownGuards: string[] = [];
  for (const entry of entries) {
    const key = findKnownKey(entry.key);
    if (entry.replaces !== undefined) {
      notices.push(makeWarning("A key is set twice: the last value is used", {
        key: entry.key,
        line: entry.where,
        ignored: entry.replaces,
      }, "keep only the line with the value that you want"));
    }
    if (key !== undefined) {
      const row = rows[key];
      if (row.isIgnored?.(entry.value)) {
        const fields = { key, value: entry.value, expected: row.expected };
        notices.push(
          makeWarning(
            "Ignoring an invalid value",
            fields,
            `remove the line, which changes nothing. Only ${key}=${row.expected} has an effect`,
          ),
        );
      }
      const leftOut = row.listUnusedItems?.(entry.value) ?? [];
      if (leftOut.length > 0) {
        notices.push(
          makeWarning(
            "Zoon ignores these obsolete values",
            { key, values: leftOut.join(", ") },
            `remove only these values from ${key}`,
          ),
        );
      }
      if (row.isMissed === undefined || !row.isMissed(values[key])) continue;
      if (row.refusal !== undefined) problems.push(describeRefusal(entry, row.refusal));
      // If the HTTP server is off, its other keys need no warning.
      else if (!key.startsWith("admin.") || values["admin.enableServer"] !== false) unused.push(entry.key);
    } else if (isSuperUserKey(entry.key)) {
      // These keys name users that log in by SASL, so without a JAAS file they have no effect.
      if (values["java.security.auth.login.config"] === undefined) unused.push(entry.key);
    } else if (isProviderKey(entry.key)) {
      if (entry.value === "") unused.push(entry.key);
      else if (apacheProviders.test(entry.value)) builtIn.push(entry.key);
      else problems.push(describeRefusal(entry, ownProvider));
    } else if (!isMemberKey(entry.key) && entry.key !== "version") {
      const family = findKeyFamily(entry.key);
      // A key without a value may be the end of a secret that was broken into two lines.
      const name = entry.value === "" ? entry.where : entry.key;
      if (family === "unused") unused.push(name);
      if (family !== undefined) continue;
      const meant = guessIntendedKey(entry.key);
      (hasSecurityPrefix(entry.key) ? unknownGuards : unknown).push(
        meant === undefined ? name : `${name} (${meant}?)`,
      );
      if (meant === undefined) continue;
      misspelt.set(meant, entry);
      if (typoDisablesProtection(meant, entry.value)) {
        problems.push({
          ...entry,
          rule: `is not a known key, so this security setting would have no effect: did you mean ${meant}?`,
        });
      } else if (isMemberKey(meant)) {
        problems.push({
          ...entry,
          rule:
            `is not a known key, so that server would be left out of the ensemble: did you mean ${meant}?`,
        });
      }
    }
  }
  const keep = "no action is needed. Keep them if Apache's servers may read this configuration";
  if (builtIn.length > 0) notices.push(makeWarning(builtInProviders, { keys: builtIn.join(", ") }, keep));
  if (unused.length > 0) {
    notices.push(makeWarning(unusedApacheKeys, { keys: unused.join(", ") }, keep, "unused keys"));
  }
  if (unknown.length > 0) {
    notices.push(
      makeWarning(
        "These are not keys of zoo.cfg and have no effect",
        { keys: unknown.join(", ") },
        "correct their spelling, or remove them if no other program reads them",
      ),
    );
  }
  if (unknownGuards.length > 0) {
    notices.push(
      makeWarning(
        unknownGuardKeys,
        { keys: unknownGuards.join(", ") },
        unknownGuardAdvice,
        "unknown security keys",
      ),
    );
  }
  return { problems, notices, misspelt };
}

function describeRefusal(entry: ConfigEntry, { protection, instead }: Refusal): ConfigProblem {
  return { ...entry, rule: `asks for ${protection}, which Zoon does not have. Replace the line: ${instead}` };
}

/** True if a misspelling leaves a protection off: `meant` is a security key, and `value` would enable it. */
function typoDisablesProtection(meant: string, value: string): boolean {
  const row = rows[meant];
  if (row?.asksForProtection === undefined) return false;
  const { success, data } = row.schema().safeParse(value);
  return !success || row.asksForProtection(data);
}

/**
 * @returns The key that an unknown one resembles in its letters or, as `logDataDir` does, in its words; or
 *   whose end it is.
 */
function guessIntendedKey(name: string): string | undefined {
  const key = name.replace(/^zookeeper\./i, "");
  const [, kind, id] = /^(server|group|weight)[-_. ]*([0-9]+)$/i.exec(key) ?? [];
  if (kind !== undefined) return `${kind.toLowerCase()}.${id}`;
  const keys = Object.keys(knownKeys) as KnownKey[];
  const words = sortWords(key);
  const longer = keys.filter((known) => known.toLowerCase().endsWith(`.${key.toLowerCase()}`));
  return keys.find((known) => sortWords(known) === words) ?? findClosestWord(key, keys) ??
    (longer.length === 1 ? longer[0] : undefined);
}

function sortWords(key: string): string {
  return key.replace(/([a-z])([A-Z])/g, "$1 $2").toLowerCase().split(/[^a-z0-9]+/).sort().join(" ");
}
