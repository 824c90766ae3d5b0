/** Splits a shell script into statements. Words stay as they are written: `shell_script.ts` reads them. */
import { LineError } from "../base/text.ts";

export type Statement =
  | { readonly kind: "command"; readonly words: readonly string[]; readonly line: number }
  | { readonly kind: "&&" | "||"; readonly left: Statement; readonly right: Statement }
  | { readonly kind: "if"; readonly test: Statement; readonly yes: Statement; readonly no: Statement }
  | { readonly kind: "function"; readonly name: string; readonly body: Statement }
  /** "other" is a loop, a `case`, a subshell or a pipeline: its statements may or may not have an effect. */
  | { readonly kind: "list" | "other"; readonly body: readonly Statement[] };

/** @throws {LineError} If the syntax is wrong, or unknown here. */
export function parseShell(text: string): Statement {
  return new Parser(tokenize(text)).parseListUpTo(endOfFile);
}

const closers: Readonly<Record<string, string>> = { "'": "'", '"': '"', "`": "`", "(": ")", "{": "}" };

/**
 * @param at Position of a quote, a backtick or an opening bracket.
 * @returns The position after its counterpart; Infinity if there is none.
 */
export function skipEnclosed(text: string, at: number): number {
  const opener = text[at++];
  while (at < text.length) {
    const char = text[at];
    if (char === closers[opener]) return at + 1;
    if (opener === "'") at++;
    else if (char === "\\") at += 2;
    else if (opener === "`") at++;
    else if (char === "$" && "({".includes(text[at + 1])) at = skipEnclosed(text, at + 1);
    else if (char === "`" || (opener !== '"' && `'"(`.includes(char))) at = skipEnclosed(text, at);
    else at++;
  }
  return Infinity;
}

interface Token {
  readonly text: string;
  readonly line: number;
}

const endOfFile = "";
const operator = /^(?:;;&?|;&|&&|\|[|&]|[\n;&|)]|\((?!\())/;
const redirection = /^(?:\d*(?:<<<|<<-?|[<>][>&|]?)|&>>?)(?!\()[ \t]*/;

/** @returns Words and operators, without comments, redirections and here-documents. */
function tokenize(script: string): Token[] {
  const tokens: Token[] = [];
  const hereDocuments: string[] = [];
  let rest = script, line = 1;
  const take = (length = 0) => {
    if (length === Infinity) throw new LineError(line, "a quote or bracket that is not closed");
    const token = { text: rest.slice(0, length), line };
    line += token.text.split("\n").length - 1;
    rest = rest.slice(length);
    return token;
  };
  const match = (pattern: RegExp) => take(pattern.exec(rest)?.[0].length).text;
  for (;;) {
    match(/^(?:[ \t\r]|\\\n|#.*)*/);
    if (rest === "") return [...tokens, { text: endOfFile, line }];
    const arrow = match(redirection).trim();
    const token = take(operator.exec(rest)?.[0].length ?? (measureWord(rest) || 1));
    if (arrow === "") tokens.push(token);
    else if (/^\d*<<-?$/.test(arrow)) hereDocuments.push(token.text.replace(/["'\\]/g, ""));
    while (token.text === "\n" && hereDocuments.length > 0) {
      if (rest === "") throw new LineError(token.line, "an unterminated here-document");
      if (match(/^[^\n]*\n?/).replace(/^\t+|\r?\n/g, "") === hereDocuments[0]) hereDocuments.shift();
    }
  }
}

function measureWord(text: string): number {
  if (text.startsWith("((")) return skipEnclosed(text, 0);
  let at = 0;
  while (at < text.length) {
    if (/^(?:[$=<>]\(|\$\{)/.test(text.slice(at, at + 2))) at = skipEnclosed(text, at + 1);
    else if ("'\"`".includes(text[at])) at = skipEnclosed(text, at);
    else if (/[ \t\r\n;&|()<>]/.test(text[at])) break;
    else at += text[at] === "\\" ? 2 : 1;
  }
  return at;
}

class Parser {
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  /** Parses statements up to and including one of the tokens `ends`. */
  parseListUpTo(...ends: string[]): Statement {
    const body: Statement[] = [];
    while (!this.#take(...ends)) {
      if (this.#take("\n")) continue;
      const statement = this.#parseAndOr();
      body.push(this.#take("&") ? { kind: "other", body: [statement] } : statement);
      this.#take(";");
    }
    return { kind: "list", body };
  }

  #parseAndOr(): Statement {
    let left = this.#parsePipeline();
    while (this.#take("&&", "||")) {
      left = { kind: this.#taken as "&&" | "||", left, right: this.#parsePipeline() };
    }
    return left;
  }

  #parsePipeline(): Statement {
    if (this.#take("!", "time")) return { kind: "other", body: [this.#parsePipeline()] };
    const first = this.#parseStatement();
    return this.#take("|", "|&") ? { kind: "other", body: [first, this.#parsePipeline()] } : first;
  }

  #parseStatement(): Statement {
    while (this.#take("\n"));
    const { text, line } = this.#tokens[this.#at];
    if (this.#take("if")) return this.#parseIf();
    if (this.#take("case")) return this.#parseCase();
    if (this.#take("{")) return this.parseListUpTo("}");
    if (this.#take("(")) return { kind: "other", body: [this.parseListUpTo(")")] };
    if (this.#take("while", "until")) return this.#parseLoop(this.parseListUpTo("do"));
    if (text === "for") return this.#parseLoop({ kind: "command", words: this.#readWordsUpTo("do"), line });
    if (text === "[[") return { kind: "command", words: this.#readWordsUpTo("]]"), line };
    if (this.#take("function") || this.#tokens[this.#at + 1]?.text === "(") {
      const name = this.#next();
      if (this.#take("(")) this.#readWordsUpTo(")");
      return { kind: "function", name, body: this.#parseStatement() };
    }
    const words: string[] = [];
    while (this.#at < this.#tokens.length - 1 && !operator.test(this.#tokens[this.#at].text)) {
      words.push(this.#next());
    }
    if (words.length === 0 || /^(?:then|else|elif|fi|do|done|esac|\})$/.test(text)) {
      throw new LineError(line, `an unexpected ${text || "end of the file"}`);
    }
    return { kind: "command", words, line };
  }

  #parseIf(): Statement {
    const [test, yes] = [this.parseListUpTo("then"), this.parseListUpTo("elif", "else", "fi")];
    if (this.#taken === "fi") return { kind: "if", test, yes, no: { kind: "list", body: [] } };
    return { kind: "if", test, yes, no: this.#taken === "else" ? this.parseListUpTo("fi") : this.#parseIf() };
  }

  #parseCase(): Statement {
    const body: Statement[] = [];
    while (this.#taken !== "esac" && this.#readWordsUpTo(")", "esac").at(-1) === ")") {
      body.push(this.parseListUpTo(";;", ";&", ";;&", "esac"));
    }
    return { kind: "other", body };
  }

  /** The body is read twice, since an iteration may use what the previous one assigned. */
  #parseLoop(head: Statement): Statement {
    const round = this.parseListUpTo("done");
    return { kind: "other", body: [head, round, round] };
  }

  #readWordsUpTo(...ends: string[]): string[] {
    const words = [this.#next()];
    while (!ends.includes(this.#taken)) words.push(this.#next());
    return words;
  }

  #next(): string {
    const { text, line } = this.#tokens[this.#at++];
    if (text === endOfFile) throw new LineError(line, "an unexpected end of the file");
    return text;
  }

  /** Takes the next token if it is one of these. */
  #take(...texts: string[]): boolean {
    const isNext = texts.includes(this.#tokens[this.#at].text);
    if (isNext) this.#at++;
    return isNext;
  }

  get #taken(): string {
    return this.#tokens[this.#at - 1].text;
  }
}
