import type { ClientLimitsConfig } from "../config/server_config.ts";
import type { Connection } from "./connection.ts";

/** The open client connections and their configured limits (`maxClientCnxns`, `maxCnxns`). */
export class ConnectionTable {
  readonly #limits: ClientLimitsConfig;
  readonly #connections = new Set<Connection>();
  /** Connections that have not been admitted to a session, oldest first. They may send a four-letter word. */
  readonly #sessionless = new Set<Connection>();
  readonly #byAddress = new Map<string, number>();

  constructor(limits: ClientLimitsConfig) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#connections.size;
  }

  get sessionless(): ReadonlySet<Connection> {
    return this.#sessionless;
  }

  /** Number of connections that have a session, or are getting one. */
  get sessionCount(): number {
    return this.#connections.size - this.#sessionless.size;
  }

  all(): Iterable<Connection> {
    return this.#connections;
  }

  /** @returns Why a client from `address` may not connect; null if it may. */
  findRefusalReason(address: string): string | null {
    const { connectionsMax, connectionsPerAddressMax } = this.#limits;
    if (connectionsMax > 0 && this.#connections.size >= connectionsMax) {
      return `there are already ${connectionsMax} connections (maxCnxns)`;
    }
    if (connectionsPerAddressMax > 0 && (this.#byAddress.get(address) ?? 0) >= connectionsPerAddressMax) {
      return `its address already has ${connectionsPerAddressMax} connections (maxClientCnxns)`;
    }
    return null;
  }

  add(connection: Connection): void {
    const address = connection.socket.remoteAddress;
    this.#connections.add(connection);
    this.#sessionless.add(connection);
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? 0) + 1);
  }

  onSessionAdmitted(connection: Connection): void {
    this.#sessionless.delete(connection);
  }

  remove(connection: Connection): void {
    if (!this.#connections.delete(connection)) return;
    this.#sessionless.delete(connection);
    const address = connection.socket.remoteAddress;
    const left = (this.#byAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, left);
  }
}
