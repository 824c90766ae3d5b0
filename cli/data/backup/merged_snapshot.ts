/**
 * Makes an exact snapshot from a fuzzy one and the txn log behind it, in little memory.
 *
 * Problem: replaying the log usually needs all znodes in memory. For 10 million znodes that takes 2 GB, on
 * top of the running server's memory.
 *
 * Idea: the log changes few znodes.
 *
 * 1. Read the log, and note the paths that it changes.
 * 2. Load only these znodes, and those above them. Of the others only their part of the tree's digest is
 *    kept.
 * 3. Replay the log. The digest is that of the whole tree, so it shows missing or damaged txns as usual.
 * 4. Copy the snapshot, but take the changed znodes from memory. Those that the log created follow at the
 *    end.
 */
import { type Disk, DiskError, type DiskFile } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { int32At } from "../../../src/jute/int_at.ts";
import { JuteError, JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { statPersistedBytes } from "../../../src/protocol/stat.ts";
import { decodeTxnBody, decodeTxnHeader } from "../../../src/protocol/txn.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { openAclKey, unknownAclKey } from "../../../src/tree/acl_cache.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { TreeSnapshotCursor, type ZnodeChoice } from "../../../src/tree/tree_snapshot.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { recordTreeDigest } from "../../../src/storage/snapshots/backup.ts";
import { FileSource } from "../../../src/storage/byte_source.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { isDamage } from "../../../src/storage/errors.ts";
import { type Compression, listByZxid, parseCompressionFromName } from "../../../src/storage/file_names.ts";
import { reportMismatch } from "../../lib/server_data/digest_mismatch.ts";
import { listTxnChanges } from "../../lib/server_data/look_back/history.ts";
import { LogReader } from "../../../src/storage/log/log_reader.ts";
import { inspect, readSmallFiles } from "../../../src/storage/recovery/inspect.ts";
import { type OnZnode, SnapshotCheck } from "../../../src/storage/snapshots/snapshot_check.ts";
import { SnapshotInput } from "../../../src/storage/snapshots/snapshot_input.ts";

/** What {@link mergeSnapshot} needs. */
export interface MergeOptions {
  readonly disk: Disk;
  /** The data directories. They may belong to a running server. */
  readonly dirs: DataDirs;
  /** This tree is emptied, and then gets the znodes that the log changes. */
  readonly tree: DataTree;
  /** See `RecoveryOptions.fieldBytesMax`. */
  readonly fieldBytesMax: number;
}

/**
 * Prepares an exact snapshot of a server's data, as of its newest txn.
 *
 * @returns Null if all data must be loaded: files are damaged or change, or the log does not name each znode
 *   that it changes.
 */
export function mergeSnapshot({ disk, dirs, tree, fieldBytesMax }: MergeOptions): MergedCursor | null {
  try {
    const small = readSmallFiles(disk, dirs);
    const newest = listByZxid(disk, dirs.snapshots, "snapshot").at(-1);
    const paths = newest && LoggedPaths.read(disk, dirs, newest.zxid, fieldBytesMax);
    if (!paths) return null;
    const { verdict, snapshot } = inspect({
      disk,
      dirs,
      tree,
      fieldBytesMax,
      logger: silentLogger,
      trustEmptySnapshot: false,
      isMember: false,
      choice: paths,
      untilZxid: paths.lastZxid,
    }, small);
    if (verdict.state === "damaged" || snapshot?.zxid !== newest.zxid || !recordTreeDigest(tree)) return null;
    const file = disk.open(snapshot.path, "read");
    reportMismatch(tree, dirs);
    return new MergedCursor(tree, paths, file, snapshot.path);
  } catch (error) {
    if (isDamage(error) || error instanceof DiskError || error instanceof JuteError) return null;
    throw error;
  }
}

/** The paths that a log changes, and their ancestors. */
class LoggedPaths implements ZnodeChoice {
  /** The newest txn of the log. */
  readonly lastZxid: Zxid;
  /** Maps the snapshot's ACL keys to those of the tree. */
  readonly aclKeys = new Map([[openAclKey, openAclKey]]);
  readonly #paths: ReadonlySet<string>;
  /** One bit per value of {@link hashPath}. It avoids decoding every path of the snapshot, which is slow. */
  readonly #hashes = new Int32Array(1 << (hashBits - 5));
  readonly #decoder = new TextDecoder();

  private constructor(paths: ReadonlySet<string>, lastZxid: Zxid) {
    this.#paths = paths;
    this.lastZxid = lastZxid;
    const encoder = new TextEncoder();
    for (const path of paths) {
      const bytes = encoder.encode(path);
      const hash = hashPath(bytes, 0, bytes.length);
      this.#hashes[hash >>> 5] |= 1 << (hash & 31);
    }
  }

  /** @returns Null if a txn does not name the znodes that it changes. */
  static read(disk: Disk, dirs: DataDirs, afterZxid: Zxid, entryBytesMax: number): LoggedPaths | null {
    // A tree creates these znodes itself if they are missing.
    const paths = new Set(["/zookeeper", "/zookeeper/config", "/zookeeper/quota"]);
    let lastZxid = afterZxid;
    using reader = new LogReader({
      disk,
      directory: dirs.logs,
      fromZxid: afterZxid + 1,
      logger: silentLogger,
      entryBytesMax,
    });
    while (reader.next()) {
      const fields = new JuteReader(reader.bytes, reader.start, reader.end);
      const txn = decodeTxnBody(decodeTxnHeader(fields).type, fields);
      // Before 3.6, a txn that closes a session does not name its ephemerals.
      if (txn.type === OpCode.closeSession && txn.paths === null) return null;
      for (const { path } of listTxnChanges(txn)) {
        for (let at = path; at !== "" && !paths.has(at); at = at.slice(0, at.lastIndexOf("/"))) {
          paths.add(at);
        }
      }
      lastZxid = reader.zxid;
    }
    return new LoggedPaths(paths, lastZxid);
  }

  has(bytes: Uint8Array, start: number, length: number): boolean {
    const hash = hashPath(bytes, start, length);
    return (this.#hashes[hash >>> 5] & (1 << (hash & 31))) !== 0 &&
      this.#paths.has(this.#decoder.decode(bytes.subarray(start, start + length)));
  }

  onAcl(keyInFile: number, key: number): void {
    this.aclKeys.set(keyInFile, key);
  }
}

const hashBits = 24;

/** @returns A {@link hashBits}-bit hash of a path's length and last 16 bytes, where paths mostly differ. */
function hashPath(bytes: Uint8Array, start: number, length: number): number {
  let hash = length;
  for (let at = Math.max(start, start + length - 16); at < start + length; at++) {
    hash = Math.imul(hash ^ bytes[at], 0x01000193);
  }
  return (hash ^ (hash >>> hashBits)) & ((1 << hashBits) - 1);
}

/** Writes the znodes of a snapshot file with the txns of the log applied to them. */
export class MergedCursor extends TreeSnapshotCursor {
  /** Number of znodes written. */
  znodes = 0;
  readonly #paths: LoggedPaths;
  readonly #file: DiskFile;
  readonly #compression: Compression;
  #check: SnapshotCheck | undefined;
  /** The znodes of the tree that have already been written to the new snapshot. */
  readonly #written = new Set<ZnodeRef>();
  #writer!: JuteWriter;
  #isMerged = false;

  constructor(tree: DataTree, paths: LoggedPaths, file: DiskFile, path: string) {
    super(tree);
    this.#paths = paths;
    this.#file = file;
    this.#compression = parseCompressionFromName(path);
  }

  override close(): void {
    super.close();
    this.#file.close();
  }

  /** @throws {BadSnapshotError | DiskError} If the file has changed since it was loaded. */
  protected override writeSaved(writer: JuteWriter, enough: number): boolean {
    this.#writer = writer;
    this.#check ??= new SnapshotCheck(new SnapshotInput(new FileSource(this.#file), this.#compression));
    while (!this.#isMerged) {
      if (writer.length >= enough) return false;
      this.#isMerged = !this.#check.nextZnode(this.#merge);
      if (this.#isMerged) this.#check.finish();
    }
    return true;
  }

  protected override writeZnode(writer: JuteWriter, ref: ZnodeRef): void {
    if (this.#written.has(ref)) return;
    this.#written.add(ref);
    this.znodes++;
    super.writeZnode(writer, ref);
  }

  readonly #merge: OnZnode = (bytes, path, pathLength, data, dataLength) => {
    const writer = this.#writer;
    if (pathLength === 0 || this.#paths.has(bytes, path, pathLength)) {
      const ref = this.tree.store.find(bytes, path, pathLength);
      if (ref !== noZnode) this.writeZnode(writer, ref);
      return;
    }
    this.znodes++;
    const aclKey = data + dataLength;
    // Copy path and data, including their length prefixes.
    writer.rawRange(bytes, path - 4, aclKey - path + 4);
    const keyInFile = int32At(bytes, aclKey) * 0x100000000 + (int32At(bytes, aclKey + 4) >>> 0);
    writer.longNumber(this.#paths.aclKeys.get(keyInFile) ?? unknownAclKey);
    writer.rawRange(bytes, aclKey + 8, statPersistedBytes);
  };
}
