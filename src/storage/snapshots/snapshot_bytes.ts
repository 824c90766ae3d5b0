import { JuteWriter } from "../../jute/writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { TreeSnapshotCursor } from "../../tree/tree_snapshot.ts";
import { Adler32 } from "../adler32.ts";
import { digestPartBytes, lastZxidPartBytes, snapshotHeader } from "./snapshot_format.ts";

/**
 * Size of a chunk, which is made without a pause. With larger chunks a snapshot is faster, but clients wait
 * longer.
 */
const chunkBytes = 64 * 1024;

/** The tree and the settings from which a snapshot is made. */
export interface SnapshotSource {
  readonly tree: DataTree;
  /** Whether to write the last zxid, as ZooKeeper does since 3.9 (`serializeLastProcessedZxid.enabled`). */
  readonly withLastZxid: boolean;
}

/** Serializes a snapshot in small chunks while the tree keeps changing: see snapshot_format.ts. */
export class SnapshotBytes {
  readonly #cursor: TreeSnapshotCursor;
  readonly #partsAfterTree: () => readonly Uint8Array[];
  readonly #chunk = new JuteWriter(2 * chunkBytes);
  readonly #sum = new Adler32();
  #isFirst = true;
  #isDone = false;

  /** @param partsAfterTree Called when the tree is written. Returns the parts after it, without seals. */
  constructor(cursor: TreeSnapshotCursor, partsAfterTree: () => readonly Uint8Array[]) {
    this.#cursor = cursor;
    this.#partsAfterTree = partsAfterTree;
  }

  /** The snapshot contains all txns up to this zxid, and possibly parts of later txns. */
  get zxid(): Zxid {
    return this.#cursor.zxid;
  }

  /** True once the last chunk has been produced. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** @returns The next bytes, valid until the next call. */
  next(): Uint8Array {
    const chunk = this.#chunk;
    chunk.reset(2 * chunkBytes);
    if (this.#isFirst) chunk.raw(snapshotHeader as Uint8Array);
    this.#isFirst = false;
    this.#isDone = this.#cursor.writeSome(chunk, chunkBytes);
    this.#sum.update(chunk.bytes, 0, chunk.length);
    if (this.#isDone) writeTrailer(chunk, this.#sum, this.#partsAfterTree());
    return chunk.view();
  }

  /** Must be called if the caller stops calling {@link next} before {@link isDone}. */
  close(): void {
    this.#cursor.close();
  }
}

/**
 * Writes what follows the tree in a snapshot: seals, and the parts between them.
 *
 * @param sum Of all bytes up to the tree's end.
 */
export function writeTrailer(out: JuteWriter, sum: Adler32, parts: readonly Uint8Array[]): void {
  for (const part of [noBytes, ...parts]) {
    const start = out.length;
    out.raw(part);
    sum.update(out.bytes, start, out.length);
    const seal = out.length;
    out.longNumber(sum.value);
    out.string("/");
    sum.update(out.bytes, seal, out.length);
  }
}

const noBytes = new Uint8Array(0);

/** @returns The sections that follow the znodes in a snapshot, encoded from the tree's current state. */
export function encodeTrailerParts({ tree, withLastZxid }: SnapshotSource): Uint8Array[] {
  const parts: Uint8Array[] = [];
  if (tree.digestEnabled) {
    const digest = new JuteWriter(digestPartBytes);
    tree.digestAudit.serialize(digest);
    parts.push(digest.copy());
  }
  if (withLastZxid) {
    const lastZxid = new JuteWriter(lastZxidPartBytes);
    lastZxid.longNumber(tree.lastProcessedZxid);
    parts.push(lastZxid.copy());
  }
  return parts;
}
