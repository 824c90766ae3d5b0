/**
 * A network of TCP proxies on loopback, in which a test can block, delay and break connections. There is a
 * proxy for each pair of servers, and one for the clients of each server.
 *
 * If a direction is blocked, the proxy reads nothing from the sender. Bytes on their way, and the end of a
 * connection, arrive after the block, as with TCP. A connection that is opened through a blocked link is
 * accepted and gets no bytes.
 */
import { connect, createServer, type Server, type Socket } from "node:net";
import { DelayLine } from "../io/faults/delay_line.ts";
import { HandshakeRewriter } from "./handshake_rewriter.ts";
import { clients, type Link, link, type Place } from "./links.ts";

const host = "127.0.0.1";

/** Where a server listens. */
export interface ServerPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
}

/** One direction of one proxied connection. */
class Lane {
  readonly #source: Socket;
  readonly #sink: Socket;
  readonly link: Link;
  delayMs = 0;
  /** True once both ends are connected. */
  #open = false;
  #blocked = false;
  #full = false;
  readonly #line = new DelayLine(() => !this.#blocked);

  constructor(source: Socket, sink: Socket, way: Link, rewriter?: HandshakeRewriter) {
    this.#source = source;
    this.#sink = sink;
    this.link = way;
    source.on("data", (chunk: Uint8Array) => {
      const bytes = rewriter?.take(chunk) ?? chunk;
      if (bytes.length === 0) return;
      if (this.#line.isClear(this.delayMs)) return this.#forward(bytes);
      const copy = new Uint8Array(bytes);
      this.#line.add(this.delayMs, () => this.#forward(copy));
    });
    sink.on("drain", () => {
      this.#full = false;
      this.#pauseOrResumeSource();
    });
    const end = () => this.#line.add(0, () => sink.destroyed || sink.end(() => sink.destroy()));
    source.on("error", end);
    source.on("end", end);
    source.on("close", end);
  }

  set blocked(blocked: boolean) {
    if (this.#blocked === blocked) return;
    this.#blocked = blocked;
    this.#line.deliverDue();
    this.#pauseOrResumeSource();
  }

  /** Both ends are connected: bytes may flow. */
  open(): void {
    this.#open = true;
    this.#pauseOrResumeSource();
  }

  #forward(bytes: Uint8Array): void {
    if (this.#sink.destroyed) return;
    if (!this.#sink.write(bytes)) {
      this.#full = true;
      this.#pauseOrResumeSource();
    }
  }

  #pauseOrResumeSource(): void {
    if (this.#source.destroyed) return;
    if (!this.#open || this.#blocked || this.#full) this.#source.pause();
    else this.#source.resume();
  }
}

/** A proxied connection. */
interface Pipe {
  readonly from: Place;
  readonly to: Place;
  readonly lanes: readonly Lane[];
  readonly sockets: readonly Socket[];
}

export class ProxyNetwork {
  readonly #ports: readonly ServerPorts[];
  readonly #proxies = new Map<string, number>();
  readonly #servers: Server[] = [];
  readonly #pipes = new Set<Pipe>();
  #blocked: ReadonlySet<Link> = new Set();
  #delayed: ReadonlySet<Link> = new Set();
  #delayMs = 0;

  private constructor(ports: readonly ServerPorts[]) {
    this.#ports = ports;
  }

  /** Opens the proxies. @param ports The ports of servers 1, 2 and so on. */
  static async open(ports: readonly ServerPorts[]): Promise<ProxyNetwork> {
    const network = new ProxyNetwork(ports);
    const ids = ports.map((_, index) => index + 1);
    await Promise.all(ids.flatMap((to) => [
      network.#listen(clients, to, "client"),
      ...ids.filter((from) => from !== to)
        .flatMap((from) => [network.#listen(from, to, "quorum"), network.#listen(from, to, "election")]),
    ]));
    return network;
  }

  /**
   * The ports of server `to` for the zoo.cfg of server `from`: those of proxies, unless it is the same
   * server.
   */
  portsSeenBy(from: Place, to: Place): Omit<ServerPorts, "client"> {
    if (from === to) return this.#ports[to - 1];
    return { quorum: this.#proxy(from, to, "quorum"), election: this.#proxy(from, to, "election") };
  }

  /** The address of a server's proxy for clients. */
  clientAddress(id: Place): string {
    return `${host}:${this.#proxy(clients, id, "client")}`;
  }

  /** Blocks these links, and unblocks all others. */
  setBlocked(links: ReadonlySet<Link>): void {
    this.#blocked = new Set(links);
    for (const { lanes } of this.#pipes) {
      for (const lane of lanes) lane.blocked = links.has(lane.link);
    }
  }

  /** Delays the traffic on these links by `delayMs`, and removes the delay from all others. */
  setDelay(links: ReadonlySet<Link>, delayMs: number): void {
    this.#delayed = new Set(links);
    this.#delayMs = delayMs;
    for (const { lanes } of this.#pipes) {
      for (const lane of lanes) lane.delayMs = links.has(lane.link) ? delayMs : 0;
    }
  }

  /** Resets all connections between `a` and `b`. */
  reset(a: Place, b: Place): void {
    for (const { from, to, sockets } of this.#pipes) {
      if ((from !== a || to !== b) && (from !== b || to !== a)) continue;
      for (const socket of sockets) socket.resetAndDestroy();
    }
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
    for (const { sockets } of this.#pipes) for (const socket of sockets) socket.destroy();
  }

  #proxy(from: Place, to: Place, service: keyof ServerPorts): number {
    return this.#proxies.get(`${from} ${to} ${service}`)!;
  }

  #listen(from: Place, to: Place, service: keyof ServerPorts): Promise<void> {
    // A server's first message contains its election address, and the receiver connects there. It must be
    // that of a proxy.
    const rewriter = () =>
      service === "election"
        ? new HandshakeRewriter(() => `${host}:${this.#proxy(to, from, "election")}`)
        : undefined;
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
      const upstream = connect({ host, port: this.#ports[to - 1][service], noDelay: true });
      const forth = new Lane(socket, upstream, link(from, to), rewriter());
      const back = new Lane(upstream, socket, link(to, from));
      const pipe: Pipe = { from, to, lanes: [forth, back], sockets: [socket, upstream] };
      this.#pipes.add(pipe);
      for (const one of pipe.sockets) {
        one.on("close", () => {
          if (socket.destroyed && upstream.destroyed) this.#pipes.delete(pipe);
        });
      }
      upstream.on("connect", () => {
        for (const lane of pipe.lanes) lane.open();
      });
      for (const lane of pipe.lanes) {
        lane.blocked = this.#blocked.has(lane.link);
        lane.delayMs = this.#delayed.has(lane.link) ? this.#delayMs : 0;
      }
      // The server is not running, so the connection is refused.
      upstream.on("error", () => socket.destroy());
    });
    this.#servers.push(server);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    server.once("error", reject);
    server.listen(0, host, () => {
      this.#proxies.set(`${from} ${to} ${service}`, (server.address() as { port: number }).port);
      resolve();
    });
    return promise;
  }
}
