import { fstatSync, write, writeSync } from "node:fs";
import { describeStdoutError, isClosedPipe } from "../../lib/kit/output.ts";

/** Output of a shell: results go to stdout, everything else to stderr, both in the order of the calls. */
export interface ShellOutput {
  /**
   * True if results are not written any more: the reader has closed the pipe, or there is a {@link problem}.
   */
  readonly isLost: boolean;
  /** Why results could not be written, such as a full disk. A closed pipe does not count. */
  readonly problem: string | null;
  print(text: string | Uint8Array): void;
  warn(text: string): void;
  /** Flushes the output. Waits if the reading process is far behind, or if the write can still fail. */
  keepUp(): Promise<void> | void;
}

/** Every pipe has room for this many bytes, so that writing them never blocks for long. */
const pipeBytes = 4096;

/** The shell waits once this many characters of output are still unwritten. */
const backlogMax = 64 * 1024;

/** How long to wait if a full pipe refuses a write, in ms. */
const fullPipeMs = 2;

interface Chunk {
  readonly descriptor: number;
  readonly parts: (string | Uint8Array)[];
}

/**
 * Writes to files and pipes. What is printed in one event-loop turn takes one write. A pipe is written off
 * the main thread, so a slow reader slows the shell down while the session's pings continue. (The runtime's
 * streams take longer to load than most commands run.)
 */
export class Output implements ShellOutput {
  isLost = false;
  problem: string | null = null;
  readonly #out: number;
  readonly #err: number;
  readonly #chunks: Chunk[] = [];
  readonly #isPipe = new Map<number, boolean>();
  #backlog = 0;
  #directBytesLeft = pipeBytes;
  #writing: Promise<void> | null = null;
  #isDue = false;

  constructor(out = 1, err = 2) {
    this.#out = out;
    this.#err = err;
  }

  print(text: string | Uint8Array): void {
    if (!this.isLost) this.#add(this.#out, text);
  }

  warn(text: string): void {
    this.#add(this.#err, text);
  }

  keepUp(): Promise<void> | void {
    const written = this.flush();
    if (this.#backlog > backlogMax || (this.#backlog > 0 && !this.#isPipeDescriptor(this.#out))) {
      return written;
    }
  }

  /** Resolves when all output has been written. Never rejects. */
  flush(): Promise<void> {
    const pending = this.#writing === null ? this.#writeChunks() : undefined;
    if (pending !== undefined) this.#writing = this.#drain(pending);
    return this.#writing ?? Promise.resolve();
  }

  /** All callers of `flush` share this one promise: there may be one caller for each line of a script. */
  async #drain(first: Promise<unknown>): Promise<void> {
    for (let pending: typeof first | undefined = first; pending; pending = this.#writeChunks()) await pending;
    this.#writing = null;
  }

  /** Writes until a write does not finish at once. @returns That write; undefined if all is written. */
  #writeChunks(): Promise<unknown> | undefined {
    while (this.#chunks.length > 0) {
      const { descriptor, parts } = this.#chunks.shift()!;
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      const pending = this.#write(
        descriptor,
        Buffer.concat(parts.map((part) => typeof part === "string" ? Buffer.from(part) : part)),
      );
      if (pending !== undefined) return pending.then(() => this.#backlog -= length);
      this.#backlog -= length;
    }
  }

  #add(descriptor: number, text: string | Uint8Array): void {
    const last = this.#chunks.at(-1);
    if (last?.descriptor === descriptor) last.parts.push(text);
    else this.#chunks.push({ descriptor, parts: [text] });
    this.#backlog += text.length;
    if (this.#isDue) return;
    this.#isDue = true;
    setImmediate(() => {
      this.#isDue = false;
      void this.flush();
    });
  }

  /** @returns A promise if the write is still pending; undefined if it has finished. */
  #write(descriptor: number, bytes: Uint8Array): Promise<void> | undefined {
    if (descriptor === this.#out && this.isLost) return undefined;
    this.#directBytesLeft -= bytes.length;
    let rest = bytes;
    try {
      if (this.#directBytesLeft < 0 && this.#isPipeDescriptor(descriptor)) {
        return this.#writeLater(descriptor, rest);
      }
      while (rest.length > 0) rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      if (isPipeFullError(error)) return this.#writeLater(descriptor, rest);
      this.#onError(descriptor, error);
    }
  }

  async #writeLater(descriptor: number, bytes: Uint8Array): Promise<void> {
    for (let rest = bytes; rest.length > 0;) {
      try {
        rest = rest.subarray(await writeOffThread(descriptor, rest));
      } catch (error) {
        if (!isPipeFullError(error)) return this.#onError(descriptor, error);
        await Bun.sleep(fullPipeMs);
      }
    }
  }

  /** A failure of stderr is ignored: there is no other place to report it. */
  #onError(descriptor: number, error: unknown): void {
    if (descriptor !== this.#out) return;
    this.isLost = true;
    if (!isClosedPipe(error)) this.problem = describeStdoutError(error);
  }

  #isPipeDescriptor(descriptor: number): boolean {
    if (!this.#isPipe.has(descriptor)) {
      const stats = fstatSync(descriptor);
      this.#isPipe.set(descriptor, stats.isFIFO() || stats.isSocket());
    }
    return this.#isPipe.get(descriptor)!;
  }
}

/** True if the pipe is full, and another process has made it non-blocking. */
function isPipeFullError(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === "EAGAIN";
}

function writeOffThread(descriptor: number, bytes: Uint8Array): Promise<number> {
  return new Promise((done, fail) =>
    write(descriptor, bytes, (error, count) => error === null ? done(count) : fail(error))
  );
}
