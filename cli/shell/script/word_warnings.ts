/**
 * The language looks like bash, so people type what they would type there. These warnings point out words
 * that the shell reads differently from bash, or changes. Such a word may be intended, so it is not refused.
 * Single quotes silence the warning.
 */
import { findClosestWord } from "../../../src/base/nearest.ts";
import { variable, type Word } from "../words.ts";

/** A pattern, and the warning for the text that it matches. */
type Rule = readonly [RegExp, (found: string) => string];

const asText = "if this is intended, put the word in single quotes";

export function describeOperator(operator: string): string {
  return `${operator} stays as it is: a line has one command, and no redirection`;
}

const expansion: Rule = [
  /\$(?:\{[^}]*\}?|[\d(@*#?$!'])|`/,
  (found) => `${found} stays as it is, since only $name and \${name} are replaced; ${asText}`,
];

/** Tab completion inserts `$` and `\` as `\x24` and `\x5c`. */
const byte: Rule = [
  /\\x(?!24|5c)[0-9a-fA-F]{2}/,
  (found) =>
    `${found} is read as one byte; use double quotes for the byte, or single quotes for the literal text`,
];

const unquotedRules: readonly Rule[] = [
  expansion,
  byte,
  [/["']/, (found) => `The ${found} inside a word is taken literally; put quotes around the whole word`],
  [/\\$/, () => "The \\ at the end stays as it is, and does not join two lines"],
  [/\\(?!x[0-9a-fA-F]{2})/, () => `The \\ stays as it is; ${asText}`],
  // In a member's address, a semicolon precedes the client port.
  [
    /;(?!\d)|[|&<>]/,
    (found) => `${describeOperator(found)}; ${asText}`,
  ],
  [/\{(?=[^{}]*(?:,|\.\.))[^{}]*\}|^~(?=\/|$)/, (found) => `${found} is not expanded; ${asText}`],
];

const jsonRules: readonly Rule[] = [expansion, byte];

const quotedRules: readonly Rule[] = [expansion, [/\\\$/, () => `The \\ before $ stays as it is; ${asText}`]];

/** Most words have none of the characters that the rules look for. */
const special = /[$`\\"';|&<>{~]/;
const variables = new RegExp(variable.source, "g");
/** Matches the name in `\$name` and `\${name}`. */
const escapedName = /(?<=(?<!\\)\\\$\{?)\w+/g;

/** A quick pre-check. If it returns false, {@link findWordWarnings} finds nothing. */
export function mayNeedWarning({ source: { quoted, unquoted } }: Word): boolean {
  return special.test(unquoted) || special.test(quoted);
}

/** Finds likely mistakes in how a word was typed. @param names The names of the variables that are set. */
export function findWordWarnings({ source }: Word, names: Iterable<string>): string[] {
  const { quoted, unquoted, unset } = source;
  const isJson = /^(?:\{["}]|\[)/.test(unquoted);
  const others = [
    findFirstWarning(isJson ? jsonRules : unquotedRules, withoutEscapes(unquoted)),
    findFirstWarning(quotedRules, quoted.replace(/\\[\\"]/g, "_").replace(variables, "_")),
    findUnintendedEscape(quoted),
  ];
  const escaped = new Set((quoted + unquoted).match(escapedName));
  return [
    ...[...new Set(unset)].map((name) => describeUnsetVariable(name, escaped.has(name), names)),
    ...others.filter((each) => each !== undefined),
  ];
}

/** @returns The text without variables, and without the escape sequences that bash also supports. */
function withoutEscapes(unquoted: string): string {
  return unquoted.replaceAll("\\\\", "\\_").replace(/^\\["']|\\[ \t]/g, "_").replace(variables, "_");
}

function findFirstWarning(rules: readonly Rule[], typed: string): string | undefined {
  for (const [pattern, warning] of rules) {
    const found = pattern.exec(typed);
    if (found !== null) return warning(found[0]);
  }
}

/**
 * Escapes in double quotes are usually intended. The exceptions are a Windows path, a word with other
 * backslashes, such as a regular expression, and the inside of a JSON string.
 */
function findUnintendedEscape(quoted: string): string | undefined {
  const isJson = /^\[*\s*\{?\s*\\"/.test(quoted) && /^[[{]/.test(quoted);
  let isInString = false;
  let isSuspect = /(?<![A-Za-z])[A-Za-z]:\\(?![\\"])/.test(quoted);
  let first: string | undefined;
  for (const [escape, known] of quoted.matchAll(/\\(?:([ntr0]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4})|.)/g)) {
    if (escape === '\\"') isInString = isJson && !isInString;
    else if (known === undefined) isSuspect ||= /\w/.test(escape);
    else {
      first ??= escape;
      isSuspect ||= isInString;
    }
  }
  if (!isSuspect || first === undefined) return undefined;
  return `${first} in double quotes is read as one character; to keep the backslash, use single quotes`;
}

function describeUnsetVariable(name: string, isEscaped: boolean, names: Iterable<string>): string {
  if (isEscaped) {
    return `\\$${name} keeps its backslash, since $${name} is not set; for the text $${name}, use single quotes`;
  }
  // Any two one-letter names are similar, so suggest one only if it differs just in case.
  const near = findClosestWord(
    name,
    [...names].filter((each) => name.length > 1 || each.toLowerCase() === name.toLowerCase()),
  );
  const advice = near === null
    ? `--var ${name}=VALUE sets it, and single quotes keep it as text`
    : `did you mean $${near}?`;
  return `$${name} is not set, so it stays as it is; ${advice}`;
}
