/** Finds the most readable form of a znode's data. */
import { isSameBytes } from "../../../src/base/bytes.ts";
import { formatCounter, formatHex } from "./changes/hex_text.ts";
import { unpack } from "./gzip.ts";
import { indentJson } from "./indent_json.ts";
import { escapeInvisibleKeepingLines, formatDateTime } from "./text.ts";

/** A way to show data. */
export type DataForm = "text" | "json" | "hex" | "number";

export interface DataShape {
  readonly form: DataForm;
  readonly text: string;
}

/** The possible views of some data, best first. */
export interface ReadableData {
  readonly views: readonly DataShape[];
  /** The unpacked data as it is; null unless it is readable text. */
  readonly text: string | null;
  /** How the data was compressed; null if it was not. */
  readonly packing: string | null;
  /** Bytes after unpacking. */
  readonly bytes: number;
  /** True if only the first part was unpacked or is shown. */
  readonly isCut: boolean;
}

/** Maximum number of bytes shown as hex. */
const hexBytesMax = 16 * 1024;

/** @returns The text; null if the bytes are not UTF-8. `isCut` allows an incomplete character at the end. */
export function decodeUtf8(bytes: Uint8Array, isCut = false): string | null {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
  } catch {
    return null;
  }
}

/** @returns False if the text has control characters, and so is not meant for people. */
export function isReadable(text: string): boolean {
  return !/[\0-\x08\x0e-\x1a\x1c-\x1f]/.test(text);
}

/** @returns Both versions in the most readable form that hides none of their differences. */
export async function formatForDiff(
  before: Uint8Array<ArrayBuffer>,
  after: Uint8Array<ArrayBuffer>,
): Promise<readonly [string, string]> {
  const both = await Promise.all([before, after].map(buildDataViews));
  const isRepacked = both[0].packing !== both[1].packing;
  const [oldText, newText] = both.map(({ text }) => text ?? "");
  const hasMixedEnds = new Set(`${oldText} ${newText}`.match(/\r?\n/g)).size > 1;
  const showsJson = oldText === "" || newText === "" || hasSameJsonSpelling(oldText, newText);
  const format = ({ views, text: exact, bytes, packing }: ReadableData, form: DataForm) => {
    let text = bytes === 0 ? "" : views.find((view) => view.form === form)?.text;
    if (text === undefined || (form === "json" && !showsJson)) return undefined;
    if (form === "text" && hasMixedEnds) text = escapeInvisibleKeepingLines(exact!.replaceAll("\r", "\\x0d"));
    const head = isRepacked && packing !== null ? `(compressed with ${packing})\n` : "";
    // Any four or eight bytes can be read as a number, so the bytes are shown, too.
    return head + text + (form === "number" && bytes > 0 ? `\n${views.at(-1)!.text}` : "");
  };
  const pairs = (["json", "text", "number"] as const)
    .map((form) => both.map((data) => format(data, form)))
    .filter((pair): pair is [string, string] =>
      !pair.includes(undefined) && !both.some(({ isCut }) => isCut)
    );
  const isSame = isSameBytes(before, after);
  return pairs.find(([old, now]) => isSame || old !== now) ?? formatDifferingRows(before, after);
}

/** The JSON view replaces the blanks between tokens, and needless escapes. True if that hides no change. */
function hasSameJsonSpelling(...texts: [string, string]): boolean {
  const [old, now] = texts.map((text) => {
    const layout = text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[\w.+-]+/g, "");
    return `${/\s/.test(layout) ? layout : ""} ${text.match(/\\(?:u.{4}|\/)/g)}`;
  });
  return old === now;
}

/** @returns The rows of two hex dumps that differ. Past the limit, the bytes that differ are counted. */
function formatDifferingRows(before: Uint8Array, after: Uint8Array): [string, string] {
  const offsets = new Set<number>();
  let more = 0;
  for (let at = 0; at < Math.max(before.length, after.length); at++) {
    if (before[at] === after[at]) continue;
    if (offsets.size < hexBytesMax / 16 || offsets.has(at - at % 16)) offsets.add(at - at % 16);
    else more++;
  }
  const formatRows = (bytes: Uint8Array) =>
    [...offsets].filter((at) => at < bytes.length).map((at) => formatHexRow(bytes, at));
  if (offsets.size === 0) return [formatHexView(before), formatHexView(after)];
  return [
    formatRows(before).join("\n"),
    [...formatRows(after), ...more > 0 ? [`… ${more} more bytes differ`] : []].join("\n"),
  ];
}

export async function buildDataViews(packed: Uint8Array<ArrayBuffer>): Promise<ReadableData> {
  const { bytes, packing, isCut } = await unpack(packed);
  const views: DataShape[] = [];
  const text = decodeUtf8(bytes, isCut);
  const isText = text !== null && isReadable(text);
  if (isText) {
    const json = formatJsonView(text);
    if (json !== null) views.push({ form: "json", text: json });
    views.push({ form: "text", text: escapeInvisibleKeepingLines(text) + formatDateNote(text) });
  }
  const number = isText ? null : formatNumberView(bytes);
  if (number !== null) views.push({ form: "number", text: number });
  views.push({ form: "hex", text: formatHexView(bytes) });
  return { views, text: isText ? text : null, packing, bytes: bytes.length, isCut };
}

/** @returns Indented JSON, with dates beside timestamps; null unless it is an object or array. */
function formatJsonView(text: string): string | null {
  const json = indentJson(text.replace(/^\uFEFF/, ""), true);
  return json && escapeInvisibleKeepingLines(json).replace(
    /^(\s*(?:"(?:[^"\\]|\\.)*": )?)(\d{10}|\d{13}|"\d{13}")(,?)$/gm,
    (line, _before, digits) => `${line}${formatDateNote(digits.replaceAll('"', ""))}`,
  );
}

/** @returns Two spaces and the date, if the number is a timestamp from 2001 to 2100; else "". */
function formatDateNote(text: string): string {
  const digits = text.trim();
  if (!/^(?:\d{10}|\d{13})$/.test(digits)) return "";
  const ms = digits.length === 13 ? Number(digits) : Number(digits) * 1000;
  return ms >= 978_307_200_000 && ms < 4_102_444_800_000 ? `  ← ${formatDateTime(ms)}` : "";
}

/** Formats the bytes as a counter, followed by a date if the value looks like a timestamp. */
function formatNumberView(bytes: Uint8Array): string | null {
  const value = formatCounter(bytes);
  return value === null ? null : value + formatDateNote(value);
}

/** @returns A hex dump: each line has an offset, 16 bytes in hex, and the same bytes as characters. */
export function formatHexView(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, hexBytesMax); at += 16) lines.push(formatHexRow(bytes, at));
  if (bytes.length > hexBytesMax) lines.push(`… ${bytes.length - hexBytesMax} more bytes`);
  return lines.join("\n");
}

function formatHexRow(bytes: Uint8Array, at: number): string {
  const row = bytes.subarray(at, at + 16);
  const characters = [...row].map((byte) => byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : "·");
  return `${at.toString(16).padStart(6, "0")}  ${formatHex(row).padEnd(47)}  ${characters.join("")}`;
}
