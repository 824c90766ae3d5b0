import type { Stat } from "../../../mod.ts";
import { findClosestWord } from "../../../src/base/nearest.ts";
import type { Kept } from "../session/shell_command.ts";
import { statToJson } from "../output/stat_text.ts";
import type { Lookup, Value, Word } from "../words/words.ts";

const encoder = new TextEncoder();

const statFields = [
  "czxid",
  "mzxid",
  "pzxid",
  "ctime",
  "mtime",
  "version",
  "cversion",
  "aversion",
  "ephemeralOwner",
  "dataLength",
  "numChildren",
] as const satisfies readonly (keyof Stat)[];

/** Maps the lower-case field names of `--json` and of `stat` output to Stat fields. */
const fields: ReadonlyMap<string, keyof Stat> = new Map([
  ...statFields.map((field) => [field.toLowerCase(), field] as const),
  ["dataversion", "version"],
  ["aclversion", "aversion"],
]);

type Entry =
  | { readonly value: Kept & Pick<Value, "emptyPart" | "isPath"> }
  /**
   * Why the variable has no value. Using such a variable is an error, so `$name` is never stored literally.
   */
  | { readonly problem: string };

export function isVariableName(text: string): boolean {
  return /^[A-Za-z_]\w*$/.test(text);
}

/** @returns The name in each `${name.field}` of these lines, also where that is only text. */
export function findNamesWithFields(lines: readonly string[]): Set<string> {
  return new Set(lines.flatMap((line) => line.match(/(?<=\$\{)\w+(?=\.)/g) ?? []));
}

/** The variables of a script. */
export class Variables {
  readonly #entries = new Map<string, Entry>();
  /** The values of `--var` that no line has used, with their names. */
  readonly #unused = new Map<Entry | undefined, string>();

  /** @param given The variables set with `--var`. */
  constructor(given: ReadonlyMap<string, string> = new Map()) {
    for (const [name, data] of given) {
      const entry = { value: { data } };
      this.set(name, entry);
      this.#unused.set(entry, name);
    }
  }

  /** Iterates over the names of the variables. */
  [Symbol.iterator](): Iterator<string> {
    return this.#entries.keys();
  }

  /** The names of `--var` that no line has used. */
  get unused(): string[] {
    return [...this.#unused.values()];
  }

  /** Marks the variables that occur in a line's words as used. */
  markVariablesUsed(words: readonly Word[]): void {
    if (this.#unused.size === 0) return;
    for (const { name } of words.flatMap(({ source }) => source.uses)) {
      this.#unused.delete(this.#entries.get(name));
    }
  }

  set(name: string, entry: Entry): void {
    this.#entries.set(name, entry);
  }

  readonly lookup: Lookup = (name, typedField) => {
    const entry = this.#entries.get(name);
    if (entry === undefined) return undefined;
    if ("problem" in entry) return { problem: `$${name} has no value: ${entry.problem}` };
    const { data, stat, isPending, emptyPart, isPath } = entry.value;
    if (typedField === undefined) return { data: toBytes(data), isPending, emptyPart, isPath };
    if (stat === undefined) {
      return { problem: `$${name} does not come from a znode, so it has no field ${typedField}` };
    }
    const field = fields.get(typedField.toLowerCase());
    if (field === undefined) {
      const near = findClosestWord(typedField, statFields);
      const advice = near === null ? `the fields are ${statFields.join(", ")}` : `did you mean ${near}?`;
      return { problem: `A Stat has no field ${JSON.stringify(typedField)}; ${advice}` };
    }
    if (isPending === true) return { data: toBytes(`\${${name}.${field}}`), isPending };
    if (stat === null) {
      return {
        problem:
          `The server sent no Stat for $${name}. For a create in a transaction, Apache does so only from 3.7.2, ` +
          "3.8.2 and 3.9.0 on, and not as a follower of Zoon",
      };
    }
    return { data: toBytes(String(statToJson(stat)[field])) };
  };
}

function toBytes(data: Kept["data"]): Uint8Array | null {
  return typeof data === "string" ? encoder.encode(data) : data;
}
