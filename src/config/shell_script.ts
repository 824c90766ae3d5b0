/**
 * Reads the variables that a shell script sets, without running it: `java.env` and the like, from which
 * Apache's start scripts take the JVM flags.
 *
 * It knows assignments, quotes, `$NAME`, `${NAME:-word}` and included files. It takes every assignment as
 * done, also those behind an `if`. What only a shell can tell stays in the value as a {@link Gap}.
 */

/** A part of a value that is unknown here, such as `$(hostname)` or a variable without a value. */
export interface Gap {
  /** As written in the script. */
  readonly text: string;
  /** A variable that neither the script nor the environment sets. To a shell it is empty. */
  readonly isUnset: boolean;
}

export interface Assignment {
  readonly name: string;
  /** The value. A character from {@link gapOf} stands for each gap. */
  readonly value: string;
  readonly line: number;
  /** Path of the script. */
  readonly path: string;
  /** False if the value contains the variable's earlier one, or may be assigned only sometimes. */
  readonly replaces: boolean;
}

/** What {@link ShellScript} needs. */
export interface ShellWorld {
  /** @returns The value of a variable that no script has set. */
  variable(name: string): string | undefined;
  /** @returns The text of an included script; undefined if there is none. */
  include(path: string): string | undefined;
}

/** Gaps are characters of a private area of Unicode, so that a value stays a string. */
const firstGap = 0xe000;
const gapsMax = 0x1000;
const includesMax = 20;

const opening: ReadonlySet<string> = new Set(["if", "case", "for", "while", "until"]);
const closing: ReadonlySet<string> = new Set(["fi", "esac", "done"]);

/** Collects the assignments of scripts that run one after the other. */
export class ShellScript {
  readonly assignments: Assignment[] = [];
  /**
   * Scripts that are included and cannot be read: their path is unknown here, or there is no such file.
   * `where` is the line.
   */
  readonly unread: { readonly gap: Gap; readonly where: string }[] = [];
  readonly #world: ShellWorld;
  readonly #values = new Map<string, string>();
  readonly #gaps: Gap[] = [];
  #includes = 0;

  constructor(world: ShellWorld) {
    this.#world = world;
  }

  /** @returns The gap that a character of a value stands for; undefined for ordinary text. */
  gapOf(character: string): Gap | undefined {
    return this.#gaps[character.charCodeAt(0) - firstGap];
  }

  /** Takes a script. */
  run(text: string, path: string): void {
    let at = 0, depth = 0;
    let isIncluding = false;
    while (at < text.length) {
      const [blank] = /^(?:[\s;&|()<>{}]|\\\n|#[^\n]*)*/.exec(text.slice(at))!;
      at += blank.length;
      if (at >= text.length) return;
      const start = at;
      const word = this.#word(text, at);
      at = Math.max(word.end, at + 1);
      const raw = text.slice(start, at);
      if (isIncluding) {
        isIncluding = false;
        // Behind an "if" or "&&", the script itself looks whether there is a file.
        const mayMiss = depth > 0 || /&&.*$/.test(text.slice(0, start));
        this.#include(word.value, raw, `${path}:${lineOf(text, start)}`, mayMiss);
        continue;
      }
      if (raw === "." || raw === "source") isIncluding = true;
      else if (opening.has(raw)) depth++;
      else if (closing.has(raw)) depth--;
      const [head, name, plus] = /^([A-Za-z_]\w*)(\+?)=/.exec(raw) ?? [];
      if (head === undefined) continue;
      const value = word.value.slice(head.length);
      const isLonger = plus === "+" || raw.includes(`$${name}`) || raw.includes(`\${${name}`);
      this.assignments.push({
        name,
        // What the variable had before was reported with its own assignment.
        value: this.#word(text, start, name).value.slice(head.length),
        line: lineOf(text, start),
        path,
        replaces: !isLonger && depth === 0,
      });
      this.#values.set(name, plus === "+" ? `${this.valueOf(name) ?? ""}${value}` : value);
    }
  }

  #include(path: string, written: string, where: string, mayMiss: boolean): void {
    if ([...path].some((character) => this.gapOf(character) !== undefined)) {
      this.unread.push({ gap: { text: written, isUnset: true }, where });
      return;
    }
    if (this.#includes++ >= includesMax) return;
    const text = this.#world.include(path);
    if (text !== undefined) this.run(text, path);
    else if (!mayMiss) this.unread.push({ gap: { text: `${written} (no such file)`, isUnset: true }, where });
  }

  /** @returns A variable as the scripts leave it. Its gaps are characters: see {@link gapOf}. */
  valueOf(name: string): string | undefined {
    return this.#values.get(name) ?? this.#world.variable(name);
  }

  /**
   * Reads the word at `at`, with its quotes removed and its variables replaced.
   * @param hidden A variable that counts as empty.
   */
  #word(text: string, at: number, hidden?: string): { readonly value: string; readonly end: number } {
    let value = "";
    let quote = "";
    while (at < text.length) {
      const char = text[at];
      if (quote === "'") {
        if (char === "'") quote = "";
        else value += char;
        at++;
      } else if (char === "\\") {
        const next = text[at + 1] ?? "";
        // Between double quotes, a backslash is an escape only before these.
        value += next === "\n" ? "" : quote === '"' && !/["\\$`]/.test(next) ? `\\${next}` : next;
        at += 2;
      } else if (char === '"' || (char === "'" && quote === "")) {
        quote = quote === char ? "" : char;
        at++;
      } else if (char === "$" || char === "`") {
        const { text: found, end } = this.#expansion(text, at, hidden);
        value += found;
        at = end;
      } else if (quote === "" && /[\s;&|()<>]/.test(char)) break;
      else {
        value += char;
        at++;
      }
    }
    return { value, end: at };
  }

  #expansion(text: string, at: number, hidden?: string): { readonly text: string; readonly end: number } {
    const rest = text.slice(at, at + 4096);
    const [plain, name] = /^\$([A-Za-z_]\w*)/.exec(rest) ?? [];
    if (plain !== undefined) {
      return { text: this.#known(name, plain, hidden), end: at + plain.length };
    }
    const [braces, inner, operator, word] = /^\$\{([A-Za-z_]\w*)(?:(:?[-=+])([^{}]*))?\}/.exec(rest) ?? [];
    if (braces !== undefined) {
      const end = at + braces.length;
      if (operator === undefined) return { text: this.#known(inner, braces, hidden), end };
      const value = inner === hidden ? "" : this.valueOf(inner) ?? "";
      const other = () => this.#word(`"${word}"`, 0, hidden).value;
      if (operator.endsWith("+")) return { text: value === "" ? "" : other(), end };
      return { text: value === "" ? other() : value, end };
    }
    const length = /^\$[^({]/.test(rest) ? 2 : closingOf(rest);
    return { text: this.#gap({ text: rest.slice(0, length), isUnset: false }), end: at + length };
  }

  #known(name: string, written: string, hidden?: string): string {
    if (name === hidden) return "";
    return this.valueOf(name) ?? this.#gap({ text: written, isUnset: true });
  }

  #gap(gap: Gap): string {
    if (this.#gaps.length < gapsMax) this.#gaps.push(gap);
    return String.fromCharCode(firstGap + this.#gaps.length - 1);
  }
}

function lineOf(text: string, at: number): number {
  return text.slice(0, at).split("\n").length;
}

/** @returns Where a `$(…)`, a `${…}` or a part between backticks ends. */
function closingOf(text: string): number {
  if (text[0] === "`") return (text.indexOf("`", 1) + 1) || text.length;
  const [open, close] = text[1] === "{" ? ["{", "}"] : ["(", ")"];
  let depth = 0;
  for (let at = 1; at < text.length; at++) {
    if (text[at] === open) depth++;
    else if (text[at] === close && --depth === 0) return at + 1;
  }
  return text.length;
}
