import { noNodeError } from "../../lib/kit/error_text.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import type { Call } from "../call/command_syntax.ts";
import { resolvePath } from "../call/resolve_path.ts";
import { defineCommand, type Shell } from "../session/shell_command.ts";

/** Not in Apache's shell. */
export const cdCommand = defineCommand({
  name: "cd",
  family: "shell",
  usage: "[path]",
  about: "Change the current znode, the base for relative paths",
  operands: [{ name: "path", kind: "cdPath", optional: true, check: (word) => resolvePath(word, "/") }],
  details:
    "Without a path it goes to /, and with - back to the previous znode. In a script, paths are absolute until the first cd.",
  examples: ["cd /app", "cd ..", "cd -"],
  dryRun: (call, shell) => goTo(resolveTarget(call, shell), shell),
  async run(call, shell) {
    const path = resolveTarget(call, shell);
    if (await shell.client.exists(path) === null) throw noNodeError(path);
    goTo(path, shell);
    return { text: null, json: () => ({ path }) };
  },
});

function resolveTarget({ operands: [word] }: Call, { currentZnode, previousZnode }: Shell): string {
  const path = word === undefined
    ? "/"
    : word.bare === "-" && word.text === "-"
    ? previousZnode
    : resolvePath(word, currentZnode ?? "/");
  if (path === null) throw wrongUsage("There is no previous znode to go back to");
  return path;
}

function goTo(path: string, shell: Shell): void {
  shell.previousZnode = shell.currentZnode ?? "/";
  shell.currentZnode = path;
}

/** Not in Apache's shell. */
export const pwdCommand = defineCommand({
  name: "pwd",
  family: "shell",
  about: "Print the current znode",
  examples: ["pwd"],
  needsSession: false,
  keeps: "text",
  inTransaction: "runs",
  run(_call, shell) {
    const path = shell.currentZnode ?? "/";
    return { text: path, json: () => ({ path }), value: { data: path } };
  },
});

/** Not in Apache's shell. */
export const clearCommand = defineCommand({
  name: "clear",
  family: "shell",
  about: "Clear the screen",
  examples: ["clear"],
  needsSession: false,
  inTransaction: "runs",
  run(_call, shell) {
    return { text: shell.screen === null ? null : "\x1b[H\x1b[2J", isExact: true, json: () => ({}) };
  },
});
