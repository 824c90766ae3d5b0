/** Suggestions for unknown `zoon` commands that new users are likely to try. */
import { quoteForShell } from "./lib/kit/text/shell_word.ts";
import { serverActions } from "./lib/local_ensemble/server_actions.ts";
import { commandTable } from "./shell/commands/command_table.ts";
import { findCommand } from "./shell/call/find_command.ts";

const guesses: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:start|start-foreground|run|serve|up|standalone)$/,
    "to start one server: zoon server; to start three on this machine: zoon ensemble",
  ],
  [
    /^(?:stop|restart|down)$/,
    "Ctrl-C or SIGTERM stops zoon server and zoon ensemble; for one server of a local ensemble, see zoon ensemble --help",
  ],
  [
    /^(?:cli|client|zkcli(?:\.sh)?|sh|repl|connect)$/i,
    "for the shell, run: zoon shell, or zoon shell -s HOST:PORT",
  ],
  [/^(?:cluster|quorum)$/, "to start three servers on this machine: zoon ensemble"],
  [/^(?:guide|manual|man|docs?|tutorial)$/, "for the manual, run: zoon help guide"],
  [/^(?:benchmark|perf|load)$/, "to measure servers: zoon bench"],
];

/**
 * @param words The arguments of `zoon`, which has no such command.
 * @returns What was probably meant; null if that is unknown.
 */
export function adviseOnUnknownCommand(words: readonly string[]): string | null {
  const [name] = words;
  const guess = guesses.find(([names]) => names.test(name));
  if (guess !== undefined) return `${name} is not a command; ${guess[1]}`;
  if (Object.hasOwn(serverActions, name)) {
    const typed = words.map(quoteForShell).join(" ");
    return `${name} is a subcommand of zoon ensemble; run: zoon ensemble ${typed}`;
  }
  if (name.endsWith(".cfg")) return `to start a server with this file: zoon server ${quoteForShell(name)}`;
  if (name.endsWith(".zk")) return `to run a script: zoon shell -f ${quoteForShell(name)}`;
  return adviseOnShellCommand(words);
}

function adviseOnShellCommand(words: readonly string[]): string | null {
  const command = findCommand(commandTable, words[0]);
  if (command === null) return null;
  if (command.name === "version") return "for the version, run: zoon --version";
  const at = words.findIndex((word, index) =>
    word === "-s" && /^[^/-]\S*:(?:\d|\/\/)/.test(words[index + 1] ?? "")
  );
  // Leave out secret arguments, since this advice may end up in a log.
  const rest = command.secret === true
    ? [words[0], "…"]
    : (at < 0 ? words : words.toSpliced(at, 2)).map(quoteForShell);
  const server = at < 0 ? [] : ["-s", quoteForShell(words[at + 1])];
  return `${words[0]} is a command of the shell: ${["zoon shell", ...server, ...rest].join(" ")}`;
}
