/**
 * Splits a line into words. As in zkCli, a quote is special only at the start of a word, so `set /a {"x":1}`
 * needs no escapes. Beyond zkCli:
 *
 * - bare word: `\` before a blank, or before a quote at the start of the word, makes that literal, and `\xNN`
 *   is a byte. Other backslashes stay, and `\\` escapes nothing after it. So JSON arrives as typed.
 * - `"…"`: `\" \\ \n \t \r \0 \xNN \uNNNN`; an unknown escape keeps its backslash.
 * - `'…'`: everything is literal.
 * - `$name`, `${name}` and `${name.field}` stand for a value, except in `'…'`, and `\$name` is the text
 *   `$name`. If the name was never set, all of these are plain text, which `word_mistakes.ts` mostly refuses.
 *   A value is added to its word as it is: it is never split or read again.
 *
 * @see Apache's ZooKeeperMain.MyCommandOptions.parseCommand, for the quotes
 */

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The value of a variable. */
export interface Value {
  readonly data: Uint8Array | null;
  /** True if the script is only being checked and the value depends on a server. `data` is a placeholder. */
  readonly isPending?: boolean;
  /** The name of an empty variable that this value was built from, as in `path = echo /$tenant`. */
  readonly emptyPart?: string;
  /** True if the value is the path of a znode that an earlier line has named. */
  readonly isPath?: boolean;
}

/** The replacement for a variable: its value, or why it has none. */
export type Replacement = Value | { readonly problem: string };

/** A variable in a word. */
export interface Use {
  readonly name: string;
  readonly value: Value;
  /** The value as text. */
  readonly text: string;
  /** True if the variable is at the start of the word. */
  readonly isFirst: boolean;
}

/** How a word was typed: its position, quoting and variables. */
export interface Source {
  /** The word's offset in the line, including the quote. */
  readonly start: number;
  /** The text between the double quotes at the start of the word. */
  readonly quoted: string;
  /** True if the word begins with a quote of either kind. */
  readonly isQuoted?: boolean;
  /** The unquoted part of the word. */
  readonly unquoted: string;
  /** Set if a Tab directly follows the word. */
  readonly hasTabAfter?: true;
  readonly uses: readonly Use[];
  /** Names of unset variables, which are kept as literal text. */
  readonly unset: readonly string[];
  /** The error if a variable in the word has no value; otherwise null. */
  readonly problem: string | null;
}

const none: readonly never[] = [];

/** The source of a word that is not part of a line, such as a command-line argument. */
const untyped: Source = { start: 0, quoted: "", unquoted: "", uses: none, unset: none, problem: null };

/** @returns Undefined if the name was never set. */
export type Lookup = (name: string, field: string | undefined) => Replacement | undefined;

/** Matches an ACL entry in which more than a hash and the permissions follows the user. */
const aclWithPassword =
  /(?:^|[,\s])(?:auth|digest|sasl):[^:,]*:(?!(?:[\w+/]{27}=|[\w+/]{43}=)?:?[cdrwa]*(?:,|$))/i;

export class Word {
  /** The word as text; bytes are read as UTF-8. */
  readonly text: string;
  /**
   * The leading part of the word that has no quotes or variables. Only this part can make the word a flag or
   * a comment.
   */
  readonly bare: string;
  readonly source: Source;
  #data: Uint8Array | null | undefined;

  constructor(text: string, more: Partial<Pick<Word, "bare" | "source" | "data">> = {}) {
    this.text = text;
    this.bare = more.bare ?? text;
    this.source = more.source ?? untyped;
    this.#data = more.data;
  }

  /** True if part of the word comes from a variable. */
  get hasValue(): boolean {
    return this.source.uses.length > 0 || this.source.problem !== null;
  }

  /** True if the word looks like an ACL with a password. The name of a variable is no password. */
  get hasPassword(): boolean {
    return aclWithPassword.test(
      this.source.unset.length === 0 ? this.text : this.text.replace(variables, ""),
    );
  }

  /** True if no message may show the word's text. */
  get isSecret(): boolean {
    return this.hasValue || this.hasPassword;
  }

  /** The word as shown in messages. A variable appears by name only, as its value may be secret. */
  get quoted(): string {
    const [use] = this.source.uses;
    if (use !== undefined) return `the word with $${use.name}`;
    return this.hasPassword ? "the word with a password" : JSON.stringify(this.text);
  }

  /** True if the word contains a placeholder for a value that is not known yet. */
  get isPending(): boolean {
    return this.source.uses.some(({ value }) => value.isPending === true);
  }

  /** The name of an empty or blank variable in the word; undefined if there is none. */
  get emptyPart(): string | undefined {
    const use = this.source.uses.find(({ text, value }) =>
      text.trim() === "" || value.emptyPart !== undefined
    );
    return use?.value.emptyPart ?? use?.name;
  }

  /**
   * The word as data, also if it is not valid UTF-8. Null if it is just the value of a znode without data.
   */
  get data(): Uint8Array | null {
    return this.#data === undefined ? this.#data = encoder.encode(this.text) : this.#data;
  }

  /** @returns The word without its first `offset` characters, which must be ASCII. */
  from(offset: number): Word {
    const { source, data } = this;
    return new Word(this.text.slice(offset), { bare: "", source, data: data?.subarray(offset) });
  }
}

export interface SplitLine {
  readonly words: readonly Word[];
  /** The quote that is not closed; null if there is none. */
  readonly openQuote: '"' | "'" | null;
  /** True if no blank follows the last word. */
  readonly inWord: boolean;
}

/** Splits a line. Never fails: an open quote extends to the end and is reported. */
export function splitLine(line: string, lookup: Lookup = () => undefined): SplitLine {
  return /["'\\$\t]/.test(line) ? new Splitter(line, lookup).split() : splitAtSpaces(line);
}

/** Fast path of {@link Splitter} for a line without quotes, escapes, variables or tabs. */
function splitAtSpaces(line: string): SplitLine {
  const words: Word[] = [];
  let start = 0;
  for (const text of line.split(" ")) {
    if (text !== "") {
      const source = { start, quoted: "", unquoted: text, uses: none, unset: none, problem: null };
      words.push(new Word(text, { source }));
    }
    start += text.length + 1;
  }
  return { words, openQuote: null, inWord: line !== "" && !line.endsWith(" ") };
}

/** The characters that could get a word refused, or make it a flag, a comment or an assignment. */
const needsEscape = /\\(?![a-wyzA-Z0-9])|[$`;&|<>"'{*\r\n]|^[-#~=]/g;

/**
 * @returns How to type a word so that {@linkcode splitLine} gives it back, and no rule refuses it.
 * @param quote A quote that is already open. Single quotes cannot hold a `'`, and become double quotes then.
 */
export function quoteWord(text: string, quote: SplitLine["openQuote"] = null): string {
  if (quote === "'" && !text.includes("'")) return `'${text}`;
  const escape = (char: string) => `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`;
  if (quote !== null) return `"${text.replace(/["\\]/g, "\\$&").replace(/[$`*\r\n]/g, escape)}`;
  return text.replace(needsEscape, escape).replace(/[ \t]/g, "\\$&");
}

/** True if {@linkcode quoteWord} would write the `\xNN` at this offset of a word. */
export function isEscapedByTab(typed: string, at: number): boolean {
  const char = String.fromCharCode(parseInt(typed.slice(at + 2, at + 4), 16));
  return quoteWord((at > 0 ? "a" : "") + char + typed.charAt(at + 4)).includes(typed.slice(at, at + 4));
}

const blanks = /[ \t]*/y;
const bareText = /[^ \t\\$]*/y;
const quotedText = /[^"\\$]*/y;
const byteEscape = /\\x([0-9a-fA-F]{2})/y;
const unitEscape = /\\u([0-9a-fA-F]{4})/y;
/**
 * Matches a variable. Capture groups: a preceding backslash, the variable as typed, the name in `$name`, the
 * name in `${name}`, and the field.
 */
const variable = /(\\?)(\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:\.([^}$]*))?\}))/y;
export const variables = new RegExp(variable.source, "g");

const simpleEscapes: ReadonlyMap<string, string> = new Map([
  ['"', '"'],
  ["\\", "\\"],
  ["n", "\n"],
  ["t", "\t"],
  ["r", "\r"],
  ["0", "\0"],
]);

class Splitter {
  readonly #line: string;
  readonly #lookup: Lookup;
  #at = 0;
  #content = new Content(false);

  constructor(line: string, lookup: Lookup) {
    this.#line = line;
    this.#lookup = lookup;
  }

  split(): SplitLine {
    const line = this.#line;
    const words: Word[] = [];
    let openQuote: SplitLine["openQuote"] = null;
    let inWord = false;
    for (this.#consumeWhile(blanks); this.#at < line.length; this.#consumeWhile(blanks)) {
      const start = this.#at;
      const first = line[start];
      const quote = first === '"' || first === "'" ? first : null;
      this.#content = new Content(quote !== null);
      if (quote !== null) this.#at++;
      const isOpen = quote === "'" ? !this.#readSingleQuoted() : quote === '"' && !this.#readDoubleQuoted();
      const quotesEnd = this.#at;
      if (isOpen) openQuote = quote;
      else this.#readBare(start);
      const quoted = quote === '"' ? line.slice(start + 1, quotesEnd - 1) : "";
      const unquoted = line.slice(quotesEnd, this.#at);
      const hasTabAfter = line[this.#at] === "\t" || undefined;
      words.push(this.#content.word({ start, quoted, isQuoted: quote !== null, unquoted, hasTabAfter }));
      inWord = this.#at === line.length;
    }
    return { words, openQuote, inWord };
  }

  #readBare(wordStart: number): void {
    for (;;) {
      this.#content.add(this.#consumeWhile(bareText));
      const char = this.#line[this.#at];
      if (char === undefined || isBlank(char)) return;
      const next = this.#line[this.#at + 1];
      const isEscape = isBlank(next) || (this.#at === wordStart && (next === '"' || next === "'"));
      if (char === "\\" && isEscape) this.#addEscaped(next);
      else if (char === "\\" && next === "\\") this.#addEscaped("\\\\");
      else this.#readSpecial();
    }
  }

  /** @returns False if the quote is never closed. */
  #readSingleQuoted(): boolean {
    const end = this.#line.indexOf("'", this.#at);
    this.#content.add(this.#line.slice(this.#at, end < 0 ? undefined : end));
    this.#at = end < 0 ? this.#line.length : end + 1;
    return end >= 0;
  }

  /** @returns False if the quote is never closed. */
  #readDoubleQuoted(): boolean {
    for (;;) {
      this.#content.add(this.#consumeWhile(quotedText));
      const char = this.#line[this.#at];
      if (char === undefined) return false;
      if (char === '"') {
        this.#at++;
        return true;
      }
      const simple = char === "\\" ? simpleEscapes.get(this.#line[this.#at + 1]) : undefined;
      const unit = this.#consumeMatch(unitEscape);
      if (unit !== null) this.#content.add(String.fromCharCode(parseInt(unit[1], 16)));
      else if (simple !== undefined) this.#addEscaped(simple);
      else this.#readSpecial();
    }
  }

  /**
   * Reads a byte escape or a variable at a `\` or `$`. If there is neither, reads the character literally.
   */
  #readSpecial(): void {
    const byte = this.#consumeMatch(byteEscape);
    if (byte !== null) return this.#content.addBytes(Uint8Array.of(parseInt(byte[1], 16)));
    const match = this.#consumeMatch(variable);
    if (match === null) return this.#content.add(this.#line[this.#at++]);
    const [all, backslash, typed, bareName, nameInBraces, field] = match;
    const name = bareName ?? nameInBraces;
    const replacement = this.#lookup(name, field);
    if (replacement === undefined) {
      this.#content.unset.push(name);
      // The variable is not set, so the rest of it is read as literal text.
      const start = all.slice(0, backslash.length + 1);
      this.#content.add(start);
      this.#at = match.index + start.length;
    } else if (backslash !== "") {
      this.#content.add(typed);
    } else {
      this.#content.addValue(name, replacement);
    }
  }

  #addEscaped(text: string): void {
    this.#content.add(text);
    this.#at += 2;
  }

  /** Consumes the characters that match a pattern, if any. */
  #consumeWhile(pattern: RegExp): string {
    const start = pattern.lastIndex = this.#at;
    pattern.test(this.#line);
    return this.#line.slice(start, this.#at = pattern.lastIndex);
  }

  #consumeMatch(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#line);
    if (match !== null) this.#at = pattern.lastIndex;
    return match;
  }
}

/** Collects the text, bytes and values of one word. */
class Content {
  readonly unset: string[] = [];
  /** The parts of the word before `#text`. */
  readonly #parts: Uint8Array[] = [];
  #text = "";
  /** The part of the word before its first quote or variable; null if there has been neither so far. */
  #bare: string | null;
  readonly #uses: Use[] = [];
  #problem: string | null = null;

  constructor(isQuoted: boolean) {
    this.#bare = isQuoted ? "" : null;
  }

  add(text: string): void {
    this.#text += text;
  }

  addBytes(bytes: Uint8Array): void {
    this.#bare ??= this.#text;
    this.#parts.push(encoder.encode(this.#text), bytes);
    this.#text = "";
  }

  addValue(name: string, value: Replacement): void {
    const data = ("data" in value ? value.data : null) ?? new Uint8Array();
    const isFirst = this.#text === "" && this.#parts.length === 0;
    this.addBytes(data);
    if ("problem" in value) this.#problem ??= value.problem;
    else this.#uses.push({ name, value, text: decoder.decode(data), isFirst });
  }

  word(typed: Omit<Source, "uses" | "unset" | "problem">): Word {
    const bare = this.#bare ?? undefined;
    const uses = this.#uses;
    const source = { ...typed, uses, unset: this.unset, problem: this.#problem };
    if (this.#parts.length === 0) return new Word(this.#text, { bare, source });
    const bytes = new Uint8Array(Buffer.concat([...this.#parts, encoder.encode(this.#text)]));
    const isNull = bytes.length === 0 && uses.length === 1 && uses[0].value.data === null;
    return new Word(decoder.decode(bytes), { bare, source, data: isNull ? null : bytes });
  }
}

function isBlank(char: string | undefined): boolean {
  return char === " " || char === "\t";
}
