/**
 * The keys of a shell that the runtime's line editor lacks: Ctrl-R searches the history, and Ctrl-Y also puts
 * back a word that Ctrl-W or Alt-D has cut. All other keys go on to that editor.
 *
 * Keys that come while a command runs are held back until the next prompt, so that each line of a pasted
 * script appears after its own prompt. If the command fails they are dropped, as a script stops at a failure.
 */
import type { Interface, Key } from "node:readline";

type KeyListener = (text: string | undefined, key: Key) => void;

/** A long paste arrives in chunks. The paste is considered finished after this many ms without input. */
const pasteEndMs = 200;

/** The terminal functions that the extra keys need. */
export interface KeyHost {
  /** Earlier lines, the newest first. */
  history(): readonly string[];
  /** False while a command runs. */
  isEditing(): boolean;
  /** Redraws the line after {@link ExtraKeys.prompt} has changed. */
  redraw(): void;
}

/** The editor turns completion off for a Tab in the middle of pasted text. */
type Editor = Interface & { isCompletionEnabled?: boolean };

/**
 * Tells the editor how many rows of its line are above the cursor, which it erases when it draws again. Its
 * own count misses what others have printed, and rows that a paste has filled.
 */
export function setRowsAbove(editor: Interface, rows = editor.getCursorPos().rows): void {
  (editor as Interface & { prevRows: number }).prevRows = rows;
}

interface Search {
  query: string;
  /** History index of the line that is shown; -1 before the first match. */
  at: number;
  /** The line as it was before the search began. */
  readonly original: string;
}

export class ExtraKeys {
  /** The prompt of the active search; null if there is none. */
  prompt: string | null = null;
  readonly #editor: Editor;
  readonly #held: { readonly key: Key; readonly press: () => void }[] = [];
  readonly #host: KeyHost;
  readonly #toEditor: KeyListener;
  #search: Search | null = null;
  #cut = "";
  #wasCutting = false;

  /** Intercepts the key presses from `input` to the editor. The editor must already be listening. */
  constructor(input: NodeJS.ReadStream, editor: Interface, host: KeyHost) {
    this.#editor = editor;
    this.#host = host;
    const listeners = input.listeners("keypress") as KeyListener[];
    this.#toEditor = (text, key) => listeners.forEach((listener) => listener(text, key));
    input.on("keypress", (text: string | undefined, key: Key) => this.#onKey(text, key));
    for (const listener of listeners) input.off("keypress", listener);
  }

  /** Passes on the keys that were held back, up to the end of the next line. */
  release(): void {
    while (this.#held.length > 0 && this.#host.isEditing()) this.#held.shift()!.press();
  }

  /**
   * Drops the keys that were held back, and the rest of their paste.
   * @returns True if that was more than blanks.
   */
  async drop(): Promise<boolean> {
    for (let seen = 0; this.#held.length !== seen;) {
      seen = this.#held.length;
      await Bun.sleep(pasteEndMs);
    }
    return this.#held.splice(0).some(({ key }) => key.sequence?.trim() !== "");
  }

  #onKey(text: string | undefined, key: Key): void {
    if (this.#host.isEditing()) return this.#edit(text, key);
    if (isControl(key, "c")) {
      this.#held.length = 0;
      return this.#toEditor(text, key);
    }
    if (isControl(key, "z")) return this.#toEditor(text, key);
    const { isCompletionEnabled } = this.#editor;
    const press = () => {
      this.#editor.isCompletionEnabled = isCompletionEnabled;
      this.#edit(text, key);
      this.#editor.isCompletionEnabled = true;
    };
    this.#held.push({ key, press });
  }

  #edit(text: string | undefined, key: Key): void {
    if (/^\p{Cc}/u.test(key.sequence ?? "")) setRowsAbove(this.#editor);
    if (this.#search !== null && this.#handleSearchKey(this.#search, text, key)) return;
    const isCutting = isCutKey(key);
    if (isCutting) this.#onCut(text, key);
    else if (isControl(key, "y")) this.#editor.write(this.#cut);
    else if (isControl(key, "r")) {
      this.#showNextMatch(this.#search = { query: "", at: -1, original: this.#editor.line }, -1);
    } else this.#toEditor(text, key);
    this.#wasCutting = isCutting;
  }

  /** Saves the text that the editor cuts. Consecutive cuts accumulate, as in other shells. */
  #onCut(text: string | undefined, key: Key): void {
    const { line, cursor } = this.#editor;
    this.#toEditor(text, key);
    const from = this.#editor.cursor;
    const cut = line.slice(from, from + line.length - this.#editor.line.length);
    if (this.#wasCutting) this.#cut = from < cursor ? cut + this.#cut : this.#cut + cut;
    else if (cut !== "") this.#cut = cut;
  }

  /** @returns False if the key ends the search and should be handled as usual. */
  #handleSearchKey(search: Search, text: string | undefined, key: Key): boolean {
    if (isControl(key, "r")) {
      this.#showNextMatch(search, search.at + 1);
    } else if (key.name === "backspace") {
      search.query = [...search.query].slice(0, -1).join("");
      this.#showNextMatch(search, 0);
    } else if (text !== undefined && !/\p{Cc}/u.test(text) && key.meta !== true) {
      search.query += text;
      this.#showNextMatch(search, search.at);
    } else {
      const isCancelled = isControl(key, "g");
      if (isCancelled) this.#replaceLine(search.original);
      this.#search = this.prompt = null;
      this.#host.redraw();
      return isCancelled;
    }
    return true;
  }

  /** Shows the first history line that contains the query, searching from this index. */
  #showNextMatch(search: Search, from: number): void {
    const { query } = search;
    const history = this.#host.history();
    const at = query === "" ? -1 : history.findIndex((line, place) => place >= from && line.includes(query));
    if (at >= 0) {
      search.at = at;
      this.#replaceLine(history[at]);
    }
    this.prompt = `(${at < 0 && query !== "" ? "no match for" : "search"} '${query}') `;
    this.#host.redraw();
  }

  #replaceLine(line: string): void {
    // Ctrl-U deletes only up to the cursor, so Ctrl-E comes first.
    this.#editor.write(null, { ctrl: true, name: "e" });
    this.#editor.write(null, { ctrl: true, name: "u" });
    this.#editor.write(line);
  }
}

function isCutKey({ ctrl, meta, name = "" }: Key): boolean {
  return ctrl === true ? ["w", "u", "k"].includes(name) : meta === true && ["d", "backspace"].includes(name);
}

function isControl(key: Key, name: string): boolean {
  return key.ctrl === true && key.name === name;
}
