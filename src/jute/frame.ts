import { HeldBytes } from "./held_bytes.ts";
import { int32At } from "./int_at.ts";

/** Receives the frames of a connection. */
export interface FrameHandler {
  /**
   * Takes one whole frame, `bytes[start, end)`, without its length. `bytes` are valid during the call only.
   *
   * @returns False to pause: later frames wait in the splitter until {@link FrameSplitter.resume}.
   */
  onFrame(bytes: Uint8Array, start: number, end: number): boolean;
  /** A frame's length is negative or too large. The rest of the stream cannot be read. */
  onBadLength(length: number): void;
  /**
   * Is asked first if a frame is too large.
   * @returns The receiver of its bytes; null if the length is bad.
   */
  onLongFrame?(length: number): LongFrame | null;
}

/** Receives a frame that is too large for the splitter to hold. */
export interface LongFrame {
  /** Takes the next bytes, `bytes[start, end)`. They are valid during the call only. */
  add(bytes: Uint8Array, start: number, end: number): void;
  /** All bytes have arrived. @returns False to pause, as {@link FrameHandler.onFrame} does. */
  end(): boolean;
}

/** Size of the receive buffer that all connections share. Most received chunks fit into it. */
const intakeBytes = 64 * 1024;

/**
 * A buffer for received chunks, shared by all connections.
 *
 * Reading numbers from a chunk requires a DataView. Creating one per chunk costs about as much as all
 * other work on a small request. It is much cheaper to copy the chunk into a buffer that already has a view.
 */
export class ChunkIntake {
  readonly #bytes = new Uint8Array(intakeBytes);
  #isTaken = false;

  /**
   * @returns A copy of the chunk, to {@link release} back; or the chunk itself if it is too large or the
   * buffer
   *   is in use.
   */
  take(chunk: Uint8Array): Uint8Array {
    if (this.#isTaken || chunk.length > intakeBytes) return chunk;
    this.#isTaken = true;
    this.#bytes.set(chunk);
    return this.#bytes;
  }

  /** Releases the shared buffer, if that is what {@link take} returned. */
  release(taken: Uint8Array): void {
    if (taken === this.#bytes) this.#isTaken = false;
  }
}

/**
 * Splits a stream into frames of `int32 length + payload`. It stores only incomplete frames, and what arrives
 * during a pause.
 */
export class FrameSplitter {
  readonly #frameBytesMax: number;
  readonly #held = new HeldBytes();
  /** True while paused, by the handler or by {@link stop}. */
  #stopped = false;
  #splitting = false;
  #broken = false;
  #isPutBack = false;
  /** The oversized frame that is being received, and the number of its bytes still to come. */
  #long: { readonly frame: LongFrame; left: number } | null = null;
  readonly #intake: ChunkIntake | null;

  /**
   * @param frameBytesMax Largest accepted payload in bytes.
   * @param intake Shared buffer for small chunks; null reads them in place.
   */
  constructor(frameBytesMax: number, intake: ChunkIntake | null = null) {
    this.#frameBytesMax = frameBytesMax;
    this.#intake = intake;
  }

  /** Number of buffered bytes, which are waiting for the rest of their frame or for {@link resume}. */
  get heldBytes(): number {
    return this.#held.length;
  }

  /** Size of the buffer that holds the waiting bytes. */
  get bufferBytes(): number {
    return this.#held.bytes.length;
  }

  /** Size of the arriving frame, including its length field; 0 if there is none, or during a pause. */
  get arrivingBytes(): number {
    const held = this.#held;
    return held.length < 4 || this.#stopped || this.#splitting ? 0 : 4 + int32At(held.bytes, held.start);
  }

  /** Makes the buffer large enough for the frame that is arriving. */
  reserveFrame(): void {
    this.#held.reserve(this.arrivingBytes);
  }

  /** Frees the unused part of the buffer. Useful before a long pause. */
  trimBuffer(): void {
    if (!this.#splitting) this.#held.trim();
  }

  /** A handler that pauses can call this to receive the current frame again after {@link resume}. */
  putBack(): void {
    this.#isPutBack = true;
  }

  /**
   * Takes the next bytes, and gives the handler each frame that they complete. A handler must not call it.
   */
  push(chunk: Uint8Array, handler: FrameHandler): void {
    if (this.#broken) return;
    if (!this.#stopped && this.#held.length === 0) {
      const taken = this.#intake === null ? chunk : this.#intake.take(chunk);
      const rest = this.#split(taken, 0, chunk.length, handler);
      this.#intake?.release(taken);
      if (rest < chunk.length && !this.#broken) this.#held.add(chunk, rest);
      return;
    }
    this.#held.add(chunk, 0);
    if (!this.#stopped) this.#splitHeld(handler);
  }

  /** Ignores all further input, and frees the buffer as soon as no handler reads it. */
  close(): void {
    this.#broken = true;
    if (!this.#splitting) this.#held.consumeUpTo(this.#held.end);
  }

  /** Pauses until {@link resume}. A handler pauses by its return value instead. */
  stop(): void {
    this.#stopped = true;
  }

  /**
   * Continues with the frames that arrived during the pause. If a handler calls it, they follow when the
   * handler has returned.
   */
  resume(handler: FrameHandler): void {
    this.#stopped = false;
    if (this.#splitting) return;
    this.#splitHeld(handler);
  }

  #splitHeld(handler: FrameHandler): void {
    const held = this.#held;
    if (this.#broken || held.length === 0) return;
    const rest = this.#split(held.bytes, held.start, held.end, handler);
    held.consumeUpTo(this.#broken ? held.end : rest);
  }

  /** @returns The start of the first byte that the handler did not get. */
  #split(bytes: Uint8Array, start: number, end: number, handler: FrameHandler): number {
    this.#splitting = true;
    let at = start;
    while (end - at >= 4 || (this.#long !== null && at < end)) {
      if (this.#long !== null) {
        at = this.#addToLongFrame(bytes, at, end);
        if (this.#stopped) break;
        continue;
      }
      const length = (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
      if (length < 0 || length > this.#frameBytesMax) {
        const frame = length < 0 ? null : handler.onLongFrame?.(length) ?? null;
        if (frame !== null) {
          this.#long = { frame, left: length };
          at += 4;
          continue;
        }
        this.#broken = true;
        handler.onBadLength(length);
        at = end;
        break;
      }
      const frameEnd = at + 4 + length;
      if (frameEnd > end) break;
      const frameStart = at + 4;
      at = frameEnd;
      if (!handler.onFrame(bytes, frameStart, frameEnd)) {
        if (this.#isPutBack) at = frameStart - 4;
        this.#isPutBack = false;
        this.#stopped = true;
        break;
      }
    }
    this.#splitting = false;
    return at;
  }

  /** @returns The start of the first byte that does not belong to the long frame. */
  #addToLongFrame(bytes: Uint8Array, start: number, end: number): number {
    const long = this.#long!;
    const to = Math.min(end, start + long.left);
    long.frame.add(bytes, start, to);
    long.left -= to - start;
    if (long.left > 0) return to;
    this.#long = null;
    if (!long.frame.end()) this.#stopped = true;
    return to;
  }
}
