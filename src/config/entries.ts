import { knownKeyOf } from "./keys.ts";

/** One key and its value, from a file or from a flag. */
export interface ConfigEntry {
  readonly key: string;
  readonly value: string;
  /** The value before escapes were replaced, if it has any. */
  readonly raw?: string;
  /** For messages: `zoo.cfg:12` or `--tick-time`. */
  readonly where: string;
  /** An earlier line with the same key and another value. This entry replaces it. */
  readonly replaces?: string;
  /** Set for a flag of the command line. It wins over all lines of the file. */
  readonly override?: true;
  /** Set for a `-D` JVM flag. Apache's servers get it, too. */
  readonly isJavaFlag?: true;
}

/** @returns One entry for each key: a later one replaces an earlier one. */
export function lastOfEachKey(entries: readonly ConfigEntry[]): ConfigEntry[] {
  const byKey = new Map<string, ConfigEntry>();
  for (const entry of entries) {
    const key = knownKeyOf(entry.key) ?? entry.key;
    const before = byKey.get(key);
    byKey.delete(key);
    // With the same value in zoo.cfg it is still a Java flag, which Apache's servers get, too.
    byKey.set(key, before?.isJavaFlag && before.value === entry.value ? before : entry);
  }
  return [...byKey.values()];
}
