import type { SessionId } from "../protocol/session_id.ts";
import { ephemeralBytes } from "./tree_bytes.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

const none: ReadonlySet<ZnodeRef> = new Set();

/** Called with the number of a session's ephemerals before they are all deleted, which may take long. */
export type BeforeRemoval = (count: number) => void;

/** The ephemeral znodes of each session. */
export class EphemeralIndex {
  readonly #beforeRemoval: BeforeRemoval | undefined;
  readonly #store: ZnodeStore;
  readonly #bySession = new Map<SessionId, Set<ZnodeRef>>();
  #count = 0;
  #bytes = 0;

  constructor(store: ZnodeStore, beforeRemoval?: BeforeRemoval) {
    this.#beforeRemoval = beforeRemoval;
    this.#store = store;
  }

  /** Number of ephemeral znodes across all sessions. */
  get count(): number {
    return this.#count;
  }

  /** Bytes that this index counts towards `maxTreeBytes`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** @returns A session's ephemeral znodes, oldest first. The set changes with the tree. */
  refsOf(session: SessionId): ReadonlySet<ZnodeRef> {
    return this.#bySession.get(session) ?? none;
  }

  /** @returns The paths of a session's ephemeral znodes. */
  *of(session: SessionId): IterableIterator<string> {
    for (const ref of this.refsOf(session)) yield this.#store.pathOf(ref);
  }

  /** Call it before a session's `closeSession` txn is prepared or applied. */
  announceRemoval(session: SessionId): void {
    this.#beforeRemoval?.(this.refsOf(session).size);
  }

  /** @returns Sessions that own ephemeral znodes. */
  sessions(): IterableIterator<SessionId> {
    return this.#bySession.keys();
  }

  add(session: SessionId, ref: ZnodeRef): void {
    let refs = this.#bySession.get(session);
    if (refs === undefined) this.#bySession.set(session, refs = new Set());
    if (refs.has(ref)) return;
    refs.add(ref);
    this.#count++;
    this.#bytes += ephemeralBytes(this.#store.pathLengthOf(ref));
  }

  /** Removes an ephemeral from the index. The znode must still be in the store. */
  remove(session: SessionId, ref: ZnodeRef): void {
    const refs = this.#bySession.get(session);
    if (refs === undefined || !refs.delete(ref)) return;
    this.#count--;
    this.#bytes -= ephemeralBytes(this.#store.pathLengthOf(ref));
    if (refs.size === 0) this.#bySession.delete(session);
  }

  /**
   * Calls `deleteZnode` for each ephemeral of a session. The set counts in {@link bytes} until the end, as it
   * holds its memory that long: else the watch events of these deletes would borrow memory that is not free.
   */
  removeAll(session: SessionId, deleteZnode: (ref: ZnodeRef) => void): void {
    const refs = this.#bySession.get(session);
    if (refs === undefined) return;
    this.#bySession.delete(session);
    let bytes = 0;
    for (const ref of refs) bytes += ephemeralBytes(this.#store.pathLengthOf(ref));
    // In a replay, an ephemeral may have been deleted with its parent.
    for (const ref of refs) if (this.#store.has(ref)) deleteZnode(ref);
    this.#count -= refs.size;
    this.#bytes -= bytes;
    // Empty the set, since a `dump` command may still be iterating over it.
    refs.clear();
  }

  clear(): void {
    // Empty each set, since a `dump` command may still be iterating over one.
    for (const refs of this.#bySession.values()) refs.clear();
    this.#bySession.clear();
    this.#count = 0;
    this.#bytes = 0;
  }
}
