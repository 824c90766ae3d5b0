import { structuredPatch } from "diff";
import { formatDataExcerpt } from "../kit/text/data_excerpt.ts";
import { formatCount, groupDigits } from "../kit/text/quantities.ts";
import { showText, tryDecodeUtf8 } from "../kit/text/show.ts";

/** Maximum number of added and removed lines. The time to diff is quadratic in this number. */
const editsMax = 1_000;

/** Characters of a long line that are shown before and after its change. */
const contextChars = 60;

/** A line up to this length is not cut. */
const wholeChars = 3 * contextChars;

/** Characters that look like nothing or like a space, and spaces at the end of a line. */
const invisible = /(?! )[\p{Cf}\p{Z}]|(?<![ \t])[ \t]+$/gu;

/** @returns The lines of a unified diff, safe for a terminal. Binary data gets a single line. */
export function diffData(before: Uint8Array | null, after: Uint8Array | null): string[] {
  const [old, now] = [before, after].map((data) =>
    data === null ? "" : data.includes(0) ? null : tryDecodeUtf8(data)
  );
  if (old === null || now === null || old === now) {
    const at = before?.length && after?.length ? measureCommonPrefix(before, after) : 0;
    const sameStart = at > 0 ? `; the first ${groupDigits(at)} are the same` : "";
    return [`(${describe(before)} -> ${describe(after)}${sameStart})`];
  }
  const isOneLine = (text: string) => text !== "" && !text.includes("\n");
  if (isOneLine(old) && isOneLine(now)) {
    return ["@@ -1,1 +1,1 @@", `-${showChange(old, now)}`, `+${showChange(now, old)}`];
  }
  // Most values do not end with a line feed, so mention that only if it changes.
  const end = old.endsWith("\n") || now.endsWith("\n") ? "" : "\n";
  const [oldText, newText] = [old, now].map((text) => text === "" ? "" : text + end);
  const patch = structuredPatch("", "", oldText, newText, "", "", { context: 3, maxEditLength: editsMax });
  const hunks = patch?.hunks ?? [replaceAll(oldText, newText)];
  const formatRange = (start: number, count: number) => `${count === 0 ? start - 1 : start},${count}`;
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${formatRange(oldStart, oldLines)} +${formatRange(newStart, newLines)} @@`,
    ...showLines(lines),
  ]);
}

/** @returns The line that takes the place of a diff of data that may be a secret. */
export function diffSizes(before: Uint8Array | null, after: Uint8Array | null, isProtected = true): string {
  return `(${isProtected ? "protected: " : ""}${describe(before)} -> ${describe(after)})`;
}

/** True if an excerpt shows all of the data, and each of its characters. */
export function fitsExcerpt(data: Uint8Array | null): boolean {
  if (data === null) return true;
  const text = formatDataExcerpt(data);
  return !text.endsWith(` bytes)`) && !text.includes("\t") && text.search(invisible) < 0;
}

/** Trims long lines to the part that changed, and escapes invisible characters in changed lines. */
function showLines(lines: readonly string[]): string[] {
  const partners = pairLines(lines);
  return lines.map((line, at) => {
    const [mark, text, partner] = [line[0], line.slice(1), partners.get(at)];
    if (mark !== "-" && mark !== "+") return mark + showText(excerptWithContext(text, 0, contextChars));
    return mark + (partner === undefined ? escapeInvisible(text) : showChange(text, partner));
  });
}

/** @param partner The line that `text` replaces, or that replaces `text`. */
function showChange(text: string, partner: string): string {
  if (text.length <= wholeChars && !text.includes("\t")) return escapeInvisible(text);
  const start = measureCommonPrefix(text, partner);
  let end = text.length;
  const shift = partner.length - end;
  while (end > start && end + shift > start && text[end - 1] === partner[end + shift - 1]) end--;
  const shown = escapeInvisible(excerptWithContext(text, start, end));
  return text.slice(start, end).includes("\t") ? shown.replaceAll("\t", "\\t") : shown;
}

/** @returns A map from the index of each removed line to the line that replaces it, and vice versa. */
function pairLines(lines: readonly string[]): Map<number, string> {
  const partners = new Map<number, string>();
  let [removed, paired] = [[] as number[], 0];
  for (const [at, line] of lines.entries()) {
    if (line[0] === " ") [removed, paired] = [[], 0];
    if (line[0] === "-") removed.push(at);
    if (line[0] !== "+" || paired === removed.length) continue;
    const partner = removed[paired++];
    partners.set(at, lines[partner].slice(1)).set(partner, line.slice(1));
  }
  return partners;
}

/** @returns The text from `start` to `end`, with some context on both sides. */
function excerptWithContext(text: string, start: number, end: number): string {
  if (text.length <= wholeChars) return text;
  const [from, to] = [Math.max(0, start - contextChars), end + contextChars];
  return `${from > 0 ? "…" : ""}${text.slice(from, to).toWellFormed()}${to < text.length ? "…" : ""}`;
}

function escapeInvisible(text: string): string {
  return showText(text).replace(
    invisible,
    (found) => Buffer.from(found).toString("hex").replace(/../g, "\\x$&"),
  );
}

/** @returns The length of the common prefix. */
function measureCommonPrefix(one: ArrayLike<unknown>, other: ArrayLike<unknown>): number {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return length;
}

function replaceAll(before: string, after: string) {
  const [old, now] = [before, after].map((text) => text === "" ? [] : text.replace(/\n$/, "").split("\n"));
  const lines = old.map((line) => `-${line}`).concat(now.map((line) => `+${line}`));
  return { oldStart: 1, oldLines: old.length, newStart: 1, newLines: now.length, lines };
}

function describe(data: Uint8Array | null): string {
  return data === null ? "no data" : formatCount(data.length, "byte");
}
