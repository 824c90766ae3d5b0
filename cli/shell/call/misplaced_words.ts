/** Finds words in a single command that probably do not mean what the user intended. */
import { wrongUsage } from "../../lib/kit/errors.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { formatTimeout, isImplausibleTimeout } from "../../lib/kit/text/timeouts.ts";
import { Word } from "../words/words.ts";
import { type CommandSyntax, findFlag } from "./command_syntax.ts";
import { parseCall } from "./parse_call.ts";

/** The flags that stand before the command. */
interface ShellFlags {
  readonly serverSource: "flag" | "variable" | "default";
  readonly hasTimeoutFlag: boolean;
  readonly timeoutMs: number;
}

/** `dns-srv://name`, or a list of `host:port`, perhaps with a chroot. A time such as 12:30 does not match. */
const servers = /^dns-srv:\/\/|^(?!\d+:)(?:[\w.-]+|\[[0-9a-f:.]+\]):\d{1,5}(?:,[\w.:[\],-]+)?(?:\/.*)?$/i;

/**
 * @param words The command's name and all after it.
 * @returns A note to print before the command runs; null if there is nothing to say.
 * @throws {CliError} The command must not run.
 */
export function findMisplacedWords(
  command: CommandSyntax,
  words: readonly string[],
  { serverSource, hasTimeoutFlag, timeoutMs }: ShellFlags,
): string | null {
  if (hasTimeoutFlag && command.name === "wait" && !words.some((word) => /^--?timeout(?:=|$)/.test(word))) {
    return `${notWaitsTimeout}: ${words.map(quoteForShell).join(" ")} --timeout ${suggestTimeout(timeoutMs)}`;
  }
  return (serverSource === "flag" ? null : findServerAfterCommand(command, words, serverSource)) ??
    findMisreadData(command, words);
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
  command: CommandSyntax,
  words: readonly string[],
  source: ShellFlags["serverSource"],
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
  // `create /w- -s host:port` is how a service registers its address.
  if (source === "variable" && command.name === "create") return `${hosts} is taken as data. ${advice}`;
  const asData = hasData ? `\nTo store this text, put -- before it` : "";
  throw wrongUsage(
    `-s after "${words[0]}" does not name the server, so nothing was done. ${advice}${asData}`,
  );
}

/**
 * Detects data that was parsed as a flag: if V is `-p`, `create /a "$V"` is valid, but stores no data.
 * @throws {CliError} For a lone `-` as data, which other tools take for standard input.
 */
function findMisreadData(command: CommandSyntax, texts: readonly string[]): string | null {
  if (command.name !== "set" && command.name !== "create") return null;
  const words = texts.slice(1).map((text) => new Word(text));
  let operands: readonly Word[];
  try {
    ({ operands } = parseCall(command, words).call);
  } catch {
    // Ignore the parse error: it is reported when the command runs.
    return null;
  }
  const [path, data] = operands;
  if (data?.text === "-" && !texts.slice(1, words.indexOf(data) + 1).includes("--")) {
    throw wrongUsage(
      "The data is a lone -, so nothing was written. To read standard input, write -f -; to store the dash, put -- before it",
    );
  }
  const last = texts.at(-1)!;
  if (operands.length !== 1 || !last.startsWith("-") || texts.at(-2)!.startsWith("-")) return null;
  if (findFlag(command, last)?.value !== undefined) return null;
  return `${last} is read as a flag, so ${path.text} gets no data. Data that begins with - comes after --`;
}
