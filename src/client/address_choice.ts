import { type Random, randomBelow } from "../base/random.ts";

/**
 * Chooses which address of a host name to try next (StaticHostProvider). One name may stand for many servers:
 * a headless service of Kubernetes, `tasks.<service>` of Docker Swarm. It is resolved again for each attempt,
 * so the addresses may change between calls.
 */
export class AddressChoice {
  /** Addresses tried in the present round, by host name. A round ends when all were tried. */
  readonly #tried = new Map<string, readonly string[]>();
  readonly #preferred = new Map<string, string>();

  /**
   * @returns One of the addresses that this round has not tried, at random. After the last one a new round
   *   begins.
   */
  next(host: string, addresses: readonly string[], random: Random): string {
    const preferred = this.#preferred.get(host);
    this.#preferred.delete(host);
    if (preferred !== undefined && addresses.includes(preferred)) return preferred;
    let tried = this.#tried.get(host) ?? [];
    let untried = addresses.filter((address) => !tried.includes(address));
    if (untried.length === 0) {
      tried = [];
      untried = addresses.slice();
    }
    const address = untried[randomBelow(random, untried.length)];
    this.#tried.set(host, [...tried.filter((each) => addresses.includes(each)), address]);
    return address;
  }

  /** Makes {@linkcode next} return this address once, if the name still resolves to it. */
  prefer(host: string, address: string): void {
    this.#preferred.set(host, address);
  }
}
