/**
 * Explains a line that fails because it has a pipe, a redirection or a second command, as in bash. The parser
 * takes an operator for an ordinary word, so its own error would blame another word.
 */
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { listAbsoluteWords, type QuotingAdvice } from "../parse_call.ts";
import type { Word } from "../words.ts";
import type { Mistake, Scope, Statement } from "./statement.ts";
import { describeOperator } from "./word_warnings.ts";

/** At the start of a word, or a `;` at its end. Only a lone `<` counts, since XML begins with one. */
const operator = /^(?:[12]?>|[|&;]|<$)|;$/;

/**
 * @param words All words of the line.
 * @param read Reads a part of the line, or a corrected line.
 * @returns A better message than that of the mistake; null if no operator has caused it.
 */
export function explainOperator(
  line: string,
  words: readonly Word[],
  { command, error }: Mistake,
  { place = null, isInTransaction }: Scope,
  read: (line: string) => Statement | Mistake | null,
): string | null {
  const word = words.find(({ source }) => operator.test(source.unquoted));
  if (word === undefined || command === null) return null;
  const { start, unquoted } = word.source;
  const { 0: found, index } = operator.exec(unquoted)!;
  const at = line.indexOf(unquoted, start) + index;
  const sentence = describeOperator(found.at(-1)!);
  const readValid = (text: string) => {
    const statement = read(text);
    return statement === null || "error" in statement ? null : statement;
  };
  const takesData = command.operands.some(({ kind }) => kind === "data");
  if (found === "<" && takesData) {
    const withFile = `${line.slice(0, at)}-f${line.slice(at + 1)}`.trim();
    return readValid(withFile) && `${sentence}\nTo read the data from a file, write: ${withFile}`;
  }
  const before = readValid(line.slice(0, at));
  if (before === null) return null;
  // A single command has neither the checks of an open transaction nor the servers of a `connect`.
  const advice = found === ";" || found === "&"
    ? "Put each command on a line of its own"
    : isInTransaction
    ? "End the line before it. In your system's shell, you can pipe or redirect the output of a whole script"
    : "In your system's shell, with -s for the servers that this session has now, and with its login, run: " +
      `zoon shell ${command.name} ${[...formatArguments(before, place), line.slice(at).trimEnd()].join(" ")}`;
  // The operator may be a part of data that lacks its quotes.
  const asData = takesData && !command.secret ? (error as QuotingAdvice).quotingAdvice : undefined;
  return `${sentence}\n${advice}${asData === undefined ? "" : `\nIf it is data, ${asData}`}`;
}

/** Leaves out arguments that may be secret. */
function formatArguments({ command, words }: Statement, place: string | null): string[] {
  if (command.secret === true || words.some(({ hasValue }) => hasValue)) return ["…"];
  return listAbsoluteWords(command, words, place).map(quoteForShell);
}
