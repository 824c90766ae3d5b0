/** Splits a list at its commas. Blanks around the items, and empty items, are dropped. */
export function splitCommaList(text: string): string[] {
  return text.split(",").map((item) => item.trim()).filter((item) => item !== "");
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
