import { Deque } from "../base/deque.ts";
import type { CommittedLog } from "../consensus/committed_log.ts";
import { copyByteRange } from "../jute/byte_runs.ts";
import { type Chunk, chunks, newChunk } from "../jute/chunk_pool.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** Minimum size of a chunk in bytes: enough for the txns of a few event-loop turns. */
const chunkBytes = 128 * 1024;

/**
 * Copies txns into pooled chunks. A copy is valid until its txn is applied and has left the
 * {@link CommittedLog}.
 */
export class TxnCopies {
  #chunk = newChunk(0);
  #lastZxid: Zxid = -1;
  /** The full chunks, oldest first. */
  readonly #full = new Deque<{ readonly chunk: Chunk; readonly lastZxid: Zxid }>();
  /** The last copy is `bytes[start, end)`. */
  bytes: Uint8Array = this.#chunk.bytes;
  start = 0;
  end = 0;

  copy(zxid: Zxid, source: Uint8Array, view: DataView, start: number, end: number): void {
    const count = end - start;
    if (this.end + count > this.bytes.length) {
      this.#full.push({ chunk: this.#chunk, lastZxid: this.#lastZxid });
      this.#chunk = chunks.take(Math.max(chunkBytes, count));
      this.bytes = this.#chunk.bytes;
      this.end = 0;
    }
    this.#lastZxid = zxid;
    this.start = this.end;
    this.end += count;
    copyByteRange(source, view, start, count, this.bytes, this.#chunk.dataView, this.start);
  }

  /**
   * All txns up to `zxid` are applied.
   * @param kept The committed log, which still needs some of them. A standalone server has none.
   */
  onApplied(zxid: Zxid, kept: CommittedLog | undefined): void {
    const unusedUpTo = Math.min(zxid, kept?.base ?? zxid);
    const full = this.#full;
    while (full.length > 0 && full.peek()!.lastZxid <= unusedUpTo) chunks.returnChunk(full.shift()!.chunk);
  }
}
