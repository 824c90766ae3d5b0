/** Records the sets and the refreshes of a worker, which `refresh_times.ts` matches by key and version. */
import { Deque } from "../../../src/base/deque.ts";
import { int32At } from "../../../src/jute/int_at.ts";
import { statAt, statBytes } from "../../../src/protocol/stat.ts";
import type { BenchConnection } from "./bench_connection.ts";
import { machineClockMs } from "./cue.ts";
import { tagOf } from "./operations.ts";

/** The records since the last tick. Each is three numbers: key, version, and a time of `machineClockMs`. */
export interface CacheRecords {
  /** The version that a set has made, and when the set was due. */
  readonly sets: number[];
  /** The oldest version that a cache had not seen, and when the cache read the key. */
  readonly refreshes: number[];
}

/** Stands for the version of a set that got no reply. */
export const unknownVersion = -1;

const multiHeaderBytes = 9;

/** @returns The version in the stat that ends at `end`. */
export function readVersion(bytes: Uint8Array, end: number): number {
  return int32At(bytes, end - statBytes + statAt.version);
}

export class CacheLog {
  /** Start of the measurement. Sets that were due before it are not recorded. */
  #beganMs = Infinity;
  #records: CacheRecords = { sets: [], refreshes: [] };
  /** For each set in flight: its key, and when it was due. */
  readonly #inFlight = new Map<BenchConnection, Deque<number>>();

  begin(atMs: number): void {
    this.#beganMs = atMs;
  }

  /** @returns The records since the last call. */
  drain(): CacheRecords {
    const records = this.#records;
    this.#records = { sets: [], refreshes: [] };
    return records;
  }

  addRefresh(key: number, version: number, nowMs: number): void {
    if (nowMs >= this.#beganMs) this.#records.refreshes.push(key, version, machineClockMs(nowMs));
  }

  onSetSent(connection: BenchConnection, key: number, dueMs: number): void {
    let sets = this.#inFlight.get(connection);
    if (sets === undefined) this.#inFlight.set(connection, sets = new Deque());
    sets.push(key);
    sets.push(dueMs);
  }

  /** The reply to a set ends with a stat. That to a multi ends with: stat, header, stat, header. */
  onReply(connection: BenchConnection, tag: number, isOk: boolean, bytes: Uint8Array, end: number): void {
    if (tag === tagOf.set) this.#endSet(connection, isOk ? readVersion(bytes, end) : null);
    if (tag !== tagOf.multi) return;
    this.#endSet(connection, isOk ? readVersion(bytes, end - 2 * multiHeaderBytes - statBytes) : null);
    this.#endSet(connection, isOk ? readVersion(bytes, end - multiHeaderBytes) : null);
  }

  onLost(connection: BenchConnection): void {
    while (this.#inFlight.get(connection)?.length) this.#endSet(connection, unknownVersion);
  }

  /** @param version Null if the set was refused. */
  #endSet(connection: BenchConnection, version: number | null): void {
    const sets = this.#inFlight.get(connection)!;
    const key = sets.shift()!;
    const dueMs = sets.shift()!;
    if (version !== null && dueMs >= this.#beganMs) {
      this.#records.sets.push(key, version, machineClockMs(dueMs));
    }
  }
}
