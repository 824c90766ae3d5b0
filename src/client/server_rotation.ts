import { type Random, randomBelow } from "../base/random.ts";
import { formatServer, type ServerAddress } from "./connection_string.ts";

/** First wait between rounds over all servers, in ms; grows by half each time. */
const roundDelayMs = 10;
const roundDelayMsMax = 1_000;
/**
 * Greatest random delay before a reconnect, in ms: clients that lost a server at the same time do not all
 * connect at once.
 */
const scatterMs = 10;
/** Maximum number of servers named in an error. */
const failuresMax = 20;

/** A server that is being tried. */
export interface Candidate {
  readonly server: ServerAddress;
  /** The IP address that the server's host name resolved to; null if no name was resolved. */
  address: string | null;
}

/** @returns The name of a server for messages. */
export function formatCandidate({ server, address }: Candidate): string {
  return address === null ? formatServer(server) : `${formatServer(server)} (${address})`;
}

/**
 * The servers of a connection string, tried in turn: which is next, how long to wait before it, and why the
 * others failed (StaticHostProvider).
 *
 * Java's client waits up to a second before each attempt after the first. An ensemble elects a leader in less
 * time, so here all servers are tried without a wait. The waits between such rounds begin small and grow
 * while no server serves the session.
 */
export class ServerRotation {
  #servers: readonly ServerAddress[];
  readonly #random: Random;
  /** Index of the server that was tried last. */
  #index = -1;
  /** How many addresses each server's name had when it was last resolved. */
  readonly #addressCounts = new WeakMap<ServerAddress, number>();
  /** Attempts since the last wait between rounds. */
  #attempts = 0;
  /** Rounds over all servers since the last stable connection. */
  #rounds = 0;
  #probeIndex = 0;
  /** The error from each server tried since the session was last connected, newest last. */
  readonly #failures = new Map<string, string>();

  /**
   * @param servers The servers in the order to try them. Empty while SRV records are still being looked up.
   */
  constructor(servers: readonly ServerAddress[], random: Random) {
    this.#servers = servers;
    this.#random = random;
  }

  /** Replaces the server list. Remaining servers keep their order, and new ones are tried next. */
  replace(servers: readonly ServerAddress[]): void {
    const [tried, probed] = [this.#servers[this.#index], this.#servers[this.#probeIndex]];
    const added = new Map(servers.map((server) => [formatServer(server), server]));
    const kept = this.#servers.filter((server) => added.delete(formatServer(server)));
    this.#index = kept.indexOf(tried);
    this.#servers = [...kept.slice(0, this.#index + 1), ...added.values(), ...kept.slice(this.#index + 1)];
    this.#probeIndex = Math.max(0, this.#servers.indexOf(probed));
  }

  #addressCountOf(server: ServerAddress): number {
    return this.#addressCounts.get(server) ?? 1;
  }

  /** Attempts in a round: one for each address of each server. */
  get roundLength(): number {
    return this.#servers.reduce((sum, server) => sum + this.#addressCountOf(server), 0);
  }

  /** The failure of each server tried since the session was last connected, for error messages. */
  get failures(): string[] {
    return [...this.#failures.values()];
  }

  /**
   * Goes on to the next server.
   *
   * @param pending Servers that are still being tried, and are skipped.
   * @returns Null if all are.
   */
  next(pending: readonly Candidate[]): Candidate | null {
    for (let steps = 1; steps <= this.#servers.length; steps++) {
      const index = (this.#index + steps) % this.#servers.length;
      const server = this.#servers[index];
      if (pending.filter((each) => each.server === server).length >= this.#addressCountOf(server)) continue;
      this.#attempts += steps;
      this.#index = index;
      return { server, address: null };
    }
    return null;
  }

  /** Records that the server's name resolved to `count` addresses, and that `address` is being dialled. */
  onResolved(candidate: Candidate, address: string, count: number): void {
    candidate.address = address === candidate.server.host ? null : address;
    this.#addressCounts.set(candidate.server, count);
  }

  /** Records that connecting to the server failed, or that its connection was lost. */
  onFailed(candidate: Candidate, reason: string): void {
    const name = formatCandidate(candidate);
    this.#failures.delete(name);
    this.#failures.set(name, reason);
    for (const oldest of this.#failures.keys()) {
      if (this.#failures.size <= failuresMax) break;
      this.#failures.delete(oldest);
    }
  }

  /** Records that the session is connected to the server. */
  onServed({ server }: Candidate): void {
    this.#failures.clear();
    this.#index = this.#probeIndex = this.#servers.indexOf(server);
  }

  /** The server kept the connection for long enough to count as healthy. Resets the back-off. */
  onStableConnection(): void {
    this.#attempts = 0;
    this.#rounds = 0;
  }

  /** How long to wait before the next attempt, in ms. Call it once per attempt. */
  delayMs(): number {
    if (this.#attempts === 0) return randomBelow(this.#random, scatterMs);
    if (this.#attempts < this.roundLength) return 0;
    this.#attempts = 0;
    const delayMs = Math.min(roundDelayMs * Math.pow(1.5, this.#rounds++), roundDelayMsMax);
    return delayMs / 2 + randomBelow(this.#random, Math.ceil(delayMs / 2) + 1);
  }

  /** @returns The next server to probe for write access while the session is on a read-only server. */
  nextServerToProbe(): ServerAddress {
    this.#probeIndex = (this.#probeIndex + 1) % this.#servers.length;
    return this.#servers[this.#probeIndex];
  }

  /** @returns The next server to probe while the current server appears frozen. */
  nextOtherServer(): ServerAddress {
    const server = this.nextServerToProbe();
    const isOwn = this.#probeIndex === this.#index && this.#addressCountOf(server) === 1;
    return isOwn ? this.nextServerToProbe() : server;
  }

  /** Makes {@linkcode next} return the server that was probed last. */
  preferProbed(): void {
    this.#index = this.#probeIndex - 1;
  }
}
