import { wrongUsage } from "./errors.ts";
import { showText } from "./text/show.ts";
import { describeCarriageReturn } from "./command_line/value_warnings.ts";

/**
 * Checks a path before anything is sent.
 *
 * @param sequential The server appends a number, so a trailing "/" is valid.
 * @throws {CliError} Says what is wrong and which path may have been meant.
 */
export function checkPath(path: string, sequential = false): string {
  const apacheSentence = findApachePathError(sequential ? `${path}1` : path);
  if (apacheSentence === null) return path;
  throw wrongUsage(describePathMistake(path) ?? apacheSentence, apacheSentence);
}

/** @returns What is wrong with a path in the most common cases. */
function describePathMistake(path: string): string | null {
  if (path === "") return 'The path is empty; the root is "/"';
  const shown = JSON.stringify(path);
  if (path.includes("\r")) return describeCarriageReturn(shown, path);
  const bad = [...path].find((char) => isBadUnit(char.charCodeAt(0)))?.codePointAt(0);
  if (bad !== undefined) {
    const digits = bad.toString(16).toUpperCase().padStart(4, "0");
    return `${showText(shown)} contains U+${digits}, which no path may have`;
  }
  const meant = `/${path.split("/").filter((name) => name !== "").join("/")}`;
  if (/^[A-Za-z]:\//.test(path)) {
    return `${shown} is a Windows path. Git Bash rewrites each argument that begins with "/"; ` +
      "to stop that, run: export MSYS_NO_PATHCONV=1";
  }
  if (path[0] !== "/") return `A path begins with "/"; did you mean ${meant}?`;
  if (path.includes("//")) return `${shown} has two slashes in a row; did you mean ${meant}?`;
  if (path.endsWith("/")) return `${shown} ends with a slash; did you mean ${meant}?`;
  if (/\/\.\.?(\/|$)/.test(path)) return `${shown} contains "." or "..": znode paths must be absolute`;
  return null;
}

/** @see Apache's PathUtils.validatePath */
function findApachePathError(path: string): string | null {
  if (path.length === 0) return "Path length must be > 0";
  if (path[0] !== "/") return "Path must start with / character";
  if (path.length === 1) return null;
  if (path.endsWith("/")) return "Path must not end with / character";
  const reason = findBadPathCharacter(path);
  return reason === null ? null : `Invalid path string "${path}" caused by ${reason}`;
}

function isBadUnit(unit: number): boolean {
  return unit <= 0x1f || (unit >= 0x7f && unit <= 0x9f) || (unit >= 0xd800 && unit <= 0xf8ff) ||
    unit >= 0xfff0;
}

function findBadPathCharacter(path: string): string | null {
  for (let at = 1; at < path.length; at++) {
    const before = path[at - 1];
    const endsName = at + 1 === path.length || path[at + 1] === "/";
    if (path[at] === "\0") return `null character not allowed @${at}`;
    if (path[at] === "/" && before === "/") return `empty node name specified @${at}`;
    if (path[at] === "." && endsName && (before === "/" || (before === "." && path[at - 2] === "/"))) {
      return `relative paths not allowed @${at}`;
    }
    if (isBadUnit(path.charCodeAt(at))) return `invalid character @${at}`;
  }
  return null;
}
