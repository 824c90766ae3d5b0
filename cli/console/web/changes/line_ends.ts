/** A text area turns each CRLF and CR into LF. These functions keep that out of the data. */

export function toLineFeeds(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

/**
 * @param before The text before an edit, with its own line ends.
 * @param typed The value of the text area after that edit.
 * @param original The text that editing began with. New lines end like its first line.
 * @returns The typed text, in which the lines before and after the edit have their line ends again.
 */
export function keepLineEnds(before: string, typed: string, original: string): string {
  const ends = before.match(/\r\n?|\n/g) ?? [];
  const newEnd = /\r?\n/.exec(original)?.[0] ?? "\n";
  const [old, lines] = [toLineFeeds(before).split("\n"), typed.split("\n")];
  const added = lines.length - old.length;
  const firstChanged = lines.findIndex((line, at) => line !== old[at]);
  const chooseEnd = (at: number) => {
    if (firstChanged < 0 || at < firstChanged) return ends[at];
    return at < firstChanged + added ? newEnd : ends[at - added];
  };
  return lines.map((line, at) => at === lines.length - 1 ? line : line + (chooseEnd(at) ?? newEnd)).join("");
}
