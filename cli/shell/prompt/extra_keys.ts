/**
 * The keys of a shell that the runtime's line editor lacks: Ctrl-R searches the history, and Ctrl-Y also puts
 * back a word that Ctrl-W or Alt-D has cut.
 */
import { isControl, type Key, type LineEditor, textKey } from "./line_editor.ts";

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
  readonly #editor: LineEditor;
  #search: Search | null = null;
  #cut = "";
  #wasCutting = false;

  constructor(editor: LineEditor) {
    this.#editor = editor;
  }

  /** Must see every key. @returns False if the key is left to the caller. */
  handle(key: Key): boolean {
    if (this.#search !== null && this.#handleSearchKey(this.#search, key)) return true;
    const wasCutting = this.#wasCutting;
    this.#wasCutting = isCutKey(key);
    if (this.#wasCutting) this.#onCut(key, wasCutting);
    else if (isControl(key, "y")) this.#editor.press({ name: textKey, sequence: this.#cut });
    else if (isControl(key, "r")) {
      this.#showNextMatch(this.#search = { query: "", at: -1, original: this.#editor.line }, -1);
    } else return false;
    return true;
  }

  /** Saves the text that the editor cuts. Consecutive cuts accumulate, as in other shells. */
  #onCut(key: Key, wasCutting: boolean): void {
    const { line, cursor } = this.#editor;
    this.#editor.press(key);
    const from = this.#editor.cursor;
    const cut = line.slice(from, from + line.length - this.#editor.line.length);
    if (wasCutting) this.#cut = from < cursor ? cut + this.#cut : this.#cut + cut;
    else if (cut !== "") this.#cut = cut;
  }

  /** @returns False if the key ends the search and should be handled as usual. */
  #handleSearchKey(search: Search, key: Key): boolean {
    if (isControl(key, "r")) {
      this.#showNextMatch(search, search.at + 1);
    } else if (key.name === "backspace") {
      search.query = [...search.query].slice(0, -1).join("");
      this.#showNextMatch(search, 0);
    } else if (key.name === textKey) {
      search.query += key.sequence;
      this.#showNextMatch(search, search.at);
    } else {
      const isCancelled = isControl(key, "g");
      if (isCancelled) this.#editor.replace(0, Infinity, search.original);
      this.#search = this.prompt = null;
      return isCancelled;
    }
    return true;
  }

  /** Shows the first history line that contains the query, searching from this index. */
  #showNextMatch(search: Search, from: number): void {
    const { query } = search;
    const { history } = this.#editor;
    const at = query === "" ? -1 : history.findIndex((line, place) => place >= from && line.includes(query));
    if (at >= 0) {
      search.at = at;
      this.#editor.replace(0, Infinity, history[at]);
    }
    this.prompt = `(${at < 0 && query !== "" ? "no match for" : "search"} '${query}') `;
  }
}

function isCutKey({ ctrl, meta, name = "" }: Key): boolean {
  return ctrl === true ? ["w", "u", "k"].includes(name) : meta === true && ["d", "backspace"].includes(name);
}
