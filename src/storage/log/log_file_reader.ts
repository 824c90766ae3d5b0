import type { DiskReader, ReadableFile } from "../../base/disk.ts";
import { limits } from "../../base/limits.ts";
import type { Logger } from "../../base/log.ts";
import { txnHeaderBytes } from "../../protocol/txn.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { adler32 } from "../adler32.ts";
import { CorruptLogError } from "../errors.ts";
import { FileWindow } from "../file_window.ts";
import { type EntriesBehind, searchEntries } from "./log_search.ts";
import { detectOtherFormat } from "../snapshots/snapshot_format.ts";
import {
  isTagged,
  logEntryContentOffset,
  logEntryEnd,
  logEntryOverhead,
  logHeaderBytes,
  logMagic,
  tagBytes,
  zxidBeforeOffset,
} from "./txn_log_format.ts";

/** A disk writes a sector of this size completely or not at all. */
const sectorBytes = 512;

/** What an operator can do about a damaged log. */
export const logRemedy = "the txns from there on cannot be trusted";

/** What a {@link LogFileReader} needs. */
export interface LogFileReaderOptions {
  readonly disk: DiskReader;
  readonly logger: Logger;
  /**
   * Largest expected entry in bytes (`jute.maxbuffer` and its extra size). A longer one is read only if its
   * checksum is right; else its length is taken for damage. A closeSession txn can be longer, as it lists all
   * ephemerals of its session.
   */
  readonly entryBytesMax?: number;
  /**
   * The newest txn that the server is known to have had. If the last log ends with it, no crash has
   * interrupted its write.
   */
  readonly hadZxid?: Zxid;
  /** If true, entries with a bad checksum are returned too: see {@link LogFileReader.hasBadChecksum}. */
  readonly readsBadChecksums?: boolean;
  /** Called once for each damaged stretch, which the reader then skips. If absent, damage is thrown. */
  onDamage?(damage: CorruptLogError): void;
}

/**
 * Why there is no whole entry at a place. `end`: there is nothing, or a length of 0, as after the last entry.
 */
type Problem = "end" | "cut" | "length" | "end byte" | "checksum" | "too short";

/**
 * Reads the txns of a log file from front to back, in bounded memory (FileTxnIterator of 3.9.5). One reader
 * serves many files.
 *
 * After the last entry a file has only zeros, and perhaps parts of a write that a crash interrupted. Nobody
 * got an answer to those, so they are left out. Anything else is damage, and an error:
 *
 * - A whole entry follows behind a bad one, and not in the same write (see txn_log_format.ts), or that write
 *   was completed.
 * - An entry has a wrong checksum, though none of its disk sectors has only zeros. So all of it was written.
 * - An entry is whole except for its length or its end byte.
 *
 * Apache leaves out what follows a length of 0 or a wrong end byte.
 */
export class LogFileReader {
  /** The current txn is `bytes[start, end)`. It is valid until the next call to {@link next}. */
  start = 0;
  end = 0;
  zxid: Zxid = -1;
  /** Path of the current file; "" until a file is opened. */
  path = "";
  /** The last txn before this file, according to the file's header; 0 if the header has none. */
  zxidBefore: Zxid = 0;
  /** Where the entry, with its checksum and end byte, begins and ends in the file. */
  offset = 0;
  endOffset = 0;
  hasBadChecksum = false;

  readonly #options: LogFileReaderOptions;
  readonly #entryBytesMax: number;
  readonly #readsBadChecksums: boolean;
  readonly #window = new FileWindow();
  #file: ReadableFile | null = null;
  #isLast = false;

  constructor(options: LogFileReaderOptions) {
    this.#options = options;
    this.#entryBytesMax = options.entryBytesMax ?? limits.frameBytesMax + limits.fieldBytesExtra;
    this.#readsBadChecksums = options.readsBadChecksums ?? false;
  }

  get bytes(): Uint8Array {
    return this.#window.bytes;
  }

  get isOpen(): boolean {
    return this.#file !== null;
  }

  /**
   * Closes the present file, opens another one and reads its header.
   *
   * @param isLast True if no newer log follows. Then an empty file is no error: the server stopped before it
   *   wrote the header.
   * @throws {CorruptLogError | DiskError}
   */
  open(path: string, isLast: boolean): void {
    this.close();
    const file = this.#file = this.#options.disk.open(path, "read");
    const window = this.#window;
    this.path = path;
    this.#isLast = isLast;
    window.open(file);
    const hasHeader = window.has(logHeaderBytes);
    if (!hasHeader && window.available === 0 && isLast) return this.close();
    this.zxidBefore = hasHeader ? Number(window.view.getBigInt64(zxidBeforeOffset)) : 0;
    const damage = hasHeader ? this.#findMagicError() : this.#makeShortHeaderError(isLast);
    if (damage !== null) {
      if (!hasHeader) this.close();
      this.report(damage);
    }
    window.at = logHeaderBytes;
  }

  #makeShortHeaderError(isLast: boolean): CorruptLogError {
    const bytes = this.#window.available;
    return new CorruptLogError(
      `The header is cut short after ${bytes} bytes`,
      { file: this.path, offset: bytes },
      isLast
        ? "the file contains no txns: move it elsewhere and restart"
        : `newer logs follow it, so txns may be missing`,
    );
  }

  #findMagicError(): CorruptLogError | null {
    const magic = this.#window.view.getInt32(0);
    if (magic === logMagic) return null;
    // An archive identifies its format within the first 512 bytes.
    this.#window.has(512);
    const { bytes, at, available } = this.#window;
    const other = detectOtherFormat(bytes, at, at + available);
    const hex = (magic >>> 0).toString(16).padStart(8, "0");
    return new CorruptLogError(
      `The first four bytes are 0x${hex} instead of a txn log's magic number`,
      { file: this.path, offset: 0 },
      other ?? `if this file is not a ZooKeeper txn log, move it out of this directory`,
    );
  }

  /**
   * Moves to the next txn.
   * @returns False at the end of the file, or if none is open.
   * @throws {CorruptLogError | DiskError}
   */
  next(): boolean {
    const file = this.#file;
    if (file === null) return false;
    for (;;) {
      const problem = this.#readEntry();
      if (problem === null) return true;
      const window = this.#window;
      const { offset } = window;
      // If the entry's length seems right, search after the entry: znode data can look like entries.
      const isLengthRight = problem === "checksum" || problem === "too short";
      const from = offset + (isLengthRight ? window.view.getInt32(window.at + 8) + logEntryOverhead : 1);
      const behind = searchEntries(file, offset, from, this.#entryBytesMax);
      // A running server may have completed the entry meanwhile.
      window.open(file, offset);
      if (this.#readEntry() === null) return true;
      if (!this.#isDamage(problem, behind)) {
        if (problem !== "end") {
          this.#options.logger.warn(
            "A txn log ends with a partial write left by a crash",
            {
              file: this.path,
              offset,
            },
          );
        }
        return false;
      }
      this.report(this.#makeDamageError(problem, behind));
      if (behind.count === 0) return false;
      window.open(file, behind.offset);
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** @throws {CorruptLogError} Unless {@link LogFileReaderOptions.onDamage} is set. */
  protected report(damage: CorruptLogError): void {
    if (this.#options.onDamage !== undefined) return this.#options.onDamage(damage);
    this.close();
    throw damage;
  }

  /** Reads the entry at the window's position. @returns The entry's problem, or null if it is intact. */
  #readEntry(): Problem | null {
    const window = this.#window;
    if (!window.has(logEntryContentOffset)) return "end";
    const length = window.view.getInt32(window.at + 8);
    if (length === 0) return "end";
    const isLong = length > this.#entryBytesMax;
    if (length < 0 || (isLong && !this.#entryFitsInFile(length))) return "length";
    if (!window.has(length + logEntryOverhead)) return "cut";
    const { bytes, view, at } = window;
    const start = at + logEntryContentOffset;
    const end = start + length;
    if (bytes[end] !== logEntryEnd) return isLong ? "length" : "end byte";
    this.hasBadChecksum = view.getUint32(at + 4) !== adler32(bytes, start, end) || view.getInt32(at) !== 0;
    if (this.hasBadChecksum && !this.#readsBadChecksums) return isLong ? "length" : "checksum";
    if (length < txnHeaderBytes) return "too short";
    const hasTag = isTagged(bytes, end);
    this.start = start;
    this.end = hasTag ? end - tagBytes : end;
    this.zxid = view.getInt32(start + 12) * 0x100000000 + view.getUint32(start + 16);
    this.offset = window.offset;
    window.at = end + 1;
    this.endOffset = window.offset;
    return null;
  }

  /** True if an entry of `length` bytes at the current offset fits in the file. */
  #entryFitsInFile(length: number): boolean {
    return this.#window.offset + length + logEntryOverhead <= (this.#file?.size() ?? 0);
  }

  /** True if a bad entry is real damage; false if a crash during its write explains it. */
  #isDamage(problem: Problem, behind: EntriesBehind): boolean {
    if (behind.count > 0) {
      return behind.isLaterWrite || (this.#isLast && behind.lastZxid === this.#options.hadZxid);
    }
    switch (problem) {
      case "end":
        return false;
      case "too short":
        return true;
      case "checksum": {
        const { bytes, view, at, offset } = this.#window;
        return !hasUnwrittenSector(
          bytes,
          at,
          at + logEntryContentOffset + view.getInt32(at + 8),
          offset - at,
        );
      }
      default:
        return this.#isOnlyFramingDamaged();
    }
  }

  /** True if the file's last entry is intact except for its length field or its end byte. */
  #isOnlyFramingDamaged(): boolean {
    const window = this.#window;
    // Do not request more bytes than the file has, or the buffer would grow needlessly.
    window.has(Math.min(this.#entryBytesMax + logEntryOverhead, this.#file!.size() - window.offset));
    const { bytes, view, at, available } = window;
    if (available < logEntryOverhead + txnHeaderBytes) return false;
    let end = at + available - 1;
    while (end > at && bytes[end] === 0) end--;
    const start = at + logEntryContentOffset;
    return end > start && adler32(bytes, start, end) === view.getUint32(at + 4);
  }

  #makeDamageError(problem: Problem, { count, lastZxid }: EntriesBehind): CorruptLogError {
    const txns = count === 1 ? "is 1 intact txn" : `are ${count} intact txns`;
    const behind = count === 0 ? "" : `After it there ${txns}, up to 0x${zxidToHex(lastZxid)}`;
    const { offset } = this.#window;
    return new CorruptLogError(
      this.#describeProblem(problem),
      { file: this.path, offset, behind },
      logRemedy,
    );
  }

  #describeProblem(problem: Problem): string {
    const { bytes, view, at } = this.#window;
    if (problem === "end") return "An entry is missing";
    const length = view.getInt32(at + 8);
    switch (problem) {
      case "end byte":
        return "An entry has no end marker";
      case "checksum": {
        const start = at + logEntryContentOffset;
        const expected = view.getUint32(at) * 0x100000000 + view.getUint32(at + 4);
        const actual = adler32(bytes, start, start + length);
        return `An entry's checksum is 0x${actual.toString(16)}, not 0x${expected.toString(16)}`;
      }
      case "too short":
        return `An entry of ${length} bytes is too short for a txn`;
      default:
        return `An entry claims a length of ${length} bytes (the limit is ${this.#entryBytesMax})`;
    }
  }
}

/**
 * True if an entry has only zeros in one of its disk sectors: that sector was never written. The first four
 * bytes of an entry do not count, as they are always zeros.
 *
 * @param start Where the entry is in `bytes`.
 * @param end Where its end byte is, which is no zero.
 * @param offset Where `bytes[0]` is in the file.
 */
function hasUnwrittenSector(bytes: Uint8Array, start: number, end: number, offset: number): boolean {
  for (let at = start + 4; at < end;) {
    const sectorEnd = at + sectorBytes - ((offset + at) % sectorBytes);
    const until = Math.min(sectorEnd, end + 1);
    let isEmpty = true;
    for (; at < until; at++) isEmpty &&= bytes[at] === 0;
    if (isEmpty) return true;
  }
  return false;
}
