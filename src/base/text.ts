import { decodeLatin1 } from "./bytes.ts";

/**
 * Reads text as people save it, from a file or an environment variable: in any encoding of
 * {@link decodeText}, with the line ends of any system.
 *
 * @returns The text without a byte-order mark, and with "\n" at the end of each line.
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

/** Splits a list at its commas. Blanks around the items, and empty items, are dropped. */
export function splitCommaList(text: string): string[] {
  return text.split(",").map((item) => item.trim()).filter((item) => item !== "");
}

/**
 * Decodes a text file in any usual encoding: UTF-8 or UTF-16, with or without a byte-order mark, else
 * ISO-8859-1.
 */
export function decodeText(bytes: Uint8Array): string {
  const plain = normalizeToUtf8(bytes);
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(plain);
  } catch {
    return decodeLatin1(plain);
  }
}

/**
 * Converts a text file so that ASCII characters can be found in its bytes: removes the byte-order mark, which
 * Notepad adds, and turns UTF-16, which `>` in PowerShell writes, into UTF-8.
 */
export function normalizeToUtf8(bytes: Uint8Array): Uint8Array {
  if (bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf) return bytes.subarray(3);
  const encoding = detectEncoding(bytes);
  return encoding === "utf-8" ? bytes : new TextEncoder().encode(new TextDecoder(encoding).decode(bytes));
}

/** Detects UTF-16 by its byte-order mark, or by the zero byte of a leading ASCII character. */
export function detectEncoding([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  if (first === 0 && second > 0) return "utf-16be";
  return first > 0 && second === 0 ? "utf-16le" : "utf-8";
}

/** A line of a text file cannot be parsed. The message says why, without the file's name. */
export class LineError extends Error {
  override name = "LineError";
  /** Counted from 1. */
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}
