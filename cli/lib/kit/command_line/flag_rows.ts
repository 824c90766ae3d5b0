/**
 * Each flag of a command is one row. Its help, its type, the checks of its value and what Tab offers all
 * follow from that row. The arguments of a command have the same kinds.
 */
import {
  Argument,
  type Command,
  type CommandUnknownOpts,
  Option,
  type OptionValues,
} from "@commander-js/extra-typings";
import { createMillisecondsParser, createWholeNumberParser, parseDurationFlag } from "./flags.ts";

export type Kind =
  /** A local file or directory. `-` is refused. */
  | "file"
  /** A local file, or `-` for standard input. */
  | "input"
  /** The path of a znode on the command's servers. */
  | "znode"
  /** Hosts or addresses. An empty one is refused. */
  | "address"
  | "number"
  | "time"
  /** `KEY=VALUE`. A later value replaces an earlier one with the same key. */
  | "setting"
  | "text"
  /** Any text is right, also an empty one. For an argument, that holds for the words after it, too. */
  | "data";

/** What a flag takes. */
export interface Value<T = unknown> {
  /** The value's name in the help. */
  readonly name: string;
  readonly kind: Kind;
  /** Turns the text into what the command needs (default: the text). @throws {InvalidArgumentError} */
  read?(text: string, earlier?: T): T;
  readonly choices?: readonly T[];
  /** True if `read` adds to the values of earlier flags. */
  readonly repeats?: boolean;
  /** True if it is several values with commas between them, which the bench compares. */
  readonly isList?: boolean;
}

export interface FlagRow {
  readonly short?: string;
  /** Absent if the flag takes no value. */
  readonly value?: Value;
  /** The default, as a user would write it. */
  readonly default?: string;
  readonly isRequired?: true;
  /** The flags that are refused beside this one. */
  readonly conflicts?: readonly string[];
  /** Absent if the help does not list the flag. */
  readonly about?: string;
}

/** Flags by their long names, in the order of the help. */
export type FlagRows = Readonly<Record<string, FlagRow>>;

type CamelCase<S> = S extends `${infer Head}-${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : S;
type ValueOf<Row> = Row extends { value: Value<infer T> } ? T : true;
type AlwaysSet = { default: string } | { isRequired: true };

/** The values that a command gets for its rows: `dataDir` for `data-dir`. */
export type FlagValues<F> =
  & { readonly [K in keyof F as F[K] extends AlwaysSet ? CamelCase<K> : never]: ValueOf<F[K]> }
  & { readonly [K in keyof F as F[K] extends AlwaysSet ? never : CamelCase<K>]?: ValueOf<F[K]> };

export function text(name: string, kind: Kind = "text"): Value<string> {
  return { name, kind };
}

export const file = text("file", "file");
export const directory = text("dir", "file");
export const hosts = text("hosts", "address");
export const setting = repeated(text("key=value", "setting"));

/** A time in ms. A number without a unit means seconds. */
export const duration: Value<number> = { name: "time", kind: "time", read: parseDurationFlag };

/** A time in ms. A number without a unit means ms. */
export function milliseconds(max: number): Value<number> {
  return { name: "time", kind: "time", read: createMillisecondsParser(max) };
}

export function wholeNumber(min: number, max: number, name = "n"): Value<number> {
  return { name, kind: "number", read: createWholeNumberParser(min, max) };
}

export const port = wholeNumber(0, 65_535, "port");

export function choice<const T extends string>(name: string, choices: readonly T[]): Value<T> {
  return { name, kind: "text", choices };
}

/** Collects the values of a flag that may be given several times. */
export function repeated({ name, kind }: Value<string>): Value<readonly string[]> {
  return { name, kind, repeats: true, read: (value, earlier = []) => [...earlier, value] };
}

/** @returns The name of a flag among the {@link FlagValues}. */
export function toCamelCase<S extends string>(name: S): CamelCase<S> {
  return name.replace(/-(.)/g, (_, letter) => letter.toUpperCase()) as CamelCase<S>;
}

const values = new WeakMap<Option, Value | undefined>();

/** @returns What the flag takes; undefined if it takes no value. */
export function getValue(option: Option): Value | undefined {
  return values.get(option);
}

/** Gives a command its flags. @returns That command. */
export function withFlags<F extends FlagRows, Flags extends OptionValues>(
  command: Command<[], Flags>,
  rows: F,
): Command<[], Flags & FlagValues<F>> {
  for (const [name, row] of Object.entries(rows)) {
    (command as CommandUnknownOpts).addOption(toOption(name, row));
  }
  return command as never;
}

function toOption(name: string, row: FlagRow): Option {
  const { short, value, about } = row;
  const option = new Option<string>(
    `${short ? `-${short}, ` : ""}--${name}${value ? ` <${value.name}>` : ""}`,
    about,
  );
  option.hideHelp(about === undefined).makeOptionMandatory(row.isRequired === true);
  option.conflicts((row.conflicts ?? []).map(toCamelCase));
  if (value?.choices !== undefined) option.choices(value.choices as string[]);
  if (value?.read !== undefined) option.argParser(value.read);
  if (row.default !== undefined) {
    option.default(value?.read?.(row.default) ?? row.default, value?.read && row.default);
  }
  values.set(option, value);
  return option as Option;
}

export interface ArgumentRow {
  readonly kind: Kind;
  /** True if an empty argument gets a warning, and is not refused. */
  readonly mayBeEmpty?: true;
  /** True if a call with fewer arguments leaves out this first one, not the last. */
  readonly isOmittedFirst?: true;
}

const argumentRows = new WeakMap<object, ArgumentRow>();

/** @param usage Such as `<path>` or `[command...]`. */
export function argument<Usage extends string>(
  usage: Usage,
  kind: Kind,
  about?: string,
  rules?: Omit<ArgumentRow, "kind">,
): Argument<Usage> {
  const defined = new Argument(usage, about);
  argumentRows.set(defined, { kind, ...rules });
  return defined;
}

/** An argument that {@link argument} has not defined is text. */
export function getArgumentRow(defined: Argument): ArgumentRow {
  return argumentRows.get(defined) ?? { kind: "text" };
}
