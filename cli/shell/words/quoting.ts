/**
 * Reads and writes quotes and escapes. They work much as in bash:
 *
 * 1. A word that begins with a quote is read as in bash. Double quotes also have `\n \t \r \0 \xNN \uNNNN`.
 * 2. Any other word stays as typed, except for `\` before a blank. So JSON needs no quotes.
 *
 * `word_mistakes.ts` refuses the words for which that is not what bash would do.
 */

export type Quote = "'" | '"' | "$'";

/** A part of a word that is in one pair of quotes, or in none. */
export interface Segment {
  readonly quote: Quote | null;
  /** As typed, without the quotes. */
  readonly body: string;
}

export interface Variable {
  readonly typed: string;
  readonly name: string;
  readonly field: string | undefined;
}

/** Text, bytes that need not be text, or a variable. */
export type Piece = string | Uint8Array | Variable;

/** Capture groups: the name in `$name`, the name in `${name}`, and the field in `${name.field}`. */
export const variables = /\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:\.([^}$]*))?\})/g;

/** Finds the quotes of the word at `start`, and its end, as bash does. */
export function splitSegments(line: string, start: number) {
  const segments: Segment[] = [];
  let at = start;
  while (at < line.length && !isBlank(line[at])) {
    const quote = findQuote(line, at);
    const from = at + (quote?.length ?? 0);
    const closing = quote?.at(-1);
    at = from;
    while (at < line.length && (quote ? line[at] !== closing : !isBlank(line[at]) && !findQuote(line, at))) {
      // In `$$'a'`, the second `$` opens no quote.
      const isPair = line[at] === "\\" ? quote !== "'" : quote === null && line.startsWith("$$", at);
      at += isPair ? 2 : 1;
    }
    segments.push({ quote, body: line.slice(from, at) });
    if (at >= line.length) return { segments, end: line.length, openQuote: quote };
    if (quote !== null) at++;
  }
  return { segments, end: at, openQuote: null };
}

/** @returns The quote that opens at this offset; null if there is none. */
export function findQuote(line: string, at: number): Quote | null {
  const char = line[at];
  return char === "'" || char === '"' ? char : char === "$" && line[at + 1] === "'" ? "$'" : null;
}

export function isBlank(char: string): boolean {
  return char === " " || char === "\t";
}

/** @returns A function that splits text at the escapes, which `decode` reads, and at variables. */
function defineReader(escapes: RegExp, decode: (escape: string) => Piece, hasVariables = true) {
  const pattern = new RegExp(hasVariables ? `${escapes.source}|${variables.source}` : escapes.source, "gs");
  return (text: string): Piece[] => {
    if (!/[\\$]/.test(text)) return [text];
    const pieces: Piece[] = [];
    let end = 0;
    for (const { 0: typed, 1: bareName, 2: nameInBraces, 3: field, index } of text.matchAll(pattern)) {
      const name = bareName ?? nameInBraces;
      pieces.push(text.slice(end, index), name === undefined ? decode(typed) : { typed, name, field });
      end = index + typed.length;
    }
    pieces.push(text.slice(end));
    return pieces;
  };
}

const controls: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  e: "\x1b",
  E: "\x1b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

function dropBackslash(escape: string): string {
  return escape.slice(1);
}

function decodeEscape(escape: string): Piece {
  const [letter, number] = [escape[1], parseInt(escape.slice(2), 16)];
  if (letter === "x") return Uint8Array.of(number);
  // Half a surrogate pair stands for any invalid code point.
  if (letter === "u" || letter === "U") return number > 0x10ffff ? "\ud800" : String.fromCodePoint(number);
  if (letter === "c") return Uint8Array.of(escape.charCodeAt(2) & 0x1f);
  return /\d/.test(letter) ? Uint8Array.of(parseInt(escape.slice(1), 8)) : controls[letter] ?? letter;
}

/** Reads a word that does not begin with a quote. */
export const readAsTyped = defineReader(/\\[\\ \t]/, (escape) => escape === "\\\\" ? escape : escape[1]);

/** Like {@link readAsTyped}, but with the escapes that the user may expect from double quotes. */
export const readWithEscapes = defineReader(
  /\\(?:[\\ \t]|\$(?=\{?[A-Za-z_])|x(?!3\d|[46][1-9a-fA-F]|[57][\daA])[\da-fA-F]{2})|^\\["']/,
  (escape) => escape === "\\\\" ? escape : decodeEscape(escape),
);

const readers = {
  none: defineReader(/\\./, dropBackslash),
  "'": (text: string): Piece[] => [text],
  '"': defineReader(/\\(?:["\\$`ntr0]|x[\da-fA-F]{2}|u[\da-fA-F]{4})/, decodeEscape),
  "$'": defineReader(
    /\\(?:[abeEfnrtv\\'"?]|[0-7]{1,3}|x[\da-fA-F]{1,2}|u[\da-fA-F]{1,4}|U[\da-fA-F]{1,8}|c[A-Za-z])/,
    decodeEscape,
    false,
  ),
};

export function readSegment({ quote, body }: Segment): Piece[] {
  return readers[quote ?? "none"](body);
}

/** Reads double quotes with only the escapes that bash has. */
export const readDoubleQuotesAsBash = defineReader(/\\["\\$`]/, dropBackslash);

/**
 * @returns How to type a word so that it is read back as it is, and no rule refuses it.
 * @param quote The kind of quotes that the user has begun. The result then ends in a quote.
 */
export function quoteWord(text: string, quote: Quote | null = null): string {
  if (quote === null && /^(?![-#~=])[^\s\\$`;&|<>"'{*\p{Cc}]+$/u.test(text)) return text;
  if (/\p{Cc}/u.test(text)) return quotePieces([text]);
  const prefersDouble = quote === '"' || text.includes("'");
  return prefersDouble && !/["\\$`*]/.test(text) ? `"${text}"` : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Writes pieces in quotes. Variables stay variables. */
export function quotePieces(typed: readonly Piece[]): string {
  const isPrintable = (piece: Piece) => piece instanceof Uint8Array && piece[0] >= 0x20 && piece[0] < 0x7f;
  const pieces = typed.map((piece) =>
    isPrintable(piece) ? String.fromCharCode(...piece as Uint8Array) : piece
  )
    .filter((piece) => piece !== "");
  if (
    pieces.some((piece) => typeof piece === "string" ? /\p{Cc}/u.test(piece) : piece instanceof Uint8Array)
  ) {
    return quoteControls(pieces);
  }
  if (pieces.every((piece) => typeof piece === "string")) {
    return quoteWord(pieces.join("").toWellFormed(), "'");
  }
  const parts = pieces.map((piece, at) => {
    if (typeof piece === "string") return piece.replace(/["\\$`]/g, "\\$&");
    const [{ name, typed }, next] = [piece as Variable, pieces[at + 1]];
    return typeof next === "string" && /^\w/.test(next) && !typed.endsWith("}") ? `\${${name}}` : typed;
  });
  // Only single quotes make a * in a path plain.
  return `"${parts.join("").replace(/\*+/g, `"'$&'"`)}"`.replace(/(?<=\*')""$/, "");
}

function quoteControls(pieces: readonly Piece[]): string {
  const named: Readonly<Record<string, string>> = { "\n": "n", "\r": "r", "\t": "t", "\\": "\\", "'": "'" };
  const escapeBytes = (bytes: Uint8Array) => bytes.toHex().replace(/../g, "\\x$&");
  const escape = (char: string) => char in named ? `\\${named[char]}` : escapeBytes(Buffer.from(char));
  // Bash has no way to write a zero byte.
  const escapeText = (text: string) =>
    text.split("\0").map((part) => part.replace(/[\\'\p{Cc}]/gu, escape)).join(`'"\\0"$'`);
  const parts = pieces.map((piece) => {
    if (typeof piece === "string") return escapeText(piece);
    if (!(piece instanceof Uint8Array)) return `'"${piece.typed}"$'`;
    return piece[0] === 0 ? escapeText("\0") : escapeBytes(piece);
  });
  return `$'${parts.join("").toWellFormed()}'`;
}
