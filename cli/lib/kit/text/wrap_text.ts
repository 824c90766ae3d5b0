/** Breaks running text into lines at its blanks; a word longer than `width` gets a line of its own. */
export function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of text.split(" ")) {
    if (line !== "" && Bun.stringWidth(line) + 1 + Bun.stringWidth(word) > width) {
      lines.push(line);
      line = word;
    } else {
      line += line === "" ? word : ` ${word}`;
    }
  }
  return [...lines, line];
}

/**
 * Fits help to a terminal: breaks paragraphs again if a line is too long, and indents the rest of a long line
 * below an option.
 */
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
    const words = line.trimStart();
    const indent = " ".repeat(line.length - words.length);
    const isCommand = words.startsWith("$");
    if (isCommand || Bun.stringWidth(line) <= width) lines.push(line);
    else {
      const parts = wrapText(words, width - indent.length - 2).map((part) => part.trim());
      lines.push(indent + parts.join(`\n${indent}  `));
    }
  }
  endParagraph();
  return lines.join("\n");
}
