import type { ConfigEntry } from "./entries.ts";

/**
 * A word that a shell or a template would replace. Nothing does that in zoo.cfg. With a backslash before it,
 * it is intended.
 */
const placeholder = /(?<!\\)(?:\$\{[^}]*\}|\$\(.*\)|\$[A-Za-z_]\w*|\{\{.*\}\}|%[A-Za-z_]\w*%)/;
/** A `$` that is part of a name, such as a nested Java class (`a.B$C`) or a Windows account. */
const dollarInName = /(?<=\w)\$(?=\w)/g;
/**
 * A backslash before a letter, which a properties file drops. `\u0041` is a letter by its number, and
 * allowed.
 */
const lostBackslash = /(?<!\\)(?:\\\\)*\\(?!u[0-9a-fA-F]{4})[A-Za-z0-9_]/;

/**
 * Finds text that Apache would take as a part of the value although it is a mistake: a comment after the
 * value, quotes, a placeholder. In the path of a data directory it would lead to a new and empty one.
 *
 * @param isWindows True on Windows; undefined if the system is unknown.
 * @returns What is wrong, for a message in which it follows key and value; undefined if nothing is.
 */
export function findMistake(
  { value, raw = value }: ConfigEntry,
  { isPath, isWindows }: { isPath: boolean; isWindows: boolean | undefined },
): string | undefined {
  if (/\s#/.test(raw)) return "has a comment after its value: move the comment to its own line";
  if (/^(["']).*\1$/.test(raw)) return "must not have quotes, which would be part of the value";
  const [word] = placeholder.exec(isPath ? raw : raw.replace(dollarInName, "")) ?? [];
  if (word !== undefined) return `must be a literal value: ${word} is not expanded in this file`;
  if (!isPath) return undefined;
  if (/^~(?:\/|$)/.test(value)) return "must be a full path: ~ is not expanded in this file";
  if (lostBackslash.test(raw)) {
    const withSlashes = raw.replace(/\\+/g, "/");
    return `must be written with slashes, as a backslash is an escape in this file: ${withSlashes}`;
  }
  if (isWindows === false && /^[A-Za-z]:[\\/]/.test(value)) {
    return "is a Windows path, but this system is not Windows";
  }
  if (/(?:^|[\\/])version-2[\\/]*$/.test(value)) {
    return "must be the parent directory of version-2: the server appends version-2 itself";
  }
  return undefined;
}
