/**
 * Splits a line into words, at the blanks at which bash would split it. `quoting.ts` reads each word.
 *
 * `$name`, `${name}` and `${name.field}` stand for a value, except in single quotes. If the name was never
 * set, they are plain text, which `word_mistakes.ts` mostly refuses. A value is added to its word as it is:
 * it is never split or read again.
 */
import {
  findQuote,
  isBlank,
  type Piece,
  type Quote,
  readAsTyped,
  readSegment,
  type Segment,
  splitSegments,
  variables,
} from "./quoting.ts";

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
  /** The word as it is in the line. */
  readonly typed: string;
  /** True if the word begins with a quote. */
  readonly isQuoted?: boolean;
  /**
   * The word as typed. If it begins with a quote, only what follows the first closing quote, with `"` in
   * place of each further quoted character.
   */
  readonly unquoted: string;
  /** Set if a Tab directly follows the word. */
  readonly hasTabAfter?: true;
  readonly uses: readonly Use[];
  /** Names of unset variables, which are kept as literal text. */
  readonly unset: ReadonlySet<string>;
  /** The error if a variable in the word has no value; otherwise null. */
  readonly problem: string | null;
}

const none: readonly never[] = [];
const noNames: ReadonlySet<string> = new Set();

/** The source of a word that is not part of a line, such as a command-line argument. */
const untyped: Source = { start: 0, typed: "", unquoted: "", uses: none, unset: noNames, problem: null };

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
  /** True if the word contains a placeholder for a value that is not known yet. */
  readonly isPending: boolean = false;
  /** The name of an empty or blank variable in the word; undefined if there is none. */
  readonly emptyPart: string | undefined;
  #data: Uint8Array | null | undefined;

  constructor(text: string, more: Partial<Pick<Word, "bare" | "source" | "data">> = {}) {
    this.text = text;
    this.bare = more.bare ?? text;
    this.source = more.source ?? untyped;
    this.#data = more.data;
    for (const { name, value, text } of this.source.uses) {
      this.isPending ||= value.isPending === true;
      this.emptyPart ??= value.emptyPart ?? (text.trim() === "" ? name : undefined);
    }
  }

  /** True if part of the word comes from a variable. */
  get hasValue(): boolean {
    return this.source.uses.length > 0 || this.source.problem !== null;
  }

  /** True if the word looks like an ACL with a password. The name of a variable is no password. */
  get hasPassword(): boolean {
    return aclWithPassword.test(
      this.source.unset.size === 0 ? this.text : this.text.replace(variables, ""),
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
  readonly openQuote: Quote | null;
  /** True if no blank follows the last word. */
  readonly inWord: boolean;
}

/** Splits a line. Never fails: a quote that is not closed is reported. */
export function splitLine(line: string, lookup: Lookup = () => undefined): SplitLine {
  return /["'\\$\t]/.test(line) ? splitWithQuotes(line, lookup) : splitAtSpaces(line);
}

/** Fast path of {@link splitWithQuotes} for a line without quotes, escapes, variables or tabs. */
function splitAtSpaces(line: string): SplitLine {
  const words: Word[] = [];
  let start = 0;
  for (const text of line.split(" ")) {
    if (text !== "") {
      const source = { start, typed: text, unquoted: text, uses: none, unset: noNames, problem: null };
      words.push(new Word(text, { source }));
    }
    start += text.length + 1;
  }
  return { words, openQuote: null, inWord: line !== "" && !line.endsWith(" ") };
}

function splitWithQuotes(line: string, lookup: Lookup): SplitLine {
  const words: Word[] = [];
  let openQuote: Quote | null = null;
  let end = -1;
  for (let start = 0; start < line.length; start = Math.max(start + 1, end)) {
    if (isBlank(line[start])) continue;
    const found: ReturnType<typeof splitSegments> | null = openQuote === null
      ? splitSegments(line, start)
      : null;
    openQuote ??= found!.openQuote;
    const isQuoted = found !== null && findQuote(line, start) !== null;
    // The apostrophe of O'Brien does not take the rest of the line, so that a message can offer that word.
    end = isQuoted || openQuote === null ? found!.end : findBlank(line, start);
    const typed = line.slice(start, end);
    // `${v@Q}` of bash writes an apostrophe as \'.
    const pieces = isQuoted
      ? found.segments.flatMap(readSegment)
      : typed === "\\'"
      ? ["'"]
      : readAsTyped(typed);
    const unquoted = isQuoted ? found.segments.slice(1).map(maskQuoted).join("") : typed;
    const content = new Content(isQuoted);
    for (const piece of pieces) content.add(piece, lookup);
    const hasTabAfter = line[end] === "\t" || undefined;
    words.push(content.word({ start, typed, isQuoted, unquoted, hasTabAfter }));
  }
  return { words, openQuote, inWord: end === line.length };
}

/** @returns The offset of the next blank that has no backslash before it, or the length of the line. */
function findBlank(line: string, at: number): number {
  while (at < line.length && !isBlank(line[at])) at += line[at] === "\\" ? 2 : 1;
  return Math.min(at, line.length);
}

function maskQuoted({ quote, body }: Segment): string {
  return quote === null ? body : '"'.repeat(quote.length + body.length + 1);
}

/** Collects the text, bytes and values of one word. */
class Content {
  #unset: Set<string> | undefined;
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

  add(piece: Piece, lookup: Lookup): void {
    if (typeof piece === "string") return void (this.#text += piece);
    if (piece instanceof Uint8Array) return this.#addBytes(piece);
    const value = lookup(piece.name, piece.field);
    if (value !== undefined) return this.#addValue(piece.name, value);
    (this.#unset ??= new Set()).add(piece.name);
    this.#text += piece.typed;
  }

  #addBytes(bytes: Uint8Array): void {
    this.#bare ??= this.#text;
    this.#parts.push(encoder.encode(this.#text), bytes);
    this.#text = "";
  }

  #addValue(name: string, value: Replacement): void {
    const data = ("data" in value ? value.data : null) ?? new Uint8Array();
    const isFirst = this.#text === "" && this.#parts.length === 0;
    this.#addBytes(data);
    if ("problem" in value) this.#problem ??= value.problem;
    else this.#uses.push({ name, value, text: decoder.decode(data), isFirst });
  }

  word({ start, typed, isQuoted, unquoted, hasTabAfter }: Omit<Source, "uses" | "unset" | "problem">): Word {
    const bare = this.#bare ?? undefined;
    const uses = this.#uses;
    const unset = this.#unset ?? noNames;
    const source = { start, typed, isQuoted, unquoted, hasTabAfter, uses, unset, problem: this.#problem };
    if (this.#parts.length === 0) return new Word(this.#text, { bare, source });
    const bytes = new Uint8Array(Buffer.concat([...this.#parts, encoder.encode(this.#text)]));
    const isNull = bytes.length === 0 && uses.length === 1 && uses[0].value.data === null;
    return new Word(decoder.decode(bytes), { bare, source, data: isNull ? null : bytes });
  }
}
