import { Word } from "../words/words.ts";
import { type CommandSyntax, findFlag } from "./command_syntax.ts";

/** The context in which the words of a call are parsed. */
export interface CallContext {
  /** True if the shell itself was started with `--json`. */
  readonly json?: boolean;
  /** The base for relative paths; absent if relative paths are not allowed. */
  readonly currentZnode?: string | null;
  /** True if the words come from a line, which may end in a comment. */
  readonly isLine?: boolean;
  /** True if a later line may read the Stat of the result from a variable. */
  readonly withStat?: boolean;
  /** True if the result is stored in a variable. */
  readonly hasVariable?: boolean;
  /** True at the prompt, where a Tab after a path was meant to complete it. */
  readonly isPrompt?: boolean;
  /** True if no error may repeat a word that may be data, since the output may go to a log. */
  readonly hidesData?: boolean;
  /** The variables that are set. */
  readonly names?: Iterable<string>;
}

/** True if an error must not repeat the words of this call. */
export function hidesData(command: CommandSyntax, words: readonly Word[], context: CallContext): boolean {
  return context.hidesData === true && (
    command.literal === true || command.operands.some(({ kind }) => kind === "data") ||
    words.some(({ bare }) => findFlag(command, bare.split("=")[0])?.kind === "data")
  );
}
