/**
 * HTTPS ports.
 *
 * Problem: Bun's HTTP server cannot accept TLS and plain text on one port, and cannot change its certificate
 * while it runs. The client port can do both.
 *
 * Idea: a relay. A TCP port like the client port accepts the connections and decrypts them. It forwards the
 * bytes to Bun's HTTP server, which listens on a Unix socket that only this user can reach. A client with a
 * certificate gets an HTTP server of its own, which so knows whose requests it answers.
 */
import { LimitedLog } from "../../base/limited_log.ts";
import type { Logger } from "../../base/log.ts";
import type { Socket, SocketEvents } from "../../base/network.ts";
import type { HttpTlsConfig } from "../../config/tls_config.ts";
import { SystemClock } from "../system_clock.ts";
import { BunNetwork } from "./bun_network.ts";
import { type HttpListener, type HttpService, serveHttpOnUnixSocket } from "./http_listener.ts";
import type { TlsIdentity } from "../tls/tls_identity.ts";
import { describeSocketError, dialUnixSocket, PrivateSocket, type SocketPlace } from "./private_socket.ts";

export interface HttpsOptions extends Pick<HttpTlsConfig, "takesPlain"> {
  readonly identity: TlsIdentity;
  readonly logger: Logger;
}

/** If more bytes than this wait to be sent to one end, the relay stops reading from the other. */
const waitingBytesMax = 256 * 1024;

/**
 * Opens a port that speaks TLS for an HTTP server.
 *
 * @param host "" listens on every address.
 * @throws {ListenError} If the port cannot be opened.
 */
export async function listenHttps(
  host: string,
  port: number,
  { identity, logger, takesPlain }: HttpsOptions,
  service: HttpService,
): Promise<HttpListener> {
  using opened = new DisposableStack();
  const inner = new PrivateSocket("http");
  opened.defer(() => inner.close());
  inner.listen((path) => serveHttpOnUnixSocket(path, service));
  const log = new LimitedLog(logger, new SystemClock());
  const clients = new Set<Socket>();
  opened.defer(() => clients.forEach((each) => each.end()));
  let served = 0;
  /** @returns The socket of the HTTP server for a client, and what to do after the client's last request. */
  const prepare = ({ certificate, remoteAddress: address }: Socket) => {
    inner.restore();
    if (certificate === undefined) return { place: inner.place, release() {} };
    const place = { ...inner.place, path: `${inner.place.path}-${++served}` };
    // Stopping also removes the socket's file.
    return { place, release: serveHttpOnUnixSocket(place.path, service, { certificate, address }) };
  };
  const accept = (outer: Socket): SocketEvents => {
    clients.add(outer);
    const toServer = new End(outer, () => clients.delete(outer));
    relay(outer, toServer, prepare).catch((error) => {
      log.warn("An HTTPS connection cannot be served", {
        address: outer.remoteAddress,
        reason: describeSocketError(error),
      });
      outer.destroy();
    });
    return toServer;
  };
  const network = new BunNetwork({ tls: { identity, logger } });
  const listener = await network.listen(host, port, accept, undefined, takesPlain ? "optional" : "required");
  opened.defer(() => listener.close());
  const kept = opened.move();
  return { port: listener.port, close: () => kept.dispose() };
}

/** Relays a client's connection to the Unix socket that `prepare` gives. */
async function relay(
  outer: Socket,
  toServer: End,
  prepare: (outer: Socket) => { readonly place: SocketPlace; release(): void },
): Promise<void> {
  const { place, release } = prepare(outer);
  outer.pause();
  try {
    await dialUnixSocket(place, (socket) => {
      toServer.connect(socket);
      const toClient = new End(socket, release);
      toClient.connect(outer);
      return toClient;
    });
  } catch (error) {
    release();
    throw error;
  }
  outer.resume();
}

/** One direction of a relay: forwards what `from` sends. */
class End implements SocketEvents {
  readonly #from: Socket;
  readonly #onEnd: () => void;
  #to: Socket | null = null;
  /** Bytes that arrived before {@link End.connect}. */
  #early: Uint8Array[] = [];
  #isClosed = false;

  constructor(from: Socket, onEnd: () => void) {
    this.#from = from;
    this.#onEnd = onEnd;
  }

  connect(to: Socket): void {
    this.#to = to;
    for (const bytes of this.#early.splice(0)) to.write(bytes);
    if (this.#isClosed) to.end();
  }

  onData(bytes: Uint8Array): void {
    if (this.#to === null) this.#early.push(bytes.slice());
    else if (this.#to.write(bytes) > waitingBytesMax) this.#from.pause();
  }

  onDrain(): void {
    this.#to?.resume();
  }

  onClose(): void {
    this.#isClosed = true;
    this.#to?.end();
    this.#onEnd();
  }
}
