import { Deque } from "../base/deque.ts";
import type { CommittedLog } from "../consensus/committed_log.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** Size of a buffer, for the txns of a few event-loop turns. */
const bufferBytes = 128 * 1024;
/** Full buffers that wait to be used again. Older ones are left to the garbage collector. */
const fullCountMax = 16;

/**
 * Copies txns into large shared buffers. A copy is valid until its txn is applied and has left the
 * {@link CommittedLog}.
 *
 * Txns in the same buffer share one DataView, as a new one takes 0.2 µs. And buffers are used again, as the
 * page faults of new ones take a twentieth of the time for a write.
 */
export class TxnCopies {
  #buffer: JuteWriter = new JuteWriter(0);
  #lastZxid: Zxid = -1;
  /** Oldest first. */
  readonly #full = new Deque<{ readonly buffer: JuteWriter; readonly lastZxid: Zxid }>();
  #unusedUpTo: Zxid = -1;
  /** The last copy is `bytes[start, end)`. */
  bytes: Uint8Array = this.#buffer.bytes;
  start = 0;
  end = 0;

  copy(zxid: Zxid, source: Uint8Array, view: DataView, start: number, end: number): void {
    const count = end - start;
    if (this.#buffer.length + count > this.#buffer.bytes.length) this.#nextBuffer(count);
    this.#lastZxid = zxid;
    this.start = this.#buffer.length;
    this.#buffer.rawRun(source, view, start, count);
    this.bytes = this.#buffer.bytes;
    this.end = this.#buffer.length;
  }

  /**
   * All txns up to `zxid` are applied.
   * @param kept The committed log, which still needs some of them. A standalone server has none.
   */
  onApplied(zxid: Zxid, kept: CommittedLog | undefined): void {
    this.#unusedUpTo = Math.min(zxid, kept?.base ?? zxid);
  }

  #nextBuffer(count: number): void {
    const full = this.#full;
    if (this.#buffer.bytes.length === bufferBytes) {
      full.push({ buffer: this.#buffer, lastZxid: this.#lastZxid });
    }
    if (full.length > fullCountMax) full.shift();
    const isFree = count <= bufferBytes && full.length > 0 && full.peek()!.lastZxid <= this.#unusedUpTo;
    this.#buffer = isFree ? full.shift()!.buffer : new JuteWriter(Math.max(bufferBytes, count));
    this.#buffer.reset();
  }
}
