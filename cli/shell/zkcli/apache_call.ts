/** Turns the words of a line for Apache's shell into a call of our command of the same name. */
import { CliError, ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { checkPath } from "../../lib/kit/path_check.ts";
import { formatPerms, parseAcl } from "../../lib/kit/text/acl_text.ts";
import { fromBase64 } from "../../lib/kit/text/show.ts";
import { type Call, findFlag } from "../call/command_syntax.ts";
import { parseCall } from "../call/parse_call.ts";
import { oldVersionWarning } from "../commands/delete.ts";
import { formatOldWatchWarning } from "../commands/old_watch.ts";
import type { Shell, ShellCommand } from "../session/shell_command.ts";
import { Word } from "../words/words.ts";
import type { ApacheCommand } from "./apache_commands.ts";
import { type ApacheCall, readApacheFlags, UnknownFlagError } from "./apache_syntax.ts";

/** An exception that Apache's shell does not catch. It ends a script. */
export class Uncaught extends CliError {
  constructor(exception: string, advice?: string) {
    const sentence = `Exception in thread "main" ${exception}`;
    super(ExitCode.usage, advice ?? sentence, { sentence });
  }
}

/** @param words The words after the command's name. @throws {CliError} With Apache's message. */
export function parseApacheCall(
  command: ShellCommand,
  apache: ApacheCommand,
  words: string[],
  shell: Shell,
): Call {
  const { name } = command;
  const read = (): ApacheCall =>
    apache.letters === undefined
      ? { flags: new Map(), operands: words }
      : readApacheFlags(words, apache.letters);
  let call: ApacheCall;
  try {
    call = read();
  } catch (error) {
    // Accept a flag that `zoon shell` supports and Apache's shell does not.
    if (!(error instanceof UnknownFlagError) || findFlag(command, error.word.split("=")[0]) === null) {
      throw error;
    }
    try {
      return parseAsZoonCall(command, words);
    } catch {
      throw error;
    }
  }
  if (call.operands.length > 1 && (name === "ls" || name === "get" || name === "stat")) {
    shell.warn(formatOldWatchWarning(name));
    // Apache's shell replaces the second word with `-w`, whatever that word is.
    words[1] = "-w";
    call = read();
  } else if (call.operands.length > 1 && name === "delete") {
    // Apache's shell warns, and then ignores that version.
    shell.warn(oldVersionWarning);
  }
  checkAsApache(name, apache, call);
  const flags = Array.from(
    call.flags,
    ([letter, value]) => value === null ? `-${letter}` : `-${letter}=${value}`,
  );
  const operands = call.operands.slice(0, apache.operands[1]);
  // Incompatible flags are rejected first.
  if (name === "create") parseAsZoonCall(command, [...flags, "/"]);
  const aclAt = command.operands.findIndex((operand) => operand.name === "acl");
  if (aclAt in operands) operands[aclAt] = keepValidAclEntries(name, call, operands[aclAt], shell);
  // Apache's shell sets an ACL that locks everybody out. `setAcl -R` continues even if no entry is valid.
  const unchecked = {
    ...command,
    operands: command.operands.map((each, at) => at === aclAt ? { ...each, check: undefined } : each),
    check: name === "setAcl" ? undefined : command.check,
  };
  return parseAsZoonCall(unchecked, [...flags, "--", ...operands]);
}

/** Refuses invalid calls with the messages of Apache's shell, and fills in that shell's defaults. */
function checkAsApache(
  name: string,
  { usage, flagsHelp, operands: [least, most] }: ApacheCommand,
  call: ApacheCall,
): void {
  const { flags, operands } = call;
  const isExact = name === "addWatch" || name === "version";
  const hasWrongMode = !/^persistent(?:_recursive)?$/i.test(flags.get("m") ?? "persistent");
  if (operands.length < least || (isExact && operands.length > most) || hasWrongMode) {
    throw wrongUsage(`${name} ${usage}${flagsHelp === undefined ? "" : `\n${flagsHelp}`}`);
  }
  if (name === "set" && flags.has("b") && fromBase64(operands[1]) === null) {
    throw new Uncaught("java.lang.IllegalArgumentException: Illegal base64 data");
  }
  if (flags.has("v")) parseJavaInt(flags.get("v")!);
  // Without a batch size, our command would use a single delete request, which needs other permissions.
  if (name === "deleteall" && !flags.has("b")) flags.set("b", "1000");
  if (name === "removewatches") {
    for (const letter of [..."cdpra"].filter((each) => flags.has(each)).slice(1)) flags.delete(letter);
  }
}

/**
 * Prints what is wrong with an ACL, as Apache's shell does before it looks at the path.
 *
 * @returns The valid entries. @throws {CliError} There are none.
 */
function keepValidAclEntries(
  name: string,
  { flags, operands }: ApacheCall,
  text: string,
  shell: Shell,
): string {
  const { acl, complaints } = parseAcl(text);
  for (const complaint of complaints) shell.warn(complaint);
  if (acl.length > 0 || flags.has("R")) {
    return acl.map(({ scheme, id, perms }) => `${scheme}:${id}:${formatPerms(perms)}`).join(",");
  }
  checkPath(operands[0], name === "create" && flags.has("s"));
  throw failure(
    `${name === "create" ? "KeeperErrorCode = InvalidACL\n" : ""}Acl is not valid : null`,
  );
}

/** Reads words by the rules of `zoon shell`. @throws {CliError} */
export function parseAsZoonCall(command: ShellCommand, words: readonly string[]): Call {
  const { call, help } = parseCall(command, words.map((word) => new Word(word)));
  if (help) throw wrongUsage(`${command.name} ${command.usage}`);
  return call;
}

export function parseJavaInt(text: string): number {
  const value = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (value === (value | 0)) return value;
  throw new Uncaught(`java.lang.NumberFormatException: For input string: "${text}"`);
}
