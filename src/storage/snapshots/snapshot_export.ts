import { JuteWriter } from "../../jute/writer.ts";
import { digestVersion } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { ExactSnapshotCursor } from "../../tree/exact_snapshot.ts";
import { encodeTrailerParts, SnapshotBytes, type SnapshotSource } from "./snapshot_bytes.ts";
import { digestPartBytes, sealBytes, snapshotHeader } from "./snapshot_format.ts";

/**
 * A snapshot for use outside of this server, where its txn log is not available. So it is exact: the tree at
 * {@link zxid}, without parts of later txns.
 */
export class SnapshotExport {
  readonly zxid: Zxid;
  /** Length of all chunks together. */
  readonly byteLength: number;
  readonly #cursor: ExactSnapshotCursor;
  readonly #source: SnapshotBytes;
  readonly #onEnd: (isWhole: boolean) => void;
  #hasEnded = false;
  #bytesMade = 0;

  /**
   * @param onEnd Called once: with true after the last chunk, with false if the export was stopped before.
   * @param savedBytesMax Memory for the old state of znodes that change before they are sent.
   */
  constructor(source: SnapshotSource, onEnd: (isWhole: boolean) => void, savedBytesMax?: number) {
    this.#onEnd = onEnd;
    const { tree } = source;
    const cursor = this.#cursor = new ExactSnapshotCursor(tree, savedBytesMax);
    const parts = encodeTrailerParts(source);
    if (tree.digestEnabled) {
      // Before the first txn since the start, encodeTrailerParts() writes no digest of the tree.
      const digest = new JuteWriter(digestPartBytes);
      digest.longNumber(tree.lastProcessedZxid);
      digest.int(digestVersion);
      digest.long(tree.digest);
      parts[0] = digest.copy();
    }
    this.#source = new SnapshotBytes(cursor, () => parts);
    this.zxid = cursor.zxid;
    const sealed = parts.reduce((sum, part) => sum + part.length + sealBytes, sealBytes);
    this.byteLength = snapshotHeader.length + cursor.byteLength + sealed;
  }

  /** Length of the chunks so far. */
  get bytesMade(): number {
    return this.#bytesMade;
  }

  /**
   * @returns A copy of the next bytes. Null after the last ones, or if the export was stopped: see
   *   {@link isWhole}.
   */
  next(): Uint8Array<ArrayBuffer> | null {
    if (this.isTooSlow) this.stop();
    if (this.#hasEnded) return null;
    const bytes = this.#source.next().slice();
    this.#bytesMade += bytes.length;
    if (this.#source.isDone) this.#end(true);
    return bytes;
  }

  /** True if the tree changed too much before the reader fetched the snapshot's bytes. */
  get isTooSlow(): boolean {
    return this.#cursor.hasGivenUp;
  }

  /** True once the last chunk was produced. */
  get isWhole(): boolean {
    return this.#source.isDone;
  }

  /** Aborts the export. Does nothing if the export has already ended. */
  stop(): void {
    if (this.#hasEnded) return;
    this.#source.close();
    this.#end(false);
  }

  #end(isWhole: boolean): void {
    this.#hasEnded = true;
    this.#onEnd(isWhole);
  }
}
