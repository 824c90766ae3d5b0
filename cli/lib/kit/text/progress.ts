/** Interval between two updates, in ms. */
const everyMs = 100;

/**
 * A line on the terminal that tells how far a command is. The cursor stays at its start, so that the next
 * output replaces it.
 */
export class Progress {
  readonly #write: ((text: string) => void) | null;
  readonly #now: () => number;
  #nextAtMs: number;
  #isShown = false;
  #hasEnded = false;

  /**
   * @param write Writes to the terminal. Null: there is none, and nothing is shown.
   * @param now A monotonic clock in ms.
   * @param quietMs Shorter work shows no line, because nobody could read it.
   */
  constructor(write: ((text: string) => void) | null, now: () => number, quietMs = 200) {
    this.#write = write;
    this.#now = now;
    this.#nextAtMs = now() + quietMs;
  }

  /** Shows the line, at most ten times a second. */
  update(line: () => string): void {
    if (this.#write === null || this.#hasEnded || this.#now() < this.#nextAtMs) return;
    this.#nextAtMs = this.#now() + everyMs;
    this.#isShown = true;
    this.#write(`\x1b[K${line()}\r`);
  }

  clear(): void {
    if (this.#isShown) this.#write?.("\x1b[K");
    this.#isShown = false;
  }

  /** Clears the line and ignores later updates of an interrupted command. */
  end(): void {
    this.clear();
    this.#hasEnded = true;
  }
}
