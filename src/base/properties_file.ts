import { LineError } from "./text.ts";

/** One key of a properties file. */
export interface Property {
  readonly value: string;
  /** The value before escapes were replaced; absent if the value has no escapes. */
  readonly raw?: string;
  /** Line on which the key begins, from 1. */
  readonly line: number;
  /** An earlier line that sets the same key; absent if there is none. */
  readonly earlier?: Property;
}

/**
 * Reads the content of a Java properties file, the syntax of zoo.cfg: `#` and `!` comments, `=`, `:` or
 * blanks after the key, a backslash at the end of a line to continue it, `\t \n \r \f \uXXXX` escapes. Keys
 * and values are trimmed and of equal keys the last wins, as QuorumPeerConfig does.
 *
 * @throws {LineError} On a `\u` without four hexadecimal digits.
 * @see java.util.Properties.load
 */
export function parseProperties(content: string): Map<string, Property> {
  const properties = new Map<string, Property>();
  for (const { text, line } of readLogicalLines(content)) {
    const { key, raw } = splitLine(text, line);
    const value = trim(unescape(raw, line));
    const earlier = properties.get(key);
    properties.delete(key);
    properties.set(key, {
      value,
      line,
      ...(raw.includes("\\") ? { raw: trim(raw) } : {}),
      ...(earlier === undefined ? {} : { earlier }),
    });
  }
  return properties;
}

/**
 * Takes keys out of a properties file and leaves everything else as it is, comments and order too.
 *
 * @returns The content without the lines of those keys, continued ones whole. Something may be appended to
 *   it: it does not end within a line.
 */
export function withoutKeys(content: string, isUnwanted: (key: string) => boolean): string {
  const naturalLines = content.match(/[^\r\n]*(?:\r\n|\n|\r|$)/g)!.filter((line) => line !== "");
  for (const { text, line, lineEnd } of readLogicalLines(content)) {
    if (isUnwanted(splitLine(text, line).key)) naturalLines.fill("", line - 1, lineEnd);
  }
  const kept = naturalLines.join("");
  if (kept === "") return "";
  const ended = /[\r\n]$/.test(kept) ? kept : `${kept}\n`;
  // A trailing backslash would continue onto whatever is appended next, so add an empty line.
  return /\\(?:\r\n|\n|\r)$/.test(ended) ? `${ended}\n` : ended;
}

/**
 * @returns A value as it must be written to be read back: ASCII only, and a backslash before backslashes and
 *   before what a reader would take for a comment, a quotation or a variable.
 */
export function escapeValue(value: string): string {
  return value.replace(/[\\#"'$%~{]/g, "\\$&").replace(
    /[^\x20-\x7e]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

interface LogicalLine {
  text: string;
  /** The line number at which this logical line begins, counted from 1. */
  line: number;
  /** The line number at which this logical line ends. Differs from `line` if a backslash continues it. */
  lineEnd: number;
}

const leadingBlanks = /^[ \t\f]+/;

/** Joins continued lines; drops comments and empty lines. A comment cannot be continued. */
function* readLogicalLines(text: string): Generator<LogicalLine> {
  const naturalLines = text.split(/\r\n|\n|\r/);
  for (let index = 0; index < naturalLines.length; index++) {
    const line = index + 1;
    let part = naturalLines[index].replace(leadingBlanks, "");
    if (part === "" || part[0] === "#" || part[0] === "!") continue;
    const parts: string[] = [];
    while (isContinued(part)) {
      parts.push(part.slice(0, -1));
      part = "";
      // A line with only a backslash is not a continuation: the next line may even be a comment.
      if (parts[0] === "" || index + 1 === naturalLines.length) break;
      index += 1;
      part = naturalLines[index].replace(leadingBlanks, "");
    }
    const logical = parts.join("") + part;
    if (logical !== "") yield { text: logical, line, lineEnd: index + 1 };
  }
}

function isContinued(line: string): boolean {
  let backslashes = 0;
  while (line[line.length - 1 - backslashes] === "\\") backslashes += 1;
  return backslashes % 2 === 1;
}

/**
 * @returns The key, which ends at the first `=`, `:` or blank that is not escaped; and the value before
 *   escapes are replaced.
 */
function splitLine(text: string, line: number): { key: string; raw: string } {
  let end = 0;
  while (end < text.length && !"=: \t\f".includes(text[end])) end += text[end] === "\\" ? 2 : 1;
  const raw = text.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, "");
  return { key: trim(unescape(text.slice(0, end), line)), raw };
}

const controlEscapes: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

function unescape(text: string, line: number): string {
  return text.replace(
    /\\(?:u([0-9a-fA-F]{4})|(.?))/gs,
    (_all, digits: string | undefined, letter: string) => {
      if (digits !== undefined) return String.fromCharCode(parseInt(digits, 16));
      if (letter !== "u") return controlEscapes[letter] ?? letter;
      const rule = "\\u must be followed by four hexadecimal digits; write a literal backslash as \\\\";
      throw new LineError(line, rule);
    },
  );
}

/** Like Java's String.trim: removes characters up to U+0020 from both ends. */
function trim(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && text.charCodeAt(from) <= 0x20) from += 1;
  while (to > from && text.charCodeAt(to - 1) <= 0x20) to -= 1;
  return text.slice(from, to);
}

/** @returns The keys and values, trimmed. A malformed `\u` is not an error. */
export function parsePropertiesLeniently(text: string): Map<string, string> {
  const properties = parseProperties(text.replace(/\\u(?![0-9a-fA-F]{4})/g, "u"));
  return new Map([...properties].map(([key, { value }]) => [key.trim(), value.trim()]));
}
