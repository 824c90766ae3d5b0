/**
 * The text in quota znodes, for limits and usage: `count=N,bytes=M`, or with more keys
 * `count=N,bytes=M=;byteHardLimit=B;countHardLimit=C`. The extra `=` makes parsers before 3.5 ignore the rest
 * (StatsTrack).
 *
 * An absent, empty or unreadable value counts as -1, no limit: earlier servers let clients write any text.
 */
export class StatsTrack {
  /** Number of znodes: the usage, or the soft limit. */
  count: bigint;
  /** Bytes of data: the usage, or the soft limit. */
  bytes: bigint;
  /** The parsed values by key. Hard limits and unknown keys are serialized only if this map has them. */
  readonly #values = new Map<string, bigint>();

  constructor(text = "") {
    for (const pair of parsePairs(text)) if (pair !== null) this.#values.set(...pair);
    this.count = this.#get("count");
    this.bytes = this.#get("bytes");
  }

  get countHardLimit(): bigint {
    return this.#get("countHardLimit");
  }

  set countHardLimit(value: bigint) {
    this.#values.set("countHardLimit", value);
  }

  get byteHardLimit(): bigint {
    return this.#get("byteHardLimit");
  }

  set byteHardLimit(value: bigint) {
    this.#values.set("byteHardLimit", value);
  }

  toString(): string {
    const others = [...this.#values.keys()].filter((key) => key !== "count" && key !== "bytes").sort();
    let text = `count=${this.count},bytes=${this.bytes}`;
    if (others.length > 0) text += "=";
    for (const key of others) text += `;${key}=${this.#values.get(key)}`;
    return text;
  }

  #get(key: string): bigint {
    return this.#values.get(key) ?? -1n;
  }
}

/** @returns True if each pair has a key and a number (StatsTrack.isValidStatsData). */
export function isValidStatsText(text: string): boolean {
  return !parsePairs(text).includes(null);
}

/** @returns The key and value of each pair; null for a malformed pair. */
function parsePairs(text: string): ([key: string, value: bigint] | null)[] {
  return splitWithoutTrailingEmpty(text, /[,;]+/).map((pair) => {
    const [key, value] = splitWithoutTrailingEmpty(pair, /=/);
    if (key === "" || value === undefined) return null;
    const number = value === "" ? -1n : parseLong(value);
    return number === null ? null : [key, number];
  });
}

/** Splits a text, and drops the empty parts at its end. */
function splitWithoutTrailingEmpty(text: string, separator: RegExp): string[] {
  const parts = text.split(separator);
  while (parts.at(-1) === "") parts.pop();
  return parts;
}

function parseLong(text: string): bigint | null {
  const [, sign, digits] = /^([+-]?)0*([0-9]{1,19})$/.exec(text) ?? [];
  if (digits === undefined) return null;
  const value = sign === "-" ? -BigInt(digits) : BigInt(digits);
  return BigInt.asIntN(64, value) === value ? value : null;
}
