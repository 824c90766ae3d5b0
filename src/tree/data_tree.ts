import { assert } from "../base/assert.ts";
import type { Logger } from "../base/log.ts";
import { TreeTraffic } from "../metrics/namespace_traffic.ts";
import type { TtlCounts } from "../metrics/server_metrics.ts";
import { readAcl } from "../protocol/acl.ts";
import { classifyOwner } from "../protocol/create_mode.ts";
import type { HighCounter } from "../protocol/sequence_counter.ts";
import type { SessionId } from "../protocol/session_id.ts";
import { statPersistedBytes } from "../protocol/stat.ts";
import { findLastSlash } from "../protocol/txn_fields.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { AclCache, openAclKey } from "./acl_cache.ts";
import { DerivedState, type TreeWalker } from "./derived_state.ts";
import { DigestAudit } from "./digest_audit.ts";
import type { BeforeRemoval, EphemeralIndex } from "./ephemerals.ts";
import type { Namespaces } from "./namespaces.ts";
import type { Quotas } from "./quotas.ts";
import type { ReapCandidate } from "./reapable.ts";
import { forEachDescendant } from "./subtree.ts";
import { znodeOverheadBytes } from "./tree_bytes.ts";
import type { TreeEvents, TxnResults } from "./tree_observer.ts";
import { TxnApplier } from "./txn_applier.ts";
import { noZnode, type ZnodeRef, type ZnodeStore } from "./znode_store.ts";

const textEncoder = new TextEncoder();

/**
 * The replicated state: znodes, sessions, and what is derived from them.
 *
 * Only {@link apply} changes it: with txns that a quorum committed, and in replay from disk. The exceptions
 * are znodes that each server writes by itself: the membership in /zookeeper/config, and the usage of quotas.
 */
export class DataTree {
  readonly store: ZnodeStore;
  readonly acls = new AclCache();
  /** Open global sessions and their timeouts in ms. */
  readonly sessions = new Map<SessionId, number>();
  /** Read and write traffic per namespace. */
  readonly traffic: TreeTraffic;
  readonly namespaces: Namespaces;
  readonly ephemerals: EphemeralIndex;
  readonly quotas: Quotas;
  readonly digestEnabled: boolean;
  readonly digestAudit: DigestAudit;
  /** The newest txn that was applied completely. */
  lastProcessedZxid: Zxid = 0;
  readonly #derived: DerivedState;
  readonly #txns: TxnApplier;

  /**
   * @param options.store Must be empty. It gets the znodes of every tree: /zookeeper, /zookeeper/quota and
   *   /zookeeper/config.
   * @param options.digestEnabled Compute and compare the tree digest (`digest.enabled`).
   * @param options.halt Called if a znode has changed in memory without a txn. Default: throws the error.
   */
  constructor(
    {
      store,
      digestEnabled,
      logger,
      traffic = new TreeTraffic(),
      ttlCounts,
      beforeRemoval,
      halt = throwError,
    }: {
      readonly store: ZnodeStore;
      readonly digestEnabled: boolean;
      readonly logger: Logger;
      readonly traffic?: TreeTraffic;
      readonly ttlCounts?: TtlCounts;
      readonly beforeRemoval?: BeforeRemoval;
      readonly halt?: (error: Error) => never;
    },
  ) {
    assert(store.size === 1, "a new tree has an empty store");
    this.store = store;
    this.digestEnabled = digestEnabled;
    this.traffic = traffic;
    this.#derived = new DerivedState(store, digestEnabled, logger, traffic, halt, ttlCounts, beforeRemoval);
    this.namespaces = this.#derived.namespaces;
    this.ephemerals = this.#derived.ephemerals;
    this.quotas = this.#derived.quotas;
    this.digestAudit = new DigestAudit(this.#derived.digest, logger);
    this.#txns = new TxnApplier(this, this.#derived, digestEnabled ? this.digestAudit : null);
    this.#addFirstZnodes();
  }

  /** The tree digest as a signed 64-bit value; meaningless while digests are off. */
  get digest(): bigint {
    return this.#derived.digest.value;
  }

  /** Number of txns and snapshots whose digest differed from the tree's. */
  get digestMismatches(): number {
    return this.digestAudit.mismatches;
  }

  /** Bytes that the tree counts towards `maxTreeBytes`: see tree_bytes.ts. */
  get bytes(): number {
    const { store } = this;
    return store.approximateBytes + store.size * znodeOverheadBytes + this.ephemerals.bytes + this.acls.bytes;
  }

  /** The newest czxid of all znodes so far. */
  get newestCzxid(): Zxid {
    return this.#derived.newestCzxid;
  }

  /** The znode with the fewest sequence numbers left; undefined if no znode has used half of them. */
  get highestCounter(): HighCounter | undefined {
    return this.#derived.highCounters.highest;
  }

  /** @returns The znode's contribution to the tree digest: a CRC32, as an int32. */
  digestOf(ref: ZnodeRef): number {
    return this.#derived.digest.of(ref);
  }

  /** Halts if the znode has changed in memory without a txn. See `TreeDigest.verify`. */
  verify(ref: ZnodeRef): void {
    this.#derived.verify(ref);
  }

  isEphemeral(ref: ZnodeRef): boolean {
    return classifyOwner(this.store.ownerOf(ref), this.store.ownerRules) === "ephemeral";
  }

  /** @returns How many znodes are below `ref`. */
  countDescendants(ref: ZnodeRef): number {
    if (ref === this.store.root) return this.store.size - 1;
    let count = 0;
    forEachDescendant(this.store, ref, () => count++);
    return count;
  }

  /**
   * Applies the txn in `bytes[start, end)`; see protocol/txn.ts for the format.
   *
   * @param results Receives the outcome, for the reply; null if no client of this server waits for it.
   * @param events Receives the changes, for watches; null in replay.
   * @throws {UnknownTxnError} If its type is unknown. Nothing has changed then.
   * @throws {JuteError} If it is malformed. Parts of a multi may be applied then, so the tree must not be
   *   used any more.
   */
  apply(
    bytes: Uint8Array,
    start: number,
    end: number,
    results: TxnResults | null,
    events: TreeEvents | null,
  ): void {
    const zxid = this.#txns.apply(bytes, start, end, results, events);
    if (zxid > this.lastProcessedZxid) this.lastProcessedZxid = zxid;
  }

  get hasTtlZnodes(): boolean {
    return this.#derived.reapable.hasTtls;
  }

  /** @returns Containers and TTL znodes to be deleted: see {@link isDue}. */
  findReapCandidates(nowMs: number, neverUsedMs: number, countMax = Infinity): ReapCandidate[] {
    return this.#derived.reapable.findDueZnodes(nowMs, neverUsedMs, countMax);
  }

  addWalker(walker: TreeWalker): void {
    this.#derived.addWalker(walker);
  }

  forgetWalker(walker: TreeWalker): void {
    this.#derived.forgetWalker(walker);
  }

  /** Leaves only an empty root, so that a snapshot can be loaded. No snapshot may be in progress. */
  beginLoad(): void {
    assert(!this.#derived.hasWalkers, "a tree is not loaded while a snapshot of it is written");
    // The audit comes first: it compares the old znodes once more.
    this.digestAudit.clear();
    this.store.clear();
    this.acls.clear();
    this.sessions.clear();
    this.#derived.clear();
    this.lastProcessedZxid = 0;
  }

  /** Resets the tree to the state of a new one. No snapshot may be in progress. */
  clear(): void {
    this.beginLoad();
    this.#addFirstZnodes();
  }

  /** Must be called for each znode loaded from a snapshot into the store. @param crc The znode's digest. */
  onLoaded(ref: ZnodeRef, aclKey: number, crc: number): void {
    this.acls.retain(aclKey);
    this.#derived.onLoaded(ref, crc);
  }

  /**
   * Must be called for each znode of a snapshot that is not added to the store.
   * @param crc What it adds to the digest.
   */
  onOmitted(aclKey: number, crc: number): void {
    this.acls.retain(aclKey);
    this.#derived.digest.addOmitted(crc);
  }

  /** Must be called after the last znode of a snapshot. */
  finishLoad(): void {
    this.quotas.rebuild();
    this.acls.purgeUnused();
    // The digests of the next txns may be wrong: see `TxnApplier.#raiseCversion`.
    if (this.highestCounter?.numbersLeft === 0) this.digestAudit.ignoreMismatchesUntilMatch();
    this.ensureConfigZnode();
  }

  /** Adds /zookeeper/config, which snapshots before 3.5 lack (ZKDatabase.initConfigInZKDatabase). */
  ensureConfigZnode(): void {
    const store = this.store;
    if (store.findPath("/zookeeper") === noZnode || store.findPath("/zookeeper/config") !== noZnode) return;
    const ref = this.#addSystemZnode("/zookeeper/config");
    store.setAclKey(ref, this.acls.intern(readAcl));
    store.setAversion(ref, -1);
  }

  /**
   * Writes the membership to /zookeeper/config. Each server does this by itself, without a txn
   * (DataTree.setData).
   */
  setConfigData(text: string, version: Zxid, timeMs: number): void {
    this.ensureConfigZnode();
    const ref = this.store.findPath("/zookeeper/config");
    const bytes = textEncoder.encode(text);
    this.#derived.beforeDataChange(ref);
    this.store.setData(ref, bytes, 0, bytes.length);
    this.store.setModified(ref, -1, version, timeMs);
  }

  /** @returns The data of /zookeeper/config; "" if it has none. */
  configData(): string {
    const ref = this.store.findPath("/zookeeper/config");
    return ref === noZnode ? "" : new TextDecoder().decode(this.store.copyDataOf(ref) ?? undefined);
  }

  #addFirstZnodes(): void {
    this.#derived.onChanged(this.store.root);
    this.#addSystemZnode("/zookeeper");
    this.#addSystemZnode("/zookeeper/quota");
    this.ensureConfigZnode();
  }

  #addSystemZnode(path: string): ZnodeRef {
    const bytes = textEncoder.encode(path);
    const parent = this.store.find(bytes, 0, findLastSlash(bytes, 0, bytes.length));
    const stat = new Uint8Array(statPersistedBytes);
    const ref = this.store.insert(parent, bytes, 0, bytes.length, stat, 0, 0, openAclKey, stat, 0);
    this.#derived.onChanged(ref);
    return ref;
  }
}

function throwError(error: Error): never {
  throw error;
}
