import { Deque } from "../base/deque.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { ZnodeNumbers } from "../tree/znode_numbers.ts";
import type { ZnodeRef } from "../tree/znode_store.ts";

/** The changes that pending closeSession txns make to a parent of their ephemerals. */
interface LostChildren {
  count: number;
  pzxid: Zxid;
}

/**
 * Sessions that pending txns close. Their ephemerals are still in the tree. One session may own most of the
 * tree, so there is no memory for an object for each ephemeral, or for each parent.
 */
export class ClosingSessions {
  readonly #sessions = new Set<SessionId>();
  /** The pending txns, oldest first. A parent is listed once for each child that it loses. */
  readonly #txns = new Deque<{ zxid: Zxid; session: SessionId; parents: readonly ZnodeRef[] }>();
  /** The number of children that each parent loses; `#total` is their sum. */
  readonly #counts = new ZnodeNumbers();
  #total = 0;
  /**
   * The low 32 bits of each parent's pzxid. The rest follows from the newest one, which is never far ahead.
   */
  readonly #pzxids = new ZnodeNumbers();
  #newestZxid: Zxid = 0;

  get isEmpty(): boolean {
    return this.#txns.length === 0;
  }

  has(session: SessionId): boolean {
    return this.#sessions.has(session);
  }

  findChildDeletions(parent: ZnodeRef): Readonly<LostChildren> | undefined {
    const count = this.#total === 0 ? 0 : this.#counts.of(parent);
    if (count === 0) return undefined;
    const age = ((this.#newestZxid | 0) - this.#pzxids.of(parent)) >>> 0;
    return { count, pzxid: this.#newestZxid - age };
  }

  recordChildDeletion(parent: ZnodeRef, zxid: Zxid): void {
    this.#counts.set(parent, this.#counts.of(parent) + 1);
    this.#total++;
    this.#pzxids.set(parent, zxid | 0);
    this.#newestZxid = zxid;
  }

  /**
   * Txn `zxid` closes the session. @param parents The parents that were passed to {@link
   * recordChildDeletion}.
   */
  add(session: SessionId, zxid: Zxid, parents: readonly ZnodeRef[]): void {
    this.#sessions.add(session);
    this.#txns.push({ zxid, session, parents });
  }

  /** Forgets the pending txns up to and including `zxid`, which has been applied. */
  onApplied(zxid: Zxid): void {
    while (this.#txns.length > 0 && this.#txns.peek()!.zxid <= zxid) {
      const { session, parents } = this.#txns.shift()!;
      this.#sessions.delete(session);
      for (const parent of parents) this.#counts.set(parent, this.#counts.of(parent) - 1);
      this.#total -= parents.length;
    }
  }
}
