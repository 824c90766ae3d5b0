import { DiskError } from "../base/disk.ts";
import { type Zxid, zxidToHex } from "../protocol/zxid.ts";

interface Place {
  readonly file: string;
  readonly offset: number;
  /** A sentence that describes the file's content after the damaged part. */
  readonly behind?: string;
}

/**
 * A txn log is damaged or lacks txns. The server does not start: it might serve data that differs from what
 * it acknowledged.
 */
export class CorruptLogError extends Error {
  override name = "CorruptLogError";
  /** Path of the file. */
  readonly file: string;
  /** Where in the file the damage begins, in bytes. */
  readonly offset: number;
  /** Description of the damage and its location, without the remedy. */
  readonly what: string;
  /** What an operator can do. */
  readonly remedy: string;

  constructor(what: string, where: Place, remedy: string) {
    const behind = where.behind ? `. ${where.behind}` : "";
    const whatAndWhere = `${what} in ${where.file} at byte ${where.offset}${behind}`;
    super(`${whatAndWhere}: ${remedy}`);
    this.what = whatAndWhere;
    this.file = where.file;
    this.offset = where.offset;
    this.remedy = remedy;
  }
}

/** Txns are missing from the middle of the txn log. */
export class MissingTxnsError extends CorruptLogError {
  override name = "MissingTxnsError";
  /** The last txn before the gap. */
  readonly before: Zxid;

  constructor(
    { before, after }: { readonly before: Zxid; readonly after: Zxid },
    where: Place,
    remedy: string,
  ) {
    super(
      `Txn 0x${zxidToHex(after)} follows 0x${zxidToHex(before)}: the txns between them are missing`,
      where,
      remedy,
    );
    this.before = before;
  }
}

/** A snapshot cannot be used, because it is truncated or damaged. An older snapshot may be intact. */
export class BadSnapshotError extends Error {
  override name = "BadSnapshotError";
  /** True if the snapshot lacks its end, like a file that was still being written. */
  readonly isCut: boolean;

  constructor(message: string, isCut = false) {
    super(message);
    this.isCut = isCut;
  }
}

/** The file is intact, but it has another format and is not a snapshot. */
export class OtherFormatError extends BadSnapshotError {
  override name = "OtherFormatError";
}

/** The data cannot be loaded. */
export class RecoveryError extends Error {
  override name = "RecoveryError";
}

/** There is no data, and none may be created. */
export class NoDatabaseError extends RecoveryError {
  override name = "NoDatabaseError";
}

/** The data directories cannot be used; Apache exits with 3 for the same reasons. */
export class DataDirectoryError extends Error {
  override name = "DataDirectoryError";
}

/**
 * True for an error of loading or replay that a repair or a leader's data can heal. Of the disk's errors that
 * mean damage (`isDiskDamage`), only EIO counts here: a txn log with a damaged inode could not be moved away.
 */
export function isDamage(error: unknown): error is RecoveryError | CorruptLogError | DiskError {
  return error instanceof RecoveryError || error instanceof CorruptLogError ||
    (error instanceof DiskError && error.code === "EIO");
}
