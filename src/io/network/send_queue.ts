import { Deque } from "../../base/deque.ts";
import type { SharedBytes } from "../../base/shared_bytes.ts";
import { ByteQueue } from "../../jute/byte_queue.ts";

interface SharedPart {
  readonly bytes: SharedBytes;
  /** Number of copied bytes that precede these shared bytes, counted since the queue was made. */
  readonly after: number;
  /** Offset of the first shared byte that is not sent yet. */
  start: number;
}

/**
 * What the kernel has not taken yet from one socket, in order: copied bytes, and shared ones between them.
 */
export class SendQueue {
  readonly #copied = new ByteQueue();
  readonly #shared = new Deque<SharedPart>(2);
  #copiedSent = 0;
  #sharedBytes = 0;

  get length(): number {
    return this.#copied.length + this.#sharedBytes;
  }

  /** Appends a copy of the bytes. */
  push(bytes: Uint8Array): void {
    this.#copied.push(bytes);
  }

  /** Appends the bytes from `start` on, and holds them until they are sent. */
  pushShared(bytes: SharedBytes, start: number): void {
    bytes.retain();
    this.#shared.push({ bytes, after: this.#copiedSent + this.#copied.length, start });
    this.#sharedBytes += bytes.view.length - start;
  }

  /**
   * Offers the bytes to `write`, part by part, until it takes less than a whole part.
   *
   * @param write Returns how many bytes it took. The part is valid during the call only.
   */
  drain(write: (part: Uint8Array) => number): void {
    for (;;) {
      const next = this.#shared.peek();
      const after = next?.after ?? Infinity;
      this.#copied.drain((part) => {
        const taken = this.#copiedSent < after ? write(part.subarray(0, after - this.#copiedSent)) : 0;
        this.#copiedSent += taken;
        return taken;
      });
      if (next === undefined || this.#copiedSent < after) return;
      const taken = write(next.bytes.view.subarray(next.start));
      next.start += taken;
      this.#sharedBytes -= taken;
      if (next.start < next.bytes.view.length) return;
      this.#shared.shift()?.bytes.release();
    }
  }

  /** Releases the shared bytes. The queue must not be used afterwards. */
  discard(): void {
    while (this.#shared.length > 0) this.#shared.shift()!.bytes.release();
  }
}
