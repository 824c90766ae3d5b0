/** Finds what Tab may complete next in a shell command, both at the prompt and after `zoon shell`. */
import { type Expected, offerWords } from "../../lib/kit/command_line/expected_word.ts";
import { type CommandSyntax, findFlag, listFlagNames, operandAt } from "./command_syntax.ts";
import { findCommand } from "./find_command.ts";

/**
 * @param before The words before the cursor's, from the command's name on.
 * @param isFlag True if the word at the cursor begins as a flag does.
 */
export function findExpectedWord(
  commands: readonly CommandSyntax[],
  before: readonly string[],
  isFlag: boolean,
): Expected {
  const names = commands.map(({ name, about }) => ({ word: name, about }));
  if (before.length === 0) return names;
  const command = findCommand(commands, before[0]);
  if (command === null) return [];
  let operands = 0;
  for (let at = 1; at < before.length; at++) {
    const flag = findFlag(command, before[at]);
    if (flag?.value !== undefined && ++at === before.length) {
      return flag.kind === "file" ? "file" : offerWords(flag.choices ?? []);
    }
    if (flag === null && !/^-\D/.test(before[at])) operands++;
  }
  if (isFlag) return listFlagNames(command).map((word) => ({ word, about: findFlag(command, word)!.about }));
  const { kind = [], name = "" } = operandAt(command, operands) ?? {};
  if (kind === "command") return names;
  if (kind === "path" || kind === "cdPath") return "path";
  if (typeof kind === "object") return offerWords(kind);
  return /file|dir/.test(name) ? "file" : [];
}
