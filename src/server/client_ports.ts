import type { Listener, Network, PortSharing, Socket, SocketEvents } from "../base/network.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { ClientAddress } from "../quorum/membership.ts";
import type { ServerWorkers } from "./environment.ts";

export interface ClientPortsOptions {
  readonly network: Network;
  readonly tls: ServerConfig["tls"];
  /** Accepts a new connection. */
  readonly accept: (socket: Socket) => SocketEvents;
  /** How a worker shares the ports with the other processes of the server; undefined outside a worker. */
  readonly portSharing: PortSharing | undefined;
  /** The workers of this process, which listen on the same ports. */
  readonly workers: ServerWorkers | undefined;
}

/**
 * The ports for clients: an ordinary port (`clientPort`), one that requires TLS (`secureClientPort`), or
 * both.
 */
export class ClientPorts {
  /**
   * Address of the ordinary port; without one, of the port that requires TLS. Undefined before
   * {@link listen}.
   */
  address: string | undefined;
  /** Port number of {@link address}. If port 0 was requested, this is the port that the system chose. */
  port: number | undefined;
  readonly #options: ClientPortsOptions;
  #ordinary: Listener | null = null;
  #secure: Listener | null = null;

  constructor(options: ClientPortsOptions) {
    this.#options = options;
  }

  /**
   * Opens the ports. If the ordinary port is already open, it is replaced by one at the new address. Its
   * connections stay.
   *
   * @param client Address of the ordinary port; undefined for none.
   * @throws {ListenError} The old port is then still open, unless the new one has the same number.
   */
  async listen(client: ClientAddress | undefined): Promise<void> {
    await this.#listenOnSecurePort();
    if (client === undefined) this.#closeClientPort();
    else await this.#listenOnClientPort(client);
    const shown = client ?? this.#options.tls?.port;
    this.address = shown && (shown.host || "0.0.0.0");
    this.port = (this.#ordinary ?? this.#secure)?.port;
    await this.#options.workers?.serveAt(client && { host: client.host, port: this.port! });
  }

  /** Closes the ports, but not the open connections. {@link listen} reopens the ports. */
  close(): void {
    this.#closeClientPort();
    this.#secure?.close();
    this.#secure = null;
  }

  #closeClientPort(): void {
    this.#ordinary?.close();
    this.#ordinary = null;
  }

  async #listenOnClientPort(client: ClientAddress): Promise<void> {
    const { network, accept, portSharing, tls, workers } = this.#options;
    const before = this.#ordinary;
    const keepsPort = before?.port === client.port;
    if (keepsPort) before.close();
    // If the port number is unchanged, the workers are still listening on it, so this process joins them.
    const ofMain = keepsPort ? "joins" : "first";
    this.#ordinary = await network.listen(
      client.host,
      client.port,
      accept,
      portSharing ?? (workers === undefined ? undefined : ofMain),
      tls?.onClientPort === true ? "optional" : undefined,
    );
    if (before !== null && before.port !== this.#ordinary.port) before.close();
  }

  async #listenOnSecurePort(): Promise<void> {
    const { network, accept, portSharing, tls, workers } = this.#options;
    const secure = tls?.port;
    if (secure === undefined || this.#secure !== null) return;
    const sharing = portSharing ?? (workers === undefined ? undefined : "first");
    this.#secure = await network.listen(secure.host, secure.port, accept, sharing, "required");
  }
}
