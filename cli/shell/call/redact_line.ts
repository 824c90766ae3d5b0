/** Cuts a line before its first word that may be secret. The line need not be valid. */
import { variables } from "../words/quoting.ts";
import { splitLine, type Word } from "../words/words.ts";
import { type CommandSyntax, findFlag } from "./command_syntax.ts";
import { findCommand } from "./find_command.ts";

/** What to hide. Each level includes the ones before it. */
type Level = "logins" | "passwords" | "data";

/** @returns The line with `***` in place of its end; the same line if it has nothing to hide. */
export function redactLine(commands: readonly CommandSyntax[], line: string, level: Level): string {
  const all = splitLine(line).words;
  const [name, ...words] = all.slice(all[1]?.text === "=" ? 2 : 0);
  const command = findCommand(commands, name?.text ?? "");
  const findValueName = (word: Word | undefined) => command && findFlag(command, word?.text ?? "")?.value;
  const [first, second] = words.filter((word, at) =>
    !word.bare.startsWith("-") && !findValueName(words[at - 1])
  );
  const mayBeLogin = ({ text }: Word) => /^(?!\/).*:/.test(text);
  const takesData = command === null || command.literal ||
    command.operands.some(({ kind }) => kind === "data");
  const isHidden = (word: Word, at: number) => {
    // Only the scheme of `addauth` is shown.
    if (command?.secret) {
      return word !== first || (second === undefined && level !== "logins") || mayBeLogin(word);
    }
    if (level === "logins") return false;
    // An unknown command may be a misspelt `addauth`.
    if (command === null && mayBeLogin(word)) return true;
    // Data such as digest:sha256:… has no permissions at its end.
    const isData = takesData && word === second && !/:[cdrwa]+$/.test(word.text);
    if (command?.operands.at(-1)?.name === "acl" && word.hasPassword && !isData) return true;
    const isVariable = word.source.unset.size > 0 && word.text.replace(variables, "") === "";
    if (level !== "data" || isVariable) return false;
    // A stray quote can join a path and the data after it.
    if (!word.source.isQuoted && /["'].*[ \t]/.test(word.source.typed.slice(0, 1_000))) return true;
    const isDataFlag = findValueName(words[at - 1]) === "text" || word.text.startsWith("--data=");
    return isDataFlag || (takesData && word !== first && at > words.indexOf(first));
  };
  const hidden = words.find(isHidden);
  return hidden === undefined ? line : `${line.slice(0, hidden.source.start)}***`;
}
