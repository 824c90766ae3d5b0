/** Limits a search by number of znodes and by time, whatever the size of the tree. */
import { NoNodeError, ZkError, type ZooKeeper } from "../../mod.ts";
import { type Visited, walk } from "../lib/subtrees/walk.ts";

export interface WalkEnd {
  /** Number of znode names that the walk saw. */
  readonly znodes: number;
  /** Number of znodes that the session has no permission to read. */
  readonly unread: number;
  /** Why the walk ended early; null if it visited every znode. */
  readonly limit: string | null;
}

/**
 * Calls `visit` with batches of znodes, level by level, until it reaches a limit.
 *
 * @param visitsMax How many znodes it looks below.
 * @param signal Ends the walk. Its reason is text, such as "it took 5 s".
 * @param unread Collects the znodes that could not be read. `visit` may add to it.
 * @throws {ZkError} The connection was lost.
 */
export async function walkWithinLimits(
  client: ZooKeeper,
  from: string,
  visitsMax: number,
  signal: AbortSignal,
  visit: (znodes: readonly Visited[]) => Promise<void>,
  unread = new Set<string>(),
): Promise<WalkEnd> {
  let visits = 0;
  let znodes = 1;
  const end = (limit: string | null) => ({ znodes, unread: unread.size, limit });
  const onError = (error: unknown, path: string) => {
    if (!(error instanceof ZkError && client.state === "connected")) throw error;
    if (!(error instanceof NoNodeError)) unread.add(path);
  };
  try {
    for await (const batch of walk(client, from, { signal, byLevel: true, onError })) {
      const allowed = batch.slice(0, visitsMax - visits);
      visits += allowed.length;
      for (const { children } of allowed) znodes += children?.length ?? 0;
      await visit(allowed);
      signal.throwIfAborted();
      if (allowed.length < batch.length) {
        return end(`the search stopped after visiting ${visitsMax.toLocaleString("en")} znodes`);
      }
    }
  } catch (error) {
    if (signal.aborted) return end(String(signal.reason));
    if (visits > 0) throw error;
    // No znode was visited, so the error came from listing the root.
    onError(error, from);
  }
  return end(null);
}

/** An AbortController that aborts after a timeout, or as soon as the `outer` signal aborts. */
export class WalkTime extends AbortController implements Disposable {
  readonly #timer: ReturnType<typeof setTimeout>;

  constructor(ms: number, outer: AbortSignal) {
    super();
    this.#timer = setTimeout(() => this.abort(`the search stopped after ${ms / 1000} s`), ms);
    if (outer.aborted) this.abort("the search was cancelled");
    outer.addEventListener("abort", () => this.abort("the search was cancelled"), { signal: this.signal });
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }
}
