import { ErrorCode } from "../protocol/error_code.ts";
import type { Stat } from "../protocol/stat.ts";
import { MarshallingError } from "./errors.ts";
import type { NodeContent } from "./types.ts";

const decoder = new TextDecoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true });

/** A znode's data and Stat. Text and JSON are decoded when a program asks for them. */
export class ReadContent implements NodeContent {
  readonly data: Uint8Array | null;
  readonly stat: Stat;
  readonly #path: string | null;

  constructor(data: Uint8Array | null, stat: Stat, path: string | null) {
    this.data = data;
    this.stat = stat;
    this.#path = path;
  }

  get text(): string {
    return this.data === null ? "" : decoder.decode(this.data);
  }

  json<T = unknown>(): T {
    try {
      return JSON.parse(this.text);
    } catch (error) {
      const reason = `the znode's data is not JSON: ${error instanceof Error ? error.message : error}`;
      throw new MarshallingError(ErrorCode.marshallingError, {
        op: "json",
        path: this.#path,
        reason,
        cause: error,
      });
    }
  }

  /** `console.log` shows text as text, and other data as bytes. */
  [Symbol.for("nodejs.util.inspect.custom")](
    _depth: number,
    options: unknown,
    inspect: (value: unknown, options: unknown) => string,
  ): string {
    const { data, stat } = this;
    try {
      return inspect({ data: data && strictDecoder.decode(data), stat }, options);
    } catch {
      return inspect({ data, stat }, options);
    }
  }
}
