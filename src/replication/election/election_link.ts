import type { Clock } from "../../base/clock.ts";
import type { Socket, SocketEvents } from "../../base/network.ts";
import { type FrameHandler, FrameSplitter } from "../../jute/frame.ts";
import { decodeHandshake, type Handshake, handshakeBytesMax } from "../../protocol/notification.ts";
import { Opening } from "../opening.ts";

export interface ElectionLinkHost {
  onMessage(bytes: Uint8Array): void;
  onBadLength(length: number): void;
  onClose(): void;
}

/** A connection that carries notifications. */
export class ElectionLink implements SocketEvents, FrameHandler {
  readonly #socket: Socket;
  readonly #host: ElectionLinkHost;
  readonly #splitter: FrameSplitter;
  #isClosed = false;
  /** True while part of the last message is still unsent. */
  #isStalled = false;
  /** The newest message that waits for the network. Older ones are obsolete. */
  #next: Uint8Array | null = null;

  /** @param bytesMax Maximum size of an incoming message. */
  constructor(socket: Socket, bytesMax: number, host: ElectionLinkHost) {
    this.#socket = socket;
    this.#splitter = new FrameSplitter(bytesMax);
    this.#host = host;
  }

  write(frame: Uint8Array): void {
    if (this.#isStalled) this.#next = frame;
    else this.#isStalled = this.#socket.write(frame) > 0;
  }

  /** Ends the connection without telling the owner. */
  drop(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#socket.end();
  }

  onData(bytes: Uint8Array): void {
    if (!this.#isClosed) this.#splitter.push(bytes, this);
  }

  onFrame(bytes: Uint8Array, start: number, end: number): boolean {
    if (start === end) this.onBadLength(0);
    else this.#host.onMessage(bytes.subarray(start, end));
    return !this.#isClosed;
  }

  onBadLength(length: number): void {
    this.#host.onBadLength(length);
    this.drop();
    this.#host.onClose();
  }

  onDrain(): void {
    this.#isStalled = false;
    const next = this.#next;
    this.#next = null;
    if (next !== null) this.write(next);
  }

  onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#host.onClose();
  }
}

/** Events of an {@link IncomingElectionLink}. */
export interface IncomingElectionLinkHost {
  /** Called when the handshake has arrived, or the connection has ended without one. */
  done(): void;
  /** Called with the peer's handshake. @returns The handler that takes over the connection. */
  introduced(handshake: Handshake): SocketEvents;
  refused(reason: string): void;
}

/** An accepted connection that is still waiting for its handshake. */
export class IncomingElectionLink extends Opening {
  readonly #port: IncomingElectionLinkHost;

  constructor(socket: Socket, port: IncomingElectionLinkHost) {
    super(socket);
    this.#port = port;
  }

  setHandshakeTimeout(clock: Clock, delayMs: number): void {
    this.setDeadline(clock, delayMs, () => this.#refuse(`no handshake within ${delayMs} ms`));
  }

  drop(): void {
    this.onEnd();
    this.socket.destroy();
  }

  protected onBytes(): void {
    const result = decodeHandshake(this.bytes.subarray(0, handshakeBytesMax));
    if (result.kind === "more") return;
    if (result.kind === "bad") return this.#refuse(result.reason);
    this.bytes = this.bytes.subarray(result.size);
    this.#port.done();
    this.handOver(() => this.#port.introduced(result.handshake));
  }

  protected onEnd(): void {
    this.finish();
    this.#port.done();
  }

  #refuse(reason: string): void {
    this.#port.refused(reason);
    this.drop();
  }
}
