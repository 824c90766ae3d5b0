/**
 * A text area turns each CRLF and CR into LF, and treats a byte order mark (BOM) as an invisible first
 * character. These functions keep both effects out of the data.
 */
import { diffAllLines, pairLines } from "../line_diff.ts";

/** @returns The value for a text area. */
export function toFieldText(text: string): string {
  return toLineFeeds(splitBom(text).rest);
}

/**
 * @param before The text before an edit, with its own BOM and line ends.
 * @param typed The value of the text area after that edit.
 * @param original The text that editing began with.
 */
export function fromFieldText(before: string, typed: string, original: string): string {
  if (typed === toFieldText(original)) return original;
  if (typed === "") return "";
  const { bom, rest } = splitBom(before || original);
  return bom + keepLineEnds(before && rest, bom === "" ? typed : splitBom(typed).rest, original);
}

function splitBom(text: string): { readonly bom: string; readonly rest: string } {
  const rest = text.replace(/^\uFEFF+/, "");
  return { bom: text.slice(0, text.length - rest.length), rest };
}

function toLineFeeds(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

/**
 * The lines before and after the edit get their line ends again. So does a line of the original that returns,
 * as by Ctrl+Z. Other new lines end like the first line.
 */
function keepLineEnds(before: string, typed: string, original: string): string {
  const ends = before.match(/\r\n?|\n/g) ?? [];
  const newEnd = /\r\n?|\n/.exec(original)?.[0] ?? "\n";
  const [old, lines] = [toLineFeeds(before).split("\n"), typed.split("\n")];
  const added = lines.length - old.length;
  const firstChanged = lines.findIndex((line, at) => line !== old[at]);
  const firstEnds = added > 0 ? findOriginalEnds(splitBom(original).rest, lines) : [];
  const chooseEnd = (at: number) => {
    if (firstChanged < 0 || at < firstChanged) return ends[at];
    return at < firstChanged + added ? firstEnds[at] : ends[at - added];
  };
  let previous = "";
  return lines.map((line, at) => {
    if (at === lines.length - 1) return line;
    const end = chooseEnd(at) ?? newEnd;
    // A CR and the LF of an empty line would be read as one line end.
    previous = previous === "\r" && line === "" && end === "\n" ? "\r" : end;
    return line + previous;
  }).join("");
}

/** @returns For each line, its end in the original; undefined if it had none, or all ends are alike. */
function findOriginalEnds(original: string, lines: readonly string[]): (string | undefined)[] {
  const ends = original.match(/\r\n?|\n/g) ?? [];
  if (new Set(ends).size < 2) return [];
  let next = 0;
  return pairLines(diffAllLines(toLineFeeds(original).split("\n"), lines)).flatMap(({ before, after }) => {
    const end = before === null ? undefined : ends[next++];
    return after === null ? [] : [end];
  });
}
