import type { SessionId } from "../protocol/session_id.ts";
import { ephemeralBytes } from "./tree_bytes.ts";

const none: ReadonlySet<string> = new Set();

/** The ephemeral znodes of each session, by path. */
export class EphemeralIndex {
  /** Called with the number of a session's ephemerals before they are all deleted, which may take long. */
  beforeRemoval: ((count: number) => void) | undefined = undefined;
  readonly #bySession = new Map<SessionId, Set<string>>();
  #count = 0;
  #bytes = 0;

  /** Ephemeral znodes of all sessions. */
  get count(): number {
    return this.#count;
  }

  /** What this index counts towards `maxTreeBytes`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** @returns Paths of a session's ephemeral znodes. The set changes with the tree: copy it to keep it. */
  of(session: SessionId): ReadonlySet<string> {
    return this.#bySession.get(session) ?? none;
  }

  /** A session's end is about to be prepared or applied. */
  announceRemoval(session: SessionId): void {
    this.beforeRemoval?.(this.of(session).size);
  }

  /** @returns Sessions that own ephemeral znodes. */
  sessions(): IterableIterator<SessionId> {
    return this.#bySession.keys();
  }

  add(session: SessionId, path: string): void {
    let paths = this.#bySession.get(session);
    if (paths === undefined) {
      paths = new Set();
      this.#bySession.set(session, paths);
    }
    if (paths.has(path)) return;
    paths.add(path);
    this.#count++;
    this.#bytes += ephemeralBytes(path);
  }

  remove(session: SessionId, path: string): void {
    const paths = this.#bySession.get(session);
    if (paths === undefined || !paths.delete(path)) return;
    this.#count--;
    this.#bytes -= ephemeralBytes(path);
    if (paths.size === 0) this.#bySession.delete(session);
  }

  clear(): void {
    this.#bySession.clear();
    this.#count = 0;
    this.#bytes = 0;
  }
}
