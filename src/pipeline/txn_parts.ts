import type { JuteWriter } from "../jute/writer.ts";

/**
 * Writes the parts of a multi txn: their count, then for each one its type, the length of its body, and the
 * body. Some requests have no txn type of their own; protocol/txn_types.ts says how a multi tells what to
 * reply to them.
 */
export class TxnParts {
  readonly #txn: JuteWriter;
  #count = 0;
  #countAt = 0;
  /** Offset at which the current part begins. */
  #partAt = 0;
  /**
   * One part of the request may become several parts of the txn. These are the offset of the first, and the
   * number of txn parts before it.
   */
  #firstAt = 0;
  #countBefore = 0;
  /** The values of `#firstAt` and `#countBefore` for the marked part. */
  #markedAt = 0;
  #markedCount = 0;

  constructor(txn: JuteWriter) {
    this.#txn = txn;
  }

  /** Number of complete parts. */
  get count(): number {
    return this.#count;
  }

  begin(): void {
    this.#count = 0;
    this.#countAt = this.#txn.length;
    this.#txn.int(0);
  }

  /** Begins the first txn part for the next part of the request. The caller writes the body. */
  beginPart(): void {
    this.#firstAt = this.#txn.length;
    this.#countBefore = this.#count;
    this.#beginNext();
  }

  /** Ends a txn part, and begins another for the same part of the request. */
  nextPart(type: number): void {
    this.endPart(type);
    this.#beginNext();
  }

  endPart(type: number): void {
    const txn = this.#txn;
    txn.intAt(this.#partAt, type);
    txn.intAt(this.#partAt + 4, txn.length - this.#partAt - partHeaderBytes);
    this.#count++;
  }

  /** Remembers the current part of the request, for {@link dropFromMark}. */
  mark(): void {
    this.#markedAt = this.#firstAt;
    this.#markedCount = this.#countBefore;
  }

  /** Removes the txn parts of the marked part of the request, and all later ones. */
  dropFromMark(): void {
    this.#txn.rewind(this.#markedAt);
    this.#count = this.#markedCount;
  }

  end(): void {
    this.#txn.intAt(this.#countAt, this.#count);
  }

  #beginNext(): void {
    this.#partAt = this.#txn.length;
    this.#txn.int(0);
    this.#txn.int(0);
  }
}

/** Bytes before the body of a part. */
export const partHeaderBytes = 8;
