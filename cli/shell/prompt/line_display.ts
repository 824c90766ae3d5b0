/**
 * Draws the prompt and the line that is being typed. It remembers what is on the screen, so that a long paste
 * is drawn once. But it never patches the text before the cursor: that may have scrolled out of the window,
 * or another program may have printed over it.
 *
 * A dumb terminal gets no escape sequences. Backspaces erase within a row; for any other change the line is
 * written again below.
 */

/** The terminal that a line is drawn on. */
export interface LineOutput {
  /** 0 or absent if the terminal does not tell its width. */
  readonly columns?: number;
  write(text: string): unknown;
}

/** A cell of the screen. Row 0 is the one with the prompt. */
interface Cell {
  readonly row: number;
  readonly column: number;
}

/** What is on the screen. Both texts begin with the prompt. */
interface Shown {
  readonly prompt: string;
  readonly text: string;
  readonly beforeCursor: string;
  readonly cursor: Cell;
}

const tabColumns = 8;
const eraseDown = "\x1b[J";

export class LineDisplay {
  /** True if the terminal cannot move its cursor. The cursor must then be at the end of the line. */
  readonly isDumb: boolean;
  readonly #output: LineOutput;
  /** Null if no prompt is on the screen. */
  #shown: Shown | null = null;

  constructor(output: LineOutput, isDumb: boolean) {
    this.#output = output;
    this.isDumb = isDumb;
  }

  get columns(): number {
    return this.#output.columns || Infinity;
  }

  /** @param offset The cursor's offset in the line. */
  draw(prompt: string, line: string, offset: number): void {
    const text = makeVisible(prompt + line);
    const end = this.#locateEnd(text);
    const beforeCursor = offset === line.length ? text : makeVisible(prompt + line.slice(0, offset));
    const cursor = offset === line.length ? end : this.#locateEnd(beforeCursor);
    if (!this.#canUpdate(prompt, text)) this.remove();
    if (this.#shown?.text === text) {
      this.#output.write(formatMove(this.#shown.cursor, cursor));
    } else {
      const added = text.slice(this.#eraseDifference(text));
      // After a full row, a terminal keeps its cursor there until another character comes.
      const wrap = !this.isDumb && added !== "" && end.column === 0 ? " \r" : "";
      this.#output.write(added + wrap + formatMove(end, cursor));
    }
    this.#shown = { prompt, text, beforeCursor, cursor };
  }

  /** Leaves the line on the screen, adds a mark to it, and begins a new row. */
  leave(mark = ""): void {
    if (this.#shown === null) return;
    const { text, cursor } = this.#shown;
    this.#output.write(`${this.isDumb ? "" : formatMove(cursor, this.#locateEnd(text))}${mark}\r\n`);
    this.#shown = null;
  }

  /** Makes room for other output: erases the line, or leaves it on a dumb terminal. */
  remove(): void {
    if (this.isDumb) return this.leave();
    if (this.#shown === null) return;
    const { beforeCursor, cursor } = this.#shown;
    // After a resize, some terminals wrap the line anew. The lower count erases no earlier output in any.
    const row = Math.min(cursor.row, this.#locateEnd(beforeCursor).row);
    this.#output.write(`${formatMove({ row, column: 0 }, { row: 0, column: 0 })}\r${eraseDown}`);
    this.#shown = null;
  }

  clearScreen(): void {
    this.remove();
    if (!this.isDumb) this.#output.write(`\x1b[H${eraseDown}`);
  }

  /** @returns False if the whole line must be drawn again. */
  #canUpdate(prompt: string, text: string): boolean {
    if (this.#shown?.prompt !== prompt) return false;
    if (this.isDumb) return true;
    if (!text.startsWith(this.#shown.beforeCursor)) return false;
    // Terminals disagree on the width of emoji and others, so only in ASCII is it certain where to erase.
    return text.startsWith(this.#shown.text) || !/[^ -~]/.test(this.#shown.text);
  }

  /** Erases from the first character that differs from `text`. @returns The length of the text that stays. */
  #eraseDifference(text: string): number {
    if (this.#shown === null) {
      if (!this.isDumb) this.#output.write(`\r${eraseDown}`);
      return 0;
    }
    const { text: old, cursor } = this.#shown;
    let kept = 0;
    while (kept < old.length && old[kept] === text[kept]) kept++;
    // A character beyond ASCII may share its cell with the one before it, as an accent does.
    while (kept > 0 && old.charCodeAt(kept) > 0x7f) kept--;
    const from = this.#locateEnd(old.slice(0, kept));
    if (!this.isDumb) {
      this.#output.write(formatMove(cursor, from) + (kept < old.length ? eraseDown : ""));
    } else if (kept < old.length) {
      if (from.row !== cursor.row) {
        this.leave();
        return 0;
      }
      this.#output.write("\b \b".repeat(cursor.column - from.column));
    }
    return kept;
  }

  /** @returns The cell after a text. A wide character that does not fit into its row begins the next. */
  #locateEnd(text: string): Cell {
    const { columns } = this;
    let [row, column] = [0, 0];
    for (const char of text) {
      const width = char <= "~" ? 1 : Bun.stringWidth(char);
      column += width;
      if (column < columns) continue;
      row++;
      column = column > columns ? width : 0;
    }
    return { row, column };
  }
}

/** Replaces Tabs by spaces, and other control characters by `\xNN`, so that each has a known width. */
function makeVisible(text: string): string {
  return text
    .replace(/[^\P{Cc}\t]/gu, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`)
    .split("\t")
    .map((part, at, { length }) =>
      at === length - 1 ? part : part + " ".repeat(tabColumns - Bun.stringWidth(part) % tabColumns)
    )
    .join("");
}

/** Counts the column from the left edge, so that a wrong width of a character does not add up. */
function formatMove(from: Cell, to: Cell): string {
  const move = (steps: number, back: string, forward: string) =>
    steps === 0 ? "" : `\x1b[${Math.abs(steps)}${steps < 0 ? back : forward}`;
  const toColumn = to.column === from.column ? "" : `\r${move(to.column, "D", "C")}`;
  return move(to.row - from.row, "A", "B") + toColumn;
}
