import type { WatchListener } from "../../../mod.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import type { Call, OperandSpec } from "../call/command_syntax.ts";
import type { Shell } from "../session/shell_command.ts";
import type { Word } from "../words/words.ts";

const newForms = { ls: "ls [-w] path", get: "get [-s] [-w] path", stat: "stat [-w] path" };

/** Words that scripts for ZooKeeper 3.4 commonly use to set a watch. The 3.4 shell accepts any word. */
const watchWords = /^(?:true|false|watch|\d)$/i;

/**
 * Defines the second operand that ZooKeeper 3.4 uses instead of `-w`. Other words are refused, since most
 * users who pass a second operand mean another path.
 */
export function defineOldWatchOperand(name: keyof typeof newForms): OperandSpec {
  const check = (word: Word) => {
    if (watchWords.test(word.text)) return;
    throw wrongUsage(
      `${name} was not run: it takes one path, and not also ${word.quoted}. Run ${name} once per path; for a watch, write -w`,
    );
  };
  return { name: "watch", kind: [], optional: true, check, warning: () => formatOldWatchWarning(name) };
}

type WatchingCall = Pick<Call, "operands"> & { readonly flags: { readonly watch: boolean } };

export function setsWatch({ flags, operands }: WatchingCall): boolean {
  return flags.watch || operands.length > 1;
}

export function formatOldWatchWarning(name: keyof typeof newForms): string {
  return `'${name} path [watch]' has been deprecated. Please use '${newForms[name]}' instead.`;
}

/** @returns The listener if the call asks for a watch, in either form. */
export function makeWatchListener(call: WatchingCall, shell: Shell): WatchListener | undefined {
  return setsWatch(call) ? shell.watcher(call.operands[0].text) : undefined;
}
