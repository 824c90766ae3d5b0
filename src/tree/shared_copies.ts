/**
 * Copies of large data and of large lists of children, for replies.
 *
 * Problem: when a large znode changes, all its watchers read it at once. Their replies wait for the network,
 * so a copy for each reply would fill the memory.
 *
 * Idea: the first read of a version makes a copy, and later reads of that version use the same copy. This is
 * no cache: a copy exists only while a reply holds it. When the znode changes, the replies keep the old copy,
 * and the next read makes a new one.
 */
import { assert } from "../base/assert.ts";
import type { SharedBytes } from "../base/shared_bytes.ts";
import { type Chunk, chunks } from "../jute/chunk_pool.ts";
import type { ZnodeRef } from "./znode_record.ts";

/** Space reserved before and after a copy, for a reply's header and trailer: see `SharedBytes.between`. */
const marginBytes = 512;

/** Copies that replies share, of either the znodes' data or their child lists. */
export class SharedCopies {
  /** Bytes of all copies, including those whose znode has changed. */
  bytes = 0;
  /** The copy of each znode's current version. */
  readonly #current = new Map<ZnodeRef, Copy>();

  get(ref: ZnodeRef): SharedBytes | undefined {
    return this.#current.size === 0 ? undefined : this.#current.get(ref);
  }

  /** @returns A copy of `source`, which the caller must retain. */
  add(ref: ZnodeRef, source: Uint8Array): SharedBytes {
    const chunk = chunks.take(source.length + 2 * marginBytes);
    chunk.bytes.set(source, marginBytes);
    this.bytes += chunk.bytes.length;
    const copy = new Copy(chunk, source.length, () => {
      if (this.#current.get(ref) === copy) this.#current.delete(ref);
      this.bytes -= chunk.bytes.length;
      chunks.returnChunk(chunk);
    });
    this.#current.set(ref, copy);
    return copy;
  }

  /** Called when this part of the znode changes, or the znode is removed. */
  onChange(ref: ZnodeRef): void {
    if (this.#current.size > 0) this.#current.delete(ref);
  }

  /** Called when all znodes are removed. */
  onClear(): void {
    this.#current.clear();
  }
}

class Copy implements SharedBytes {
  readonly view: Uint8Array;
  holders = 0;
  readonly #bytes: Uint8Array;
  readonly #free: () => void;

  constructor(chunk: Chunk, length: number, free: () => void) {
    this.view = chunk.bytes.subarray(marginBytes, marginBytes + length);
    this.#bytes = chunk.bytes;
    this.#free = free;
  }

  wrapWith(head: Uint8Array, tail: Uint8Array): Uint8Array | null {
    if (head.length > marginBytes || tail.length > marginBytes) return null;
    const end = marginBytes + this.view.length;
    this.#bytes.set(head, marginBytes - head.length);
    this.#bytes.set(tail, end);
    return this.#bytes.subarray(marginBytes - head.length, end + tail.length);
  }

  retain(): void {
    this.holders++;
  }

  release(): void {
    assert(this.holders > 0, "shared bytes are released once for each holder");
    if (--this.holders === 0) this.#free();
  }
}
