/** Decodes text files. The library has no dependencies, so it must not import this file. */
import { getBOMEncoding } from "@exodus/bytes/encoding-browser.js";
import { decodeLatin1 } from "./bytes.ts";

/**
 * Reads text as people save it, from a file or an environment variable, with the line ends of any system.
 *
 * @returns The text without a byte-order mark, and with "\n" at the end of each line.
 * @throws {EncodingError} If {@link decodeText} refuses the bytes.
 */
export function normalizeText(source: Uint8Array | string): string {
  const text = typeof source === "string" ? source : decodeText(source);
  // Files that were joined by `cat` or `type` have a byte-order mark at the start of each part.
  return text.replace(/\r*\n|\r/g, "\n").replace(/^\ufeff/gm, "");
}

/** Reads a file that holds one password. Trailing newlines are removed; spaces are kept. */
export function decodePasswordFile(source: Uint8Array | string): string {
  return normalizeText(source).replace(/\n+$/, "");
}

/** A file is not text. The message gives cause and remedy, without the file's name. */
export class EncodingError extends Error {
  override name = "EncodingError";
}

/** @returns A decoder for UTF-8, or for the encoding that a byte-order mark at `start` names. */
export function createTextDecoder(start: Uint8Array, { isLenient = false } = {}): TextDecoder {
  return new TextDecoder(getBOMEncoding(start) ?? "utf-8", { fatal: !isLenient });
}

/** Decodes a text file as {@link createTextDecoder} does. @throws {EncodingError} */
export function decodeText(bytes: Uint8Array): string {
  const decoder = createTextDecoder(bytes);
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch {
    throw new EncodingError(`it is not valid ${decoder.encoding.toUpperCase()}. Save it as UTF-8`);
  }
  return refuseZeroByte(text);
}

/** Decodes a file in which only ASCII matters, such as PEM. Bytes that are not text become U+FFFD. */
export function decodeLeniently(bytes: Uint8Array): string {
  return createTextDecoder(bytes, { isLenient: true }).decode(bytes);
}

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Decodes a file that Apache reads too, such as zoo.cfg. It may also be in ISO 8859-1, as Java reads it, or
 * have a comment in any other encoding that extends ASCII. Such bytes do not change how the rest is read.
 *
 * @throws {EncodingError}
 */
export function decodeApacheText(bytes: Uint8Array): string {
  return refuseZeroByte(decodeLatin1(normalizeToUtf8(bytes))).replace(/[\x80-\xff]+/g, (run) => {
    try {
      return strictUtf8.decode(Uint8Array.from(run, (each) => each.charCodeAt(0)));
    } catch {
      return run;
    }
  });
}

/** UTF-16 without a byte-order mark would pass as UTF-8 with a zero byte beside each letter. */
export const zeroByteProblem =
  "it has a zero byte, as UTF-16 without a byte-order mark has. Save it as UTF-8";

function refuseZeroByte(text: string): string {
  if (text.includes("\0")) throw new EncodingError(zeroByteProblem);
  return text;
}

/**
 * Converts a text file so that ASCII characters can be found in its bytes: removes the byte-order mark, which
 * Notepad adds, and turns UTF-16, which `>` in PowerShell writes, into UTF-8.
 *
 * @throws {EncodingError}
 */
export function normalizeToUtf8(bytes: Uint8Array): Uint8Array {
  const encoding = getBOMEncoding(bytes);
  if (encoding === null) return bytes;
  return encoding === "utf-8" ? bytes.subarray(3) : new TextEncoder().encode(decodeText(bytes));
}
