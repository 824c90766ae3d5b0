import { digestVersion } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ZxidDigest } from "../../tree/digest_audit.ts";
import { Adler32 } from "../adler32.ts";
import { type ByteSource, joinBlocks } from "../byte_source.ts";
import { BadSnapshotError } from "../errors.ts";
import type { Compression } from "../file_names.ts";
import { FileWindow } from "../file_window.ts";
import { gunzip } from "./gunzip.ts";
import {
  checkMagic,
  digestPartBytes,
  lastZxidPartBytes,
  sealBytes,
  snapshotHeader,
} from "./snapshot_format.ts";
import { unsnappy } from "./unsnappy.ts";
import { decodeLatin1 } from "../../base/bytes.ts";
import type { ReadWork } from "../disk_work.ts";
import { readBytes } from "../small_files.ts";

/**
 * The sections that follow the znodes in a snapshot. A section is null if an older version or a setting
 * omitted it.
 */
export interface SnapshotEnd {
  /**
   * Digest and zxid of the tree after the last znode was written. The zxid is 0 if there was no txn since the
   * server's start.
   */
  readonly digest: ZxidDigest | null;
  /** The newest zxid after the last znode was written. */
  readonly lastZxid: Zxid | null;
}

export const slash = 0x2f;

/**
 * Reads what surrounds the body of a snapshot, and checks the seals: see snapshot_format.ts. The caller reads
 * the body, by {@link ensureBuffered} and {@link consumeBytes}. All methods throw a {@link BadSnapshotError}
 * if the file is cut short or damaged.
 */
export class SnapshotInput extends FileWindow {
  readonly #sum = new Adler32();

  /** Reads the header. */
  constructor(packed: ByteSource, compression: Compression, windowBytes?: number) {
    super(
      compression === "none" ? packed : joinBlocks((compression === "gz" ? gunzip : unsnappy)(packed)),
      windowBytes,
    );
    this.ensureBuffered(snapshotHeader.length);
    checkMagic(this.bytes, this.at, this.at + this.available);
    this.consumeBytes(snapshotHeader.length);
  }

  /** Reads from the file until `count` bytes are buffered. */
  ensureBuffered(count: number): void {
    if (!this.has(count)) throw new BadSnapshotError("it ends too early", true);
  }

  /** Advances by `count` bytes, and includes them in the next checksum. */
  consumeBytes(count: number): void {
    this.ensureBuffered(count);
    this.#sum.update(this.bytes, this.at, this.at + count);
    this.at += count;
  }

  longAt(at: number): number {
    return this.view.getInt32(at) * 0x100000000 + this.view.getUint32(at + 4);
  }

  /** Reads everything after the body. */
  readTrailer(): SnapshotEnd {
    this.#checkSeal();
    // With digests turned off, the part with the last zxid comes first. It is shorter than that with a
    // digest.
    const onlyLastZxid = lastZxidPartBytes + sealBytes;
    const digest = this.has(onlyLastZxid + 1) ? this.#readDigest() : null;
    if (!this.has(1)) return { digest, lastZxid: null };
    this.ensureBuffered(onlyLastZxid);
    const lastZxid = this.longAt(this.at);
    this.consumeBytes(lastZxidPartBytes);
    this.#checkSeal();
    return { digest, lastZxid };
  }

  /** @returns Null for a digest of version 1, which is a string and cannot be compared. */
  #readDigest(): ZxidDigest | null {
    const { at, view } = this;
    const digest = {
      zxid: this.longAt(at),
      version: view.getInt32(at + 8),
      digest: view.getBigInt64(at + 12),
    };
    const isString = digest.version < digestVersion;
    const length = view.getInt32(at + 12);
    if (isString && (length < -1 || length > 16)) throw new BadSnapshotError("its digest is not a number");
    this.consumeBytes(isString ? 16 + Math.max(length, 0) : digestPartBytes);
    this.#checkSeal();
    return isString ? null : digest;
  }

  #checkSeal(): void {
    this.ensureBuffered(sealBytes);
    const { bytes, at, view } = this;
    if (this.longAt(at) !== this.#sum.value) {
      throw new BadSnapshotError("a checksum does not match the data");
    }
    if (view.getInt32(at + 8) !== 1 || bytes[at + 12] !== slash) {
      throw new BadSnapshotError("a checksum has no end marker");
    }
    this.consumeBytes(sealBytes);
  }
}

/** @returns The file's compression, detected from its first bytes. */
export function* readCompression(path: string): ReadWork<Compression> {
  const first = decodeLatin1(yield* readBytes(path, 8));
  if (first.startsWith("\x1f\x8b")) return "gz";
  return first === "\x82SNAPPY\0" ? "snappy" : "none";
}
