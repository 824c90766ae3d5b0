/**
 * Zoon takes each setting from zoo.cfg and from JVM flags, with or without `zookeeper.` before it. Apache
 * takes only some of these forms. So a line that Apache has ignored for years may take effect when Zoon
 * replaces it. This file finds such lines.
 */
import { maskIfSecret } from "./config_error.ts";
import { type ConfigNotice, makeWarning } from "./config_input.ts";
import { type ConfigEntry, isReadByApache } from "./entries.ts";
import type { KeyRow } from "./key_row.ts";
import { findKnownKey, isJavaOnly, knownKeys, withoutPrefix } from "./keys.ts";
import { isSuperUserKey } from "./sasl.ts";

const onlyInZoon = "This setting takes effect in Zoon, but Apache ZooKeeper ignores it";

/**
 * Warns about settings that take effect in Zoon but that Apache ignores.
 *
 * @param entries The entries that are in force.
 */
export function reportSettingsApacheIgnores(entries: readonly ConfigEntry[]): ConfigNotice[] {
  const notices: ConfigNotice[] = [];
  const flags: string[] = [];
  for (const entry of entries) {
    const { key, value, where, isJavaFlag, override } = entry;
    const name = withoutPrefix(key), known = findKnownKey(key);
    const row = known && knownKeys[known] as KeyRow<unknown>;
    const hasEffect = row === undefined
      ? isSuperUserKey(key)
      : (row.isMissed === undefined || known === "metricsProvider.className") && !row.isIgnored?.(value);
    if (override || !hasEffect || isReadByApache(entry)) continue;
    // The guide recommends putting Java-only keys in zoo.cfg, so that is not a mistake.
    if (!isJavaFlag && isJavaOnly(key)) flags.push(`-D${key}=${value}`);
    else {
      const form = isJavaOnly(name) ? `-D${name}=… in SERVER_JVMFLAGS` : `${name}=… in zoo.cfg`;
      notices.push(makeWarning(
        onlyInZoon,
        {
          setting: `${isJavaFlag ? "-D" : ""}${key}=${maskIfSecret(key, value)}`,
          line: where,
          remedy: `remove it, or write it as ${form}, which both Zoon and Apache read`,
        },
        `if you want this setting, write it as ${form}. Otherwise remove it`,
        "only in Zoon",
      ));
    }
  }
  if (flags.length === 0) return notices;
  const message =
    "Apache ZooKeeper ignores these keys in zoo.cfg. If Apache servers are in this ensemble or ever open this " +
    "data, start them with the same values in SERVER_JVMFLAGS";
  return [
    ...notices,
    makeWarning(
      message,
      { flags: flags.join(" ") },
      "no action is needed if all servers run Zoon",
      "flags for Apache",
    ),
  ];
}
