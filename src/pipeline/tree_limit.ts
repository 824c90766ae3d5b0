/**
 * Keeps the tree below `maxTreeBytes`. Without a limit, one client that leaks znodes fills the memory of all
 * servers at the same moment, and again at each start.
 *
 * Other clients must still be able to elect leaders, and they do that with writes of every kind. So above the
 * limit there is a reserve, and each session may use a small share of it. The leader refuses a txn if
 *
 *     growth > 0  and  size + growth > limit  and  session's use of the reserve + growth > share
 *
 * The size includes pending txns. A multi counts as a whole, so it may replace data in a full tree. The share
 * is a fraction of the unused reserve, so that many leaking sessions still leave some.
 */
import { Deque } from "../base/deque.ts";
import { limits } from "../base/limits.ts";
import { computeReserveBytes } from "../base/memory_budget.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";

const shareFraction = 1 / 32;
const shareBytesMax = 64 * 1024;
/**
 * Maximum number of sessions to track. Above it, all shares are reset, so that ended sessions do not leak
 * memory.
 */
const sessionsMax = 20_000;

interface CountedTree {
  readonly bytes: number;
  readonly store: { readonly size: number };
}

export class TreeLimit {
  readonly #tree: CountedTree;
  readonly #bytesMax: number;
  readonly #reserveBytes: number;
  /**
   * Tree size above which writes use the reserve. Equals the limit, unless the tree was already far above the
   * limit when this leader started.
   */
  #reserveFrom: number;
  /** Bytes that each session has added, less those that it has freed, since the tree exceeded the limit. */
  readonly #used = new Map<SessionId, number>();
  /** Pending txns that change the tree's size, oldest first, and the growth of each. */
  readonly #zxids = new Deque<Zxid>();
  readonly #growths = new Deque<number>();
  /** Sum of {@link #growths}. */
  #pendingGrowth = 0;
  /** Bytes that the current txn adds to the tree; negative if it frees some. */
  growth = 0;

  /** @param bytesMax Infinity for no limit. */
  constructor(tree: CountedTree, bytesMax: number) {
    this.#tree = tree;
    this.#bytesMax = bytesMax;
    this.#reserveBytes = computeReserveBytes(bytesMax);
    this.#reserveFrom = tree.bytes > bytesMax + this.#reserveBytes ? tree.bytes : bytesMax;
  }

  /** @returns True if the current txn, which is from this session, must be refused. */
  shouldRefuse(session: SessionId): boolean {
    if (this.growth <= 0) return false;
    if (this.#tree.store.size >= limits.znodesMax) return true;
    const size = this.#tree.bytes + this.#pendingGrowth;
    if (size + this.growth <= this.#bytesMax) return false;
    const share = Math.min((this.#reserveFrom + this.#reserveBytes - size) * shareFraction, shareBytesMax);
    return (this.#used.get(session) ?? 0) + this.growth > share;
  }

  /** Adds the growth of the txn that was just prepared to the pending growth. */
  endTxn(zxid: Zxid, session: SessionId): void {
    if (this.growth === 0) return;
    this.#zxids.push(zxid);
    this.#growths.push(this.growth);
    this.#pendingGrowth += this.growth;
    const size = this.#tree.bytes + this.#pendingGrowth;
    this.#reserveFrom = Math.max(Math.min(this.#reserveFrom, size), this.#bytesMax);
    const used = this.#used;
    if (size > this.#bytesMax && used.size < sessionsMax) {
      const bytes = (used.get(session) ?? 0) + this.growth;
      if (bytes > 0) used.set(session, bytes);
      else used.delete(session);
    } else if (used.size > 0) used.clear();
  }

  /** Forgets the pending growth of the txns up to and including `zxid`, which has been applied. */
  onApplied(zxid: Zxid): void {
    while (this.#zxids.length > 0 && this.#zxids.peek()! <= zxid) {
      this.#zxids.shift();
      this.#pendingGrowth -= this.#growths.shift()!;
    }
  }
}
