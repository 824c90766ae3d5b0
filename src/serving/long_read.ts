/**
 * ClickHouse puts all paths of a query into one multiRead: 65,000 rows of a table, or 10,000 blocks of a
 * replica. Request and reply can be far larger than `jute.maxbuffer`. A read becomes no txn, so that is safe.
 * But other clients must not wait for it:
 *
 * 1. {@link LongRequest} collects a request that is larger than a frame may be.
 * 2. {@link LongRead} answers a portion of its parts in each event-loop turn. Its client is not read
 *    meanwhile.
 * 3. A reply begins with its length, so it is sent only when it is complete: a portion in each turn, as fast
 *    as the client reads.
 *
 * Writes of other clients are applied between two portions. ClickHouse expects no more: to ZooKeeper it sends
 * the parts one by one.
 */
import { limits } from "../base/limits.ts";
import type { LongFrame } from "../jute/frame.ts";
import { int32At } from "../jute/int_at.ts";
import { JuteError, JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { ReadContext } from "../pipeline/op.ts";
import { MultiReadParts } from "../pipeline/ops/multi_read.ts";
import { OpCode } from "../protocol/op_code.ts";
import type { ClientMemory } from "./client_memory.ts";

/**
 * A multiRead of this many bytes can have a reply over `replyBytesMax`. Smaller ones are answered at
 * once.
 */
export const longReadFromBytes = 1024;
/** Limits for one portion of a reply: its size in bytes, and its number of operations. */
const portionBytes = 1024 * 1024;
const portionParts = 2048;
/** Size of a request's header: xid and operation. */
const headerBytes = 8;

/** Reserves memory for a long read. @returns False, and reserves nothing, if the bytes do not fit. */
function tryReserveMemory(memory: ClientMemory, bytes: number): boolean {
  const fits = memory.longReads + bytes <= memory.bytesMaxOf("longReads");
  if (fits) memory.longReads += bytes;
  else memory.refusals.long_reads++;
  return fits;
}

/**
 * Collects a request that is larger than a frame may be. It keeps only the header, unless the reply needs
 * more.
 */
export class LongRequest implements LongFrame {
  readonly length: number;
  readonly #memory: ClientMemory;
  readonly #onEnd: (request: LongRequest) => boolean;
  #bytes = new Uint8Array(headerBytes);
  #received = 0;

  /** @param onEnd Called with the complete request. Returns false to pause the connection. */
  constructor(length: number, memory: ClientMemory, onEnd: (request: LongRequest) => boolean) {
    this.length = length;
    this.#memory = memory;
    this.#onEnd = onEnd;
  }

  get xid(): number {
    return int32At(this.#bytes, 0);
  }

  get code(): number {
    return int32At(this.#bytes, 4);
  }

  /** All bytes after the header; null if they were not kept. */
  get body(): Uint8Array | null {
    return this.#bytes.length > headerBytes ? this.#bytes.subarray(headerBytes) : null;
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    let at = start;
    while (this.#received < headerBytes && at < end) {
      this.#bytes[this.#received++] = bytes[at++];
      if (this.#received === headerBytes) this.#onHeader();
    }
    if (this.body === null) return;
    this.#bytes.set(bytes.subarray(at, end), this.#received);
    this.#received += end - at;
  }

  end(): boolean {
    return this.#onEnd(this);
  }

  /** Releases the memory of the request. Call it only once. */
  release(): void {
    if (this.body !== null) this.#memory.longReads -= this.length;
  }

  #onHeader(): void {
    const isWanted = (this.code === OpCode.multiRead || this.code === OpCode.multi) &&
      this.length <= limits.longReadBytesMax;
    if (!isWanted || !tryReserveMemory(this.#memory, this.length)) return;
    const whole = new Uint8Array(this.length);
    whole.set(this.#bytes);
    this.#bytes = whole;
  }
}

/** A multiRead whose reply is made and sent in portions. */
export class LongRead {
  /** Bytes of the reply's body so far. */
  replyBytes = 0;
  /** True when the reply is complete, or there is a {@link problem}. */
  isComplete = false;
  /** Why the read failed; null if it has not failed. */
  problem: string | null = null;
  readonly #memory: ClientMemory;
  readonly #reader = new JuteReader();
  readonly #parts = new MultiReadParts();
  /** Portions that have not been sent, oldest first. */
  #portions: Uint8Array[] = [];
  #heldBytes = 0;

  /** @param body The body of the request. It must not change. */
  constructor(body: Uint8Array, memory: ClientMemory) {
    this.#memory = memory;
    this.#reader.reset(body);
    this.#reserveOrFail(body.length);
  }

  /** Answers the next portion of the parts. */
  answerPortion(context: ReadContext, bytesMax: number): void {
    const reply = new JuteWriter(4096);
    reply.bytesMax = bytesMax;
    try {
      for (let parts = 0; !this.isComplete && parts < portionParts && reply.length < portionBytes; parts++) {
        this.isComplete = !this.#parts.answerNext(context, this.#reader, reply);
      }
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      return this.#fail(thrown.message);
    }
    if (this.#parts.problem !== null) return this.#fail(this.#parts.problem);
    this.#portions.push(reply.copy());
    this.replyBytes += reply.length;
    this.#reserveOrFail(reply.length);
  }

  /** True while portions wait to be sent. */
  get hasPortion(): boolean {
    return this.#portions.length > 0;
  }

  takePortion(): Uint8Array {
    return this.#portions.shift()!;
  }

  /** Releases the memory of this read. */
  release(): void {
    this.#memory.longReads -= this.#heldBytes;
    this.#heldBytes = 0;
    this.#portions = [];
  }

  #reserveOrFail(bytes: number): void {
    if (tryReserveMemory(this.#memory, bytes)) this.#heldBytes += bytes;
    else this.#fail(`large reads are limited to ${this.#memory.bytesMaxOf("longReads")} bytes in total`);
  }

  #fail(problem: string): void {
    this.release();
    this.problem = problem;
    this.isComplete = true;
    this.replyBytes = 0;
  }
}
