/**
 * Finds the places that read a flag: `flags.name`, `flags[name]`, and each use of a variable that was taken
 * out of the flags. It relies on the layout that the formatter gives the sources.
 */

export interface FlagRead {
  readonly start: number;
  readonly end: number;
  /** The key in the flags; for `flags[name]`, the text between the brackets. */
  readonly name: string;
  /** The text of the default in `{ name = 1 } = flags`. */
  readonly fallback?: string;
  /** True in `{ name }`, where the variable is also the key. */
  readonly isShorthand?: boolean;
}

const flags = String.raw`(?<![\w#]|[^.]\.)(?:call\.|this\.#)?flags`;
const property = new RegExp(String.raw`${flags}(?:\.(?!length)\w+\b(?!\()|\[.+?\])`, "g");
const typeOfFlags = String.raw`(?:Pick<)?\w+Flags\b|FlagValues<|\{ readonly \w+\?[^}]*\}[,)]`;
/** What follows the pattern in `{ name } = flags` and `{ name }: LockFlags`. */
const afterPattern = new RegExp(String.raw`^(?: =\s+(?:.* : )?${flags};|: (?:${typeOfFlags}))`);

export function findFlagReads(source: string): FlagRead[] {
  const code = blankTexts(source);
  const properties = [...code.matchAll(property)].map(({ 0: { length }, index: start }) => {
    const name = /flags[.[]"?(.+?)"?\]?$/.exec(source.slice(start, start + length))![1];
    return { start, end: start + length, name };
  });
  const variables = [...code.matchAll(/\{/g)].flatMap(({ index: open }) => {
    const close = findClosing(code, open + 1);
    const isPattern = afterPattern.test(code.slice(close + 1, close + 120)) ||
      code.endsWith("{ flags: ", open);
    return isPattern ? findVariableReads(source, code, open, close) : [];
  });
  return [...properties, ...variables].sort((one, other) => one.start - other.start);
}

/** @returns The uses of the variables that the pattern between the braces `open` and `close` declares. */
function findVariableReads(source: string, code: string, open: number, close: number): FlagRead[] {
  const from = code.endsWith("const ", open) ? close + 1 : findBody(code, close);
  const scope = code.slice(from, findClosing(code, from));
  const commas = [...code.slice(0, close).matchAll(/,/g)].map(({ index }) => index)
    .filter((at) => at > open && findClosing(code, at) === close);
  return [open, ...commas].flatMap((at, index) => {
    const entry = source.slice(at + 1, commas[index] ?? close).trim();
    const [, key, variable, fallback] = /^(?:"?([\w-]+)"?: )?(\w+)(?: = (.*))?$/s.exec(entry) ?? [];
    if (variable === undefined) return [];
    // Neither a property, nor a key, nor the parameter of an arrow function.
    const use = String.raw`(?<![\w#]|[^.]\.)${variable}\b(?!:|\) =>)`;
    return [...scope.matchAll(new RegExp(use, "g"))].map((found) => {
      const [start, end] = [from + found.index, from + found.index + variable.length];
      const isShorthand = code[findClosing(code, end)] === "}" &&
        /(?:[^$]\{|,)\s*$/.test(code.slice(from, start)) &&
        /^\s*[,}]/.test(code.slice(end));
      return { start, end, name: key ?? variable, fallback, isShorthand };
    });
  });
}

/** @returns Where the body of the function begins that has a parameter at `at`. */
function findBody(code: string, at: number): number {
  while (at < code.length && code[at] !== ")") at = findClosing(code, at + 1);
  return code.indexOf(" {\n", at) + 2;
}

/** @returns The place of the bracket that closes what is open at `from`. */
function findClosing(code: string, from: number): number {
  for (let at = from, depth = 1; at < code.length; at++) {
    if ("([{".includes(code[at])) depth++;
    if (")]}".includes(code[at]) && --depth === 0) return at;
  }
  return code.length;
}

const comment = /\/\/.*|\/\*[^]*?\*\//;
const quoted = /"(?:\\.|[^"\n])*"|'(?:\\.|[^'\n])*'/;
/** A slash divides, unless it stands where a value begins. */
const expression = /(?<=[(!]|[=,:&|?>] |return |^ +)\/(?:\\.|\[.*?\]|[^/\n])+\//;
const text = new RegExp([comment, quoted, expression].map(({ source }) => source).join("|"), "my");
const inTemplate = /(?:\\.|\$(?!\{)|[^`$])*/y;

/** @returns The source with spaces in place of comments, strings and regular expressions. `${…}` stays. */
function blankTexts(source: string): string {
  /** The braces that are open: true for one in a template. */
  const braces: boolean[] = [];
  let code = "";
  const blank = (pattern: RegExp) => {
    pattern.lastIndex = code.length;
    code += " ".repeat(pattern.exec(source)?.[0].length ?? 0);
  };
  for (blank(text); code.length < source.length; blank(text)) {
    const char = source[code.length];
    code += char;
    if (char === "{") braces.push(false);
    if (char !== "`" && !(char === "}" && braces.pop())) continue;
    blank(inTemplate);
    if (source[code.length] === "$") braces.push(true);
    code += source[code.length] === "$" ? "${" : "`";
  }
  return code;
}
