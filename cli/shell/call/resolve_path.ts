import { childPath, parentPath } from "../../../src/protocol/path.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { checkPath } from "../../lib/kit/path_check.ts";
import { notAPattern } from "../words/word_mistakes.ts";
import type { Use, Word } from "../words/words.ts";

/**
 * Turns an operand into an absolute path.
 *
 * `.`, `..` and a slash at the end are understood only where they were typed. In `deleteall app/$name`, a
 * name that is empty or `..` must be an error, not another znode.
 *
 * @param currentZnode Where relative paths begin; null if only absolute ones are allowed.
 * @param sequential The server appends a number, so a slash at the end is meant.
 * @throws {CliError} The result is not a valid path.
 */
export function resolvePath(word: Word, currentZnode: string | null, sequential = false): string {
  refuseEmptyVariable(word);
  const { bare, hasValue, source } = word;
  // A variable whose value is not known yet may hold an absolute path.
  const mayBeAbsolute = source.uses[0]?.isFirst === true && source.uses[0].value.isPending === true;
  const text = mayBeAbsolute ? word.text.replace(/^\/?/, "/") : word.text;
  if (currentZnode === null && !text.startsWith("/") && word.hasPassword) {
    throw wrongUsage('A path begins with "/", and comes before the ACL', "Path must start with / character");
  }
  if (currentZnode === null || text === "") return checkPath(text, sequential);
  let rest = hasValue || sequential ? text : text.replace(/(?<=[^/])\/$/, "");
  if (rest.startsWith("/")) return checkPath(rest, sequential);
  const dots = hasValue ? /^(?:\.\.?\/)*/.exec(bare)![0] : /^(?:\.\.?(?:\/|$))*/.exec(rest)![0];
  for (const part of dots.split("/")) if (part === "..") currentZnode = parentPath(currentZnode);
  rest = rest.slice(dots.length);
  if (rest === "" && !(sequential && dots.endsWith("/"))) return currentZnode;
  return checkPath(childPath(currentZnode, rest), sequential);
}

/** @throws {CliError} If a variable is empty, so that the path names another znode, such as the parent. */
export function refuseEmptyVariable({ emptyPart }: Word): void {
  if (emptyPart === undefined) return;
  throw wrongUsage(
    `$${emptyPart} is empty or blank, so the path would name another znode; give it a value`,
  );
}

/** @returns A warning if a path may name a different znode than the user intended. */
export function findPathWarnings(
  { text, source: { uses, unquoted } }: Word,
  currentZnode: string | null,
): string[] {
  const warnings = unquoted.includes("*")
    ? [`${notAPattern}; if this is intended, put the path in single quotes`]
    : [];
  for (const use of uses) {
    const problem = use.value.isPath === true ? null : findValueProblem(use, text, currentZnode);
    if (problem !== null) warnings.push(`$${use.name} ${problem}`);
  }
  return warnings;
}

function findValueProblem({ text, isFirst }: Use, path: string, currentZnode: string | null): string | null {
  if (text.trim() !== text) return "begins or ends with whitespace, which becomes part of the path";
  // A leading slash is fine: in `$base/x` and `/backup$path` the value is meant to be a path.
  if (text.indexOf("/") > 0) return "has a slash, so it adds more than one level to the path";
  if (path === "/") return "is /, so the path names the root";
  const isOutside = isFirst && text.startsWith("/") && currentZnode !== null &&
    !`${path}/`.startsWith(childPath(currentZnode, ""));
  return isOutside ? "begins with a slash, so the path is not relative to the znode set by cd" : null;
}
