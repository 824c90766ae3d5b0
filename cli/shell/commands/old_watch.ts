import type { WatchListener } from "../../../mod.ts";
import type { Call, OperandSpec, Shell } from "../shell_command.ts";

const newForms = { ls: "ls [-w] path", get: "get [-s] [-w] path", stat: "stat [-w] path" };

/** ZooKeeper 3.4 has a second operand in place of `-w`. */
export function oldWatchOperand(name: keyof typeof newForms): OperandSpec {
  return { name: "watch", kind: [], optional: true, warning: () => oldWatchWarning(name) };
}

type WatchingCall = Pick<Call, "operands"> & { readonly flags: { readonly watch: boolean } };

export function setsWatch({ flags, operands }: WatchingCall): boolean {
  return flags.watch || operands.length > 1;
}

export function oldWatchWarning(name: keyof typeof newForms): string {
  return `'${name} path [watch]' has been deprecated. Please use '${newForms[name]}' instead.`;
}

/** @returns The listener if the call asks for a watch, in either form. */
export function watchOf(call: WatchingCall, shell: Shell): WatchListener | undefined {
  return setsWatch(call) ? shell.watcher(call.operands[0].text) : undefined;
}
