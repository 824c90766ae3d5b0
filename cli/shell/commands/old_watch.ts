import type { WatchListener } from "../../../mod.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { Call, OperandSpec, Shell } from "../shell_command.ts";
import type { Word } from "../words.ts";

const newForms = { ls: "ls [-w] path", get: "get [-s] [-w] path", stat: "stat [-w] path" };

/** Words that scripts for ZooKeeper 3.4 commonly use to set a watch. The 3.4 shell accepts any word. */
const watchWords = /^(?:true|false|watch|\d)$/i;

/**
 * Defines the second operand that ZooKeeper 3.4 uses instead of `-w`. It triggers a warning, since most users
 * who pass a second operand mean another path.
 */
export function defineOldWatchOperand(name: keyof typeof newForms): OperandSpec {
  const warning = ({ text }: Word) => {
    if (watchWords.test(text)) return formatOldWatchWarning(name);
    const notRead = `${showText(text)} was not read: ${name} takes one path. Run ${name} once per path`;
    return text.startsWith("/") ? notRead : `${notRead}\n${formatOldWatchWarning(name)}`;
  };
  return { name: "watch", kind: [], optional: true, warning };
}

type WatchingCall = Pick<Call, "operands"> & { readonly flags: { readonly watch: boolean } };

export function setsWatch({ flags, operands }: WatchingCall): boolean {
  return flags.watch || (operands.length > 1 && !operands[1].text.startsWith("/"));
}

export function formatOldWatchWarning(name: keyof typeof newForms): string {
  return `'${name} path [watch]' has been deprecated. Please use '${newForms[name]}' instead.`;
}

/** @returns The listener if the call asks for a watch, in either form. */
export function makeWatchListener(call: WatchingCall, shell: Shell): WatchListener | undefined {
  return setsWatch(call) ? shell.watcher(call.operands[0].text) : undefined;
}
