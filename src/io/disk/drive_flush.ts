/**
 * On macOS an fsync only hands data to the drive, whose cache loses them with the power. `fcntl(F_FULLFSYNC)`
 * empties that cache. The runtime does not offer it, and it takes milliseconds, so a thread of its own calls
 * the C library.
 */
import { constants } from "node:os";
import { loadLibcFunction, makeLoaderSource } from "../process/libc.ts";

/** The `fcntl` command F_FULLFSYNC of macOS. */
export const fullFsync = 51;

/**
 * Network file systems and some drives do not know the command. For them the fsync before it is all that can
 * be done.
 */
const unsupported: readonly number[] = [
  constants.errno.ENOTSUP,
  constants.errno.EINVAL,
  constants.errno.ENOTTY,
];

/** Calls `fcntl` with one command. */
export class DriveFlush {
  readonly #command: number;
  readonly #call = loadLibcFunction("fcntl");
  #thread: Worker | null = null;
  /** Callbacks of the pending calls, in the order in which the thread answers. */
  readonly #waiting: ((error: Error | null) => void)[] = [];

  constructor(command: number) {
    this.#command = command;
  }

  /** Flushes the drive's cache synchronously. @throws {Error} If that fails; its `code` names the errno. */
  flushSync(descriptor: number): void {
    const error = makeFlushError(this.#call?.(descriptor, this.#command));
    if (error !== null) throw error;
  }

  /** Flushes the drive's cache on a thread. The descriptor must stay open until `done` is called. */
  flushAsync(descriptor: number, done: (error: Error | null) => void): void {
    this.#thread ??= this.#startThread();
    if (this.#waiting.push(done) === 1) this.#thread.ref();
    this.#thread.postMessage(descriptor);
  }

  #startThread(): Worker {
    const source = `const call = ${makeLoaderSource("fcntl")};
      self.onmessage = ({ data }) => postMessage(call?.(data, ${this.#command}));`;
    const thread = new Worker(URL.createObjectURL(new Blob([source])));
    thread.onmessage = ({ data: errno }) => {
      const done = this.#waiting.shift()!;
      if (this.#waiting.length === 0) thread.unref();
      done(makeFlushError(errno));
    };
    thread.onerror = () => {
      this.#thread = null;
      for (const done of this.#waiting.splice(0)) done(makeFlushError(undefined));
    };
    return thread;
  }
}

/** @param errno Undefined if the call could not be made. Nothing may count as durable then. */
function makeFlushError(errno: number | undefined): Error | null {
  if (errno === 0 || (errno !== undefined && unsupported.includes(errno))) return null;
  const [code] = Object.entries(constants.errno).find(([, number]) => number === errno) ?? ["UNKNOWN"];
  return Object.assign(new Error(`F_FULLFSYNC failed: ${code}`), { code });
}
