/** A connection that has not finished its TLS handshake. */
export interface PendingHandshake {
  readonly address: string;
  /** Closes the connection. */
  refuse(reason: string): void;
}

/**
 * The pending handshakes of a port, up to a limit. When it is reached, the address with the most of them
 * loses its oldest to a new one from another address. So a client that only opens connections cannot shut out
 * others.
 */
export class PendingHandshakes {
  readonly #max: number;
  readonly #replacesOldest: boolean;
  /** All pending handshakes, oldest first. */
  readonly #all = new Set<PendingHandshake>();
  readonly #byAddress = new Map<string, number>();

  /**
   * @param options.replacesOldest At the limit, the oldest of all is closed instead, whatever its address.
   */
  constructor(max: number, options: { readonly replacesOldest: boolean }) {
    this.#max = max;
    this.#replacesOldest = options.replacesOldest;
  }

  has(handshake: PendingHandshake): boolean {
    return this.#all.has(handshake);
  }

  add(handshake: PendingHandshake): void {
    this.#all.add(handshake);
    this.#count(handshake.address, 1);
  }

  /** @returns False if it was not pending. */
  delete(handshake: PendingHandshake): boolean {
    if (!this.#all.delete(handshake)) return false;
    this.#count(handshake.address, -1);
    return true;
  }

  /**
   * Checks if there is room for one more from this address.
   *
   * @returns Null if there is. Otherwise the reason, and the handshake to close for the new one; undefined if
   *   the new one has to be refused.
   */
  checkLimit(
    address: string,
  ): { readonly reason: string; readonly replaceable: PendingHandshake | undefined } | null {
    if (this.#all.size < this.#max) return null;
    const [oldest] = this.#all;
    return {
      reason: `more than ${this.#max} handshakes are pending`,
      replaceable: this.#replacesOldest
        ? oldest
        : this.#findOldestOfBusiestAddress((this.#byAddress.get(address) ?? 0) + 1),
    };
  }

  /**
   * @returns The oldest handshake of the address that has the most handshakes; undefined if no address has
   * more than `least`.
   */
  #findOldestOfBusiestAddress(least: number): PendingHandshake | undefined {
    let most = least;
    let found: string | undefined;
    for (const [address, count] of this.#byAddress) {
      if (count > most) [found, most] = [address, count];
    }
    return found === undefined ? undefined : this.#all.values().find(({ address }) => address === found);
  }

  #count(address: string, change: number): void {
    const count = (this.#byAddress.get(address) ?? 0) + change;
    if (count === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, count);
  }
}
