/**
 * A thread for the txn log. It makes a write and its fsync with one wake-up. As two calls in the runtime's
 * pool they take half as much CPU time again, which a lone writer would notice.
 */

/** Bytes reach the thread by copy. For a larger write the second wake-up is cheaper than that. */
const bytesMax = 256 * 1024;
/** The thread takes 4 MB. So it starts after this many writes, and never on a server that is hardly used. */
const startsAfterWrites = 100;

interface Shared {
  /** Counts the orders. */
  readonly count: Int32Array;
  /** Descriptor, position and length. */
  readonly order: Float64Array;
  readonly bytes: Uint8Array;
}

/** Null for success. */
export type WriteFailure = { readonly code?: string; readonly isWritten: boolean } | null;

export class LogThread {
  #writes = 0;
  /** Null until the thread runs. */
  #running: { readonly worker: Worker; readonly shared: Shared } | null = null;
  #done: ((failure: WriteFailure) => void) | null = null;

  /** @returns False, with nothing done, if the caller has to make the two calls itself. */
  writeAndFsync(
    descriptor: number,
    chunks: readonly Uint8Array[],
    position: number,
    done: (failure: WriteFailure) => void,
  ): boolean {
    if (++this.#writes === startsAfterWrites) this.#start();
    if (this.#running === null || this.#done !== null) return false;
    if (chunks.reduce((sum, chunk) => sum + chunk.length, 0) > bytesMax) return false;
    const { worker, shared: { count, order, bytes } } = this.#running;
    let length = 0;
    for (const chunk of chunks) {
      bytes.set(chunk, length);
      length += chunk.length;
    }
    order[0] = descriptor;
    order[1] = position;
    order[2] = length;
    this.#done = done;
    worker.ref();
    Atomics.add(count, 0, 1);
    Atomics.notify(count, 0);
    return true;
  }

  #start(): void {
    const shared: Shared = {
      count: new Int32Array(new SharedArrayBuffer(4)),
      order: new Float64Array(new SharedArrayBuffer(24)),
      bytes: new Uint8Array(new SharedArrayBuffer(bytesMax)),
    };
    const source = `self.onmessage = ({ data }) => (${takeOrders})(data);`;
    const worker = new Worker(URL.createObjectURL(new Blob([source])), { smol: true });
    const answer = (failure: WriteFailure) => {
      const done = this.#done;
      this.#done = null;
      worker.unref();
      done?.(failure);
    };
    worker.onmessage = ({ data }) => {
      this.#running ??= { worker, shared };
      answer(data || null);
    };
    worker.onerror = () => {
      this.#running = null;
      answer({ isWritten: true });
    };
    worker.postMessage(shared);
  }
}

/**
 * The thread runs the source of this function, so it uses nothing of this module. It reports success as "",
 * since the runtime passes a string faster than any other value.
 */
function takeOrders({ count, order, bytes }: Shared): void {
  const { fdatasyncSync, writeSync } = process.getBuiltinModule("node:fs");
  postMessage("");
  for (let seen = 0;; seen = (seen + 1) | 0) {
    while (Atomics.load(count, 0) === seen) Atomics.wait(count, 0, seen);
    const descriptor = order[0], position = order[1], length = order[2];
    let written = 0;
    try {
      while (written < length) {
        written += writeSync(descriptor, bytes, written, length - written, position + written);
      }
      fdatasyncSync(descriptor);
      postMessage("");
    } catch (error) {
      postMessage({ code: (error as NodeJS.ErrnoException).code, isWritten: written === length });
    }
  }
}
