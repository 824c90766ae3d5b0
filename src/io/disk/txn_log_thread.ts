/**
 * A thread for the txn log, on Linux. It makes a write and its fsync with one wake-up. As two calls in the
 * runtime's pool they take half as much CPU time again, which a lone writer would notice.
 *
 * If the thread cannot start, as at a limit of tasks, the server goes on with the two calls.
 */
import type { JSCallback, Pointer } from "bun:ffi";
import { type LibcCall, loadLibcFunction, makeLoaderSource } from "../process/libc.ts";

/**
 * Largest write for this thread. Its bytes are copied, and a larger copy costs more than a second wake-up.
 */
const bytesMax = 256 * 1024;
/** The thread needs 4 MB, so it starts only after this many writes. An idle server never starts it. */
const startsAfterWrites = 100;

/**
 * Both threads use `order` and `bytes` without `Atomics`. That is safe only for two reasons. The semaphore
 * orders the accesses: the main thread writes before `sem_post`, and the log's thread reads after `sem_wait`.
 * And only one write is in flight: the main thread writes again only after it has the result of the last.
 * Without that order, arm64 could show the log's thread old bytes.
 */
interface Shared {
  /** A `sem_t`. `Atomics.notify` would wake the thread twice, as it holds a lock that the thread needs. */
  readonly semaphore: Uint8Array;
  /** The file descriptor, position and length of the write that the thread is to make. */
  readonly order: Float64Array;
  readonly bytes: Uint8Array;
  /**
   * Callback that reports success to the event loop. `postMessage` would cost 10% more CPU time per fsync.
   */
  readonly onSuccess: Pointer;
}

/** Why a write or its fsync failed; null if both succeeded. */
export type WriteFailure = { readonly code?: string; readonly isWritten: boolean } | null;

export class LogThread {
  #writes = 0;
  /** Null until the thread runs. */
  #running: { readonly worker: Worker; readonly shared: Shared; readonly post: LibcCall } | null = null;
  /**
   * The open log file. The thread keeps the process alive until it closes; a `ref()` per write is too slow.
   */
  #descriptor = -1;
  #done: ((failure: WriteFailure) => void) | null = null;
  /** Referenced here to prevent garbage collection, since the thread holds only the callback's address. */
  #onSuccess: JSCallback | null = null;

  /** @returns False if the thread cannot take this write. The caller must then write and fsync by itself. */
  writeAndFsync(
    descriptor: number,
    chunks: readonly Uint8Array[],
    position: number,
    done: (failure: WriteFailure) => void,
  ): boolean {
    if (++this.#writes === startsAfterWrites && process.platform === "linux") this.#start();
    if (this.#running === null || this.#done !== null) return false;
    if (chunks.reduce((sum, chunk) => sum + chunk.length, 0) > bytesMax) return false;
    const { worker, post, shared: { semaphore, order, bytes } } = this.#running;
    let length = 0;
    for (const chunk of chunks) {
      bytes.set(chunk, length);
      length += chunk.length;
    }
    order[0] = descriptor;
    order[1] = position;
    order[2] = length;
    this.#done = done;
    if (this.#descriptor === -1) worker.ref();
    this.#descriptor = descriptor;
    post(semaphore);
    return true;
  }

  /** Called when a file is closed. The file has no call in flight. */
  onClose(descriptor: number): void {
    if (descriptor !== this.#descriptor) return;
    this.#descriptor = -1;
    this.#running?.worker.unref();
  }

  #start(): void {
    const semaphore = new Uint8Array(new SharedArrayBuffer(32));
    const post = loadLibcFunction("sem_post");
    if (post === undefined || loadLibcFunction("sem_init")?.(semaphore, 0, 0) !== 0) return;
    const source = `const wait = ${makeLoaderSource("sem_wait")};
      if (wait) self.onmessage = ({ data }) => (${runWriteLoop})(data, wait);`;
    let worker: Worker;
    try {
      worker = new Worker(URL.createObjectURL(new Blob([source])), { smol: true });
    } catch {
      return;
    }
    const { JSCallback } = process.getBuiltinModule("bun:ffi") as typeof import("bun:ffi");
    this.#onSuccess = new JSCallback(() => {
      if (this.#running !== null) return this.#completeWrite(null);
      this.#running = { worker, shared, post };
      worker.unref();
    }, { threadsafe: true });
    const shared: Shared = {
      semaphore,
      order: new Float64Array(new SharedArrayBuffer(24)),
      bytes: new Uint8Array(new SharedArrayBuffer(bytesMax)),
      onSuccess: this.#onSuccess.ptr!,
    };
    worker.onmessage = ({ data }) => this.#completeWrite(data);
    worker.onerror = () => {
      this.#running = null;
      this.#completeWrite({ isWritten: true });
    };
    worker.postMessage(shared);
  }

  #completeWrite(failure: WriteFailure): void {
    const done = this.#done;
    this.#done = null;
    done?.(failure);
  }
}

/** The thread runs the source of this function, so it uses nothing of this module. */
function runWriteLoop({ semaphore, order, bytes, onSuccess }: Shared, wait: LibcCall): void {
  const { fdatasyncSync, writeSync } = process.getBuiltinModule("node:fs");
  const { CFunction } = process.getBuiltinModule("bun:ffi") as typeof import("bun:ffi");
  const reportSuccess = CFunction({ ptr: onSuccess });
  // The first report says that the thread is ready.
  reportSuccess();
  while (true) {
    // A signal interrupts the wait.
    if (wait(semaphore) !== 0) continue;
    const descriptor = order[0], position = order[1], length = order[2];
    let written = 0;
    try {
      while (written < length) {
        written += writeSync(descriptor, bytes, written, length - written, position + written);
      }
      fdatasyncSync(descriptor);
      reportSuccess();
    } catch (error) {
      postMessage({ code: (error as NodeJS.ErrnoException).code, isWritten: written === length });
    }
  }
}
