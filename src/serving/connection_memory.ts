import { Deque } from "../base/deque.ts";
import { limits } from "../base/limits.ts";
import type { SharedBytes } from "../base/shared_bytes.ts";
import type { JuteWriter } from "../jute/writer.ts";
import type { ClientMemory, ClosingUse } from "./client_memory.ts";

/** Maximum size of a kernel send queue in bytes: it may exceed its limit by one 64 KiB packet. */
const kernelBytes = limits.socketUnsentBytesMax + 64 * 1024;

/** Counts the bytes that one connection holds, and keeps the sums of {@link ClientMemory} up to date. */
export class ConnectionMemory {
  /** Requests that have not been handled yet, or have not arrived completely. */
  requests = 0;
  /** Bytes reserved for the large request that is arriving; 0 if there is none. */
  admitted = 0;
  /**
   * Replies and watch events that the socket has got, and the kernel has not taken yet. Shared bytes, too.
   */
  unsent = 0;
  /** When the client last made progress, or the server began to wait for it. Monotonic ms. */
  progressMs = 0;
  /** Output that waits for a lease or a leader, without its shared bytes. */
  #withheld = 0;
  /** The unsent and withheld bytes that are not shared. */
  #unshared = 0;
  /** Running total of the bytes written to the socket. Writes count only while some output is unsent. */
  #written = 0;
  /** The shared parts of {@link unsent}, oldest first. `end` is the value of {@link #written} after each. */
  #shared: Deque<{ readonly bytes: SharedBytes; readonly end: number }> | null = null;
  /** Total length of the shared parts. */
  #sharedBytes = 0;
  readonly #all: ClientMemory;

  constructor(all: ClientMemory) {
    this.#all = all;
  }

  /** Shared bytes are divided among the connections that hold them, since closing just one frees nothing. */
  bytesOf(use: ClosingUse): number {
    if (use === "requests") return this.requests;
    let bytes = this.#unshared;
    for (let index = 0; index < (this.#shared?.length ?? 0); index++) {
      const { view, holders } = this.#shared!.at(index)!.bytes;
      bytes += Math.ceil(view.length / holders);
    }
    return bytes;
  }

  /** Sets the bytes held by requests. May close this connection. */
  setRequests(bytes: number): void {
    const growth = bytes - this.requests;
    this.requests = bytes;
    this.#all.requests += growth;
    if (growth > 0) this.#all.enforce();
  }

  setAdmitted(bytes: number): void {
    this.#all.admitted += bytes - this.admitted;
    this.admitted = bytes;
  }

  /** Records the size of output that is waiting for a lease or a leader. May close this connection. */
  onWithheld(unsharedBytes: number): void {
    this.#withheld = unsharedBytes;
    this.#countReplies(this.unsent);
  }

  /** The output was written to the socket, which has `unsent` bytes left now. May close this connection. */
  onWritten(output: JuteWriter, unsent: number, nowMs: number): void {
    if (unsent + this.unsent + this.#withheld === 0) return;
    let sharedBytes = 0;
    for (const { at, bytes } of output.inserts!) {
      bytes.retain();
      sharedBytes += bytes.view.length;
      (this.#shared ??= new Deque(2)).push({ bytes, end: this.#written + at + sharedBytes });
    }
    const written = output.length + sharedBytes;
    if (this.unsent === 0 || unsent < this.unsent + written) this.progressMs = nowMs;
    this.#sharedBytes += sharedBytes;
    this.#written += written;
    this.#withheld = 0;
    this.#countReplies(unsent);
  }

  /** Records that the socket now has `unsent` bytes left to send. */
  onSent(unsent: number, nowMs: number): void {
    if (unsent < this.unsent) this.progressMs = nowMs;
    this.#countReplies(unsent);
  }

  /** Releases all memory counted for the connection when it closes. */
  release(): void {
    this.setRequests(0);
    this.setAdmitted(0);
    this.#withheld = 0;
    this.#countReplies(0);
  }

  #countReplies(unsent: number): void {
    const all = this.#all;
    const unshared = unsent - this.#releaseSent(this.#written - unsent) + this.#withheld;
    // The size of the kernel's queue is known only when the queue is full.
    all.kernel += (Math.sign(unsent) - Math.sign(this.unsent)) * kernelBytes;
    all.unsharedReplies += unshared - this.#unshared;
    const hasGrown = unsent > this.unsent || unshared > this.#unshared;
    this.unsent = unsent;
    this.#unshared = unshared;
    if (hasGrown) all.enforce();
  }

  /**
   * Releases the shared parts among the first `sent` bytes. @returns The shared bytes that are still unsent.
   */
  #releaseSent(sent: number): number {
    for (let first = this.#shared?.peek(); first !== undefined; first = this.#shared!.peek()) {
      const { length } = first.bytes.view;
      if (first.end > sent) return this.#sharedBytes - Math.max(length - (first.end - sent), 0);
      this.#shared!.shift();
      this.#sharedBytes -= length;
      first.bytes.release();
    }
    return 0;
  }
}
