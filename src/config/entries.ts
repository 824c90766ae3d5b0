import { findKnownKey, isFileOnly, isJavaOnly, withoutPrefix } from "./keys.ts";

/** One key and its value, from a file or from a flag. */
export interface ConfigEntry {
  readonly key: string;
  readonly value: string;
  /** The value as written, if it contains escape sequences. */
  readonly raw?: string;
  /** For messages: `zoo.cfg:12` or `--tick-time`. */
  readonly where: string;
  /** An earlier line with the same key and another value. This entry replaces it. */
  readonly replaces?: string;
  /** Set for a command-line flag, which overrides all lines of the file. */
  readonly override?: true;
  /** Set for a `-D` JVM flag. */
  readonly isJavaFlag?: true;
  /** True for a JVM flag that Apache's start script would not pass on. */
  readonly isHiddenFromApache?: boolean;
}

/** True if an Apache server with the same files and environment would use this entry. */
export function isReadByApache({ key, isJavaFlag, isHiddenFromApache, override }: ConfigEntry): boolean {
  const name = withoutPrefix(key), hasPrefix = name !== key;
  if (isHiddenFromApache || override) return false;
  if (!isJavaFlag) return !hasPrefix && !isJavaOnly(name);
  return !isFileOnly(name) && hasPrefix !== isJavaOnly(name);
}

/** @returns One entry for each key: a later one replaces an earlier one. */
export function keepLastEntryPerKey(entries: readonly ConfigEntry[]): ConfigEntry[] {
  const byKey = new Map<string, ConfigEntry>();
  for (const entry of entries) {
    const key = findKnownKey(entry.key) ?? entry.key;
    const before = byKey.get(key);
    byKey.delete(key);
    // If two entries have the same value, keep the one that Apache also reads.
    const isKept = before?.value === entry.value && isReadByApache(before) && !isReadByApache(entry) &&
      (before.isJavaFlag || !entry.override);
    byKey.set(key, isKept ? before : entry);
  }
  return [...byKey.values()];
}
