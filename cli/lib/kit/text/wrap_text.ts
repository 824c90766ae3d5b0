import { isTerminal } from "../../../../src/io/process/is_terminal.ts";

/** Breaks running text into lines at spaces; a word longer than `width` gets a line of its own. */
export function wrapText(text: string, width: number): string[] {
  return Bun.wrapAnsi(text, width).split("\n");
}

/** @returns The width for help text: the terminal's width, or 80 columns in a pipe. */
export function getHelpWidth(stream: "stdout" | "stderr" = "stdout"): number {
  // Loading the stream would make a pipe non-blocking, also for the other programs that write to it.
  return isTerminal(stream === "stdout" ? 1 : 2) && process[stream].columns || 80;
}

/** Fits help text to a width: rewraps paragraphs with an overlong line, and wraps long indented lines. */
export function fitText(text: string, width: number): string {
  const lines: string[] = [];
  let paragraph: string[] = [];
  const endParagraph = () => {
    const isLong = paragraph.some((line) => Bun.stringWidth(line) > width);
    lines.push(...(isLong ? wrapText(paragraph.join(" "), width) : paragraph));
    paragraph = [];
  };
  for (const line of text.split("\n")) {
    if (/^\S/.test(line)) {
      paragraph.push(line);
      continue;
    }
    endParagraph();
    lines.push(...(/^ +\$ /.test(line) ? wrapCode(line, width, "sh") : wrapIndented(line, width)));
  }
  endParagraph();
  return lines.join("\n");
}

/** Wraps a long line. Continuation lines align with its second column, or else are indented. */
export function wrapIndented(line: string, width: number): string[] {
  if (Bun.stringWidth(line) <= width) return [line];
  const margin = /^ */.exec(line)![0];
  const term = /^ *\S.*?  +/.exec(line)?.[0];
  const hasColumns = term !== undefined && term.length <= width / 2;
  const [start, indent] = hasColumns ? [term, term.length] : [margin, margin.length + 2];
  return wrapText(line.slice(start.length), width - indent)
    .map((part, index) => (index === 0 ? start : " ".repeat(indent)) + part.trim());
}

/** How a long line of each language can be broken without changing its meaning. */
const languages: Readonly<Record<string, { comment: string; breaksAfter: RegExp; lineEnd: string }>> = {
  // Never break after a flag, which belongs with its value.
  sh: { comment: "#", breaksAfter: /^(?!--?\w)/, lineEnd: " \\" },
  ts: { comment: "//", breaksAfter: /(?:[,={|&+?:]|=>)$/, lineEnd: "" },
};

/**
 * Breaks a line of code that is too long, so that it still works when it is pasted. Its comment moves above
 * it. Text in quotes, and a line of an unknown language, stay whole.
 */
export function wrapCode(line: string, width: number, language: string): string[] {
  if (Bun.stringWidth(line) <= width || !Object.hasOwn(languages, language)) return [line];
  const { comment, breaksAfter, lineEnd } = languages[language];
  const margin = /^ */.exec(line)![0];
  const words = [...line.match(/(?:\\.|"(?:\\.|[^"])*"|'[^']*'|`[^`]*`|\S)+/g) ?? []];
  const remark = words.includes(comment) ? words.splice(words.indexOf(comment)).slice(1).join(" ") : "";
  const lines = remark === "" ? [] : wrapText(remark, width - margin.length - comment.length - 1)
    .map((part) => `${margin}${comment} ${part}`);
  const pieces: string[] = [];
  for (const [index, word] of words.entries()) {
    if (index === 0 || breaksAfter.test(words[index - 1])) pieces.push(word);
    else pieces[pieces.length - 1] += ` ${word}`;
  }
  for (const [index, piece] of pieces.entries()) {
    const room = width - (index === pieces.length - 1 ? 0 : lineEnd.length);
    if (index === 0) lines.push(margin + piece);
    else if (Bun.stringWidth(`${lines.at(-1)} ${piece}`) <= room) lines.push(`${lines.pop()} ${piece}`);
    else lines.push(lines.pop() + lineEnd, `${margin}    ${piece}`);
  }
  return lines;
}
