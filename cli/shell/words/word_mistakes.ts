/**
 * The language looks like bash, so people type what they would type there. A word has the bytes that bash
 * would pass, or its line is refused. For quotes and backslashes that rule is exact, with three exceptions:
 * JSON needs no quotes, a backslash before a letter, a digit or a dot is data, and double quotes have more
 * escapes.
 *
 * Ordinary data also has `$`, operators and patterns: URLs, XML, regular expressions. The rules for those
 * guess, and match only the form that is almost surely a mistake. They only refuse, and never change bytes.
 *
 * A word may have a million characters, so each pattern must take linear time.
 */
import { findClosestWord } from "../../../src/base/nearest.ts";
import {
  type Piece,
  quotePieces,
  readAsTyped,
  readDoubleQuotesAsBash,
  readSegment,
  readWithEscapes,
  type Segment,
  splitSegments,
  variables,
} from "./quoting.ts";
import type { Source } from "./words.ts";

/** What a word names. A chroot counts as a path. `match` is a path that may be missing without an error. */
export type WordRole = "path" | "match" | "file" | "other";

export interface WordMistake {
  /** Names the rule. It has no part of the word, except for an operator. */
  readonly rule: string;
  /** The same with parts of the word. */
  readonly detail?: string;
  /** True if bash would drop a quote or a backslash, so that the word has two meanings. */
  readonly isAmbiguous?: true;
}

/** A pattern, and the mistake for the text that it matches. */
type Rule = readonly [RegExp, (found: string) => WordMistake];

export const notAPattern = "* in a path is part of the name, not a pattern";

export function describeOperator(operator: string): string {
  return `${operator} is not an operator here: a line has one command, and no redirection`;
}

/** Matches the operator in `&&`, `>file`, `2>&1`, `<file`, `|cat` and `1;`, not in `>=1`, `<a>` or `a;b;`. */
export const operator =
  /^[;&|<>]+$|^[;&|]+(?=[A-Za-z])|^(?:\d*|&)>(?!=)|^\d*<(?!=|[^>]*>)|;$(?<!;.*;)|&$(?<!&.*&)/s;

const explainOperator = (found: string) => ({ rule: describeOperator(found.replace(/^\d{2,}/, "")) });
const explainPattern = (found: string) => ({
  rule: "braces and ~ are not expanded here",
  detail: `${found} is not expanded here`,
});
const ambiguous = (rule: string) => (): WordMistake => ({ rule, isAmbiguous: true });
const explainBackslash = ambiguous("bash would drop a backslash outside quotes, and zkCli would keep it");
const finalBackslash: Rule = [/\\$(?<!\\.*\\)/s, () => ({ rule: "a \\ at the end does not join two lines" })];
const byteEscape: Rule = [/\\x[\da-fA-F]{2}/, () => ({ rule: "\\xNN is one byte only in quotes" })];

/** For a word that does not begin with a quote, and is no JSON. */
const unquotedRules: readonly Rule[] = [
  [/["']/, ambiguous("bash would drop a quote inside a word, and zkCli would keep it")],
  finalBackslash,
  [/\\(?![\p{L}\p{N}.])/u, explainBackslash],
  byteEscape,
];

/** For what follows a closing quote. A `"` stands for further quoted text. */
const afterQuoteRules: readonly Rule[] = [
  finalBackslash,
  [/\\/, explainBackslash],
  [/\$"/, () => ({ rule: "bash would drop a $ before a quote" })],
  [/[;&|<>()]/, explainOperator],
  [/^[^{]*\{.*(?:,|\.\.)/s, () => explainPattern("{…}")],
];

const pathRules: readonly Rule[] = [
  [operator, explainOperator],
  [/;(?![\w.-]+=)|&&|\|\|/, explainOperator],
  [/^[^<]*?(?<![-=])>(?!=)/, () => explainOperator(">")],
  [/\{(?=[^{}]*(?:,|\.\.))[^{}]*\}/, explainPattern],
];

const rulesByRole: Readonly<Record<WordRole, readonly Rule[]>> = {
  other: [[operator, explainOperator]],
  path: pathRules,
  match: pathRules,
  file: [...pathRules, [/^~(?=[\w.-]*\/|$)/, explainPattern]],
};

/** Most words have none of the characters that the rules look for. */
const special = /[$`\\"';|&<>{~*]/;
const specialInQuotes = /[$`\\*]/;
/** Matches a variable, or else an expansion that only bash has. */
const expansions = new RegExp(`${variables.source}|\\$[{\\d(@*#?$!-]|\``, "g");
/** Matches a key such as `"$ref":`. */
const jsonKey = /"\$[A-Za-z_][\w.-]*(?=":)/g;
const quotedJson = /^[[{](?:[[{\s\d.,-]|[\]}]+,|true|false|null|\\[nrt])*\\"/;

/** True for an object or an array. A variable may stand in place of a number. */
export function isJson(typed: string): boolean {
  if (!/^[[{]/.test(typed)) return false;
  try {
    JSON.parse(typed.replace(variables, "1"));
    return true;
  } catch {
    return false;
  }
}

/** True for `"{"name":"Ann"}"`: bash would drop quotes that are meant as data. */
export function hasTextBetweenQuotes({ typed, isQuoted, unquoted }: Source): boolean {
  return isQuoted === true && unquoted !== "" &&
    splitSegments(typed, 0).segments.slice(1, -1).some(({ quote, body }) =>
      quote === null && /^[\p{L}\p{N}]/u.test(body)
    );
}

/**
 * True if data begins with a quote and has another one outside quotes, as `'it's fine'` does. Nothing tells
 * which of its quotes are data, so no word can be offered for it.
 */
export function hasUnclearQuotes([first, ...rest]: readonly Source[]): boolean {
  return first.isQuoted === true && /["']/.test(first.unquoted + rest.map(({ typed }) => typed).join(""));
}

/** False if no rule can refuse the word, whatever its role. */
export function mayHaveMistake({ typed, isQuoted, unquoted }: Source): boolean {
  return (isQuoted && unquoted === "" ? specialInQuotes : special).test(typed) && typed !== "\\'";
}

/**
 * @param names The names of the variables that are set.
 * @returns What bash would do differently with a word; undefined if the word may run.
 */
export function findWordMistake(
  source: Source,
  role: WordRole,
  names: Iterable<string>,
): WordMistake | undefined {
  const { typed, isQuoted, unquoted } = source;
  if (!mayHaveMistake(source)) return undefined;
  if (role === "other" && !/[ \t]/.test(typed) && isJson(typed.replace(/^--[\w-]+=/, ""))) {
    return findExpansion(typed.replace(jsonKey, '"'), source, names);
  }
  const { segments } = splitSegments(typed, 0);
  const expanding = segments.filter(({ quote }) => quote === null || quote === '"').map(({ body }) => body);
  const masked = unquoted.replace(
    isQuoted ? /\\./gs : /\\[\\ \t]/g,
    (escape) => /[ \t"']/.test(escape) ? "%" : escape,
  ).replace(variables, "%");
  const mistake = applyRules(isQuoted ? afterQuoteRules : unquotedRules, masked);
  // The blanks keep a `$` at the end of one segment from the start of the next.
  const expansion = findExpansion(expanding.join(" ").replace(/\\./gs, "%"), source, names);
  if (expansion !== undefined) return { ...expansion, isAmbiguous: mistake?.isAmbiguous };
  // A pattern matches no znode, and the command would report that as success.
  const hasStar = role === "match" && expanding.some((body) => body.includes("*"));
  return mistake ?? segments.map(findEscapeMistake).find((each) => each !== undefined) ??
    applyRules(rulesByRole[role], masked) ?? (hasStar ? { rule: notAPattern } : undefined);
}

/**
 * @param names The names of the variables that are set. Any other `$name` is text.
 * @param offset Where the value begins in a word such as `--name=VALUE`.
 * @returns For each meaning of a refused word, a label and a word that has exactly that meaning.
 */
export function listMeanings(
  source: Source,
  { isAmbiguous }: WordMistake,
  names: Iterable<string>,
  offset: number,
): [string, string][] {
  const typed = source.typed.slice(offset);
  const { segments, openQuote } = splitSegments(typed, 0);
  const read = (readUnquoted: (text: string) => Piece[]) =>
    !source.isQuoted
      ? readUnquoted(typed)
      : segments.flatMap((each) => each.quote === null ? readUnquoted(each.body) : readSegment(each));
  const asBash = segments.flatMap((each) =>
    each.quote === '"' ? readDoubleQuotesAsBash(each.body) : readSegment(each)
  );
  const hasDoubtfulEscape = segments.some((each) => each.quote === '"' && findUnintendedEscape(each.body));
  const isBashMeaning = (isAmbiguous || hasDoubtfulEscape) && openQuote === null;
  const known = new Set(names);
  const [escaped, plain, bash] = [read(readWithEscapes), read(readAsTyped), asBash].map((pieces) =>
    quotePieces(
      pieces.map((piece) =>
        typeof piece === "object" && "name" in piece && !known.has(piece.name) ? piece.typed : piece
      ),
    )
  );
  const meanings: [string, string][] = [];
  if (escaped !== plain) meanings.push(["If the backslash is an escape", escaped]);
  const isOnlyOne = meanings.length === 0 && !(isBashMeaning && bash !== plain);
  const asTyped = hasDoubtfulEscape ? "If the backslash is an escape" : "For the text as typed";
  meanings.push([isOnlyOne ? "If it is data" : asTyped, plain]);
  if (isBashMeaning && bash !== plain && bash !== escaped) meanings.push(["For what bash would pass", bash]);
  return meanings;
}

function applyRules(rules: readonly Rule[], typed: string): WordMistake | undefined {
  for (const [pattern, explain] of rules) {
    const found = pattern.exec(typed);
    if (found !== null) return explain(found[0]);
  }
}

function findExpansion(text: string, source: Source, names: Iterable<string>): WordMistake | undefined {
  for (const [found, bareName, nameInBraces] of text.matchAll(expansions)) {
    const name: string | undefined = bareName ?? nameInBraces;
    if (name === undefined) {
      const describe = (what: string) => `bash expands ${what}, but this shell only $name and \${name}`;
      return { rule: describe("backticks, $(…), $1 and the like"), detail: describe(found) };
    }
    if (source.unset.has(name)) {
      const detail = describeUnsetVariable(name, names);
      // In a longer word, the name may be a part of a password.
      const isWholeWord = source.typed === found || source.typed === `"${found}"`;
      return { rule: isWholeWord ? detail : `a variable is not set; ${adviseVarFlag(name, "NAME")}`, detail };
    }
  }
}

function findEscapeMistake({ quote, body }: Segment): WordMistake | undefined {
  if (quote === "$'" && hasUnportableEscape(body)) {
    return { rule: "in $'…', a zero byte or an invalid escape would not be what bash passes" };
  }
  const escape = quote === '"' ? findUnintendedEscape(body) : undefined;
  const describe = (what: string) =>
    `${what} in double quotes would be one character, and bash would keep it`;
  return escape === undefined ? undefined : { rule: describe("an escape"), detail: describe(escape) };
}

/** Bash ends `$'…'` at a zero byte, writes invalid UTF-8 for some code points, and has rarer escapes. */
function hasUnportableEscape(body: string): boolean {
  const isInvalid = (piece: Piece) =>
    typeof piece === "string" ? /[\0\p{Cs}]/u.test(piece) : (piece as Uint8Array)[0] === 0;
  return /\\(?:c(?![A-Za-z])|x\{)/.test(body.replaceAll("\\\\", "%")) ||
    readSegment({ quote: "$'", body }).some(isInvalid);
}

/**
 * Escapes in double quotes are usually intended. The exceptions are a Windows path, a word with other
 * backslashes, such as a regular expression, and the inside of a JSON string.
 *
 * @returns The first escape of such a text.
 */
function findUnintendedEscape(quoted: string): string | undefined {
  const isJson = quotedJson.test(quoted);
  let isInString = false;
  // In YAML, a line feed follows a key.
  let isSuspect = /(?<![\w.-])[A-Za-z]:\\(?![\\"$`]|n\b|r\\n|x24|x2a|x60)/.test(quoted);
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
  return isSuspect ? first : undefined;
}

function describeUnsetVariable(name: string, names: Iterable<string>): string {
  // Any two one-letter names are similar, so suggest one only if it differs just in case.
  const near = findClosestWord(
    name,
    [...names].filter((each) => name.length > 1 || each.toLowerCase() === name.toLowerCase()),
  );
  return `$${name} is not set; ${near === null ? adviseVarFlag(name, name) : `did you mean $${near}?`}`;
}

/** A value on the command line would show in `ps`. */
function adviseVarFlag(name: string, shownName: string): string {
  return Object.hasOwn(process.env, name) && process.env[name] !== ""
    ? `--var ${shownName} takes it from the environment`
    : `--var ${shownName}=VALUE sets it`;
}
