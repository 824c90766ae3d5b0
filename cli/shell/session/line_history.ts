import { Deque } from "../../../src/base/deque.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { collectGarbageIfNeeded } from "../../lib/kit/pause.ts";

/** Limit of the history of a shell that runs its input as it arrives. That input may never end. */
export const streamHistoryBytesMax = 16_000_000;

/** Counted for each line beside its text, so that the limit also bounds the memory of many short lines. */
const lineOverheadBytes = 100;

/** The lines that a shell has run, for `history` and `redo`. A line keeps its number, which counts from 0. */
export class LineHistory {
  /** Above this size the oldest lines are dropped. The newest line always stays. */
  bytesMax = Infinity;
  readonly #lines = new Deque<string>();
  #dropped = 0;
  #bytes = 0;

  /** The number of lines so far, including dropped ones. */
  get length(): number {
    return this.#dropped + this.#lines.length;
  }

  push(line: string): void {
    this.#lines.push(line);
    this.#bytes += countBytes(line);
    while (this.#bytes > this.bytesMax && this.#lines.length > 1) {
      this.#bytes -= countBytes(this.#lines.shift()!);
      this.#dropped++;
      collectGarbageIfNeeded();
    }
  }

  replaceNewest(line: string): void {
    this.#bytes -= countBytes(this.#lines.pop()!);
    this.push(line);
  }

  /** @returns A line before the newest one. @throws {CliError} There is no such line, or it was dropped. */
  getEarlier(number: number): string {
    if (number < 0 || number >= this.length - 1) throw wrongUsage("Command index out of range");
    if (number >= this.#dropped) return this.#lines.at(number - this.#dropped)!;
    const limit = `${this.bytesMax / 1_000_000} MB`;
    throw wrongUsage(
      `Line ${number} is no longer in the history, which keeps the newest ${limit} of standard input; ` +
        "write the command again instead of redo",
    );
  }

  /** @returns Up to `count` lines, the newest last. */
  listNewest(count: number): { number: number; line: string }[] {
    const from = Math.max(this.#dropped, this.length - count);
    const numbers = Array.from({ length: this.length - from }, (_, at) => from + at);
    return numbers.map((number) => ({ number, line: this.#lines.at(number - this.#dropped)! }));
  }
}

function countBytes(line: string): number {
  return Buffer.byteLength(line) + lineOverheadBytes;
}
