import { type DiskError, type DiskReader, isDiskDamage } from "../../base/disk.ts";
import { JuteError } from "../../jute/reader.ts";
import { counterOf } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import { TreeSnapshotLoader, type ZnodeChoice } from "../../tree/tree_snapshot.ts";
import { FileSource } from "../byte_source.ts";
import { BadSnapshotError } from "../errors.ts";
import { type DatedFile, listByZxidInSteps, parseCompressionFromName } from "../file_names.ts";
import { readCompression, type SnapshotEnd, SnapshotInput } from "./snapshot_input.ts";
import { decodeLatin1 } from "../../base/bytes.ts";
import { readNow, type ReadWork } from "../disk_work.ts";
import { readBytes } from "../small_files.ts";

const windowBytes = 512 * 1024;

/**
 * Loads a snapshot file into a tree, in bounded memory, and checks every seal. The tree gets the zxid in the
 * file's name, and later txns are replayed from the logs.
 *
 * @param choice Leaves out znodes. Default: the tree gets all.
 * @throws {BadSnapshotError} If the file is cut short or damaged. The tree then has a part of it.
 */
export function loadSnapshot(
  disk: DiskReader,
  snapshot: DatedFile,
  tree: DataTree,
  fieldBytesMax?: number,
  choice?: ZnodeChoice,
): SnapshotEnd {
  using file = disk.open(snapshot.path, "read");
  const loader = new TreeSnapshotLoader(tree, fieldBytesMax, choice);
  const packed = new FileSource(file);
  const fileBytes = file.size();
  const input = new SnapshotInput(
    packed,
    parseCompressionFromName(snapshot.name),
    Math.min(windowBytes, fileBytes + 1),
  );
  const { store } = tree;
  try {
    for (;;) {
      input.consumeBytes(loader.push(input.bytes, input.at, input.at + input.available));
      if (loader.done) break;
      store.setExpectedCount(store.size / (packed.position / fileBytes));
      input.ensureBuffered(Math.max(loader.wanted, input.available + 1));
    }
  } catch (error) {
    throw error instanceof JuteError ? new BadSnapshotError(error.message) : error;
  }
  store.setExpectedCount(0);
  const end = input.readTrailer();
  tree.lastProcessedZxid = snapshot.zxid;
  // Without a digest, the last zxid tells when the tree is complete. Counter 0 names no txn to wait for.
  const zxid = end.lastZxid !== null && counterOf(end.lastZxid) > 0 ? end.lastZxid : 0;
  const digest = end.digest ?? { zxid, version: 0, digest: 0n };
  if (tree.digestEnabled) tree.digestAudit.expectSnapshotDigest(digest, snapshot.zxid);
  return end;
}

/**
 * @returns The snapshots of a directory that look whole, oldest first. One that the disk cannot read does
 *   not.
 * @throws {DiskError}
 */
export function listCompleteSnapshots(disk: DiskReader, directory: string): DatedFile[] {
  return readNow(disk, listCompleteSnapshotsInSteps(directory));
}

/** The generator form of {@link listCompleteSnapshots}. */
export function* listCompleteSnapshotsInSteps(directory: string): ReadWork<DatedFile[]> {
  const whole: DatedFile[] = [];
  for (const snapshot of yield* listByZxidInSteps(directory, "snapshot")) {
    try {
      if (yield* looksComplete(snapshot)) whole.push(snapshot);
    } catch (error) {
      // A running server may have removed the file since the listing.
      if (!isUnusable(error) && (error as DiskError).code !== "ENOENT") throw error;
    }
  }
  return whole;
}

/** True for the error of a snapshot that is damaged, or that the disk cannot read. */
export function isUnusable(error: unknown): error is BadSnapshotError | DiskError {
  return error instanceof BadSnapshotError || isDiskDamage(error);
}

/**
 * Quick check: true if a file has the last bytes of a snapshot, or the first of a compressed one
 * (SnapStream.isValidSnapshot).
 */
export function* looksComplete({ name, path }: DatedFile): ReadWork<boolean> {
  const compression = parseCompressionFromName(name);
  if (compression !== "none") return (yield* readCompression(path)) === compression;
  return decodeLatin1(yield* readBytes(path, 10, -10)).slice(5) === "\0\0\0\x01/";
}
