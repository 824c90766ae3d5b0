/**
 * The last known addresses of host names.
 *
 * Problem: a DNS lookup can fail, or hang for minutes, and an election cannot wait for that. But an address
 * can also change, as when a pod restarts.
 *
 * Idea: dial the last known address at once, and look the name up at the same time. If the name has another
 * address now, abort that attempt and dial the new one. Only a name that has never had an address waits for
 * its lookup. A name has at most one lookup at a time, because each one blocks a thread.
 */
import type { Clock, Timer } from "./clock.ts";
import { formatHostAndPort, isNumeric } from "./host.ts";

/** @returns At least one numeric address. @throws {Error} With the `code` of getaddrinfo. */
export type Lookup = (host: string) => Promise<readonly string[]>;

/** Connects to a numeric address. It fails at once when `signal` aborts. */
export type Connect<Connection> = (
  address: string,
  timeoutMs: number,
  signal: AbortSignal,
) => Promise<Connection>;

/** The error code for a host name that has no address in DNS. The condition may be temporary. */
export const noAddress = "ENOTFOUND";

/** How long a lookup may run, in ms, before callers fall back to the name's cached addresses. */
const answerMs = 200;
/** While a dial gets no response, the host name is resolved again at this interval, in ms. */
const recheckMs = 200;
/** A lookup that takes longer than this, in ms, is reported as slow. */
const slowMs = 2000;
/**
 * Maximum number of cached names, including those of certificates and non-members. Beyond it, the least
 * recently used name is forgotten.
 */
const namesMax = 4096;

interface Name {
  /** The addresses from the last successful lookup. */
  addresses: readonly string[];
  /** Error and duration of the last finished lookup. */
  error: (Error & { readonly code?: string }) | null;
  tookMs: number;
  /** The pending lookup: its start time, and the callers that wait for it. */
  pending: { readonly beganMs: number; readonly waiters: Set<() => void> } | null;
}

export class HostNames {
  readonly #lookup: Lookup;
  readonly #clock: Clock;
  readonly #names = new Map<string, Name>();

  constructor(lookup: Lookup, clock: Clock) {
    this.#lookup = lookup;
    this.#clock = clock;
  }

  /** Looks a name up in the background. */
  refresh(host: string): void {
    this.#startLookup(host);
  }

  /** @returns The addresses from the last lookup that succeeded. */
  lastKnown(host: string): readonly string[] {
    return this.#names.get(host)?.addresses ?? [];
  }

  /** @returns What is wrong with the lookups of a name; undefined if the last one succeeded in time. */
  findProblem(host: string): string | undefined {
    const name = this.#names.get(host);
    if (name === undefined) return undefined;
    const { error, tookMs } = name;
    if (error?.code === noAddress) return "the name has no address";
    if (error !== null) return `the name service failed (${error.code})`;
    return Math.max(tookMs, this.#pendingMs(name)) > slowMs ? `no answer within ${slowMs} ms` : undefined;
  }

  /**
   * @returns The addresses of a name; the last known ones if the lookup fails or is slow.
   * @throws The error of the lookup, if none are known.
   */
  async resolve(host: string): Promise<readonly string[]> {
    const name = this.#startLookup(host);
    await this.#waitForLookup(name, Infinity);
    if (name.addresses.length === 0) throw name.error;
    return name.addresses;
  }

  /** Like {@link resolve}, but never rejects. Returns no addresses for a name that was removed from DNS. */
  async resolveOrEmpty(host: string): Promise<readonly string[]> {
    const name = this.#startLookup(host);
    await this.#waitForLookup(name, Infinity);
    return name.error?.code === noAddress ? [] : name.addresses;
  }

  /** Calls `onMoved` if the pending lookup finds that the name no longer has this address. */
  watch(host: string, address: string, onMoved: () => void): Timer {
    const name = this.#names.get(host);
    const check = () => name!.addresses.includes(address) || onMoved();
    const waiters = name?.pending?.waiters.add(check);
    return { cancel: () => waiters?.delete(check) };
  }

  /**
   * Tries each address of a host.
   *
   * @throws {Error} If none of them connects in time. The message has the error of each address.
   */
  async dial<Connection>(
    host: string,
    port: number,
    timeoutMs: number,
    connect: Connect<Connection>,
  ): Promise<Connection> {
    const dueMs = this.#clock.monotonicMs() + timeoutMs;
    const leftMs = () => Math.max(dueMs - this.#clock.monotonicMs(), 0);
    const name = this.#startLookup(host);
    const tried = new Set<string>();
    const untried = () => name.addresses.filter((address) => !tried.has(address));
    const failures: Error[] = [];
    do {
      if (untried().length === 0) await this.#waitForLookup(name, leftMs());
      const addresses = untried();
      if (addresses.length === 0) break;
      tried.add(addresses[0]);
      try {
        // Split the remaining time evenly, so that one unresponsive address cannot use all of it.
        return await this.#connectUnlessAddressChanges(
          host,
          addresses[0],
          leftMs() / addresses.length,
          connect,
        );
      } catch (error) {
        failures.push(error as Error);
      }
    } while (leftMs() > 0);
    if (failures.length > 0) {
      throw new AggregateError(
        failures,
        failures.map(({ message }) => message).join("; "),
      );
    }
    const problem = this.findProblem(host) ?? `no answer within ${Math.round(timeoutMs)} ms`;
    throw new Error(`Cannot connect to ${formatHostAndPort(host, port)}: the DNS lookup failed: ${problem}`);
  }

  async #connectUnlessAddressChanges<Connection>(
    host: string,
    address: string,
    timeoutMs: number,
    connect: Connect<Connection>,
  ): Promise<Connection> {
    const moved = new AbortController();
    let watch: Timer, timer: Timer;
    const arm = () => {
      watch = this.watch(host, address, () => moved.abort());
      timer = this.#clock.setTimer(recheckMs, () => {
        watch.cancel();
        this.refresh(host);
        arm();
      });
    };
    arm();
    try {
      return await connect(address, timeoutMs, moved.signal);
    } finally {
      watch!.cancel();
      timer!.cancel();
    }
  }

  /** Begins a lookup, unless one is pending. */
  #startLookup(host: string): Name {
    const names = this.#names;
    const name = names.get(host) ?? { addresses: [], error: null, tookMs: 0, pending: null };
    if (isNumeric(host)) return { ...name, addresses: [host] };
    names.delete(host);
    names.set(host, name);
    if (names.size > namesMax) names.delete(names.keys().next().value!);
    if (name.pending !== null) return name;
    const { waiters } = name.pending = { beganMs: this.#clock.monotonicMs(), waiters: new Set<() => void>() };
    const end = (result: Partial<Name>) => {
      Object.assign(name, result, { tookMs: this.#pendingMs(name), pending: null });
      for (const waiter of waiters) waiter();
    };
    this.#lookup(host).then((addresses) => end({ addresses, error: null }), (error) => end({ error }));
    return name;
  }

  #pendingMs({ pending }: Name): number {
    return pending === null ? 0 : this.#clock.monotonicMs() - pending.beganMs;
  }

  /** Waits up to `limitMs` for the pending lookup. If addresses are cached, {@link answerMs} also applies. */
  #waitForLookup(name: Name, limitMs: number): Promise<void> {
    const { pending, addresses } = name;
    const waitMs = addresses.length === 0 ? limitMs : Math.min(limitMs, answerMs - this.#pendingMs(name));
    if (pending === null || waitMs <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const done = () => {
        timer?.cancel();
        pending.waiters.delete(done);
        resolve();
      };
      const timer = waitMs === Infinity ? null : this.#clock.setTimer(waitMs, done);
      pending.waiters.add(done);
    });
  }
}
