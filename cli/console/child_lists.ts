/**
 * Names of the children of open znodes, kept up to date by watches.
 *
 * A short list has a one-shot watch. Once it has fired, the next request reads the list again. Reading a long
 * list again for each change would cost megabytes, so it has a recursive watch, which tells the child that
 * was created or deleted.
 *
 * Apache before 3.9 keeps one kind of watch for a path and a session (ZOOKEEPER-4466): a one-shot watch would
 * end the recursive one. So all watches of the console are set here.
 */
import { type Stat, UnimplementedError, type WatchEvent, type ZooKeeper } from "../../mod.ts";
import { findSortedIndex } from "./visible_rows.ts";

/**
 * Number of children that makes a list long. Shorter lists get no recursive watch, since it also reports
 * changes further below.
 */
const manyChildren = 1_000;

/** Number of lists to keep. The least recently used is dropped first. */
const listsMax = 1_000;

interface ChildList {
  readonly names: string[];
  /** True if the cached names may be out of date. */
  isStale: boolean;
  /** True if a recursive watch keeps the names up to date. */
  readonly isFollowed: boolean;
}

/** A cache of child lists. It belongs to one session, because its watches end with that session. */
export class ChildLists {
  readonly #client: ZooKeeper;
  readonly #onChange: () => void;
  readonly #onZnode: ((path: string) => void) | undefined;
  readonly #lists = new Map<string, ChildList>();
  readonly #loading = new Map<string, Promise<readonly string[]>>();
  /** By path with a recursive watch, also one that is still being set: whether that znode is watched, too. */
  readonly #isZnodeWatched = new Map<string, boolean>();
  /** One listener for all znodes, so that the client keeps one watch however often a znode is read. */
  readonly #watch = ({ path }: WatchEvent) => this.#onZnode?.(path);

  /** @param onChange Called when a list has changed or must be read again. */
  constructor(client: ZooKeeper, onChange: () => void, onZnode?: (path: string) => void) {
    this.#onZnode = onZnode;
    this.#client = client;
    this.#onChange = onChange;
  }

  /** @returns Sorted names. @throws {ZkError} */
  async listChildren(path: string): Promise<readonly string[]> {
    const list = this.#lists.get(path);
    if (list !== undefined && !list.isStale) {
      this.#lists.delete(path);
      this.#lists.set(path, list);
      return list.names;
    }
    let loading = this.#loading.get(path);
    if (loading === undefined) {
      loading = this.#load(path, list?.isFollowed ?? false).finally(() => this.#loading.delete(path));
      this.#loading.set(path, loading);
    }
    return await loading;
  }

  /** Calls `onZnode` once when the znode may have changed. @returns Null if it is missing. */
  watchZnode(path: string): Promise<Stat | null> {
    if (!this.#isZnodeWatched.has(path)) return this.#client.exists(path, { watch: this.#watch });
    this.#isZnodeWatched.set(path, true);
    return this.#client.exists(path);
  }

  async #load(path: string, wasFollowed: boolean): Promise<readonly string[]> {
    const isFollowed = wasFollowed || await this.#hasManyChildren(path) && await this.#addWatch(path);
    if (isFollowed) return this.#store(path, (await this.#client.getChildren(path)).children, true);
    let isStale = false;
    const watch = () => {
      isStale = true;
      const list = this.#lists.get(path);
      if (list === undefined || list.isFollowed) return;
      list.isStale = true;
      this.#onChange();
    };
    const { children } = await this.#client.getChildren(path, { watch });
    return this.#store(path, children, false, isStale);
  }

  async #hasManyChildren(path: string): Promise<boolean> {
    const stat = await this.#client.exists(path);
    return stat !== null && stat.numChildren >= manyChildren;
  }

  /** @returns False if the server is older than 3.6, and so has no persistent recursive watches. */
  async #addWatch(path: string): Promise<boolean> {
    if (!this.#isZnodeWatched.has(path)) this.#isZnodeWatched.set(path, false);
    try {
      await this.#client.addWatch(path, "persistentRecursive", (event) => this.#applyWatchEvent(path, event));
      return true;
    } catch (error) {
      this.#forgetWatch(path);
      if (error instanceof UnimplementedError) return false;
      throw error;
    }
  }

  #store(path: string, names: string[], isFollowed: boolean, isStale = false): readonly string[] {
    names.sort();
    this.#lists.set(path, { names, isStale, isFollowed });
    for (const [oldest, { isFollowed }] of this.#lists) {
      if (this.#lists.size <= listsMax) break;
      this.#lists.delete(oldest);
      if (!isFollowed) continue;
      void this.#client.removeWatches(oldest, "any", { local: true }).catch(() => {});
      this.#forgetWatch(oldest);
    }
    return names;
  }

  /** Call when a recursive watch has ended. The next read of the znode sets a one-shot watch. */
  #forgetWatch(path: string): void {
    this.#reportZnode(path);
    this.#isZnodeWatched.delete(path);
  }

  #reportZnode(path: string): void {
    if (!this.#isZnodeWatched.get(path)) return;
    this.#isZnodeWatched.set(path, false);
    this.#onZnode?.(path);
  }

  #applyWatchEvent(path: string, event: WatchEvent): void {
    if (event.type === "None" || event.path === path) this.#reportZnode(path);
    const list = this.#lists.get(path);
    if (list === undefined) return;
    if (event.type === "NodeDataChanged") return;
    // After a reconnect, changes may have been missed.
    if (event.type === "None" || event.path === path) {
      list.isStale = true;
      this.#onChange();
      return;
    }
    const start = path === "/" ? 1 : path.length + 1;
    const name = event.path.slice(start);
    if (name.includes("/")) return;
    const place = findSortedIndex(list.names, name);
    const isThere = list.names[place] === name;
    if (event.type === "NodeCreated" && !isThere) list.names.splice(place, 0, name);
    else if (event.type === "NodeDeleted" && isThere) list.names.splice(place, 1);
    else return;
    this.#onChange();
  }
}
