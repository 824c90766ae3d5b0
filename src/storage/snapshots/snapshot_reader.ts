import { type Disk, DiskError, type DiskFile } from "../../base/disk.ts";
import { JuteError } from "../../jute/reader.ts";
import { digestVersion } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { ZxidDigest } from "../../tree/digest_audit.ts";
import { TreeSnapshotLoader, type ZnodeChoice } from "../../tree/tree_snapshot.ts";
import { Adler32 } from "../adler32.ts";
import { type ByteSource, FileSource, joined } from "../byte_source.ts";
import { BadSnapshotError } from "../errors.ts";
import { FileWindow } from "../file_window.ts";
import { type Compression, compressionOfName, type DatedFile, listDated } from "../file_names.ts";
import { gunzip } from "./gunzip.ts";
import {
  checkMagic,
  digestPartBytes,
  lastZxidPartBytes,
  sealBytes,
  snapshotHeader,
} from "./snapshot_format.ts";
import { unsnappy } from "./unsnappy.ts";

const windowBytes = 512 * 1024;
const slash = 0x2f;

/** The parts of a snapshot after its znodes. Null for a part that an older version or a setting left out. */
export interface SnapshotEnd {
  /** Digest and zxid of the tree after the last znode was written. The zxid is 0 if there was no txn since the server's start. */
  readonly digest: ZxidDigest | null;
  /** The newest zxid after the last znode was written. */
  readonly lastZxid: Zxid | null;
}

/**
 * Loads a snapshot file into a tree, in bounded memory, and checks every seal. The tree gets the zxid in the file's name, and later
 * txns are replayed from the logs.
 *
 * @param choice Leaves out znodes. Default: the tree gets all.
 * @throws {BadSnapshotError} If the file is cut short or damaged. The tree then has a part of it.
 */
export function loadSnapshot(
  disk: Disk,
  snapshot: DatedFile,
  tree: DataTree,
  fieldBytesMax?: number,
  choice?: ZnodeChoice,
): SnapshotEnd {
  using file = disk.open(snapshot.path, "read");
  try {
    const loader = new TreeSnapshotLoader(tree, fieldBytesMax, choice);
    return new SnapshotReader(file, compressionOfName(snapshot.name), tree, loader).load(snapshot.zxid);
  } catch (error) {
    if (error instanceof JuteError) throw new BadSnapshotError(error.message);
    throw error;
  }
}

/** @returns The uncompressed bytes of a snapshot. */
export function unpackedSource(source: FileSource, compression: Compression): ByteSource {
  switch (compression) {
    case "gz":
      return joined(gunzip(source));
    case "snappy":
      return joined(unsnappy(source));
    case "none":
      return source;
  }
}

class SnapshotReader {
  readonly #packed: FileSource;
  readonly #packedBytes: number;
  readonly #tree: DataTree;
  readonly #loader: TreeSnapshotLoader;
  readonly #sum = new Adler32();
  readonly #window: FileWindow;

  constructor(file: DiskFile, compression: Compression, tree: DataTree, loader: TreeSnapshotLoader) {
    this.#packed = new FileSource(file);
    this.#packedBytes = file.size();
    const bytes = Math.min(windowBytes, this.#packedBytes + 1);
    this.#window = new FileWindow(unpackedSource(this.#packed, compression), bytes);
    this.#tree = tree;
    this.#loader = loader;
  }

  load(snapshotZxid: number): SnapshotEnd {
    const window = this.#window;
    this.#need(snapshotHeader.length);
    checkMagic(window.bytes, window.at, window.at + window.available);
    this.#use(snapshotHeader.length);
    const { store } = this.#tree;
    while (!this.#loader.done) {
      const used = this.#loader.push(window.bytes, window.at, window.at + window.available);
      this.#use(used);
      if (this.#loader.done) break;
      store.expect(store.size / (this.#packed.position / this.#packedBytes));
      this.#need(Math.max(this.#loader.wanted, window.available + 1));
    }
    store.expect(0);
    this.#checkSeal();
    this.#tree.lastProcessedZxid = snapshotZxid;
    // With digests turned off, the part with the last zxid comes first. It is shorter than that with a digest.
    const onlyLastZxid = lastZxidPartBytes + sealBytes;
    const digest = window.has(onlyLastZxid + 1) ? this.#takeDigest(snapshotZxid) : null;
    if (!window.has(1)) return { digest, lastZxid: null };
    this.#need(onlyLastZxid);
    const lastZxid = this.#zxidAt(window.at);
    this.#use(lastZxidPartBytes);
    this.#checkSeal();
    return { digest, lastZxid };
  }

  /** @returns Null for a digest of version 1, which cannot be compared. */
  #takeDigest(snapshotZxid: number): ZxidDigest | null {
    this.#need(digestPartBytes);
    const { at, view } = this.#window;
    const zxid = this.#zxidAt(at);
    const version = view.getInt32(at + 8);
    const digest = view.getBigInt64(at + 12);
    if (version < digestVersion) {
      const length = view.getInt32(at + 12);
      if (length < -1 || length > 16) throw new BadSnapshotError("its digest is no number");
      const bytes = 16 + Math.max(length, 0);
      this.#need(bytes);
      this.#use(bytes);
      this.#checkSeal();
      return null;
    }
    this.#use(digestPartBytes);
    this.#checkSeal();
    if (this.#tree.digestEnabled) this.#tree.digestAudit.expect({ zxid, version, digest }, snapshotZxid);
    return { zxid, version, digest };
  }

  #zxidAt(at: number): Zxid {
    return this.#window.view.getInt32(at) * 0x100000000 + this.#window.view.getUint32(at + 4);
  }

  #checkSeal(): void {
    const expected = this.#sum.value;
    this.#need(sealBytes);
    const { bytes, at, view } = this.#window;
    if (view.getUint32(at) !== 0 || view.getUint32(at + 4) !== expected) {
      throw new BadSnapshotError("a checksum does not match its bytes");
    }
    if (view.getInt32(at + 8) !== 1 || bytes[at + 12] !== slash) {
      throw new BadSnapshotError("a checksum lacks its end");
    }
    this.#use(sealBytes);
  }

  #use(count: number): void {
    const { bytes, at } = this.#window;
    this.#sum.update(bytes, at, at + count);
    this.#window.at += count;
  }

  #need(count: number): void {
    if (!this.#window.has(count)) throw new BadSnapshotError("it ends too early", true);
  }
}

/** @returns The snapshots of a directory that look whole, oldest first. One that the disk cannot read does not. @throws {DiskError} */
export function listWhole(disk: Disk, directory: string): DatedFile[] {
  return listDated(disk, directory, "snapshot").filter((snapshot) => {
    try {
      return looksWhole(disk, snapshot);
    } catch (error) {
      if (isUnusable(error)) return false;
      throw error;
    }
  });
}

/** True for the error of a snapshot that is damaged, or that the disk cannot read. */
export function isUnusable(error: unknown): error is BadSnapshotError | DiskError {
  return error instanceof BadSnapshotError || (error instanceof DiskError && error.code === "EIO");
}

/** Quick check: true if a file has the last bytes of a snapshot, or the first of a compressed one (SnapStream.isValidSnapshot). */
export function looksWhole(disk: Disk, snapshot: DatedFile): boolean {
  using file = disk.open(snapshot.path, "read");
  const size = file.size();
  const compression = compressionOfName(snapshot.name);
  if (compression === "gz") return beginsWith(file, [0x1f, 0x8b]);
  if (compression === "snappy") return beginsWith(file, [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]);
  if (size < 10) return false;
  const tail = new Uint8Array(5);
  file.readAt(tail, size - 5);
  return tail[0] === 0 && tail[1] === 0 && tail[2] === 0 && tail[3] === 1 && tail[4] === 0x2f;
}

function beginsWith(file: DiskFile, magic: readonly number[]): boolean {
  const head = new Uint8Array(magic.length);
  return file.readAt(head, 0) === magic.length && magic.every((byte, at) => head[at] === byte);
}
