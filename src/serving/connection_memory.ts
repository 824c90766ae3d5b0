import { limits } from "../base/limits.ts";
import type { ClientMemory, HeldMemory } from "./client_memory.ts";

/** The kernel checks its limit before it fills a packet, and that can have 64 KiB. */
const kernelBytes = limits.socketUnsentBytesMax + 64 * 1024;

/** Counts the bytes that one connection holds, and keeps the sums of {@link ClientMemory} up to date. */
export class ConnectionMemory implements HeldMemory {
  /** Requests that have not been handled yet, or have not arrived completely. */
  requests = 0;
  /** Size of the large request that may arrive now; 0 if there is none. */
  admitted = 0;
  /** Replies and watch events that wait in this process. `unsent <= replies` */
  replies = 0;
  /** Those that the socket has got, and the kernel has not taken yet. */
  unsent = 0;
  /** When the client last moved bytes that the server waited for, or that wait began. Monotonic ms. */
  progressMs = 0;
  readonly #all: ClientMemory;

  constructor(all: ClientMemory) {
    this.#all = all;
  }

  /** Bytes in the kernel's queue. Their number is known only when that is full. */
  get kernel(): number {
    return this.unsent > 0 ? kernelBytes : 0;
  }

  /** May close this connection. */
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

  /** May close this connection. @param withheld Output that waits for a lease or a leader. */
  setReplies(unsent: number, withheld = 0): void {
    const growth = unsent + withheld - this.replies;
    this.#all.otherReplies -= this.kernel;
    this.unsent = unsent;
    this.#all.otherReplies += this.kernel;
    this.replies += growth;
    this.#all.replies += growth;
    if (growth > 0) this.#all.enforce();
  }

  /** The connection is closed. */
  release(): void {
    this.setRequests(0);
    this.setAdmitted(0);
    this.setReplies(0);
  }
}
