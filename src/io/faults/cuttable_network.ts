/**
 * Cuts a server off from the other servers, for `zoon ensemble cut`. Clients still reach it.
 *
 * To the servers it looks like a broken network: no byte gets through, and no connection reports an error.
 * When the cut heals, the held bytes arrive, as with TCP, and connections that were closed during the cut end
 * for the other side, too.
 */
import type {
  FailedHandshake,
  HandshakeCounts,
  Listener,
  Network,
  PeerCertificate,
  PortSharing,
  Socket,
  SocketEvents,
  TlsUse,
} from "../../base/network.ts";
import { sleepExactly } from "./delay_line.ts";
import { delayAccepted, delayDialled, findRoundTripMs, type PeerDistance } from "./peer_distance.ts";

/** The network to the other servers, with a switch that simulates a partition. */
export class CuttableNetwork implements Network {
  readonly #network: Network;
  readonly #distance: PeerDistance;
  readonly #links = new Set<Link>();
  /** Called when the partition heals. */
  readonly #dialling: (() => void)[] = [];
  #isCut = false;

  /** @param network The real network. */
  constructor(network: Network, distance: PeerDistance = {}) {
    this.#network = network;
    this.#distance = distance;
  }

  get handshakes(): HandshakeCounts | undefined {
    return this.#network.handshakes;
  }

  get failedHandshakes(): readonly FailedHandshake[] | undefined {
    return this.#network.failedHandshakes;
  }

  get isFull(): boolean {
    return this.#network.isFull ?? false;
  }

  setCut(isCut: boolean): void {
    this.#isCut = isCut;
    for (const link of this.#links) link.setCut(isCut);
    if (!isCut) { for (const healed of this.#dialling.splice(0)) healed(); }
  }

  listen(
    host: string,
    port: number,
    accept: (socket: Socket) => SocketEvents,
    sharing?: PortSharing,
    tls?: TlsUse,
  ): Promise<Listener> {
    return this.#network.listen(
      host,
      port,
      delayAccepted(this.#distance, (socket) => this.#createLink(socket, accept)),
      sharing,
      tls,
    );
  }

  resolve(host: string): Promise<readonly string[]> {
    return this.#network.resolve?.(host) ?? Promise.resolve([]);
  }

  async dial(
    host: string,
    port: number,
    timeoutMs: number,
    open: (socket: Socket) => SocketEvents,
  ): Promise<Socket> {
    // TCP's handshake takes a round trip.
    const roundTripMs = findRoundTripMs(this.#distance, port);
    if (roundTripMs > 0) await sleepExactly(roundTripMs);
    const leftMs = this.#isCut ? await this.#waitForHeal(timeoutMs) : timeoutMs;
    if (leftMs <= 0) throw new Error(`Cannot connect to ${host}:${port}: cut off from the other servers`);
    let link: Link | undefined;
    await this.#network.dial(
      host,
      port,
      leftMs,
      delayDialled(this.#distance, port, (socket) => link = this.#createLink(socket, open)),
    );
    return link!;
  }

  /** Waits for the partition to heal. @returns The remaining timeout in ms; 0 if it ran out. */
  async #waitForHeal(timeoutMs: number): Promise<number> {
    const startMs = performance.now();
    await new Promise<void>((done) => {
      this.#dialling.push(done);
      setTimeout(done, Math.max(0, timeoutMs));
    });
    return this.#isCut ? 0 : timeoutMs - (performance.now() - startMs);
  }

  #createLink(socket: Socket, open: (socket: Socket) => SocketEvents): Link {
    const link = new Link(socket, () => this.#links.delete(link));
    this.#links.add(link);
    link.setCut(this.#isCut);
    link.events = open(link);
    return link;
  }
}

/**
 * A connection to another server. It stands between the owner, who sees a socket, and the network's socket.
 */
class Link implements Socket, SocketEvents {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly certificate?: PeerCertificate;
  /**
   * The event handlers of the socket's owner; null once the owner has been told that the connection closed.
   */
  events: SocketEvents | null = null;
  readonly #socket: Socket;
  readonly #onEnd: () => void;
  #isCut = false;
  #isPaused = false;
  /** How the owner closed the socket during the partition. Applied to the real socket after the partition. */
  #leave: "end" | "destroy" | null = null;
  /** Set if the real socket closed during the partition. The owner is told after the partition. */
  #closed: { readonly error: Error | null } | null = null;
  #unsent: Uint8Array[] = [];
  #unread: Uint8Array[] = [];

  constructor(socket: Socket, onEnd: () => void) {
    this.#socket = socket;
    this.#onEnd = onEnd;
    this.remoteAddress = socket.remoteAddress;
    this.remotePort = socket.remotePort;
    this.certificate = socket.certificate;
  }

  get answersLater(): boolean {
    return this.events?.answersLater ?? false;
  }

  setCut(isCut: boolean): void {
    if (this.#isCut === isCut) return;
    this.#isCut = isCut;
    if (isCut) return this.#socket.pause();
    const unsentBytes = this.#unsent.splice(0).map((bytes) => this.#socket.write(bytes)).at(-1);
    // The owner was told that bytes are queued, and may write nothing more until they are sent.
    if (unsentBytes === 0) this.events?.onDrain();
    if (this.#leave !== null) this.#socket[this.#leave]();
    for (const bytes of this.#unread.splice(0)) this.events?.onData(bytes);
    if (this.#closed !== null) this.#close(this.#closed.error);
    else if (!this.#isPaused) this.#socket.resume();
  }

  write(bytes: Uint8Array): number {
    if (!this.#isCut) return this.#socket.write(bytes);
    if (this.#leave === null) this.#unsent.push(bytes.slice());
    return this.#unsent.reduce((sum, { length }) => sum + length, 0);
  }

  end(): void {
    if (this.#isCut) this.#closeLater("end");
    else this.#socket.end();
  }

  destroy(): void {
    if (this.#isCut) this.#closeLater("destroy");
    else this.#socket.destroy();
  }

  pause(): void {
    this.#isPaused = true;
    if (!this.#isCut) this.#socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#isCut) this.#socket.resume();
  }

  onData(bytes: Uint8Array): void {
    if (this.#isCut) this.#unread.push(bytes.slice());
    else this.events?.onData(bytes);
  }

  onDrain(): void {
    if (!this.#isCut) this.events?.onDrain();
  }

  onClose(error: Error | null): void {
    if (this.#isCut) this.#closed = { error };
    else this.#close(error);
  }

  #close(error: Error | null): void {
    this.#onEnd();
    const { events } = this;
    this.events = null;
    events?.onClose(error);
  }

  /** Tells the owner that the connection is closed. The peer learns of it when the partition heals. */
  #closeLater(how: "end" | "destroy"): void {
    if (this.#leave !== null) return;
    this.#leave = how;
    const { events } = this;
    this.events = null;
    queueMicrotask(() => events?.onClose(null));
  }
}
