import type { Logger } from "../base/log.ts";
import { classifyOwner } from "../protocol/create_mode.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { TreeTraffic } from "../metrics/namespace_traffic.ts";
import type { TtlCounts } from "../metrics/server_metrics.ts";
import { type BeforeRemoval, EphemeralIndex } from "./ephemerals.ts";
import { Namespaces } from "./namespaces.ts";
import { isQuotaPath, Quotas } from "./quotas.ts";
import { ReapableIndex } from "./reapable.ts";
import { HighCounters } from "./high_counters.ts";
import { TreeDigest } from "./tree_digest.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

/**
 * Walks the tree in steps while txns are applied, to write a snapshot. It must be told of changes to come.
 */
export interface TreeWalker {
  /** Data, ACL or stat of the znode are about to change. */
  beforeChange(ref: ZnodeRef): void;
  /** The znode, which has no children, is about to be removed. */
  beforeRemove(ref: ZnodeRef): void;
}

/**
 * What is derived from the znodes and changes with them: the digest, quota usage, the ephemerals of each
 * session, and containers and TTL znodes. It also tells {@link TreeWalker}s.
 *
 * To change a znode in the store, call {@link beforeChange}, make the change, and call {@link onChanged}.
 * To replace its data, call {@link beforeDataChange} and {@link onDataChanged} instead.
 */
export class DerivedState {
  readonly digest: TreeDigest;
  readonly quotas: Quotas;
  readonly ephemerals: EphemeralIndex;
  readonly reapable: ReapableIndex;
  readonly namespaces: Namespaces;
  readonly highCounters: HighCounters;
  readonly #store: ZnodeStore;
  readonly #digestEnabled: boolean;
  readonly #ttlCounts: TtlCounts | undefined;
  readonly #walkers: TreeWalker[] = [];
  #newestCzxid: Zxid = 0;

  constructor(
    store: ZnodeStore,
    digestEnabled: boolean,
    logger: Logger,
    traffic: TreeTraffic,
    halt: (error: Error) => never,
    ttlCounts?: TtlCounts,
    beforeRemoval?: BeforeRemoval,
  ) {
    this.#ttlCounts = ttlCounts;
    this.#store = store;
    this.#digestEnabled = digestEnabled;
    this.digest = new TreeDigest(store, halt);
    this.quotas = new Quotas(store, logger, (ref) => this.beforeDataChange(ref));
    this.ephemerals = new EphemeralIndex(store, beforeRemoval);
    this.reapable = new ReapableIndex(store);
    this.namespaces = new Namespaces(store, traffic);
    this.highCounters = new HighCounters(store);
  }

  /** The newest czxid of all znodes so far, including deleted ones. */
  get newestCzxid(): Zxid {
    return this.#newestCzxid;
  }

  get hasWalkers(): boolean {
    return this.#walkers.length > 0;
  }

  addWalker(walker: TreeWalker): void {
    this.#walkers.push(walker);
  }

  forgetWalker(walker: TreeWalker): void {
    const at = this.#walkers.indexOf(walker);
    if (at >= 0) this.#walkers.splice(at, 1);
  }

  /** A znode was created, with the path in `bytes[path, path + pathLength)`. */
  onCreated(
    ref: ZnodeRef,
    owner: bigint,
    zxid: Zxid,
    bytes: Uint8Array,
    path: number,
    pathLength: number,
  ): void {
    this.onChanged(ref);
    this.#add(ref, owner, zxid);
    if (owner !== 0n && classifyOwner(owner, this.#store.ownerRules) === "ttl") {
      this.#ttlCounts?.created.add(1);
    }
    if (isQuotaPath(bytes, path, pathLength)) this.quotas.onCreated(this.#store.pathOf(ref));
    if (this.quotas.active) this.quotas.addUsage(this.#store.pathOf(ref), 1, this.#dataBytes(ref));
  }

  /** A znode of a snapshot was added. After the last one, {@link Quotas.rebuild} must be called. */
  onLoaded(ref: ZnodeRef, crc: number): void {
    if (this.#digestEnabled) this.digest.onLoaded(ref, crc);
    this.#add(ref, this.#store.ownerOf(ref), this.#store.czxidOf(ref));
    this.highCounters.trackIfHigh(ref, this.#store.cversionOf(ref));
  }

  /** See {@link TreeDigest.verify}. */
  verify(ref: ZnodeRef): void {
    if (this.#digestEnabled) this.digest.verify(ref);
  }

  /** ACL or stat of a znode are about to change. */
  beforeChange(ref: ZnodeRef): void {
    this.verify(ref);
    this.beforeDataChange(ref);
  }

  /** The data of a znode is about to be replaced. To verify the old data would slow every write down. */
  beforeDataChange(ref: ZnodeRef): void {
    for (let index = 0; index < this.#walkers.length; index++) this.#walkers[index].beforeChange(ref);
  }

  /** ACL or stat of a znode have changed. */
  onChanged(ref: ZnodeRef): void {
    if (this.#digestEnabled) this.digest.onChanged(ref);
  }

  /** The data of a znode has changed. @param growth Change of its length in bytes; may be negative. */
  onDataChanged(ref: ZnodeRef, growth: number): void {
    this.onChanged(ref);
    if (this.quotas.active) this.quotas.addUsage(this.#store.pathOf(ref), 0, growth);
  }

  /** Removes a znode without children from the store, and from all that is derived from it. */
  remove(ref: ZnodeRef): void {
    const store = this.#store;
    for (const walker of this.#walkers) walker.beforeRemove(ref);
    const owner = store.ownerOf(ref);
    if (owner !== 0n) {
      const kind = classifyOwner(owner, this.#store.ownerRules);
      if (kind === "ephemeral") this.ephemerals.remove(owner, ref);
      else this.reapable.remove(ref);
      if (kind === "ttl") this.#ttlCounts?.deleted.add(1);
    }
    if (this.#digestEnabled) this.digest.onRemove(ref);
    this.namespaces.forget(ref);
    this.highCounters.forget(ref);
    if (!this.quotas.active) {
      store.remove(ref);
      return;
    }
    const path = store.pathOf(ref);
    const bytes = this.#dataBytes(ref);
    store.remove(ref);
    this.quotas.onDeleted(path);
    this.quotas.addUsage(path, -1, -bytes);
  }

  /** All znodes were removed. */
  clear(): void {
    this.digest.clear();
    this.quotas.clear();
    this.ephemerals.clear();
    this.reapable.clear();
    this.namespaces.clear();
    this.highCounters.clear();
    this.#newestCzxid = 0;
  }

  #add(ref: ZnodeRef, owner: bigint, czxid: Zxid): void {
    if (czxid > this.#newestCzxid) this.#newestCzxid = czxid;
    if (owner === 0n) return;
    const kind = classifyOwner(owner, this.#store.ownerRules);
    if (kind === "ephemeral") this.ephemerals.add(owner, ref);
    else if (kind !== "persistent") this.reapable.add(ref, kind);
  }

  #dataBytes(ref: ZnodeRef): number {
    return Math.max(this.#store.dataLengthOf(ref), 0);
  }
}
