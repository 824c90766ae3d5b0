/**
 * Reads the variables that a shell script sets, without running it. This is for `java.env` and similar files
 * when no shell has sourced them.
 *
 * A wrong guess could start a server without its protection, so there are no guesses. These are certain:
 * assignments, quotes, `$NAME`, `${NAME:-word}`, sourced files, and conditions that compare two strings or
 * look for a file. Whatever depends on anything else is marked as uncertain, and the caller reports it. Do
 * not add to the list: the scripts of `zoon install-links` use a real shell.
 */
import { LineError } from "../base/text.ts";
import { parseShell, skipEnclosed, type Statement } from "./shell_syntax.ts";

/** A part of a variable's value. */
export interface Piece {
  readonly text: string;
  /** File and line, or the name of an environment variable. */
  readonly where: string;
  /**
   * - "conditional": the text may or may not be in the value.
   * - "missing": the text names a variable or file that does not exist here. To a shell it is empty.
   * - "unknown": the text is an expression that only a shell can evaluate, such as `$(hostname)`.
   */
  readonly uncertainty?: "conditional" | "missing" | "unknown";
}

export type Value = readonly Piece[];

/** @returns The text that a shell would produce; undefined if only a shell can evaluate it. */
export function resolveText(value: Value): string | undefined {
  const pieces = value.filter(({ uncertainty }) => uncertainty !== "missing");
  return pieces.some(({ uncertainty }) => uncertainty) ? undefined : pieces.map(({ text }) => text).join("");
}

export interface ShellScriptHost {
  /** @returns The value of an environment variable; undefined if it is not set. */
  getEnvironmentVariable(name: string): string | undefined;
  /** @returns undefined if there is no such file. @throws If it cannot be read. */
  readText(path: string): string | undefined;
  readSize(path: string): number | undefined;
  isDirectory(path: string): boolean;
}

/** The result of a condition; undefined if only a shell can evaluate it. */
type Truth = boolean | undefined;
const not = (truth: Truth): Truth => truth === undefined ? undefined : !truth;
const and = (left: Truth, right: Truth): Truth => left === false || right === false ? false : left && right;

const assignment = /^([A-Za-z_]\w*)(\+?)=(.*)$/s;
/** Variables that Bash or Apache's scripts set. They are not empty even if the environment lacks them. */
const presetVariable =
  /^(?:BASH\w*|HOST(?:NAME|TYPE)|(?:OS|MACH)TYPE|E?UID|GROUPS|PPID|PWD|PATH|SHELL|SHLVL|IFS|S?RANDOM|SECONDS|EPOCH\w+|LINENO|REPLY|MAPFILE|_|ZOOBIN(?:DIR)?|ZOOKEEPER_PREFIX|ZOOCFG)$/;
/** Commands that may set the variables that they name. */
const setsNamed = /^(?:for|read|readarray|mapfile|getopts|let|printf -v|\(\(|\w+\[)/;
/** Commands that may set any variable, or end the shell. */
const setsAny = /^(?:eval |builtin |command (?!-[vV])|exec |exit\b|shopt .*aliases|trap .*(?:RETURN|DEBUG))/;
/** Maximum number of sourced files and function calls. It stops infinite recursion. */
const callsMax = 100;

/** Evaluates scripts in the order in which they are sourced, and tracks their variables. */
export class ShellScript {
  /** Statements that could not be evaluated, and so may have set any variable. */
  readonly unread: Piece[] = [];
  readonly exported = new Set<string>();
  /** File and line of the last assignment to each variable. */
  readonly assignedAt = new Map<string, string>();
  readonly #host: ShellScriptHost;
  readonly #values = new Map<string, Value | undefined>();
  readonly #readOnly = new Set<string>();
  readonly #functions = new Map<string, Statement[]>();
  #calls = 0;
  #hasChangedDirectory = false;
  /** The file or function that is being read. `continues` is false after its `return`. */
  #call: { readonly path: string; continues: Truth } = { path: "", continues: true };
  /** File and line of the command that is being read, and whether it certainly runs. */
  #where = "";
  #isCertain = true;

  constructor(host: ShellScriptHost) {
    this.#host = host;
  }

  /** @returns False if there is no such file. */
  source(path: string, isCertain = true): boolean {
    const text = this.#host.readText(path);
    if (text === undefined) return false;
    try {
      this.#runFileOrFunction(parseShell(text), path, isCertain);
    } catch (error) {
      if (!(error instanceof LineError)) throw error;
      this.#where = `${path}:${error.line}`;
      this.unread.push(this.#makeValuePiece(`a script with ${error.message}`, "unknown"));
    }
    return true;
  }

  /** @returns undefined if the variable is not set. */
  valueOf(name: string): Value | undefined {
    if (!this.#values.has(name)) {
      const text = this.#host.getEnvironmentVariable(name);
      if (text !== undefined) this.#values.set(name, [{ text, where: name }]);
      else if (presetVariable.test(name)) return [this.#makeValuePiece(`$${name}`, "unknown")];
    }
    return this.#values.get(name);
  }

  #runFileOrFunction(body: Statement, path: string, isCertain: boolean): void {
    if (this.#calls++ >= callsMax) {
      return void this.unread.push(this.#makeValuePiece("a recursion", "unknown"));
    }
    const caller = this.#call;
    this.#call = { path, continues: true };
    this.#read(body, isCertain || undefined);
    this.#call = caller;
  }

  /** @returns True if the statement succeeds. */
  #read(statement: Statement, isReached: Truth): Truth {
    const runs = and(isReached, this.#call.continues);
    if (runs === false) return undefined;
    switch (statement.kind) {
      case "command":
        this.#where = `${this.#call.path}:${statement.line}`;
        this.#isCertain = runs === true;
        return this.#runCommand(statement.words);
      case "list":
        return statement.body.map((each) => this.#read(each, runs)).at(-1);
      case "&&": {
        const left = this.#read(statement.left, runs);
        return and(left, this.#read(statement.right, and(runs, left)));
      }
      case "||": {
        const fails = not(this.#read(statement.left, runs));
        return not(and(fails, not(this.#read(statement.right, and(runs, fails)))));
      }
      case "if": {
        const holds = this.#read(statement.test, runs);
        this.#read(statement.yes, and(runs, holds));
        return void this.#read(statement.no, and(runs, not(holds)));
      }
      case "function": {
        const { name, body } = statement;
        return void this.#functions.set(name, [...this.#functions.get(name) ?? [], body]);
      }
      case "other":
        return void statement.body.forEach((each) => this.#read(each, undefined));
    }
  }

  #runCommand(written: readonly string[]): Truth {
    const start = written.findIndex((word) => !assignment.test(word));
    if (start < 0) return written.map((word) => this.#expandAssignment(word)()).reduce(and);
    // Whether A stays set after `A=1 command` depends on the command and on the shell.
    if (start > 0) this.#isCertain = false;
    for (const word of written.slice(0, start)) this.#expandAssignment(word)();
    const words = written.slice(start), line = words.join(" ");
    if (/^(?:export|readonly|declare|typeset|local|unset) /.test(line)) return this.#declare(words);
    const values = words.map((word) => this.#expand(word));
    const name = resolveText(values[0]);
    const body = this.#functions.get(name ?? "");
    if (body !== undefined) this.#runFileOrFunction({ kind: "list", body }, this.#call.path, false);
    else if (name === "." || name === "source") this.#include(values[1] ?? [], words[1]);
    else if (name === "[" || name === "[[") return this.#evaluateTest(words.slice(1, -1), name === "[[");
    else if (name === "test") return this.#evaluateTest(words.slice(1), false);
    else if (name === "true" || name === "false" || name === ":") return name !== "false";
    else if (name === "return") this.#call.continues = this.#isCertain ? false : undefined;
    // A conditional `exit` is ignored: if it ran, no server would start.
    else if (name === "exit" && !this.#isCertain) return undefined;
    else if (name === "cd" || name === "pushd") {
      this.#hasChangedDirectory = true;
      this.#assign("PWD", [this.#makeValuePiece("$PWD", "unknown")]);
    } else if (setsNamed.test(line)) {
      for (const [each] of line.matchAll(/(?<![\w${-])[A-Za-z_]\w*/g)) {
        this.#assign(each, [this.#makeValuePiece(`$${each}`, "unknown")]);
      }
    } else if (setsAny.test(line) || (name !== words[0] && !(name ?? words[0]).includes("/"))) {
      this.unread.push(this.#makeValuePiece(words[0], "unknown"));
    }
    return undefined;
  }

  /** Evaluates `export A=1 B` and similar commands, which expand all their arguments before assigning any. */
  #declare([command, ...words]: readonly string[]): Truth {
    const steps = words.filter((word) => !/^-[xrgva-]+$/.test(word)).map((word) => {
      const [name] = /^[A-Za-z_]\w*(?=\+?=|$)/.exec(word) ?? [];
      if (name === undefined) {
        return () => this.unread.push(this.#makeValuePiece(`this "${command}"`, "unknown"));
      }
      const assign = name === word ? undefined : this.#expandAssignment(word);
      return () => {
        assign?.();
        if (command === "unset") this.#assign(name, undefined);
        if (command === "export" && this.#isCertain) this.exported.add(name);
        if (command === "readonly" || /^-\w*r/.test(words[0])) this.#readOnly.add(name);
      };
    });
    for (const step of steps) step();
    return true;
  }

  /** Expands `NAME=word`. @returns A function that assigns it. */
  #expandAssignment(written: string): () => Truth {
    const [, name, plus, word] = assignment.exec(written)!;
    const value = [...(plus && this.valueOf(name)) || [], ...this.#expand(word)];
    return () => {
      this.#assign(name, value);
      return resolveText(value) !== undefined || undefined;
    };
  }

  #assign(name: string, value: Value | undefined): void {
    const isCertain = this.#isCertain && !this.#readOnly.has(name);
    this.#values.set(
      name,
      isCertain ? value : this.#mergeAlternatives(this.valueOf(name) ?? [], value ?? []),
    );
    this.assignedAt.set(name, this.#where);
  }

  /**
   * @returns A value that stands for one of two. If the second only adds to the first, the first is certain.
   */
  #mergeAlternatives(first: Value, second: Value): Value {
    const conditional = (piece: Piece) =>
      piece.uncertainty ? piece : this.#makeValuePiece(piece.text, "conditional");
    // Even if both values are empty, it is uncertain whether the variable is set.
    const mark = this.#makeValuePiece("", "conditional");
    if (first.every((piece) => second.includes(piece))) {
      return [...second.map((piece) => first.includes(piece) ? piece : conditional(piece)), mark];
    }
    // Join alternative flags with a space. Keep other alternatives, such as sizes in `-Xmx$SIZE`, in one
    // word.
    const hasFlags = [...first, ...second].some(({ text }) => /^\s*[-@]/.test(text));
    return [...first, hasFlags ? this.#makeValuePiece(" ") : mark, ...second].map(conditional);
  }

  #include(value: Value, written: string): void {
    const path = this.#resolvePath(resolveText(value));
    if (path === undefined) this.unread.push(this.#makeValuePiece(written, "unknown"));
    else if (!this.source(path, this.#isCertain)) {
      this.unread.push(this.#makeValuePiece(`${written} (no such file)`, "missing"));
    }
  }

  /** @returns undefined if only a shell can tell which file is meant. */
  #resolvePath(text: string | undefined): string | undefined {
    return /[*?[{]/.test(text ?? "") || (this.#hasChangedDirectory && text?.[0] !== "/") ? undefined : text;
  }

  /** @param isBash True for `[[`, which does not split words. */
  #evaluateTest(words: readonly string[], isBash: boolean): Truth {
    if (words[0] === "!" && words.length > 1) return not(this.#evaluateTest(words.slice(1), isBash));
    const texts = words.map((word) => {
      const text = resolveText(this.#expand(word));
      const isOneWord = /^"[^"]*"$/.test(word) || (isBash ? /^[^*?[]*$/ : /^[^\s*?[]+$/).test(text ?? "");
      return isOneWord ? text : undefined;
    });
    if (texts.includes(undefined)) return undefined;
    const [first, second, third] = texts as string[];
    if (texts.length === 1) return first !== "";
    if (texts.length === 3 && /^[=!]?=$/.test(second)) return (first === third) === (second !== "!=");
    if (texts.length !== 2) return undefined;
    if (first === "-n" || first === "-z") return (second === "") === (first === "-z");
    if (!/^-[defrs]$/.test(first) || this.#resolvePath(second) === undefined) return undefined;
    if (this.#host.isDirectory(second)) return first !== "-f";
    // Reading a device could block.
    if (second.startsWith("/dev/")) return undefined;
    try {
      const size = this.#host.readSize(second);
      return first !== "-d" && size !== undefined && (first !== "-s" || size > 0);
    } catch {
      return undefined;
    }
  }

  /** Removes the quotes of a word, and replaces its variables. */
  #expand(word: string, isQuoted = false): Value {
    if (!isQuoted && /^[~(]/.test(word)) {
      return [this.#makeValuePiece(word[0] === "~" ? word : "an array", "unknown")];
    }
    const value: Piece[] = [];
    for (let rest = word, part; rest !== ""; rest = rest.slice(part.length)) {
      const [opening] = (isQuoted ? /^(?:\$[({]|["`])/ : /^(?:\$[({'"]|["'`])/).exec(rest) ?? [];
      part = opening === undefined
        ? /^(?:\\.|\$[A-Za-z_]\w*|\$[\d@*#?$![-]|.[^\\$"'`]*)/s.exec(rest)![0]
        : rest.slice(0, skipEnclosed(rest, opening.length - 1));
      if (opening === "'") value.push(this.#makeValuePiece(part.slice(1, -1)));
      else if (opening === '"') value.push(...this.#expand(part.slice(1, -1), true));
      else if (opening !== undefined || /^\$[\w@*#?$![-]/.test(part)) {
        value.push(...this.#substitute(part, isQuoted));
      } else {
        const escape = isQuoted ? /^\\(?:\n|(?=["\\$`]))/ : /^\\\n?/;
        value.push(this.#makeValuePiece(part.replace(escape, "")));
      }
    }
    return value;
  }

  #substitute(written: string, isQuoted: boolean): Value {
    const [, name, colon, operator, word] = /^\$([A-Za-z_]\w*)$/.exec(written) ??
      /^\$\{([A-Za-z_]\w*)(?:(:?)([-=+])(.*))?\}$/s.exec(written) ?? [];
    if (name === undefined) return [this.#makeValuePiece(written, "unknown")];
    const value = this.valueOf(name);
    if (operator === undefined) return value ?? [this.#makeValuePiece(written, "missing")];
    const hasText = value?.some(({ text, uncertainty }) => text !== "" && !uncertainty);
    const isKnown = hasText || resolveText(value ?? []) !== undefined;
    const isSet = !isKnown ? undefined : colon === "" ? value !== undefined : hasText === true;
    const [usesWord, otherwise] = operator === "+" ? [isSet, []] : [not(isSet), value ?? []];
    if (usesWord === false) return otherwise;
    const expanded = this.#expand(word, isQuoted);
    const result = usesWord ? expanded : this.#mergeAlternatives(otherwise, expanded);
    if (operator === "=") this.#assign(name, result);
    return result;
  }

  #makeValuePiece(text: string, uncertainty?: Piece["uncertainty"]): Piece {
    return { text, where: this.#where, uncertainty };
  }
}
