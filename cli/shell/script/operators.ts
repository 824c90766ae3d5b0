/**
 * Explains a line that fails because it has a pipe, a redirection or a second command, as in bash. The parser
 * takes an operator for an ordinary word, so its own error would blame another word.
 */
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { hidesData } from "../call/call_context.ts";
import { listAbsoluteWords } from "../call/parse_call.ts";
import type { QuotingAdvice } from "../call/quoting_advice.ts";
import { describeOperator, operator as refusedOperator } from "../words/word_mistakes.ts";
import type { Word } from "../words/words.ts";
import type { Mistake, Scope, Statement } from "./statement.ts";

/** A line that has failed may also be blamed on an operator that is data elsewhere, as in `ls / |grep a`. */
const operator = new RegExp(`${refusedOperator.source}|^[|&;]`, "s");

/**
 * @param words All words of the line.
 * @param read Reads a part of the line, or a corrected line.
 * @returns A better message than that of the mistake; null if no operator has caused it.
 */
export function explainOperator(
  line: string,
  words: readonly Word[],
  { command, error }: Mistake,
  scope: Scope,
  read: (line: string) => Statement | Mistake | null,
): string | null {
  const word = words.find(({ source }) => operator.test(source.unquoted));
  // The operator may be a part of a password.
  if (word === undefined || command === null || command.secret || words.some((each) => each.hasPassword)) {
    return null;
  }
  const { currentZnode = null, isInTransaction } = scope;
  const isHidden = hidesData(command, words, scope);
  const { start, typed, unquoted } = word.source;
  const { 0: found, index } = operator.exec(unquoted)!;
  const at = start + typed.length - unquoted.length + index;
  const sentence = `This line was not run: ${describeOperator(found)}`;
  const readValid = (text: string) => {
    const statement = read(text);
    return statement === null || "error" in statement ? null : statement;
  };
  const takesData = command.operands.some(({ kind }) => kind === "data");
  // The operator may be a part of data that lacks its quotes.
  const { quotingAdvice } = error as QuotingAdvice;
  const asData = quotingAdvice === undefined ? "" : `\nIf it is data, ${quotingAdvice}`;
  if (found === "<" && takesData) {
    const withFile = `${line.slice(0, at)}-f ${line.slice(at + 1).trimStart()}`.trim();
    return readValid(withFile) &&
      `${sentence}\nTo read the data from a file, write: ${isHidden ? "-f FILE" : withFile}${asData}`;
  }
  const before = readValid(line.slice(0, at));
  if (before === null) return null;
  const rest = isHidden
    ? ["…", found, "…"]
    : [...formatArguments(before, currentZnode), line.slice(at).trimEnd()];
  // A single command has neither the checks of an open transaction nor the servers of a `connect`.
  const advice = /^[;&]+$/.test(found)
    ? "Put each command on a line of its own"
    : isInTransaction
    ? "End the line before it. In your system's shell, you can pipe or redirect the output of a whole script"
    : "Run it in your system's shell, and add the -s and the login of this session: " +
      `zoon shell ${command.name} ${rest.join(" ")}`;
  return `${sentence}\n${advice}${asData}`;
}

/** Leaves out arguments that may be secret. */
function formatArguments({ command, words }: Statement, currentZnode: string | null): string[] {
  if (words.some(({ hasValue }) => hasValue)) return ["…"];
  return listAbsoluteWords(command, words, currentZnode).map(quoteForShell);
}
