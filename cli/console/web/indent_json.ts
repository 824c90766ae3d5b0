import { createScanner } from "jsonc-parser/lib/esm/main.js";

/** The indents of deeper JSON could take gigabytes. */
const depthMax = 100;

/**
 * Changes only the blanks between tokens: parsed values would lose digits, and the order of their keys.
 * Final newlines stay, except in a view.
 *
 * @param decodes Also replaces the escapes that a string does not need, which is only for a view.
 * @returns Null unless the text is a JSON object or array.
 */
export function indentJson(text: string, decodes = false): string | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  const scanner = createScanner(text, true);
  let [result, last, depth] = ["", "", 0];
  for (scanner.scan(); scanner.getTokenLength() > 0; scanner.scan()) {
    const token = text.slice(scanner.getTokenOffset(), scanner.getPosition());
    const [isFirst, isEnd] = [last === "{" || last === "[", token === "}" || token === "]"];
    depth += Number(isFirst) - Number(isEnd);
    if (depth > depthMax) return null;
    const blank = last === "," || isFirst !== isEnd ? `\n${"  ".repeat(depth)}` : last === ":" ? " " : "";
    result += blank + (decodes && token[0] === '"' ? JSON.stringify(scanner.getTokenValue()) : token);
    last = token;
  }
  return decodes ? result : result + text.slice(text.trimEnd().length).replace(/[^\n]/g, "");
}
