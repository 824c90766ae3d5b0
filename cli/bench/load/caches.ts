/** The caches of a worker, which are filled before its load, and compared with the servers after it. */
import { formatCount } from "../../lib/kit/text/quantities.ts";
import { sumOf } from "../statistics.ts";
import type { BenchConnection } from "./bench_connection.ts";
import { Cache, type CacheHost } from "./cache.ts";
import { CacheLog, type CacheRecords } from "./cache_log.ts";
import { readKeyAtEnd } from "./layout.ts";
import { type BenchPlan, findAddedWaitMs } from "./plan.ts";
import type { RequestFields } from "./request_fields.ts";

const pollMs = 10;
/** The caches take turns to fill and to compare, with about this many requests at once. */
const requestsAtOnce = 5_000;
/**
 * Some cache must finish within this time for each request in flight, plus the session timeout. A reply
 * alone is no progress: clients that an overloaded server keeps losing would get replies for ever.
 */
const requestMaxMs = 2;
/** An event must arrive before any reply that shows its change. It still gets this long to arrive. */
const lateEventMs = 2_000;

/** The result of comparing a worker's caches with the servers. */
export interface CacheCheck {
  /** Entries that are older than their server's znode, and got no event. */
  readonly stale: number;
  /** Caches that could not be compared, because no server answered. */
  readonly unchecked: number;
  /** Number of refused requests, by the name of their error. */
  readonly errors: Record<string, number>;
  /** What has happened since the last tick. */
  readonly records: CacheRecords;
}

export class Caches implements CacheHost {
  readonly plan: BenchPlan;
  readonly fields: RequestFields;
  readonly log = new CacheLog();
  readonly errors: Record<string, number> = {};
  readonly #all = new Map<BenchConnection, Cache>();
  #isStopped = false;

  constructor(plan: BenchPlan, fields: RequestFields, connections: readonly BenchConnection[]) {
    this.plan = plan;
    this.fields = fields;
    for (const connection of connections) this.#all.set(connection, new Cache(connection, this));
  }

  get(connection: BenchConnection): Cache {
    return this.#all.get(connection)!;
  }

  /** @param end Where the event ends in `bytes`. Its last field is its path. */
  onEvent(connection: BenchConnection, bytes: Uint8Array, end: number): void {
    this.get(connection).onEvent(readKeyAtEnd(bytes, end));
  }

  /** @throws {Error} The servers refuse a read, or are too slow. */
  async fill(): Promise<void> {
    const countRefused = () => sumOf(Object.values(this.errors));
    const isFilled = await this.#runInTurns((cache) => {
      if (countRefused() === 0) cache.fill();
    });
    const refused = countRefused();
    if (refused > 0) {
      throw new Error(
        `the servers refused ${formatCount(refused, "read")} with a watch (${Object.keys(this.errors)}). ` +
          "If their memory for watches is full, give them more memory, or lower --watches",
      );
    }
    if (!isFilled) {
      throw new Error("the servers were too slow to fill the caches: lower --watches or --connections");
    }
  }

  /** Call when no worker writes any more. */
  async check(): Promise<CacheCheck> {
    const all = [...this.#all.values()];
    const countStale = () => sumOf(all.map((cache) => cache.countStale()));
    await this.#runInTurns((cache) => cache.compare());
    await this.#waitUntil(
      () => countStale() === 0 && all.every(({ inFlight }) => inFlight === 0),
      lateEventMs,
    );
    // A cache without a connection may still get its events when it sets its watches again.
    const checked = all.filter(({ isCompared, isIdle }) => isCompared && isIdle);
    return {
      stale: sumOf(checked.map((cache) => cache.countStale())),
      unchecked: all.length - checked.length,
      errors: this.errors,
      records: this.log.drain(),
    };
  }

  /** Ends {@link fill} or {@link check} early. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Begins the work of a few caches at a time. @returns False if none of them finishes in time. */
  async #runInTurns(begin: (cache: Cache) => void): Promise<boolean> {
    const { watches, sessionTimeoutMs } = this.plan;
    const limitMs = requestMaxMs * Math.max(requestsAtOnce, watches) + sessionTimeoutMs +
      findAddedWaitMs(this.plan);
    const waiting = [...this.#all.values()];
    for (let busy: Cache[] = [];;) {
      const next = waiting.splice(0, Math.ceil(requestsAtOnce / watches) - busy.length);
      next.forEach(begin);
      if (busy.push(...next) === 0) return true;
      if (!await this.#waitUntil(() => busy.some(({ isIdle }) => isIdle), limitMs)) return false;
      busy = busy.filter(({ isIdle }) => !isIdle);
    }
  }

  /** @returns False after `limitMs`. It counts polls, so a stall of this process adds nothing. */
  async #waitUntil(isDone: () => boolean, limitMs: number): Promise<boolean> {
    for (let waitedMs = 0; !isDone(); waitedMs += pollMs) {
      if (waitedMs >= limitMs || this.#isStopped) return false;
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
    return true;
  }
}
