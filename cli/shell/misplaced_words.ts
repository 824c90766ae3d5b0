/** Finds words in a single command that probably do not mean what the user intended. */
import { wrongUsage } from "../lib/kit/errors.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import { formatTimeout, isImplausibleTimeout } from "../lib/kit/text/timeouts.ts";
import { findFlag, parseCall } from "./parse_call.ts";
import type { ShellCommand } from "./shell_command.ts";
import type { ShellOptions } from "./shell_options.ts";
import { Word } from "./words.ts";

/** `dns-srv://name`, or a list of `host:port`, perhaps with a chroot. A time such as 12:30 does not match. */
const servers = /^dns-srv:\/\/|^(?!\d+:)(?:[\w.-]+|\[[0-9a-f:.]+\]):\d{1,5}(?:,[\w.:[\],-]+)?(?:\/.*)?$/i;

/**
 * @param words The command's name and all after it.
 * @returns A note to print before the command runs; null if there is nothing to say.
 * @throws {CliError} The command must not run.
 */
export function findMisplacedWords(
  command: ShellCommand,
  words: readonly string[],
  { serverSource, hasTimeoutFlag, timeoutMs }: ShellOptions,
): string | null {
  if (hasTimeoutFlag && command.name === "wait" && !words.some((word) => /^--?timeout(?:=|$)/.test(word))) {
    return `${notWaitsTimeout}: ${words.map(quoteForShell).join(" ")} --timeout ${suggestTimeout(timeoutMs)}`;
  }
  return (serverSource === "flag" ? null : findServerAfterCommand(command, words, serverSource)) ??
    findDataReadAsFlag(command, words);
}

/** Users may expect the shell's `--timeout` to limit a `wait`, but it is the session timeout. */
export const notWaitsTimeout =
  "The shell's --timeout is the session timeout, so wait has no time limit. Put --timeout after wait";

/** @returns The timeout that the user probably meant, with a unit. */
function suggestTimeout(ms: number): string {
  return isImplausibleTimeout(ms) ? `${ms}s` : formatTimeout(ms).replace(" ", "");
}

/**
 * Every other command of `zoon` takes `-s HOST` anywhere. Here `-s` after the command is one of zkCli's
 * flags, mostly `--stat`.
 */
function findServerAfterCommand(
  command: ShellCommand,
  words: readonly string[],
  source: ShellOptions["serverSource"],
): string | null {
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  const hasData = command.operands.some(({ kind }) => kind === "data");
  // Where no data is taken, a host without a port can be recognised, too. `get /a -s true` is zkCli's old
  // form of a watch.
  const isServer = (word: string) =>
    servers.test(word) || (!hasData && /^(?!true$|false$|watch$)\w[\w.,-]*$/.test(word));
  const at = words.findIndex((word, index) => word === "-s" && index + 1 < end && isServer(words[index + 1]));
  if (at < 0 || command.literal === true || command.name === "status") return null;
  const hosts = quoteForShell(words[at + 1]);
  const rest = words.toSpliced(at, 2).map(quoteForShell).join(" ");
  const advice =
    `To name the server, write one of:\n  zoon shell -s ${hosts} ${rest}\n  zoon shell ${rest} --server ${hosts}`;
  if (source === "variable" && hasData) return `${hosts} is taken as data. ${advice}`;
  const asData = hasData ? `\nTo store this text, put -- before it` : "";
  throw wrongUsage(
    `-s after "${words[0]}" does not name the server, so nothing was done. ${advice}${asData}`,
  );
}

/** Detects data that was parsed as a flag. If V is `-p`, `create /a "$V"` is valid, but stores no data. */
function findDataReadAsFlag(command: ShellCommand, words: readonly string[]): string | null {
  const last = words.at(-1)!;
  const mayLackData = command.operands[1]?.kind === "data" && command.operands[1].optional === true;
  if (!mayLackData || words.length < 3 || !last.startsWith("-") || words.at(-2)!.startsWith("-")) return null;
  try {
    const { call } = parseCall(command, words.slice(1).map((word) => new Word(word)));
    if (call.operands.length > 1 || findFlag(command, last)?.value !== undefined) return null;
    const path = call.text(0);
    return `${last} is read as a flag, so ${path} gets no data. Data that begins with - comes after --`;
  } catch {
    // Ignore the parse error: it is reported when the command runs.
    return null;
  }
}
