/**
 * JSON in the exact layout of Apache's AdminServer (Jackson's default printer). Spaces and line breaks
 * matter, as monitoring scripts search the replies with `grep`, for example for `"error" : null`.
 */

/**
 * A number that is written as this text, such as `0.0` or a session id, which does not fit into a JavaScript
 * number.
 */
export class NumberText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** A value to print. Maps keep the order of their keys, even if these look like numbers. */
export type Json =
  | string
  | number
  | bigint
  | boolean
  | null
  | NumberText
  | readonly Json[]
  | ReadonlyMap<string, Json>
  | { readonly [key: string]: Json };

/** @returns The value as text, without a newline at the end. */
export function printJson(value: Json, indent = ""): string {
  if (value instanceof NumberText) return value.text;
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) {
    return value.length === 0 ? "[ ]" : `[ ${value.map((item) => printJson(item, indent)).join(", ")} ]`;
  }
  const entries = value instanceof Map
    ? [...value as ReadonlyMap<string, Json>]
    : Object.entries(value as Record<string, Json>);
  if (entries.length === 0) return "{ }";
  const inner = `${indent}  `;
  const lines = entries.map(([key, item]) => `${inner}${JSON.stringify(key)} : ${printJson(item, inner)}`);
  return `{\n${lines.join(",\n")}\n${indent}}`;
}
