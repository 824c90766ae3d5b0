/**
 * Turns keys into lines. The line that runs is the line on the screen, and keys act in the order in which
 * they were typed.
 *
 * So keys are held back while a command runs, and while Tab waits for a server. Each line of a pasted script
 * then appears after its own prompt. Ctrl-C and Ctrl-Z are never held back, and Ctrl-D ends the wait of Tab.
 */
import { groupDigits } from "../../lib/kit/text/quantities.ts";
import type { Completion } from "./completion.ts";
import { ExtraKeys } from "./extra_keys.ts";
import { historyLinesMax } from "./history_file.ts";
import type { LineDisplay } from "./line_display.ts";
import { createKeyDecoder, isControl, type Key, LineEditor, textKey } from "./line_editor.ts";

/** A long paste arrives in chunks. The paste is considered finished after this many ms without input. */
const pasteEndMs = 200;

/** Maximum number of completions that Tab lists without asking. */
const hitsShownMax = 100;

/** What the reader needs from its shell. */
export interface ReaderHost {
  formatPrompt(): string;
  /** Prints text by {@link LineReader.printAbove}. */
  print(text: string): void;
  /** @param line The text before the cursor. @returns Null if the server did not answer. Never rejects. */
  complete(line: string): Promise<Completion | null>;
  /** Enter. No key acts until the next call of {@link LineReader.read}. */
  onLine(line: string): void;
  /** Ctrl-C while a command runs. */
  onInterrupt(): void;
  /** Ctrl-Z. */
  onSuspend(): void;
  /** Ctrl-D in an empty line. */
  onEnd(): void;
}

export class LineReader {
  /** Takes the terminal's input. */
  readonly receive: (chunk: Buffer) => void;
  readonly #display: LineDisplay;
  readonly #host: ReaderHost;
  readonly #editor: LineEditor;
  readonly #extraKeys: ExtraKeys;
  readonly #held: Key[] = [];
  /** True while a prompt is shown. */
  #isReading = false;
  /** Identifies the Tab that waits for its completions; null if none waits. */
  #waitingTab: Key | null = null;
  #previousKey: Key = {};
  /** The line for which Tab last asked before printing a long list of completions. */
  #askedAbout: string | null = null;

  /** @param history Earlier lines, the newest first. */
  constructor(display: LineDisplay, history: string[], host: ReaderHost) {
    this.#display = display;
    this.#host = host;
    this.#editor = new LineEditor(history, historyLinesMax, (line) => {
      display.draw(host.formatPrompt(), line, line.length);
      this.stop();
      host.onLine(line);
    });
    this.#extraKeys = new ExtraKeys(this.#editor);
    this.receive = createKeyDecoder(!display.isDumb, (key) => this.#onKey(key));
  }

  /** Shows a prompt, and applies the keys that were held back, up to the end of the next line. */
  read(): void {
    this.#isReading = true;
    this.#release();
  }

  /** Ends the prompt, and leaves its line on the screen. */
  stop(): void {
    this.#isReading = false;
    this.#waitingTab = null;
    this.#display.leave();
  }

  /** Brings the prompt and the line up to date, unless a command runs. */
  draw(): void {
    if (!this.#isReading) return;
    const { line, cursor } = this.#editor;
    this.#display.draw(this.#extraKeys.prompt ?? this.#host.formatPrompt(), line, cursor);
  }

  /** Draws the whole line again, since the screen may have changed. */
  redraw(): void {
    if (!this.#display.isDumb) this.#display.remove();
    this.draw();
  }

  /** Calls a function that writes to the terminal, and draws the line again below its output. */
  printAbove(write: () => void): void {
    this.#display.remove();
    write();
    this.draw();
  }

  /**
   * Drops the keys that were held back, and the rest of their paste.
   * @returns True if that was more than blanks.
   */
  async dropHeldKeys(): Promise<boolean> {
    if (this.#held.length > 0) await this.#waitForEndOfInput();
    return this.#held.splice(0).some(({ sequence }) => sequence?.trim() !== "");
  }

  async #waitForEndOfInput(): Promise<void> {
    for (let seen = -1; this.#held.length !== seen;) {
      seen = this.#held.length;
      await Bun.sleep(pasteEndMs);
    }
  }

  #onKey(key: Key): void {
    if (isControl(key, "z")) return this.#host.onSuspend();
    if (isControl(key, "c")) {
      this.#held.length = 0;
      this.#waitingTab = null;
      if (!this.#isReading) return this.#host.onInterrupt();
    } else if (isControl(key, "d") && this.#waitingTab !== null) {
      // A line must not run without its completion. Other keys may act, such as a Ctrl-U before the Ctrl-D.
      if (this.#held.some(({ name }) => name === "return" || name === "enter")) this.#giveUpTab();
      this.#waitingTab = null;
    }
    this.#held.push(key);
    this.#release();
  }

  #release(): void {
    this.draw();
    while (this.#isReading && this.#waitingTab === null && this.#held.length > 0) {
      const key = this.#held.shift()!;
      const oldLine = this.#editor.line;
      if (!this.#extraKeys.handle(key)) this.#press(key);
      this.#previousKey = key;
      const { line, cursor } = this.#editor;
      if (this.#display.isDumb && cursor < line.length) this.#editor.press({ name: "end" });
      // Up may only add to the line, but the user has not typed that line, and must see all of it.
      if (key.name === textKey || line === oldLine) this.draw();
      else this.redraw();
    }
  }

  #press(key: Key): void {
    if (isControl(key, "c")) {
      this.draw();
      this.#display.leave("^C");
      this.#editor.replace(0, Infinity, "");
    } else if (isControl(key, "d") && this.#editor.line === "") this.#host.onEnd();
    else if (isControl(key, "l")) this.#display.clearScreen();
    else if (key.name === "tab") void this.#complete(key);
    else this.#editor.press(key);
  }

  async #complete(tab: Key): Promise<void> {
    const isRepeated = this.#previousKey.name === "tab";
    const line = this.#editor.line.slice(0, this.#editor.cursor);
    this.#waitingTab = tab;
    const completion = await this.#host.complete(line);
    // Without a connection Tab fails at once, before an Enter that was typed right after it has arrived.
    if (completion === null) await this.#waitForEndOfInput();
    if (this.#waitingTab !== tab) return;
    this.#waitingTab = null;
    if (completion === null) this.#giveUpTab();
    else if (completion.hits.length > 0) this.#applyCompletion(line, completion, isRepeated);
    this.#release();
  }

  #giveUpTab(): void {
    const dropped = this.#held.splice(0).length > 0 ? ", so the keys after it were dropped" : "";
    this.#host.print(`Tab got no answer from the server${dropped}\n`);
  }

  /** Inserts what all hits begin with. If that adds nothing, a second Tab lists the hits. */
  #applyCompletion(line: string, { hits, start, replaced }: Completion, isRepeated: boolean): void {
    if (!replaced.startsWith(start)) {
      this.#editor.replace(line.length - replaced.length, line.length, start);
    } else if (hits.length > hitsShownMax && this.#askedAbout !== line) {
      this.#askedAbout = line;
      this.#host.print(`${groupDigits(hits.length)} names match; press Tab again to list them all\n`);
    } else if (isRepeated) {
      this.#display.leave();
      this.#host.print(`${formatRows(hits, this.#display.columns)}\n`);
    }
  }
}

/** Lists texts from left to right, in columns of one width. */
function formatRows(texts: readonly string[], screenColumns: number): string {
  const width = texts.reduce((widest, text) => Math.max(widest, Bun.stringWidth(text)), 0) + 2;
  const perRow = Math.floor(screenColumns / width) || 1;
  return texts.map((text, at) => {
    const endsRow = (at + 1) % perRow === 0 || at === texts.length - 1;
    return text + (endsRow ? "\n" : " ".repeat(width - Bun.stringWidth(text)));
  }).join("");
}
