/** Bash passes the line as typed and inserts completions verbatim, so this file handles the quoting. */

export interface BashLine {
  /** The words after `zoon`, without their quotes. The last one is at the cursor, and may be empty. */
  readonly words: string[];
  /** Turns a completion of the last word into the text that Bash must insert. */
  quote(completion: string): string;
}

/** @param breaks `COMP_WORDBREAKS`. Bash replaces only what follows the last of these, or an open quote. */
export function readBashLine(line: string, breaks: string): BashLine {
  const words: string[] = [];
  let word: string | null = null;
  let quote: string | null = null;
  let afterBreak = 0;
  let afterQuote = 0;
  for (let at = 0; at < line.length; at++) {
    const char = line[at];
    if (quote === null && /\s/.test(char)) {
      if (word !== null) words.push(word);
      word = null;
      afterBreak = 0;
      continue;
    }
    word ??= "";
    const next = line[at + 1] ?? "";
    if (char === quote) quote = null;
    else if (quote === null && /["']/.test(char)) [quote, afterQuote] = [char, word.length];
    else if (char === "\\" && (quote === null || (quote === '"' && /["\\$`]/.test(next)))) {
      word += line[++at] ?? "";
    } else {
      word += char;
      if (quote === null && /[=:]/.test(char) && breaks.includes(char)) afterBreak = word.length;
    }
  }
  return {
    words: [...words, word ?? ""].slice(1),
    quote(completion) {
      if (quote === null) return completion.slice(afterBreak).replace(/[^\w/.,:=+%\-\u00a1-\uffff]/g, "\\$&");
      const rest = completion.slice(afterQuote);
      return quote === "'"
        ? rest.replaceAll("'", "'\\''")
        : rest.replace(/["\\$`]/g, "\\$&").replaceAll("!", '"\\!"');
    },
  };
}
