import { Deque } from "../base/deque.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ZnodeRef } from "../tree/znode_store.ts";

/** What pending closeSession txns change in the parent of their ephemerals. */
interface LostChildren {
  count: number;
  pzxid: Zxid;
}

/**
 * Sessions that pending txns close. Their ephemerals are still in the tree. One session may own most of the
 * tree, so there is no memory for a `PendingZnode` for each ephemeral, or for each parent.
 */
export class ClosingSessions {
  readonly #sessions = new Set<SessionId>();
  /** Oldest first. A parent is listed once for each child that it loses. */
  readonly #txns = new Deque<{ zxid: Zxid; session: SessionId; parents: readonly ZnodeRef[] }>();
  readonly #parents = new Map<ZnodeRef, LostChildren>();

  get isEmpty(): boolean {
    return this.#txns.length === 0;
  }

  has(session: SessionId): boolean {
    return this.#sessions.has(session);
  }

  lostChildrenOf(parent: ZnodeRef): Readonly<LostChildren> | undefined {
    return this.#parents.size === 0 ? undefined : this.#parents.get(parent);
  }

  loseChild(parent: ZnodeRef, zxid: Zxid): void {
    let lost = this.#parents.get(parent);
    if (lost === undefined) this.#parents.set(parent, lost = { count: 0, pzxid: zxid });
    lost.count++;
    lost.pzxid = zxid;
  }

  /** Txn `zxid` closes the session. @param parents Those of its calls of {@link loseChild}. */
  add(session: SessionId, zxid: Zxid, parents: readonly ZnodeRef[]): void {
    this.#sessions.add(session);
    this.#txns.push({ zxid, session, parents });
  }

  /** Txn `zxid` and all before it are no longer pending. */
  onApplied(zxid: Zxid): void {
    while (this.#txns.length > 0 && this.#txns.peek()!.zxid <= zxid) {
      const { session, parents } = this.#txns.shift()!;
      this.#sessions.delete(session);
      for (const parent of parents) {
        if (--this.#parents.get(parent)!.count === 0) this.#parents.delete(parent);
      }
    }
  }
}
