/**
 * The text in quota znodes, for limits and usage: `count=N,bytes=M`, or with more keys
 * `count=N,bytes=M=;byteHardLimit=B;countHardLimit=C`. The extra `=` makes parsers before 3.5 ignore the rest
 * (StatsTrack).
 *
 * An absent, empty or unreadable value counts as -1, no limit: clients write this text, so it may hold
 * anything.
 */
export class StatsTrack {
  /** Znodes: used, or the soft limit. */
  count: bigint;
  /** Bytes of data: used, or the soft limit. */
  bytes: bigint;
  /** By key, as they were read. The text has hard limits and unknown keys only if they are here. */
  readonly #values = new Map<string, bigint>();

  constructor(text = "") {
    for (const pair of text.split(/[,;]+/)) {
      const [key, value] = pair.split("=");
      if (key === "" || value === undefined) continue;
      const number = value === "" ? -1n : parseLong(value);
      if (number !== null) this.#values.set(key, number);
    }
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

function parseLong(text: string): bigint | null {
  if (!/^[+-]?[0-9]{1,19}$/.test(text)) return null;
  const value = BigInt(text.startsWith("+") ? text.slice(1) : text);
  return BigInt.asIntN(64, value) === value ? value : null;
}
