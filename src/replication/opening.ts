import { concatBytes } from "../base/bytes.ts";
import type { Clock, Timer } from "../base/clock.ts";
import type { Socket, SocketEvents } from "../base/network.ts";

/**
 * Holds a new connection between servers during its handshake or its login, and then passes everything on to
 * its owner.
 */
export abstract class Opening implements SocketEvents {
  protected readonly socket: Socket;
  /** Bytes that have arrived and are not used yet. */
  protected bytes: Uint8Array = new Uint8Array(0);
  protected isOver = false;
  #owner: SocketEvents | null = null;
  #timer: Timer | null = null;

  constructor(socket: Socket) {
    this.socket = socket;
  }

  onData(bytes: Uint8Array): void {
    if (this.isOver) return this.#owner?.onData(bytes);
    this.bytes = concatBytes([this.bytes, bytes]);
    this.onBytes();
  }

  onDrain(): void {
    this.#owner?.onDrain();
  }

  onClose(error: Error | null): void {
    // onEnd() may still hand the connection over, if no login is needed.
    if (!this.isOver) this.onEnd();
    this.#owner?.onClose(error);
  }

  /** Calls `run` if the handshake is not complete after `delayMs`. Replaces any earlier deadline. */
  protected setDeadline(clock: Clock, delayMs: number, run: () => void): void {
    this.#timer?.cancel();
    this.#timer = clock.setTimer(delayMs, run);
  }

  /** Passes the connection and any unconsumed bytes to its new owner. */
  protected handOver(makeOwner: () => SocketEvents): void {
    const rest = this.bytes;
    this.finish();
    this.#owner = makeOwner();
    if (rest.length > 0) this.#owner.onData(rest);
  }

  protected finish(): void {
    this.isOver = true;
    this.bytes = new Uint8Array(0);
    this.#timer?.cancel();
  }

  /** Called when more {@link bytes} have arrived. */
  protected abstract onBytes(): void;
  /** The connection ended before its handshake was complete. */
  protected abstract onEnd(): void;
}
