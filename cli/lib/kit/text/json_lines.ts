/**
 * Finds places in JSON text. `JSON.parse` tells neither the line of an error nor that a key is given twice.
 */
import { LineError } from "../../../../src/base/text.ts";

/** @throws {LineError} If the text is not JSON, or an object has a key twice. */
export function parseJson(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    if (countKeys(text) === countKeys(JSON.stringify(value))) return value;
  } catch {
    // The scanner is slower, but reports the line number.
  }
  new Scanner(text, () => {}).scan();
  return JSON.parse(text);
}

/** In valid JSON, each colon outside of a string follows a key. */
function countKeys(text: string): number {
  let [count, isInString] = [0, false];
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === "\\") at++;
    else if (char === '"') isInString = !isInString;
    else if (char === ":" && !isInString) count++;
  }
  return count;
}

/**
 * @returns The line of the value that these keys lead to; if there is none, that of the nearest value above
 *   it.
 */
export function findLineOfKeyPath(text: string, keys: readonly PropertyKey[]): number {
  let found = 0;
  new Scanner(text, (path, offset) => {
    if (path.every((key, at) => key === keys[at])) found = offset;
  }).scan();
  return lineAt(text, found);
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split("\n").length;
}

const blanks = /[ \t\r\n]*/y;
const plainCharacters = /[^"\\\0-\x1f]*/y;
const escape = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y;
const literal = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

class Scanner {
  readonly #text: string;
  readonly #onValue: (path: readonly PropertyKey[], offset: number) => void;
  readonly #path: PropertyKey[] = [];
  #at = 0;

  constructor(text: string, onValue: (path: readonly PropertyKey[], offset: number) => void) {
    this.#text = text;
    this.#onValue = onValue;
  }

  scan(): void {
    this.#scanValue();
    this.#skip(blanks);
    if (this.#at < this.#text.length) this.#fail("the end");
  }

  #scanValue(): void {
    this.#skip(blanks);
    this.#onValue(this.#path, this.#at);
    if (this.#consume("{")) {
      const keys = new Set<string>();
      this.#scanItems("}", () => this.#scanKey(keys));
    } else if (this.#consume("[")) {
      let index = 0;
      this.#scanItems("]", () => index++);
    } else if (this.#consume('"')) {
      this.#scanRestOfString();
    } else if (!this.#skip(literal)) {
      this.#fail("a value");
    }
  }

  #scanItems(end: string, readKey: () => PropertyKey): void {
    if (this.#consume(end)) return;
    do {
      this.#path.push(readKey());
      this.#scanValue();
      this.#path.pop();
    } while (this.#consume(","));
    if (!this.#consume(end)) this.#fail(`"," or "${end}"`);
  }

  #scanKey(earlier: Set<string>): string {
    if (!this.#consume('"')) this.#fail("a key in double quotes");
    const start = this.#at - 1;
    this.#scanRestOfString();
    const quoted = this.#text.slice(start, this.#at);
    const key: string = JSON.parse(quoted);
    if (earlier.has(key)) {
      throw new LineError(lineAt(this.#text, start), `the key ${quoted} is given twice`);
    }
    earlier.add(key);
    if (!this.#consume(":")) this.#fail('":"');
    return key;
  }

  #scanRestOfString(): void {
    do this.#skip(plainCharacters); while (this.#skip(escape));
    if (this.#text[this.#at] === "\\") this.#fail("an escape such as \\n or \\\\");
    if (this.#text[this.#at] !== '"') this.#fail("a closing quote");
    this.#at++;
  }

  #consume(char: string): boolean {
    this.#skip(blanks);
    if (this.#text[this.#at] !== char) return false;
    this.#at++;
    return true;
  }

  #skip(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) return false;
    this.#at = pattern.lastIndex;
    return true;
  }

  #fail(expected: string): never {
    // Show only one character, since the text may contain a password.
    const rest = this.#text.slice(this.#at, this.#at + 1).trim();
    const end = this.#at < this.#text.length ? "the end of the line" : "the end of the text";
    const found = rest === "" ? end : JSON.stringify(rest);
    throw new LineError(lineAt(this.#text, this.#at), `expected ${expected}, found ${found}`);
  }
}
