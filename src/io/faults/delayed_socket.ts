/**
 * Puts distance between the servers, for `zoon bench --network-delay`. Each server holds back what it
 * receives, so bytes that are on their way still arrive if their sender is killed or paused.
 */
import type { PeerCertificate, Socket, SocketEvents } from "../../base/network.ts";
import { DelayLine } from "./delay_line.ts";

/** With this many bytes on their way, the sender must wait, as at the end of TCP's window. */
export const windowBytes = 4 * 2 ** 20;

/** Stands between the network's socket and its owner, who gets each event `delayMs` later. */
export class DelayedSocket implements Socket, SocketEvents {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly certificate?: PeerCertificate;
  protected delayMs: number;
  readonly #socket: Socket;
  readonly #line = new DelayLine(() => !this.#isPaused || this.#hasLeft);
  readonly #events: SocketEvents;
  #heldBytes = 0;
  #isPaused = false;
  #isReading = true;
  /** True once the owner has ended or destroyed the socket. It then gets no more bytes. */
  #hasLeft = false;

  constructor(socket: Socket, delayMs: number, open: (socket: Socket) => SocketEvents) {
    this.#socket = socket;
    this.delayMs = delayMs;
    this.remoteAddress = socket.remoteAddress;
    this.remotePort = socket.remotePort;
    this.certificate = socket.certificate;
    this.#events = open(this);
  }

  get answersLater(): boolean {
    return this.#events.answersLater ?? false;
  }

  write(bytes: Uint8Array): number {
    return this.#socket.write(bytes);
  }

  end(): void {
    this.#leave("end");
  }

  destroy(): void {
    this.#leave("destroy");
  }

  pause(): void {
    this.#isPaused = true;
    this.#updateReading();
  }

  resume(): void {
    this.#isPaused = false;
    this.#updateReading();
    this.#deliverSoon();
  }

  onData(bytes: Uint8Array): void {
    const copy = new Uint8Array(bytes);
    this.#heldBytes += copy.length;
    this.#updateReading();
    this.#line.add(this.delayMs, () => {
      this.#heldBytes -= copy.length;
      if (this.#hasLeft) return;
      this.#updateReading();
      this.#events.onData(copy);
    });
  }

  onDrain(): void {
    this.#events.onDrain();
  }

  onClose(error: Error | null): void {
    if (this.#hasLeft) this.#events.onClose(error);
    else this.#line.add(this.delayMs, () => this.#events.onClose(error));
  }

  #leave(how: "end" | "destroy"): void {
    this.#hasLeft = true;
    this.#socket[how]();
    this.#deliverSoon();
  }

  /** The owner expects no event during its own call. */
  #deliverSoon(): void {
    queueMicrotask(() => this.#line.deliverDue());
  }

  #updateReading(): void {
    const isReading = !this.#isPaused && this.#heldBytes < windowBytes;
    if (isReading === this.#isReading) return;
    this.#isReading = isReading;
    if (isReading) this.#socket.resume();
    else this.#socket.pause();
  }
}
