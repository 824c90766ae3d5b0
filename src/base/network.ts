import type { HostNames } from "./host_names.ts";
import type { SharedBytes } from "./shared_bytes.ts";

/** What a server needs of a peer's certificate. It is read once, before the connection is accepted. */
export interface PeerCertificate {
  /** As Java writes it: the id of scheme `x509`. */
  readonly subject: string;
  readonly issuer: string;
  /** The serial number, with one character per byte. */
  readonly serial: string;
}

/** One side of a TCP connection. */
export interface Socket {
  /** The peer's IP address. An IPv4 address is in dotted form, even on an IPv6 socket. */
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** The client's certificate, which TLS has checked; absent without one. */
  readonly certificate?: PeerCertificate;
  /** True if the peer has ended its half. Bytes that had to wait may be delivered after that. */
  readonly hasPeerEnded?: boolean;
  /**
   * Sends bytes. The caller may reuse their memory at once.
   *
   * @param endsBatch True if the bytes end a batch of several messages. That matters to clients with TLS.
   * @returns Bytes that wait in memory until the network takes them; 0 if there are none.
   */
  write(bytes: Uint8Array, endsBatch?: boolean): number;
  /** Like {@link write} for the three parts in order, but `shared` is not copied if it has to be queued. */
  writeShared?(head: Uint8Array, shared: SharedBytes, tail: Uint8Array, endsBatch?: boolean): number;
  /** Number of bytes waiting to be sent. Required on a server's client sockets, optional on others. */
  readonly unsentBytes?: number;
  /** Limits the unsent bytes that the kernel buffers, if the system supports that. */
  limitSendQueue?(bytes: number): void;
  /**
   * Limits the bytes that the kernel receives ahead, and so those of one `onData`, if the system can. Only
   * for a new connection: the kernel would drop packets that it has already allowed the other side to send.
   */
  limitReceiveQueue?(bytes: number): void;
  /** Ends the connection after all waiting bytes are sent (FIN). */
  end(): void;
  /** Ends the connection at once. Waiting bytes are lost. */
  destroy(): void;
  /** Stops reading until {@link resume}, for back-pressure. */
  pause(): void;
  resume(): void;
}

/** Events of a socket. `onClose` is the last one. */
export interface SocketEvents {
  /**
   * True while another process prepares the reply to the last request. If the other side then ends its half
   * of the connection, this half stays open for the reply.
   */
  readonly answersLater?: boolean;
  /** `bytes` are valid during the call only. */
  onData(bytes: Uint8Array): void;
  /** All queued bytes have been handed to the network. */
  onDrain(): void;
  /** The connection has ended. `error` says why if it was lost. */
  onClose(error: Error | null): void;
}

/** The handler of a connection that is about to end. It ignores all events. */
export const ignoringEvents: SocketEvents = { onData() {}, onDrain() {}, onClose() {} };

export interface Listener {
  readonly address: string;
  readonly port: number;
  close(): void;
}

/** Counts of TLS handshakes since the start. */
export interface HandshakeCounts {
  /** Handshakes in progress. */
  pending: number;
  /** Handshakes that failed, or whose certificate was refused. */
  failed: number;
  /** Connections that were closed because too many handshakes were in progress. */
  exceeded: number;
}

/** When this server's certificates expire. */
export interface CertificateTimes {
  /** When the first of them expires, in ms since 1970; undefined if there are none. */
  readonly firstEndMs: number | undefined;
}

/** A port could not be opened. `code` is the errno name, or `noAddress` if the host name does not resolve. */
export class ListenError extends Error {
  override name = "ListenError";
  readonly code: string;
  readonly address: { readonly host: string; readonly port: number } | undefined;
  constructor(code: string, message: string, address?: { readonly host: string; readonly port: number }) {
    super(message);
    this.code = code;
    this.address = address;
  }
}

/**
 * How a process opens a port that all processes of a server share. The operating system spreads clients over
 * them. The first process checks that no other server uses the port.
 */
export type PortSharing = "first" | "joins";

/** Whether TLS is required or optional on a port. */
export type TlsUse = "required" | "optional";

/** A TLS handshake with another server that this server has refused. */
export interface FailedHandshake {
  readonly address: string;
  readonly reason: string;
}

/** Opens ports and makes connections. */
export interface Network {
  /** The DNS cache that {@link dial} and {@link resolve} use. Absent in a network that wraps another. */
  readonly names?: HostNames;
  /** TLS handshake counters; absent if no port uses TLS. */
  readonly handshakes?: HandshakeCounts;
  /** The failures of the last seconds; absent unless this is the network between servers, with TLS. */
  readonly failedHandshakes?: readonly FailedHandshake[] | undefined;
  /**
   * True if this process has used up nearly all its file descriptors. The server must then close connections:
   * without descriptors the runtime would try to accept them again and again at full speed.
   */
  readonly isFull?: boolean;
  /**
   * @param host Address to bind; "" means all.
   * @param port 0 picks a free one.
   * @param accept Called for each connection. Returns the receiver of its events.
   * @param sharing Absent if no other process of this server listens there.
   * @param tls Absent for a port without TLS. `accept` is called once the client's certificate has been
   *   checked.
   * @throws {ListenError} If the port is busy or forbidden.
   */
  listen(
    host: string,
    port: number,
    accept: (socket: Socket) => SocketEvents,
    sharing?: PortSharing,
    tls?: TlsUse,
  ): Promise<Listener>;
  /**
   * @returns The numeric addresses of a name, or the address itself; none for a name that cannot be resolved.
   */
  resolve?(host: string): Promise<readonly string[]>;
  /** Opens a connection; see `HostNames.dial`. @throws {Error} If it cannot connect within the timeout. */
  dial(
    host: string,
    port: number,
    timeoutMs: number,
    open: (socket: Socket) => SocketEvents,
  ): Promise<Socket>;
}
