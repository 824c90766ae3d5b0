/** Starts TLS on Bun's sockets, at the pace that `hello_queue.ts` sets. */
import { type RawEvents, type RawSocket, socketHandlers } from "../network/bun_socket.ts";
import { HelloQueue } from "./hello_queue.ts";

/** The other side must finish its handshake in this time, in ms. */
export const handshakeMs = 10_000;

/** A method of Bun's sockets that node:tls uses, and Bun's types leave out. */
interface Upgradable {
  upgradeTLS(options: object): readonly [raw: RawSocket, tls: RawSocket];
}

interface TlsUpgrade {
  readonly tls: object;
  readonly isServer?: true;
  /** Bytes that were received from the peer before the upgrade. */
  readonly initialData?: Uint8Array;
  /** Receives the events of the new socket. */
  readonly data: RawEvents;
}

/** A connection whose ClientHello has not been answered. */
export interface WaitingHello {
  begin(): void;
  /** Closes the connection, because its port has closed. */
  drop(): void;
}

/** Bun's limit of reads is for the whole process, and so is the queue. */
const hellos = new HelloQueue<WaitingHello>();
let isTurnScheduled = false;
/** Reads of sockets in a handshake, since hellos were last taken from the queue. */
let reads = 0;

/** Calls `hello.begin` at the end of this event-loop turn, or of a later one. */
export function queueHello(port: object, hello: WaitingHello): void {
  hellos.add(port, hello);
  scheduleTurn();
}

export function cancelHello(port: object, hello: WaitingHello): void {
  hellos.remove(port, hello);
}

export function dropHellos(port: object): void {
  for (const hello of hellos.removePort(port)) hello.drop();
}

function scheduleTurn(): void {
  if (isTurnScheduled || hellos.isEmpty) return;
  isTurnScheduled = true;
  setImmediate(() => {
    isTurnScheduled = false;
    for (const hello of hellos.takeForTurn(reads)) hello.begin();
    reads = 0;
    scheduleTurn();
  });
}

/**
 * Makes a connection speak TLS.
 *
 * @returns The socket with the decrypted bytes. The raw one must not be used any more.
 */
export function upgradeToTls(
  raw: RawSocket,
  options: TlsUpgrade,
  onHandshake: (tls: RawSocket, error: NodeJS.ErrnoException | null) => void,
): RawSocket {
  // The raw socket still reports the encrypted bytes of each read.
  const encrypted = raw.data = makePendingSocketHandlers(() => reads++, () => {});
  const handshake = (socket: RawSocket, _success: boolean, error: Error | null) => {
    encrypted.onRawData = () => {};
    onHandshake(socket, error);
  };
  const [, tls] = (raw as unknown as Upgradable).upgradeTLS({
    ...options,
    socket: { ...socketHandlers, handshake },
  });
  return tls;
}

/** @returns The certificate of the other side, in DER. */
export function readPeerCertificate(socket: RawSocket): Uint8Array | undefined {
  const certificate = (socket as unknown as { getPeerX509Certificate(): { raw: Uint8Array } | undefined })
    .getPeerX509Certificate();
  return certificate === undefined ? undefined : new Uint8Array(certificate.raw);
}

/** Receives the events of a connection that the server has not accepted yet. */
export function makePendingSocketHandlers(
  onRawData: (bytes: Uint8Array) => void,
  onEnd: () => void,
): RawEvents {
  return { onRawData, onRawDrain() {}, onRawEnd: onEnd, onRawClose: onEnd };
}
