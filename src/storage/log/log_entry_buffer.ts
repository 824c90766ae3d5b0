import { copyWords, LastView, wordCopyMax } from "../../jute/byte_runs.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { adler32 } from "../adler32.ts";
import {
  logEntryContentOffset,
  logEntryEnd,
  logEntryOverhead,
  tagBytes,
  writeTag,
} from "./txn_log_format.ts";

const initialBytes = 64 * 1024;
/** A buffer that is larger than this is replaced by a small one after use. */
const keptBytesMax = 4 * 1024 * 1024;

/** Collects txns in the format of the log, so that one write stores them all. */
export class LogEntryBuffer {
  /** Number of bytes, and of txns, that wait to be written. */
  length = 0;
  txns = 0;
  firstZxid: Zxid = 0;
  lastZxid: Zxid = -1;
  #bytes = new Uint8Array(initialBytes);
  #view = new DataView(this.#bytes.buffer);
  readonly #source = new LastView();
  /** Entries from this one on get the tag of txn_log_format.ts. */
  readonly #firstTagged: number;

  /**
   * @param tags Which entries get the tag of txn_log_format.ts: those behind the first one, or all if they
   *   are never fsynced. Default: none.
   */
  constructor(tags: "none" | "behind the first" | "all" = "none") {
    this.#firstTagged = tags === "all" ? 0 : tags === "none" ? Infinity : 1;
  }

  /** The entries, until the next {@link append}. */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.length);
  }

  /** Adds the txn `bytes[start, end)`, by copy, with its checksum. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    const txnBytes = end - start;
    const isTagged = this.txns >= this.#firstTagged;
    const length = isTagged ? txnBytes + tagBytes : txnBytes;
    if (this.txns === 0) this.firstZxid = zxid;
    this.lastZxid = zxid;
    const at = this.length;
    this.#reserve(at + length + logEntryOverhead);
    const target = this.#bytes;
    const content = at + logEntryContentOffset;
    if (txnBytes <= wordCopyMax) copyWords(this.#source.of(bytes), start, txnBytes, this.#view, content);
    else target.set(bytes.subarray(start, end), content);
    if (isTagged) writeTag(this.#view, content + txnBytes, this.#firstTagged === 0 ? -1 : at);
    this.#view.setUint32(at, 0);
    this.#view.setUint32(at + 4, adler32(target, content, content + length));
    this.#view.setInt32(at + 8, length);
    target[content + length] = logEntryEnd;
    this.length = content + length + 1;
    this.txns++;
  }

  clear(): void {
    this.length = 0;
    this.txns = 0;
    if (this.#bytes.length > keptBytesMax) this.#resize(initialBytes);
  }

  #reserve(bytes: number): void {
    if (bytes > this.#bytes.length) this.#resize(Math.max(bytes, this.#bytes.length * 2));
  }

  #resize(bytes: number): void {
    const resized = new Uint8Array(bytes);
    resized.set(this.bytes);
    this.#bytes = resized;
    this.#view = new DataView(resized.buffer);
  }
}
