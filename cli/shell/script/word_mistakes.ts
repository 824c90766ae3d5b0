/**
 * The language looks like bash, so people type what they would type there. A line is refused if bash would do
 * something with a word that this shell does not: expand a `$` or a backtick, redirect, start a second
 * command, or drop a quote or a backslash. Ordinary data has these characters, too: URLs, XML, JSON, regular
 * expressions. So each rule matches only the form that is almost surely a mistake. Single quotes make any
 * word data.
 *
 * A word may have a million characters, so each pattern must take linear time.
 */
import { findClosestWord } from "../../../src/base/nearest.ts";
import { isEscapedByTab, type Source, variables } from "../words.ts";

/** A pattern, and the message for the text that it matches. `advice` says how to quote the word. */
type Rule = readonly [RegExp, (found: string, advice: string) => string];

/** What a word names. A chroot counts as a path. */
export type WordRole = "path" | "file" | "other";

export const asText = "put the word in single quotes";

/** Single quotes cannot hold an apostrophe, and they would turn escapes and variables into text. */
export function adviseOnDollar({ quoted, unquoted, uses }: Source): string {
  const fitsSingleQuotes = uses.length === 0 && !/'|\\[^$]/.test(quoted) && !/'|\\[ x]/.test(unquoted);
  return fitsSingleQuotes ? asText : "write \\x24 in place of $ or \\$, and \\x60 in place of ` or \\`";
}

export function describeOperator(operator: string): string {
  return `${operator} is not an operator here: a line has one command, and no redirection`;
}

/** Matches the operator in `&&`, `>file`, `2>&1`, `<file`, `|cat` and `1;`, not in `>=1`, `<a>` or `a;b;`. */
export const operator =
  /^[;&|<>]+$|^[;&|]+(?=[A-Za-z])|^(?:\d*|&)>(?!=)|^\d*<(?!=|[^>]*>)|;$(?<!;.*;)|&$(?<!&.*&)/s;

const explainOperator = (found: string, advice: string) =>
  `${describeOperator(found)}; if it is data, ${advice}`;
const explainQuote = (found: string) =>
  `the ${found} inside a word would stay; put quotes around the whole word, and write \\" for a " inside`;
const explainBackslash = (found: string, advice: string) =>
  `the \\ of ${found} would stay; to write this text, ${advice}`;
const explainPattern = (found: string, advice: string) =>
  `${found} is not expanded here; if it is part of the name, ${advice}`;

const jsonRules: readonly Rule[] = [
  [operator, explainOperator],
  [
    /\\x[0-9a-fA-F]{2}/,
    (found) => `${found} would be one byte; use double quotes for the byte, or single quotes for the text`,
  ],
];

const otherRules: readonly Rule[] = [
  [/\\[$;&|<>"']/, explainBackslash],
  ...jsonRules,
  // As in $'a\n'. After another quote it is data, as in {'end':'a$'}.
  [/\$(?=["'])(?<=^[^"']*)./, explainQuote],
  [/\\$(?<!\\.*\\)/s, (_, advice) => `a \\ at the end does not join two lines; if it is data, ${advice}`],
];

const pathRules: readonly Rule[] = [
  ...otherRules,
  [/;|&&|\|\|/, explainOperator],
  [/^[^<]*?(?<![-=])>(?!=)/, (_, advice) => explainOperator(">", advice)],
  [/\\[()]/, explainBackslash],
  // A single apostrophe is part of a name, as in /users/O'Brien.
  [/"|(?<=\/)'|'(?=.*')/s, explainQuote],
  [/\{(?=[^{}]*(?:,|\.\.))[^{}]*\}/, explainPattern],
];

const rulesByRole: Readonly<Record<WordRole, readonly Rule[]>> = {
  other: otherRules,
  path: pathRules,
  file: [...pathRules, [/^~(?=[\w.-]*\/|$)/, explainPattern]],
};

/** Matches up to the first quote in `$host:"$port"`, but not in `$key="v"`, `$name's` or `$v,{"a":1}`. */
const quoteAfterVariable: Rule = [/^[^"'[{]*(?<!=)(?:"|'(?=.*'))/s, (found) => explainQuote(found.at(-1)!)];

/** Most words have none of the characters that the rules look for. */
const special = /[$`\\"';|&<>{~]/;
/** Matches a variable, or else an expansion that only bash has. */
const expansions = new RegExp(`${variables.source}|\\$[{\\d(@*#?$!-]|\``, "g");
/** Matches a key such as `"$ref":`, also with escaped quotes. */
const jsonKey = /"\$[A-Za-z_][\w.-]*(?=\\?"\s*:)/g;
const quotedJson = /^[[{](?:[[{\s\d.,-]|[\]}]+,|true|false|null|\\[nrt])*\\"/;

/**
 * @param names The names of the variables that are set.
 * @returns What bash would do differently with a word, and the remedy; undefined if the word may run.
 */
export function findWordMistake(source: Source, role: WordRole, names: Iterable<string>): string | undefined {
  if (!special.test(source.unquoted) && !special.test(source.quoted)) return undefined;
  const quoted = maskEscapes(source.quoted, /\\\\|\\x(?:24|60)/g);
  const unquoted = maskEscapes(source.unquoted, /\\[\\ \t]|\\x[0-9a-f]{2}/g)
    .replace(/^\\["']/, (escape) => source.isQuoted ? escape : "%");
  const isJson = role === "other" && /^[[{][^\\"]*"/.test(unquoted);
  const rules = isJson ? jsonRules : rulesByRole[role];
  const advice = source.uses.length === 0 ? asText : "put the word in double quotes";
  const first: Rule[] = source.isQuoted
    ? [[/["']/, explainQuote]]
    : source.uses[0]?.isFirst
    ? [quoteAfterVariable]
    : [];
  return findExpansion(quotedJson.test(quoted) ? quoted.replace(jsonKey, '"') : quoted, source, names) ??
    findExpansion(isJson ? unquoted.replace(jsonKey, '"') : unquoted, source, names) ??
    applyRules([[/\\\$/, explainBackslash]], quoted.replace(variables, "%"), adviseOnDollar(source)) ??
    findUnintendedEscape(source.quoted) ??
    applyRules([...first, ...rules], unquoted.replace(variables, "%"), advice);
}

/** Hides escapes from the rules. A `\\` stays visible as one backslash, which escapes nothing. */
function maskEscapes(typed: string, escapes: RegExp): string {
  return typed.replace(escapes, (escape, at: number) => {
    if (escape === "\\\\") return "\\%";
    return escape[1] !== "x" || isEscapedByTab(typed, at) ? "%" : escape;
  });
}

function applyRules(rules: readonly Rule[], typed: string, advice: string): string | undefined {
  for (const [pattern, explain] of rules) {
    const found = pattern.exec(typed);
    if (found !== null) return explain(found[0], advice);
  }
}

function findExpansion(typed: string, source: Source, names: Iterable<string>): string | undefined {
  const [unset, advice] = [new Set(source.unset), adviseOnDollar(source)];
  for (const [found, backslash, , bareName, nameInBraces] of typed.matchAll(expansions)) {
    const name: string | undefined = bareName ?? nameInBraces;
    if (name === undefined) {
      return `bash expands ${found}, but this shell only $name and \${name}; if it is data, ${advice}`;
    }
    if (unset.has(name)) {
      return `${describeUnsetVariable(name, backslash !== "", names)} If it is data, ${advice}`;
    }
  }
}

/**
 * Escapes in double quotes are usually intended. The exceptions are a Windows path, a word with other
 * backslashes, such as a regular expression, and the inside of a JSON string.
 */
function findUnintendedEscape(quoted: string): string | undefined {
  const isJson = quotedJson.test(quoted);
  let isInString = false;
  // In YAML, a line feed follows a key.
  let isSuspect = /(?<![\w.-])[A-Za-z]:\\(?![\\"]|n\b|r\\n|x24|x2a|x60)/.test(quoted);
  let first: string | undefined;
  const escapes = /\\\\\\[\\"]|\\(?:([ntr0]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4})|.)/g;
  for (const [escape, known] of quoted.matchAll(escapes)) {
    if (escape === '\\"') isInString = isJson && !isInString;
    else if (known === undefined) isSuspect ||= /\w/.test(escape);
    else if (!["x24", "x2a", "x60"].includes(known)) {
      first ??= escape;
      isSuspect ||= isInString;
    }
  }
  if (!isSuspect || first === undefined) return undefined;
  return `${first} in double quotes would be one character; to keep the backslash, use single quotes`;
}

function describeUnsetVariable(name: string, isEscaped: boolean, names: Iterable<string>): string {
  if (isEscaped) return `\\$${name} would keep its backslash, since $${name} is not set.`;
  // Any two one-letter names are similar, so suggest one only if it differs just in case.
  const near = findClosestWord(
    name,
    [...names].filter((each) => name.length > 1 || each.toLowerCase() === name.toLowerCase()),
  );
  const advice = near === null ? `--var ${name}=VALUE sets it.` : `did you mean $${near}?`;
  return `$${name} is not set; ${advice}`;
}
