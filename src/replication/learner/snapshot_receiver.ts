import { JuteError, JuteReader } from "../../jute/reader.ts";
import { type RawConsumer, snapshotSignature } from "../../protocol/quorum_packet.ts";
import type { TreeSnapshotLoader } from "../../tree/tree_snapshot.ts";

/** Size of the signature as a jute string, including the length prefix. */
const signatureBytes = 4 + snapshotSignature.length;

/** Reads the tree that a leader sends after SNAP, up to the signature at its end. */
export class SnapshotReceiver implements RawConsumer {
  done = false;
  readonly #loader: TreeSnapshotLoader;
  readonly #onBytes: (bytes: Uint8Array, start: number, end: number) => void;
  readonly #onEnd: () => void;

  /**
   * @param onBytes Called with each piece of the tree, which is `bytes[start, end)`.
   * @param onEnd Called once the tree is complete.
   */
  constructor(
    loader: TreeSnapshotLoader,
    onBytes: (bytes: Uint8Array, start: number, end: number) => void,
    onEnd: () => void,
  ) {
    this.#loader = loader;
    this.#onBytes = onBytes;
    this.#onEnd = onEnd;
  }

  push(bytes: Uint8Array, start: number, end: number): number {
    let at = start;
    if (!this.#loader.done) {
      at += this.#loader.push(bytes, at, end);
      this.#onBytes(bytes, start, at);
    }
    if (!this.#loader.done || end - at < signatureBytes) return at - start;
    const signature = new JuteReader(bytes, at, at + signatureBytes).string();
    if (signature !== snapshotSignature) {
      throw new JuteError(`the snapshot has a wrong signature: ${signature}`);
    }
    this.done = true;
    this.#onEnd();
    return at + signatureBytes - start;
  }
}
