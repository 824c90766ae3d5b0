import { Deque } from "../base/deque.ts";
import type { Logger } from "../base/log.ts";
import { int64FromHalves } from "../jute/int_at.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { digestVersion } from "../protocol/txn.ts";
import { type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { TreeDigest } from "./tree_digest.ts";

/** The tree digest after a txn. */
export interface ZxidDigest {
  readonly zxid: Zxid;
  /** Version of the algorithm. Only digests of {@link digestVersion} can be compared. */
  readonly version: number;
  /** The digest as a signed 64-bit value. */
  readonly digest: bigint;
}

/** A digest in a txn or snapshot that differed from the tree's. */
export interface DigestMismatch {
  readonly zxid: Zxid;
  readonly expected: bigint;
}

const historyInterval = 128;
const historyLength = 1024;

/**
 * Compares the tree's digest with those in txns and snapshots. Differences are counted and logged
 * (DataTree.compareDigest). Nothing else follows from one, as it does not say which side is wrong.
 *
 * The digest is compared once a second, not after each txn. That is enough: a difference persists, unless the
 * wrong znode is overwritten or deleted.
 *
 * A snapshot is written while the tree changes. So a tree that was loaded from one is complete only when
 * replay has reached the zxid that the snapshot gives for its digest. Before that nothing is compared or
 * recorded.
 */
export class DigestAudit {
  #mismatches = 0;
  /**
   * True if a difference was logged since the tree was created or loaded. Later ones follow from it, and are
   * only counted.
   */
  #isReported = false;
  #agreedZxid: Zxid = -1;
  #contradiction: DigestMismatch | null = null;
  readonly #digest: TreeDigest;
  readonly #logger: Logger;
  /** The digest stored in the loaded snapshot, kept until replay reaches its zxid. */
  #awaited: ZxidDigest | null = null;
  /** True while mismatches are ignored: see {@link ignoreMismatchesUntilMatch}. */
  #awaitsMatch = false;
  /** Mismatches of earlier txns are ignored: see {@link onLeaderSnapshot}. */
  #completeZxid: Zxid = 0;
  /**
   * The newest txn, 0 for none since the tree was created or loaded; its digest, and whether that was
   * compared.
   */
  #zxid: Zxid = 0;
  #version = 0;
  #high = 0;
  #low = 0;
  #isLookedAt = true;
  readonly #history = new Deque<ZxidDigest>(historyLength);
  /**
   * How many of the newest history entries were copied from txns without a comparison. A later match confirms
   * them.
   */
  #unproven = 0;

  constructor(digest: TreeDigest, logger: Logger) {
    this.#digest = digest;
    this.#logger = logger;
  }

  /** Differences found (digest_mismatches_count). */
  get mismatches(): number {
    this.compareNewest();
    return this.#mismatches;
  }

  /**
   * The newest txn with a digest that matched the tree's; -1 for none since the tree was created or loaded.
   */
  get agreedZxid(): Zxid {
    this.compareNewest();
    return this.#agreedZxid;
  }

  /** The newest digest that could be compared, if it differed from the tree's; else null. */
  get contradiction(): DigestMismatch | null {
    this.compareNewest();
    return this.#contradiction;
  }

  /** The digests of every 128th zxid, for the `hash` command: the newest 1024, oldest first. */
  get history(): ZxidDigest[] {
    this.compareNewest();
    const digests: ZxidDigest[] = [];
    for (let index = 0; index < this.#history.length; index++) digests.push(this.#history.at(index)!);
    return digests;
  }

  /** The digest after the newest txn; null if there was none since the tree was created or loaded. */
  get recorded(): ZxidDigest | null {
    if (this.#zxid === 0 || this.#awaited !== null) return null;
    return { zxid: this.#zxid, version: digestVersion, digest: this.#digest.value };
  }

  /**
   * A snapshot was loaded that has this digest.
   *
   * @param snapshotZxid The snapshot's own zxid. If the digest is older, or has zxid 0 as in a new database,
   *   the tree counts as complete, and txns are compared from now on.
   */
  expectSnapshotDigest(digest: ZxidDigest, snapshotZxid: Zxid): void {
    this.#awaited = digest.zxid > 0 && digest.zxid >= snapshotZxid ? digest : null;
    this.#checkSnapshotDigest(snapshotZxid);
  }

  /**
   * The tree came from a leader, without a digest and with parts of later txns. Differences do not count
   * until a digest matches, or {@link expectCompleteAt} ends that.
   */
  onLeaderSnapshot(): void {
    this.#completeZxid = Infinity;
  }

  /** A leader's snapshot has no parts of txns after `zxid`, so differences count from that txn on. */
  expectCompleteAt(zxid: Zxid): void {
    if (this.#completeZxid === 0) return;
    this.#completeZxid = zxid;
    this.#judgeNewest();
  }

  /** Differences do not count until a txn's digest matches: the leader is known to write wrong digests. */
  ignoreMismatchesUntilMatch(): void {
    this.#awaitsMatch = true;
  }

  /** A txn was applied. @param version Version of the txn's digest; 0 if it has none. */
  onApplied(zxid: Zxid, version: number, high: number, low: number): void {
    this.#zxid = zxid;
    this.#version = version;
    this.#high = high;
    this.#low = low;
    this.#isLookedAt = false;
    const isOfHistory = zxid % historyInterval === 0;
    const isLikely = version === digestVersion && this.#mismatches === 0;
    const isWaiting = this.#awaited !== null || this.#awaitsMatch || this.#completeZxid > 0;
    if (isWaiting || (isOfHistory && !isLikely)) this.compareNewest();
    else if (isOfHistory) {
      this.#addToHistory(zxid, high, low);
      this.#unproven++;
    }
  }

  /** Compares the newest txn's digest with the tree's, unless that is already done. Called periodically. */
  compareNewest(): void {
    if (this.#isLookedAt) return;
    this.#isLookedAt = true;
    const zxid = this.#zxid;
    if (this.#awaited !== null) this.#checkSnapshotDigest(zxid);
    if (this.#awaited !== null) return;
    const { high, low } = this.#digest;
    if (!this.#judgeNewest()) { for (; this.#unproven > 0; this.#unproven--) this.#history.pop(); }
    const isRemembered = this.#unproven > 0 && this.#history.at(this.#history.length - 1)!.zxid === zxid;
    this.#unproven = 0;
    if (zxid % historyInterval === 0 && !isRemembered) this.#addToHistory(zxid, high, low);
  }

  /** Reports a difference from the newest txn's digest. @returns True if that digest matches the tree's. */
  #judgeNewest(): boolean {
    const zxid = this.#zxid;
    if (zxid >= this.#completeZxid) this.#completeZxid = 0;
    if (this.#version !== digestVersion) return false;
    if (this.#digest.high === this.#high && this.#digest.low === this.#low) {
      this.#awaitsMatch = false;
      this.#completeZxid = 0;
      this.#agreedZxid = zxid;
      this.#contradiction = null;
      return true;
    }
    const isExcused = this.#awaitsMatch || this.#completeZxid > 0;
    if (!isExcused) this.#report(zxid, int64FromHalves(this.#high, this.#low));
    return false;
  }

  /** Writes {@link recorded} as in snapshots: zxid, version, digest; zeros before the first txn. */
  serialize(writer: JuteWriter): void {
    const { recorded } = this;
    writer.longNumber(recorded?.zxid ?? 0);
    writer.int(digestVersion);
    writer.long(recorded?.digest ?? 0n);
  }

  /** Forgets all but the number of {@link mismatches}. */
  clear(): void {
    this.compareNewest();
    this.#isReported = false;
    this.#awaited = null;
    this.#awaitsMatch = false;
    this.#completeZxid = 0;
    this.#zxid = 0;
    this.#version = 0;
    this.#agreedZxid = -1;
    this.#contradiction = null;
    this.#history.clear();
    this.#unproven = 0;
  }

  #addToHistory(zxid: Zxid, high: number, low: number): void {
    this.#history.push({ zxid, version: digestVersion, digest: int64FromHalves(high, low) });
    if (this.#history.length > historyLength) this.#history.shift();
  }

  /**
   * Compares the snapshot's digest once replay has reached its zxid. If there is no such txn, it is dropped.
   */
  #checkSnapshotDigest(zxid: Zxid): void {
    const awaited = this.#awaited;
    if (awaited === null || zxid < awaited.zxid) return;
    this.#awaited = null;
    if (zxid > awaited.zxid || awaited.version !== digestVersion) return;
    if (this.#digest.value !== awaited.digest) this.#report(zxid, awaited.digest);
  }

  #report(zxid: Zxid, expected: bigint): void {
    this.#contradiction = { zxid, expected };
    this.#mismatches++;
    if (this.#isReported) return;
    this.#isReported = true;
    this.#logger.error("Digest mismatch: the data differs from the expected result of this txn", {
      zxid: `0x${zxidToHex(zxid)}`,
      agreed: this.#agreedZxid < 0 ? "never" : `0x${zxidToHex(this.#agreedZxid)}`,
      expected,
      actual: this.#digest.value,
      remedy:
        "this server may be the one that is right. Compare the data before you delete any: see zoon help guide damage",
    });
  }
}
