/**
 * Lets a checker read all fields of the product's objects. JavaScript has no reflection for `#private` ones,
 * so a plugin adds a static block to each class while Bun loads it. The block only registers a function that
 * reads the fields. It stands on the line of the closing brace, so stack traces keep their line numbers.
 *
 * The plugin relies on the layout that `deno fmt` gives a class.
 */
import { readFileSync } from "node:fs";

export interface Field {
  readonly file: string;
  /** Such as `FlowControl.#queue`. */
  readonly name: string;
  readonly value: unknown;
  /** True if its declaration ends with `= 0`. */
  readonly startsAtZero: boolean;
}

type FieldReader = (object: object) => Field[];

/** By prototype. */
const readers = new Map<object, FieldReader>();
const registry = "globalThis.fieldReaders";
Object.assign(globalThis, { fieldReaders: readers });

const classPattern = /^((?:export )?(?:abstract )?class (\w+)(?!.*\}$)[^]*?\n)\}$/gm;
const fieldPattern = /^ {2}(?:(?:readonly|protected|override) )*(#?\w+)[?!]?(?:: | = )(.*)$/gm;

/** Makes the fields of the classes in these files readable, unless a file is loaded already. */
export function revealFields(files: RegExp): void {
  Bun.plugin({
    name: "private fields",
    setup: (build) =>
      void build.onLoad({ filter: files }, ({ path }) => ({
        contents: readFileSync(path, "utf8").replace(
          classPattern,
          (_all, body, name) => addReader(path, name, body),
        ),
        loader: "ts",
      })),
  });
}

/** @param body The class without its closing brace. */
function addReader(file: string, className: string, body: string): string {
  const fields = [...body.matchAll(fieldPattern)].map(([, name, rest]) =>
    `{ file: ${JSON.stringify(file)}, name: "${className}.${name}", ` +
    `value: object.${name}, startsAtZero: ${/(^| = )0;$/.test(rest)} }`
  );
  return `${body}static { ${registry}.set(this.prototype, (object) => [${fields.join()}]); } }`;
}

/** @returns Its fields, also inherited ones; null unless {@link revealFields} has covered its class. */
export function readFields(object: object): Field[] | null {
  let fields: Field[] | null = null;
  for (let type = Object.getPrototypeOf(object); type !== null; type = Object.getPrototypeOf(type)) {
    const read = readers.get(type);
    if (read !== undefined) fields = [...fields ?? [], ...read(object)];
  }
  return fields;
}
