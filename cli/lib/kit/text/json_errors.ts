/**
 * Finds places in JSON text. `JSON.parse` tells neither the line of an error nor that a key is given twice.
 */
import { type JSONVisitor, printParseErrorCode, visit } from "jsonc-parser/lib/esm/main.js";
import { LineError } from "../../../../src/base/text.ts";

/** JSON is nested more deeply than its reader allows. */
export class DepthError extends Error {
  override name = "DepthError";
}

/**
 * @param depthMax Limit of objects and lists inside each other.
 * @throws {LineError | DepthError} A LineError if the text is not JSON, or an object has a key twice.
 */
export function parseJson(text: string, depthMax: number): unknown {
  const keyCount = countKeys(text, depthMax);
  try {
    const value: unknown = JSON.parse(text);
    if (keyCount === countKeys(JSON.stringify(value), depthMax)) return value;
  } catch {
    // The parser below is slower, but reports the line.
  }
  const keys: Set<string>[] = [];
  visitJson(text, {
    onObjectBegin: () => void keys.push(new Set()),
    onObjectEnd: () => void keys.pop(),
    onObjectProperty(key, _offset, _length, line) {
      if (keys.at(-1)!.has(key)) {
        throw new LineError(line + 1, `the key ${JSON.stringify(key)} is given twice`);
      }
      keys.at(-1)!.add(key);
    },
    // The message quotes nothing, since the text may contain a password.
    onError(code, _offset, _length, line, column) {
      const problem = printParseErrorCode(code).replace(/\B[A-Z]/g, " $&").toLowerCase();
      throw new LineError(line + 1, `${problem} in column ${column + 1}`);
    },
  });
  throw new LineError(1, "a mistake follows, but it is nested too deeply to find its line");
}

/** The parser is recursive. It stops early if the stack is full, after some thousands of levels. */
function visitJson(text: string, visitor: JSONVisitor): void {
  try {
    visit(text, visitor, { disallowComments: true });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
}

/** In valid JSON, each colon outside of a string follows a key. @throws {DepthError} */
function countKeys(text: string, depthMax: number): number {
  let [count, depth, isInString] = [0, 0, false];
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === "\\") at++;
    else if (char === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (char === ":") count++;
    else if (char === "}" || char === "]") depth--;
    else if ((char === "{" || char === "[") && ++depth > depthMax) throw new DepthError();
  }
  return count;
}

/**
 * @returns The line of the value that these keys lead to; if there is none, that of the nearest value above
 *   it.
 */
export function findLineOfKeyPath(text: string, keys: readonly PropertyKey[]): number {
  let found = 0;
  const onValue = (
    _offset: number,
    _length: number,
    line: number,
    _column: number,
    getPath: () => PropertyKey[],
  ) => {
    const isOnPath = getPath().every((key, at) => key === keys[at]);
    if (isOnPath) found = line;
    return isOnPath;
  };
  visitJson(text, {
    onObjectBegin: onValue,
    onArrayBegin: onValue,
    onLiteralValue: (_value, ...place) => onValue(...place),
  });
  return found + 1;
}
