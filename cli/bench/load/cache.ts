/**
 * The cache of one connection, with `--watches`. It reads each of its keys with a watch, and reads a key
 * again after its event. Of each key it keeps only the version.
 *
 *     unread → reading → watched → reading → …
 *
 * After a reconnect it sets its watches again, as a client library does, and the server sends the events that
 * it has missed. It does not read those keys again: that would hide a lost event.
 */
import { Deque } from "../../../src/base/deque.ts";
import { ErrorCode, errorName } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { BenchConnection } from "./bench_connection.ts";
import { type CacheLog, readVersion } from "./cache_log.ts";
import { findFirstCachedKey } from "./layout.ts";
import type { BenchPlan } from "./plan.ts";
import type { RequestFields } from "./request_fields.ts";

/** Tags of a cache's requests. They lie between those of the operations and that of auxiliary requests. */
const tags = { read: 251, setWatches: 252, sync: 253, compare: 254 };
/** Keeps a setWatches request far below `jute.maxbuffer`. */
const pathsPerRequest = 500;
/** A cache's requests have no latency, so they have no start. */
const untimed = Infinity;

const State = { unread: 0, reading: 1, watched: 2, refused: 3 };

export function isCacheTag(tag: number): boolean {
  return tag >= tags.read && tag <= tags.compare;
}

/** @returns The most requests in flight: a read and a comparison of each key, setWatches, and a sync. */
export function countCacheRequestsMax(watches: number): number {
  return watches && 2 * watches + Math.ceil(watches / pathsPerRequest) + 1;
}

/** What the caches of a worker share. */
export interface CacheHost {
  readonly plan: BenchPlan;
  readonly fields: RequestFields;
  readonly log: CacheLog;
  /** Number of refused requests, by the name of their error. */
  readonly errors: Record<string, number>;
}

export class Cache {
  inFlight = 0;
  readonly #connection: BenchConnection;
  readonly #host: CacheHost;
  /** Entry i holds the key `(#firstKey + i) % keyCount`. */
  readonly #firstKey: number;
  readonly #states: Uint8Array;
  /** -1 before the first read. */
  readonly #versions: Int32Array;
  /** The entries with a read in flight, oldest first. */
  readonly #reading = new Deque<number>();
  /** The versions that the server has reported since {@link compare}; null before that call. */
  #serverVersions: number[] | null = null;
  /** The cache has got all events up to this zxid. It is updated when the connection is lost. */
  #seenZxid = 0;
  /** The setWatches requests since the last reconnect that have no reply. */
  #setWatchesLeft = 0;

  constructor(connection: BenchConnection, host: CacheHost) {
    this.#connection = connection;
    this.#host = host;
    this.#firstKey = findFirstCachedKey(host.plan, connection.number);
    this.#states = new Uint8Array(host.plan.watches);
    this.#versions = new Int32Array(host.plan.watches).fill(-1);
  }

  /** True if the cache has a connection, and waits for no reply. */
  get isIdle(): boolean {
    return this.#connection.isOpen && this.inFlight === 0;
  }

  /** True if the server has reported the version of each key. */
  get isCompared(): boolean {
    return this.#serverVersions?.length === this.#versions.length;
  }

  /** @returns The entries that are older than the server's, and are not being read: they got no event. */
  countStale(): number {
    const isStale = (version: number, entry: number) =>
      this.#states[entry] === State.watched && this.#versions[entry] < version;
    return this.#serverVersions?.filter(isStale).length ?? 0;
  }

  /** Reads the keys that have no watch. Without a connection, {@link onReopen} does that later. */
  fill(): void {
    if (!this.#connection.isOpen) return;
    for (const [entry, state] of this.#states.entries()) if (state === State.unread) this.#read(entry);
    this.#connection.flush();
  }

  /** Asks the server for the version of each key, after a sync. */
  compare(): void {
    this.#serverVersions = [];
    const connection = this.#connection;
    if (!connection.isOpen) return;
    this.#beginRequest(OpCode.sync, tags.sync).string(this.#host.plan.root);
    connection.endRequest();
    for (const entry of this.#states.keys()) this.#queueKeyRequest(OpCode.exists, tags.compare, entry);
    connection.flush();
  }

  /** An event counts only for a watched key, as in a client library. */
  onEvent(key: number): void {
    const { keyCount } = this.#host.plan;
    const entry = (key - this.#firstKey + keyCount) % keyCount;
    if (this.#states[entry] === State.watched) this.#read(entry);
  }

  /** @param end Where the reply ends in `bytes`. */
  onReply(tag: number, nowMs: number, code: number, bytes: Uint8Array, end: number): void {
    const host = this.#host;
    const isOk = code === ErrorCode.ok;
    this.inFlight--;
    if (!isOk) host.errors[errorName(code)] = (host.errors[errorName(code)] ?? 0) + 1;
    if (tag === tags.compare) this.#serverVersions!.push(isOk ? readVersion(bytes, end) : -1);
    if (tag === tags.setWatches) this.#setWatchesLeft--;
    if (tag !== tags.read) return;
    const entry = this.#reading.shift()!;
    this.#states[entry] = isOk ? State.watched : State.refused;
    if (!isOk) return;
    const before = this.#versions[entry];
    const version = this.#versions[entry] = readVersion(bytes, end);
    if (before >= 0 && version > before) host.log.addRefresh(this.#getKey(entry), before + 1, nowMs);
  }

  onLost(): void {
    while (this.#reading.length > 0) this.#states[this.#reading.shift()!] = State.unread;
    // The reply to one setWatches has a newer zxid, though the events for the keys of the next are missing.
    if (this.#setWatchesLeft === 0) this.#seenZxid = this.#connection.lastZxid;
    this.inFlight = this.#setWatchesLeft = 0;
  }

  /** A new session has no watches. */
  onExpired(): void {
    this.#states.fill(State.unread);
  }

  onReopen(): void {
    const watched = [...this.#states.keys()].filter((entry) => this.#states[entry] === State.watched);
    while (watched.length > 0) this.#setWatches(watched.splice(0, pathsPerRequest));
    this.fill();
    if (this.#serverVersions !== null && !this.isCompared) this.compare();
  }

  #setWatches(entries: readonly number[]): void {
    const out = this.#beginRequest(OpCode.setWatches, tags.setWatches);
    out.longNumber(this.#seenZxid);
    this.#setWatchesLeft++;
    out.int(entries.length);
    for (const entry of entries) this.#host.fields.writeKey(out, this.#getKey(entry));
    // There are no watches of exists and of getChildren.
    out.int(0);
    out.int(0);
    this.#connection.endRequest();
  }

  #read(entry: number): void {
    this.#states[entry] = State.reading;
    this.#reading.push(entry);
    this.#queueKeyRequest(OpCode.getData, tags.read, entry);
  }

  #queueKeyRequest(opCode: number, tag: number, entry: number): void {
    const out = this.#beginRequest(opCode, tag);
    this.#host.fields.writeKey(out, this.#getKey(entry));
    out.bool(tag === tags.read);
    this.#connection.endRequest();
  }

  #beginRequest(opCode: number, tag: number) {
    this.inFlight++;
    return this.#connection.beginRequest(opCode, tag, untimed);
  }

  #getKey(entry: number): number {
    return (this.#firstKey + entry) % this.#host.plan.keyCount;
  }
}
