import type { ClientLimitsConfig } from "../config/server_config.ts";
import type { Socket } from "../base/network.ts";

/** The open client connections and their limits (`maxClientCnxns`, `maxCnxns`). */
export class ConnectionTable<Connection extends { readonly socket: Socket }> {
  readonly #limits: ClientLimitsConfig;
  readonly #countMax: number;
  readonly #connections = new Set<Connection>();
  readonly #byAddress = new Map<string, number>();

  /** @param countMax Connections that fit into the memory. */
  constructor(limits: ClientLimitsConfig, countMax: number) {
    this.#countMax = countMax;
    this.#limits = limits;
  }

  get size(): number {
    return this.#connections.size;
  }

  all(): Iterable<Connection> {
    return this.#connections;
  }

  /** @returns Why a client from `address` may not connect; null if it may. */
  refusal(address: string): string | null {
    const { connectionsMax, connectionsPerAddressMax } = this.#limits;
    if (connectionsMax > 0 && this.#connections.size >= connectionsMax) {
      return `there are ${connectionsMax} connections already (maxCnxns)`;
    }
    if (connectionsPerAddressMax > 0 && (this.#byAddress.get(address) ?? 0) >= connectionsPerAddressMax) {
      return `its address has ${connectionsPerAddressMax} connections already (maxClientCnxns)`;
    }
    if (this.#connections.size >= this.#countMax) {
      return `there are ${this.#countMax} connections already; for more, give the server more memory`;
    }
    return null;
  }

  add(connection: Connection): void {
    const address = connection.socket.remoteAddress;
    this.#connections.add(connection);
    this.#byAddress.set(address, (this.#byAddress.get(address) ?? 0) + 1);
  }

  remove(connection: Connection): void {
    if (!this.#connections.delete(connection)) return;
    const address = connection.socket.remoteAddress;
    const left = (this.#byAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, left);
  }
}
