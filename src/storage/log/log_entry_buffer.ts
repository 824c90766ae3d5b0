import { copyWords, LastView, wordCopyMax } from "../../jute/byte_runs.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { Adler32, adler32 } from "../adler32.ts";
import {
  logEntryContentOffset,
  logEntryEnd,
  logEntryOverhead,
  tagBytes,
  writeTag,
} from "./txn_log_format.ts";
import { ChunkQueue } from "../chunk_queue.ts";

/** Scratch buffer for the header and trailer of an entry whose txn does not fit into one chunk. */
const frame = new Uint8Array(logEntryOverhead + tagBytes);
const frameView = new DataView(frame.buffer);
const sum = new Adler32();

/** The txns of one write, in the format of the log. */
export interface LogBatch {
  readonly chunks: readonly Uint8Array[];
  readonly bytes: number;
  readonly txns: number;
  readonly firstZxid: Zxid;
  readonly lastZxid: Zxid;
}

/** Collects txns in the format of the log, so that one write stores them all. */
export class LogEntryBuffer {
  /** Number of txns since the last {@link take}. */
  txns = 0;
  #firstZxid: Zxid = 0;
  #lastZxid: Zxid = -1;
  readonly #queue = new ChunkQueue();
  readonly #source = new LastView();
  /** Index of the first entry in a batch that gets a tag: see txn_log_format.ts. */
  readonly #firstTagged: number;

  /**
   * @param tags Which entries get the tag of txn_log_format.ts: those behind the first one, or all if they
   *   are never fsynced. Default: none.
   */
  constructor(tags: "none" | "behind the first" | "all" = "none") {
    this.#firstTagged = tags === "all" ? 0 : tags === "none" ? Infinity : 1;
  }

  /** Bytes in memory, including a batch that is not released yet. */
  get length(): number {
    return this.#queue.length + this.#queue.takenBytes;
  }

  /** Adds a copy of the txn `bytes[start, end)`, with its checksum. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    const queue = this.#queue;
    const txnBytes = end - start;
    const tagLength = this.txns >= this.#firstTagged ? tagBytes : 0;
    const length = txnBytes + tagLength;
    const distance = this.#firstTagged === 0 ? -1 : queue.length;
    if (this.txns++ === 0) this.#firstZxid = zxid;
    this.#lastZxid = zxid;
    const at = queue.reserve(length + logEntryOverhead);
    if (at < 0) return this.#appendInPieces(bytes.subarray(start, end), tagLength, distance);
    const { bytes: target, dataView: view } = queue.last;
    const content = at + logEntryContentOffset;
    if (txnBytes <= wordCopyMax) copyWords(this.#source.of(bytes), start, txnBytes, view, content);
    else target.set(bytes.subarray(start, end), content);
    if (tagLength > 0) writeTag(view, content + txnBytes, distance);
    writeEntryHeader(view, at, adler32(target, content, content + length), length);
    target[content + length] = logEntryEnd;
  }

  #appendInPieces(txn: Uint8Array, tagLength: number, distance: number): void {
    const tagEnd = logEntryContentOffset + tagLength;
    if (tagLength > 0) writeTag(frameView, logEntryContentOffset, distance);
    frame[tagEnd] = logEntryEnd;
    sum.reset();
    sum.update(txn, 0, txn.length);
    sum.update(frame, logEntryContentOffset, tagEnd);
    writeEntryHeader(frameView, 0, sum.value, txn.length + tagLength);
    this.#queue.push(frame, 0, logEntryContentOffset);
    this.#queue.push(txn);
    this.#queue.push(frame, logEntryContentOffset, tagEnd + 1);
  }

  /** Empties the buffer. @returns Its txns, valid until {@link release}. */
  take(): LogBatch {
    const { txns } = this;
    const bytes = this.#queue.length;
    this.txns = 0;
    return { chunks: this.#queue.take(), bytes, txns, firstZxid: this.#firstZxid, lastZxid: this.#lastZxid };
  }

  release(): void {
    this.#queue.release();
  }

  /** Drops the txns that were not taken. */
  clear(): void {
    this.txns = 0;
    this.#queue.clear();
  }
}

function writeEntryHeader(view: DataView, at: number, checksum: number, length: number): void {
  view.setUint32(at, 0);
  view.setUint32(at + 4, checksum);
  view.setInt32(at + 8, length);
}
