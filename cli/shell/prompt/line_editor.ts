/**
 * All that the prompt takes from the runtime's line editor, `node:readline`. Check this file after an upgrade
 * of Bun.
 *
 * The runtime decodes keys, and applies them to the line and the history. Its editor is not connected to the
 * terminal, where it would run Enter before an earlier Tab has completed, draw while a command runs, and lose
 * count of its rows. So the prompt uses no private field. It does rely on two things that are not promised:
 *
 * - the editor of `node:readline/promises` also edits with `TERM=dumb`, unlike that of `node:readline`
 * - `line` and `cursor` may be assigned
 */
import { emitKeypressEvents, type Key } from "node:readline";
import { createInterface, type Interface } from "node:readline/promises";
import { PassThrough } from "node:stream";

export type { Key };

/** The name of a key that stands for one or more characters of text. They are in its `sequence`. */
export const textKey = "text";

/**
 * Matches a chunk of input whose Tab was typed, not pasted: it ends a short chunk, or the chunk has no text.
 * A long paste arrives in chunks, and any of them may end with a Tab.
 */
const typedTab = /^[^\t]{0,200}\t$|^\t+[\r\n]?$/;

export function isControl(key: Key, name: string): boolean {
  return key.ctrl === true && key.name === name;
}

/**
 * @param completes False if every Tab is text.
 * @returns A function that takes the terminal's input, and calls `onKey` for each key in it.
 */
export function createKeyDecoder(completes: boolean, onKey: (key: Key) => void): (chunk: Buffer) => void {
  const source = new PassThrough();
  let text = "";
  let isTabText = true;
  const flushText = () => {
    if (text !== "") onKey({ name: textKey, sequence: text });
    text = "";
  };
  emitKeypressEvents(source);
  source.on("keypress", (char: string | undefined, key: Key) => {
    if (char === "\t" ? isTabText : char !== undefined && char >= " " && char !== "\x7f") {
      text += char;
    } else {
      flushText();
      onKey(key);
    }
  });
  return (chunk) => {
    isTabText = !completes || !typedTab.test(chunk.toString());
    source.emit("data", chunk);
    flushText();
  };
}

/** The line that is being typed, and the earlier lines. It draws nothing. */
export class LineEditor {
  /** Earlier lines, the newest first. */
  history: readonly string[];
  readonly #editor: Interface;

  /** @param onLine Gets the line at Enter. The editor is then empty again. */
  constructor(history: string[], historySize: number, onLine: (line: string) => void) {
    this.history = history;
    this.#editor = createInterface({
      input: new PassThrough(),
      terminal: true,
      history,
      historySize,
      removeHistoryDuplicates: true,
    });
    this.#editor.on("history", (lines) => this.history = lines).on("line", onLine);
  }

  get line(): string {
    return this.#editor.line;
  }

  /** The cursor's offset in the line. */
  get cursor(): number {
    return this.#editor.cursor;
  }

  /** Applies a key. Not for Ctrl-C, Ctrl-Z, or Ctrl-D in an empty line: the runtime would act on those. */
  press(key: Key): void {
    if (key.name === textKey) this.replace(this.cursor, this.cursor, key.sequence!);
    else this.#editor.write(null, key);
  }

  /** Replaces a part of the line, and puts the cursor after the new text. */
  replace(from: number, to: number, text: string): void {
    const { line } = this;
    // A written character makes a step for undo, and ends a walk through the history. The text itself is not
    // written, because the runtime would run the line at a separator such as U+2028.
    this.#editor.write(" ");
    Object.assign(this.#editor, {
      line: line.slice(0, from) + text + line.slice(to),
      cursor: from + text.length,
    });
  }
}
