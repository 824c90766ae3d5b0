/** Prints data from znodes on a terminal: escapes what a terminal would act on, without losing a byte. */

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

/**
 * Characters that a terminal would act on: control characters except tab, line feed and CR LF, and those that
 * change the writing direction.
 */
const control = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]|\r(?!\n)/;
const unsafe = new RegExp(`${control.source}|[\\u202a-\\u202e\\u2066-\\u2069]`);
const unsafeOrBackslash = /[\0-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\\]/gu;

/** @returns The bytes as text; null if they are not UTF-8. */
export function tryDecodeUtf8(bytes: Uint8Array): string | null {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

/**
 * Formats data for a terminal: printable UTF-8 unchanged, else with `\xNN`, `\n`, `\t`, `\r` and `\\`. Typed
 * between double quotes, the result gives the same bytes again.
 */
export function showData(bytes: Uint8Array): string {
  const text = tryDecodeUtf8(bytes);
  return text === null ? escapeData(bytes) : showText(text);
}

/** Like {@linkcode showData}, for a file or pipe: a mark of the writing direction is ordinary text there. */
export function showDataOffTerminal(bytes: Uint8Array): string {
  const text = tryDecodeUtf8(bytes);
  return text === null || control.test(text) ? escapeData(bytes) : text;
}

/** Like {@linkcode showData}, but always on one line: it also escapes line feeds, tabs and backslashes. */
export function escapeData(bytes: Uint8Array): string {
  const text = tryDecodeUtf8(bytes);
  if (text !== null) return escapeText(text);
  let shown = "";
  for (let at = 0; at < bytes.length;) {
    const length = measureUtf8Sequence(bytes, at);
    if (length === 0) {
      shown += escapeByte(bytes[at]);
      at++;
    } else {
      shown += escapeText(strict.decode(bytes.subarray(at, at + length)));
      at += length;
    }
  }
  return shown;
}

/** Formats text as {@linkcode showData} does. */
export function showText(text: string): string {
  return unsafe.test(text) ? escapeText(text) : text;
}

/** @returns The bytes; null if Java's basic decoder would not accept the text. */
export function fromBase64(text: string): Uint8Array | null {
  try {
    return /\s/.test(text) ? null : Uint8Array.fromBase64(text);
  } catch {
    return null;
  }
}

const edge = "+-------------------------------------------------+";
const rule = `+--------${edge}----------------+`;

/**
 * Formats data as rows of 16 bytes with their characters beside them. Empty data gives "".
 *
 * @see Apache's HexDumpOutputFormatter, by Netty's ByteBufUtil.prettyHexDump
 */
export function hexDump(bytes: Uint8Array): string {
  if (bytes.length === 0) return "";
  const lines = [`         ${edge}`, "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |", rule];
  for (let row = 0; row < bytes.length; row += 16) {
    const part = bytes.subarray(row, row + 16);
    let hex = "";
    let chars = "";
    for (const byte of part) {
      hex += ` ${byte.toString(16).padStart(2, "0")}`;
      chars += byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : ".";
    }
    lines.push(`|${row.toString(16).padStart(8, "0")}|${hex.padEnd(49)}|${chars.padEnd(16)}|`);
  }
  lines.push(rule);
  return lines.join("\n");
}

function escapeText(text: string): string {
  return text.replace(unsafeOrBackslash, (char) => {
    if (char === "\\") return "\\\\";
    if (char === "\n") return "\\n";
    if (char === "\r") return "\\r";
    if (char === "\t") return "\\t";
    return Array.from(encoder.encode(char), escapeByte).join("");
  });
}

function escapeByte(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, "0")}`;
}

/** @returns Length of the UTF-8 sequence at this place; 0 if there is none. */
function measureUtf8Sequence(bytes: Uint8Array, at: number): number {
  const lead = bytes[at];
  const length = lead < 0x80 ? 1 : lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
  if (length === 0 || at + length > bytes.length) return 0;
  return tryDecodeUtf8(bytes.subarray(at, at + length)) === null ? 0 : length;
}
