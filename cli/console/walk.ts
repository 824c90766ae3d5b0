/** Walks through a tree of any size within limits, for searches. */
import { NoNodeError, type Stat, ZkError, type ZooKeeper } from "../../mod.ts";

export interface WalkEnd {
  /** How many names it saw. */
  readonly znodes: number;
  /** Znodes that may not be read. */
  readonly unread: number;
  /** What ended the walk early; null if it saw everything. */
  readonly limit: string | null;
}

/**
 * Requests that are in flight at once: enough to keep a connection busy, few enough to leave the server free.
 */
const requestsInFlight = 64;

/** A znode with this many children or more counts as crowded, and its subtree is read last. */
const crowd = 1_000;

/**
 * Reads names level by level, so that a limit cuts off what is deep or crowded, not what comes late in the
 * alphabet.
 *
 * @param readsMax How many znodes are asked for their children.
 * @param signal Ends the walk. Its reason is text, such as "it took 5 s".
 * @param visit Gets a parent and the names of its children. It returns the paths whose children to read, too.
 * @param onStat Gets the Stat of each znode that is asked.
 */
export async function walk(
  client: ZooKeeper,
  from: string,
  readsMax: number,
  signal: AbortSignal,
  visit: (parent: string, names: readonly string[]) => Promise<readonly string[]>,
  onStat: (path: string, stat: Stat) => void = () => {},
): Promise<WalkEnd> {
  let queue: readonly string[] = [from];
  let crowded: string[] = [];
  let reads = 0;
  let znodes = 1;
  let unread = 0;
  while (queue.length > 0) {
    const next: string[] = [];
    for (let at = 0; at < queue.length; at += requestsInFlight) {
      if (signal.aborted) return { znodes, unread, limit: String(signal.reason) };
      if (reads >= readsMax) {
        return { znodes, unread, limit: `it looked below ${readsMax.toLocaleString("en")} znodes` };
      }
      const parents = queue.slice(at, at + requestsInFlight);
      reads += parents.length;
      const lists = await Promise.all(parents.map((parent) => childrenOf(client, parent, onStat)));
      for (const [i, names] of lists.entries()) {
        if (names === null) {
          unread++;
          continue;
        }
        znodes += names.length;
        if (names.length === 0) continue;
        const below = await visit(parents[i], names);
        if (names.length >= crowd && !await hasGrandchildren(client, parents[i], names.length)) continue;
        if (below.length < crowd) next.push(...below);
        else crowded = crowded.concat(below);
      }
    }
    queue = next;
    if (queue.length === 0) [queue, crowded] = [crowded, []];
  }
  return { znodes, unread, limit: null };
}

/** One request instead of one for each child, although the server may need a while for it. */
async function hasGrandchildren(client: ZooKeeper, path: string, children: number): Promise<boolean> {
  try {
    return await client.getAllChildrenNumber(path) > children;
  } catch (error) {
    // Servers before 3.6 cannot count.
    if (error instanceof ZkError && client.state === "connected") return true;
    throw error;
  }
}

/** @returns Null if they may not be read. */
async function childrenOf(
  client: ZooKeeper,
  path: string,
  onStat: (path: string, stat: Stat) => void,
): Promise<readonly string[] | null> {
  try {
    const { children, stat } = await client.getChildren(path);
    onStat(path, stat);
    return children;
  } catch (error) {
    if (error instanceof NoNodeError) return [];
    if (error instanceof ZkError && client.state === "connected") return null;
    throw error;
  }
}

/** A limit in time. It ends at once when `outer` does. */
export class WalkTime extends AbortController implements Disposable {
  readonly #timer: ReturnType<typeof setTimeout>;

  constructor(ms: number, outer: AbortSignal) {
    super();
    this.#timer = setTimeout(() => this.abort(`it took ${ms / 1000} s`), ms);
    if (outer.aborted) this.abort("nobody waits for it");
    outer.addEventListener("abort", () => this.abort("nobody waits for it"), { signal: this.signal });
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }
}
