/**
 * Keeps the tree below `maxTreeBytes`. Without a limit, one client that leaks znodes fills the memory of all
 * servers at the same moment, and again at each start.
 *
 * The leader refuses a txn if
 *
 *     growth > 0  and  bytes of the tree + growth of pending txns + growth > ceiling
 *
 * A multi counts as a whole, so it may replace data in a full tree. The ceiling is the limit, except for the
 * small writes that locks and elections need: see {@link Room}. A multi has the lowest ceiling of its parts.
 */
import { Deque } from "../base/deque.ts";
import { limits } from "../base/limits.ts";
import type { Zxid } from "../protocol/zxid.ts";

/**
 * The room that a write may use. There are two reserves, so that a client which leaks one kind of znode does
 * not take the room of the other.
 *
 * - "limit": up to the limit.
 * - "parents": 5 % more, for znodes without data, such as the parent of a lock, and for ACLs, by which an
 *   operator can lock a client out.
 * - "ephemerals": 10 % more, for ephemerals of sessions that have few.
 */
export type Room = "limit" | "parents" | "ephemerals";

/** Most bytes that a znode or an ACL in a reserve may count. */
export const smallBytesMax = 2048;

/** A session with this many ephemerals may not use the reserve. */
export const reserveEphemeralsMax = 100;

interface CountedTree {
  readonly bytes: number;
  readonly store: { readonly size: number };
}

export class TreeLimit {
  readonly #tree: CountedTree;
  readonly #ceilings: Readonly<Record<Room, number>>;
  /** Pending txns that change the tree's size, oldest first, and the growth of each. */
  readonly #zxids = new Deque<Zxid>();
  readonly #growths = new Deque<number>();
  /** Sum of {@link #growths}. */
  #pendingGrowth = 0;
  // Of the present txn.
  #growth = 0;
  #ceiling = Infinity;

  /** @param bytesMax Infinity for no limit. */
  constructor(tree: CountedTree, bytesMax: number) {
    this.#tree = tree;
    this.#ceilings = {
      limit: bytesMax,
      parents: 1.05 * bytesMax,
      // Keep locks working even if the tree is already over the limit when the leader starts.
      ephemerals: Math.max(bytesMax, tree.bytes) + 0.1 * bytesMax,
    };
  }

  /** True if the present txn must be refused. */
  get isExceeded(): boolean {
    if (this.#growth <= 0) return false;
    const tree = this.#tree;
    return tree.bytes + this.#pendingGrowth + this.#growth > this.#ceiling ||
      tree.store.size >= limits.znodesMax;
  }

  /** The present txn adds bytes to the tree, or frees some if the number is negative. */
  add(bytes: number, room: Room = "limit"): void {
    this.#growth += bytes;
    if (bytes > 0) this.#ceiling = Math.min(this.#ceiling, this.#ceilings[room]);
  }

  /** Forgets what the present txn has added: it has failed, or the next one begins. */
  resetTxn(): void {
    this.#growth = 0;
    this.#ceiling = Infinity;
  }

  /** The present txn is pending from now on. */
  endTxn(zxid: Zxid): void {
    if (this.#growth === 0) return;
    this.#zxids.push(zxid);
    this.#growths.push(this.#growth);
    this.#pendingGrowth += this.#growth;
  }

  /** Txn `zxid` and all before it are no longer pending. */
  onApplied(zxid: Zxid): void {
    while (this.#zxids.length > 0 && this.#zxids.peek()! <= zxid) {
      this.#zxids.shift();
      this.#pendingGrowth -= this.#growths.shift()!;
    }
  }
}
