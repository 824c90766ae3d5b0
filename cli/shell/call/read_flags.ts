/** Reads the words that are flags, and their values. */
import { Word } from "../words/words.ts";
import {
  type Call,
  type CommandSyntax,
  commonFlags,
  findFlagName,
  type FlagSpec,
  type FlagTable,
  getAcceptedFlags,
} from "./command_syntax.ts";
import { dashAdvice, throwUnknownFlag, usageError } from "./usage_text.ts";

export function looksLikeFlag(command: CommandSyntax, { bare, text }: Word): boolean {
  if (bare.length < 2 || bare[0] !== "-") return false;
  // In a flag, only the value may come from a variable, as in --timeout=$time.
  if (bare !== text && !bare.includes("=")) return false;
  return !/[0-9.]/.test(bare[1]) || findFlagName(command.flags, bare.slice(0, 2)) !== null;
}

interface FlagUse {
  readonly name: string;
  readonly spec: FlagSpec;
  /** Offset of the flag's value in the same word, as in `-t5`; null if there is none. */
  readonly valueAt: number | null;
}

export function readFlagWord(command: CommandSyntax, { text }: Word, isHidden = false): FlagUse[] {
  const flags = getAcceptedFlags(command);
  const equals = text.indexOf("=");
  const typed = equals < 0 ? text : text.slice(0, equals);
  // `ls -?` prints help in Apache's shell.
  const name = text === "-?" ? "help" : findFlagName(flags, typed);
  if (name === null) {
    return (text.startsWith("--") ? null : readCombinedFlags(flags, text)) ??
      throwUnknownFlag(command, text, isHidden);
  }
  if (equals >= 0 && flags[name].value === undefined) throw usageError(command, `${typed} takes no value`);
  return [{ name, spec: flags[name], valueAt: equals < 0 ? null : equals + 1 }];
}

/** Reads `-sw` and `-t5`. @returns Null if a letter is not a flag. */
function readCombinedFlags(flags: FlagTable, text: string): FlagUse[] | null {
  const uses: FlagUse[] = [];
  for (let at = 1; at < text.length; at++) {
    const name = findFlagName(flags, `-${text[at]}`);
    if (name === null) return null;
    const spec = flags[name];
    const takesValue = spec.value !== undefined;
    uses.push({ name, spec, valueAt: takesValue && at + 1 < text.length ? at + 1 : null });
    if (takesValue) break;
  }
  return uses;
}

const absent = new WeakMap<CommandSyntax, Call["flags"]>();

/** @returns The values that a command's flags have when no flag is given. */
function defaultFlagValues(command: CommandSyntax): Call["flags"] {
  if (!absent.has(command)) {
    const values = Object.entries(command.flags).map((
      [name, { value }],
    ) => [name, value === undefined ? false : undefined]);
    absent.set(command, Object.fromEntries(values));
  }
  return absent.get(command)!;
}

export function parseFlagValues(
  command: CommandSyntax,
  given: ReadonlyMap<string, Word | null>,
  isHidden: boolean,
): Call["flags"] {
  if (given.size === 0) return defaultFlagValues(command);
  const values: Record<string, unknown> = { ...defaultFlagValues(command) };
  for (const [name, word] of given) {
    if (Object.hasOwn(commonFlags, name)) continue;
    const read = command.flags[name].read;
    try {
      values[name] = word === null ? true : read === undefined || word.isPending ? word.text : read(word);
    } catch (error) {
      // Data such as -very is read as a flag with its value.
      const mayBeData = isHidden && word!.bare === "" && !word!.hasValue;
      throw mayBeData ? usageError(command, `The value of --${name} is not valid${dashAdvice}`) : error;
    }
  }
  return values;
}
