/** Declares the flags and operands of a command, and the call that the parser makes of them. */
import type { Word } from "../words/words.ts";

/** One flag. Its key in {@linkcode CommandSyntax} is the long name: `stat` means `--stat`. */
export interface FlagSpec {
  /** The single-dash name, as in Apache's shell: a letter, or a word such as `file`. */
  readonly short?: string;
  /** Name of the flag's value in the help; absent if the flag takes no value. */
  readonly value?: string;
  /**
   * A `time` gets a warning about a doubtful unit, and Tab completes a `file`. For `data`, an error suggests
   * quotes around its words.
   */
  readonly kind?: "time" | "file" | "data";
  /** Turns the value into what the command needs (default: its text). @throws {CliError} */
  readonly read?: (word: Word) => unknown;
  readonly about: string;
  /** Values that Tab completion offers. */
  readonly choices?: readonly string[];
  /** True if the flag may be repeated. Its values are joined by commas. */
  readonly repeats?: boolean;
}

/** Flags of one command by long name. */
export type FlagTable = Readonly<Record<string, FlagSpec>>;

/** Kind of an operand. It tells the parser what to check, and Tab what to offer. */
export type OperandKind =
  /** The path of a znode. It may be relative to the current znode (`cd`). */
  | "path"
  /** A path that the command resolves itself. */
  | "cdPath"
  /** A connection string, which may end in a chroot. */
  | "servers"
  /** A znode's data. The flags `--file` and `--base64` apply to it, and it is never a comment. */
  | "data"
  | "command"
  | "time"
  | "text"
  /** Neither a path nor free text. Tab offers these words. */
  | readonly string[];

export interface OperandSpec {
  readonly name: string;
  readonly kind: OperandKind;
  readonly optional?: boolean;
  /** True if an omitted path means the current znode (`cd`). */
  readonly here?: boolean;
  /** True if the last operand may be given several times. */
  readonly repeats?: boolean;
  /** @throws {CliError} If the operand is invalid. */
  readonly check?: (word: Word) => unknown;
  /** @returns A warning if the operand may not do what the user intended; otherwise undefined. */
  readonly warning?: (word: Word) => string | undefined;
}

/** Values of the flags. For a flag without a value: whether it is present. */
export type FlagValues<F extends FlagTable> = {
  readonly [K in keyof F]: string extends K ? unknown
    : F[K] extends { readonly read: (word: Word) => infer T } ? T | undefined
    : F[K] extends { readonly value: string } ? string | undefined
    : boolean;
};

/** A parsed call of a command. */
export interface Call<F extends FlagTable = FlagTable> {
  readonly flags: FlagValues<F>;
  /** All operands. The required ones are present, and paths are absolute and valid. */
  readonly operands: readonly Word[];
  /** The operand of kind `data`, or the content of `--file`; null if there is neither. */
  readonly data: Uint8Array | null;
  /**
   * True if the result is printed as JSON. A command that prints its text piece by piece must not do so then.
   */
  readonly json: boolean;
  /** True if `--json` prints the Stat of the result, or a later line may read it from a variable. */
  readonly withStat: boolean;
  /** While a script is checked: the texts of the words whose values are not known yet. */
  readonly pending: readonly string[];
  /** Text of an operand; "" if it is absent. */
  text(index: number): string;
}

/** The part of a command that the parser, the help and Tab completion need. */
export interface CommandSyntax<F extends FlagTable = FlagTable> {
  readonly name: string;
  /** Alternative names. Tab does not offer them. */
  readonly aliases?: readonly string[];
  /** The usage line after the command's name, as in Apache's shell. Flags that it leaves out are appended. */
  readonly usage: string;
  /** One line of help. */
  readonly about: string;
  readonly flags: F;
  readonly operands: readonly OperandSpec[];
  /** A paragraph of the help: rules that the usage line does not show. */
  readonly details?: string;
  /** Example command lines for the help. */
  readonly examples: readonly string[];
  /** True if the line has a secret. It is kept out of the history file, and masked elsewhere. */
  readonly secret?: boolean;
  /** True if the command has no flags: all its words are operands. */
  readonly literal?: boolean;
  /**
   * By flag: the other flags that have no effect beside it, and so get a warning. Only the first of these
   * entries whose flag is given counts. `variable` stands for `name =` before the command.
   */
  readonly overrides?: { readonly [K in keyof F | "json" | "variable"]?: readonly (keyof F & string)[] };
  /**
   * Finds flags and operands that do not go together, before anything is sent.
   *
   * @param typed The operands before their paths were made absolute.
   * @param words All words after the command's name.
   * @throws {CliError}
   */
  check?(call: Call<F>, typed: readonly Word[], words: readonly Word[]): void;
  /** @returns Warnings about words that may not be read as the user intended. */
  findWarnings?(call: Call<F>): string[];
}

/** Flags that every command takes. */
export const commonFlags = {
  json: { about: "Print the result as one JSON value" },
  help: { short: "h", about: "Show what the command does" },
} as const satisfies FlagTable;

/** @returns All flags that a command takes. */
export function getAcceptedFlags(command: CommandSyntax): FlagTable {
  return command.literal === true ? {} : { ...command.flags, ...commonFlags };
}

/** @returns Every name of the command's flags, as typed: `-s`, `--stat`. */
export function listFlagNames(command: CommandSyntax): string[] {
  return Object.entries(getAcceptedFlags(command))
    .flatMap(([long, { short }]) => short === undefined ? [`--${long}`] : [`-${short}`, `--${long}`]);
}

/** @returns The flag that a word such as `-m` or `--mode` names; null if there is none. */
export function findFlag(command: CommandSyntax, word: string): FlagSpec | null {
  const flags = getAcceptedFlags(command);
  const name = findFlagName(flags, word);
  return name === null ? null : flags[name];
}

export function findFlagName(flags: FlagTable, word: string): string | null {
  if (word.startsWith("--")) return Object.hasOwn(flags, word.slice(2)) ? word.slice(2) : null;
  if (!word.startsWith("-")) return null;
  const short = word.slice(1);
  for (const name in flags) if (flags[name].short === short) return name;
  // Apache's parser accepts long names with one dash.
  return short.length > 1 && Object.hasOwn(flags, short) ? short : null;
}

/** @returns The definition of the command's operand at `index`; undefined if there is none. */
export function operandAt(
  { operands }: Pick<CommandSyntax, "operands">,
  index: number,
): OperandSpec | undefined {
  return operands[index] ?? (operands.at(-1)?.repeats === true ? operands.at(-1) : undefined);
}
