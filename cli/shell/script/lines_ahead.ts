import { setImmediate as nextTurn } from "node:timers/promises";

/** Limits of one look ahead. */
const linesMin = 16;
const linesMax = 1_000;
const charsMax = 2 * 1024 * 1024;

/** The lines of a script, with a look at those that have arrived and not yet run. */
export class LinesAhead {
  readonly #source: AsyncIterator<string> | Iterator<string>;
  /** The results of the source that were asked for and not yet passed on. */
  readonly #ahead: Promise<IteratorResult<string>>[] = [];
  #linesSinceLook = linesMax;

  constructor(lines: AsyncIterable<string> | Iterable<string>) {
    this.#source = Symbol.asyncIterator in lines ? lines[Symbol.asyncIterator]() : lines[Symbol.iterator]();
  }

  [Symbol.asyncIterator]() {
    return {
      next: () => {
        this.#linesSinceLook++;
        return this.#ahead.shift() ?? Promise.resolve(this.#source.next());
      },
    };
  }

  /**
   * @returns The next lines, as far as they have arrived. Frequent looks get fewer lines, so that all looks
   *   together take linear time.
   */
  async look(): Promise<string[]> {
    const count = Math.min(linesMax, linesMin + 2 * this.#linesSinceLook);
    this.#linesSinceLook = 0;
    const turn = nextTurn(null);
    const lines: string[] = [];
    for (let chars = 0; lines.length < count && chars < charsMax;) {
      const next = this.#ahead[lines.length] ??= Promise.resolve(this.#source.next());
      // An error of the source is thrown when its line is due.
      const result = await Promise.race([next.catch(() => null), turn]);
      if (result === null || result.done) break;
      lines.push(result.value);
      chars += result.value.length;
    }
    return lines;
  }
}
