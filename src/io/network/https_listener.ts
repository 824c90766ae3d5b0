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
import { rmSync } from "node:fs";
import type { Logger } from "../../base/log.ts";
import type { Socket, SocketEvents } from "../../base/network.ts";
import type { HttpTlsConfig } from "../../config/tls_config.ts";
import { BunNetwork } from "./bun_network.ts";
import { type HttpListener, type HttpService, serveHttpOnUnixSocket } from "./http_listener.ts";
import type { TlsIdentity } from "../tls/tls_identity.ts";
import { dialUnixSocket, makePrivateSocket } from "./private_socket.ts";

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
  const inner = makePrivateSocket("http");
  opened.defer(inner.remove);
  const network = new BunNetwork({ tls: { identity, logger } });
  let served = 0;
  const accept = (outer: Socket) => {
    const { certificate } = outer;
    if (certificate === undefined) return relay(outer, inner.path);
    const path = `${inner.path}-${++served}`;
    const stopOwn = serveHttpOnUnixSocket(path, service, certificate);
    return relay(outer, path, () => {
      stopOwn();
      rmSync(path, { force: true });
    });
  };
  opened.defer(serveHttpOnUnixSocket(inner.path, service));
  const listener = await network.listen(host, port, accept, undefined, takesPlain ? "optional" : "required");
  opened.defer(() => listener.close());
  const kept = opened.move();
  return { port: listener.port, close: () => kept.dispose() };
}

/**
 * Relays a client's connection to the HTTP server's Unix socket.
 * @param onEnd Called when the server has answered all.
 */
function relay(outer: Socket, path: string, onEnd = () => {}): SocketEvents {
  const toServer = new End(outer);
  outer.pause();
  dialUnixSocket(path, (socket) => {
    toServer.connect(socket);
    const toClient = new End(socket, onEnd);
    toClient.connect(outer);
    return toClient;
  }).then(() => outer.resume(), () => {
    outer.destroy();
    onEnd();
  });
  return toServer;
}

/** One direction of a relay: forwards what `from` sends. */
class End implements SocketEvents {
  readonly #from: Socket;
  readonly #onEnd: () => void;
  #to: Socket | null = null;
  /** Bytes that arrived before {@link End.connect}. */
  #early: Uint8Array[] = [];
  #isClosed = false;

  constructor(from: Socket, onEnd = () => {}) {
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
