import { Deque } from "../../base/deque.ts";
import type { PeerCertificate, Socket, SocketEvents } from "../../base/network.ts";
import type { SharedBytes } from "../../base/shared_bytes.ts";
import { countTraffic } from "../process/garbage.ts";
import { normalizeAddress } from "./address.ts";
import { SendQueue } from "./send_queue.ts";
import { isAllAcknowledged, setTcpOption } from "./tcp_options.ts";

/** Receives the events of one of Bun's sockets. */
export interface RawEvents {
  onRawData(bytes: Uint8Array): void;
  onRawDrain(): void;
  onRawEnd(): void;
  onRawClose(error: Error | undefined): void;
}

/** Bun's socket. Its field `data` is the receiver of its events. */
export type RawSocket = Bun.Socket<RawEvents>;

/** The other side of a TLS connection. */
interface TlsPeer {
  readonly certificate: PeerCertificate | undefined;
  /** False for another server. */
  readonly isClient: boolean;
}

/** After {@link BunSocket.end}, the connection is dropped if no byte has moved for this time, ms. */
const lingerMs = 5000;

/**
 * Bun allocates a buffer for each read. From this size on it is freed at once, so that the next read gets the
 * same memory. Left to the garbage collector, it would cost large writes a fifth of their CPU time.
 */
const freedBytesMin = 8 * 1024;

const noBytes = new Uint8Array(0);

/** Connections whose peer has sent its FIN, oldest first. */
const peerEnded = new Deque<() => void>();
/** Closing a connection takes the kernel 10 µs, and 20,000 clients may leave at once. */
const endsPerTurnMax = 500;

/** Closes connections that the peer has ended, after a full event-loop turn, a limited number per turn. */
function scheduleCloseOfEndedConnections(): void {
  setImmediate(() => {
    const count = Math.min(peerEnded.length, endsPerTurnMax);
    setImmediate(() => {
      for (let left = count; left > 0; left--) peerEnded.shift()!();
      if (peerEnded.length > 0) scheduleCloseOfEndedConnections();
    });
  });
}

/**
 * A TCP or Unix connection. Bun's sockets do not keep the bytes that the kernel does not take yet, so this
 * class does.
 *
 * If a socket is closed while it has unread input, the kernel resets the connection, and our last reply may
 * be lost. Bun's own `end()` avoids that, but holds the descriptor for 10 s. So {@link end} sends a FIN, and
 * reads and discards input until the peer's FIN comes or nothing has moved for {@link lingerMs}.
 */
export class BunSocket implements Socket, RawEvents {
  /** Open connections of this process, including those that are ending. */
  static openCount = 0;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly certificate?: PeerCertificate;
  hasPeerEnded = false;
  readonly #raw: RawSocket;
  readonly #isTlsClient: boolean;
  #events: SocketEvents | null = null;
  /** Bytes that the kernel has not taken yet; null if there are none. */
  #waiting: SendQueue | null = null;
  #paused = false;
  /** {@link end} was called: input is discarded. */
  #ending = false;
  /** The peer had all data when the FIN was sent. Only the FIN and TLS's close_notify can be undelivered. */
  #wasDeliveredAtFin = false;
  #destroying = false;
  #closed = false;
  #linger: ReturnType<typeof setTimeout> | null = null;
  #trackedIn: Set<BunSocket> | null = null;

  constructor(raw: RawSocket, remoteAddress: string, remotePort: number, tls?: TlsPeer) {
    this.#raw = raw;
    this.remoteAddress = normalizeAddress(remoteAddress);
    this.remotePort = remotePort;
    this.certificate = tls?.certificate;
    this.#isTlsClient = tls?.isClient === true;
  }

  /**
   * Wraps a socket that has just been connected.
   *
   * @param owner Called once. Returns the receiver of the connection's events.
   */
  static open(
    raw: RawSocket,
    address: string,
    port: number,
    owner: (socket: Socket) => SocketEvents,
    tls?: TlsPeer,
  ): BunSocket {
    raw.setNoDelay(true);
    const socket = new BunSocket(raw, address, port, tls);
    BunSocket.openCount++;
    raw.data = socket;
    socket.#events = owner(socket);
    return socket;
  }

  /** Adds the connection to a set, and removes it when the connection closes. */
  trackIn(openConnections: Set<BunSocket>): void {
    if (this.#closed) return;
    this.#trackedIn = openConnections;
    openConnections.add(this);
  }

  write(bytes: Uint8Array, endsBatch = false): number {
    if (this.#ending || this.#closed) return 0;
    this.#queueUnsent(bytes, this.#tryWrite(bytes, endsBatch));
    return this.unsentBytes;
  }

  writeShared(head: Uint8Array, shared: SharedBytes, tail: Uint8Array, endsBatch = false): number {
    if (this.#ending || this.#closed) return 0;
    const whole = shared.wrapWith(head, tail);
    if (whole === null) {
      this.write(head);
      this.writeShared(noBytes, shared, noBytes);
      return this.write(tail, endsBatch);
    }
    const taken = this.#tryWrite(whole, endsBatch);
    const takenOfShared = Math.max(taken - head.length, 0);
    this.#queueUnsent(head, taken);
    if (takenOfShared < shared.view.length) {
      (this.#waiting ??= new SendQueue()).pushShared(shared, takenOfShared);
    }
    this.#queueUnsent(tail, Math.max(takenOfShared - shared.view.length, 0));
    return this.unsentBytes;
  }

  /** @returns How many of the bytes the kernel has taken. */
  #tryWrite(bytes: Uint8Array, endsBatch: boolean): number {
    countTraffic(bytes.length);
    const taken = this.#waiting === null ? this.#writeRaw(bytes, endsBatch) : 0;
    // Bun returns -1 if the connection is closed, and then calls onRawClose().
    return taken < 0 ? bytes.length : taken;
  }

  /**
   * To a TLS client, the last byte of a batch goes in a record of its own.
   *
   * kazoo and Apache's C client read one message, and then wait until the socket is readable. They overlook
   * further messages that their TLS library has already decrypted. The extra record keeps the socket readable
   * until they have reached the last message. A record for each message would cost far more.
   */
  #writeRaw(bytes: Uint8Array, endsBatch: boolean): number {
    const last = bytes.length - 1;
    if (!this.#isTlsClient || !endsBatch || last < 1) return this.#raw.write(bytes);
    const taken = this.#raw.write(bytes.subarray(0, last));
    return taken === last && this.#raw.write(bytes.subarray(last)) === 1 ? bytes.length : taken;
  }

  /** Queues the bytes that the kernel has not taken. */
  #queueUnsent(bytes: Uint8Array, taken: number): void {
    if (taken < bytes.length) (this.#waiting ??= new SendQueue()).push(bytes.subarray(taken));
  }

  get unsentBytes(): number {
    return this.#waiting?.length ?? 0;
  }

  limitSendQueue(bytes: number): void {
    setTcpOption(this.#raw, "TCP_NOTSENT_LOWAT", bytes);
  }

  limitReceiveQueue(bytes: number): void {
    setTcpOption(this.#raw, "SO_RCVBUF", bytes);
  }

  end(): void {
    if (this.#ending || this.#closed) return;
    this.#ending = true;
    this.#startLinger();
    if (this.#waiting === null) this.#sendFin();
  }

  /**
   * Only a reset discards the bytes in the kernel. But a peer's first write after a reset raises SIGPIPE,
   * which kills Apache's C client if it uses TLS. So a connection without undelivered bytes is only closed.
   */
  destroy(): void {
    if (this.#destroying || this.#closed) return;
    this.#ending = true;
    this.#destroying = true;
    if (this.#wasDeliveredAtFin || (this.#waiting === null && isAllAcknowledged(this.#raw))) {
      this.#raw.close();
    } else this.#raw.terminate();
  }

  pause(): void {
    if (this.#paused || this.#ending || this.#closed) return;
    this.#paused = true;
    this.#raw.pause();
  }

  resume(): void {
    if (!this.#paused || this.#closed) return;
    this.#paused = false;
    this.#raw.resume();
  }

  /** Bun has read bytes. */
  onRawData(bytes: Uint8Array): void {
    countTraffic(bytes.length);
    if (!this.#ending) this.#events!.onData(bytes);
    if (bytes.length >= freedBytesMin) (bytes.buffer as ArrayBuffer).transfer(0);
  }

  /** The kernel has room for more bytes. */
  onRawDrain(): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    const before = waiting.length;
    // The queue joins messages that were written one by one, so it always counts as a batch.
    waiting.drain((part) => Math.max(0, this.#writeRaw(part, part.length === waiting.length)));
    if (this.#closed) return;
    if (waiting.length > 0) {
      if (this.#ending && waiting.length < before) this.#startLinger();
      return;
    }
    this.#waiting = null;
    if (this.#ending) this.#sendFin();
    else this.#events!.onDrain();
  }

  /**
   * The peer sent its FIN. The connection ends only after the event-loop turn, so that `echo ruok | nc` gets
   * its reply.
   */
  onRawEnd(): void {
    this.hasPeerEnded = true;
    peerEnded.push(() => {
      if (this.#events?.answersLater !== true) this.end();
    });
    if (peerEnded.length === 1) scheduleCloseOfEndedConnections();
  }

  /** Bun has closed the connection. */
  onRawClose(error: Error | undefined): void {
    if (this.#closed) return;
    this.#closed = true;
    BunSocket.openCount--;
    this.#trackedIn?.delete(this);
    if (this.#linger !== null) clearTimeout(this.#linger);
    this.#waiting?.discard();
    this.#waiting = null;
    const reason = this.#ending ? null : error ?? null;
    // After destroy(), Bun calls this while the owner's code is still on the stack. So the owner is called
    // later.
    if (this.#destroying) queueMicrotask(() => this.#events?.onClose(reason));
    else this.#events?.onClose(reason);
  }

  #sendFin(): void {
    // The peer sends nothing more, so closing cannot cause a reset.
    if (this.hasPeerEnded) {
      this.#raw.end();
      return;
    }
    this.#wasDeliveredAtFin = isAllAcknowledged(this.#raw);
    this.#raw.shutdown();
    // A paused socket would not see the peer's FIN.
    this.resume();
    this.#startLinger();
  }

  #startLinger(): void {
    if (this.#linger !== null) clearTimeout(this.#linger);
    this.#linger = setTimeout(() => this.destroy(), lingerMs);
  }
}

/**
 * Bun's callbacks for all connections. There is no `error` callback, so that an exception in our code is
 * uncaught and ends the process. `data` is undefined for a connection that was reset before it was accepted.
 */
export const socketHandlers = {
  binaryType: "uint8array",
  data: (raw: RawSocket, bytes: Uint8Array) => raw.data?.onRawData(bytes),
  drain: (raw: RawSocket) => raw.data?.onRawDrain(),
  end: (raw: RawSocket) => raw.data?.onRawEnd(),
  close: (raw: RawSocket, error?: Error) => raw.data?.onRawClose(error),
} as const;
