/**
 * The client's watches: which listeners get an event of which path on the server (ZKWatchManager). Watches in
 * the lists `data`, `exist` and `child` are removed when they fire; those in `persistent` and `recursive`
 * stay.
 */
import { EventType } from "../protocol/watch_event.ts";
import { parentPath } from "../protocol/path.ts";
import type { WatcherType, WatchEventType, WatchListener } from "./types.ts";

/** The kinds of watch, in the order of their lists in a setWatches2 request. */
export const watchKinds = ["data", "exist", "child", "persistent", "recursive"] as const;

/** One of {@linkcode watchKinds}. */
export type WatchKind = (typeof watchKinds)[number];

/** Watches that fit into one setWatches or setWatches2 request. */
export type WatchBatch = Record<WatchKind, string[]>;

/** The listener of a removed watch, and the event to send to it. */
export interface RemovedWatch {
  readonly listener: WatchListener;
  readonly type: WatchEventType;
}

type Listeners = Map<string, Set<WatchListener>>;

/** Maximum total length of the paths in one batch, in UTF-16 units (ClientCnxn SET_WATCHES_MAX_LENGTH). */
const batchUnitsMax = 128 * 1024;

const kindsOfType: Record<WatcherType, readonly WatchKind[]> = {
  children: ["child"],
  data: ["data", "exist"],
  any: watchKinds,
  persistent: ["persistent"],
  persistentRecursive: ["recursive"],
};

/** The one-shot watches that fire, by the type of the event. */
const firedKinds: Record<number, readonly WatchKind[] | undefined> = {
  [EventType.nodeCreated]: ["data", "exist"],
  [EventType.nodeDataChanged]: ["data", "exist"],
  [EventType.nodeDeleted]: ["data", "exist", "child"],
  [EventType.nodeChildrenChanged]: ["child"],
};

const removedEvent: Record<WatchKind, WatchEventType> = {
  data: "DataWatchRemoved",
  exist: "DataWatchRemoved",
  child: "ChildWatchRemoved",
  persistent: "PersistentWatchRemoved",
  recursive: "PersistentWatchRemoved",
};

export class WatchRegistry {
  readonly #lists: Record<WatchKind, Listeners> = {
    data: new Map(),
    exist: new Map(),
    child: new Map(),
    persistent: new Map(),
    recursive: new Map(),
  };

  /** Requests that set a watch and have no reply, by path. */
  readonly #awaited = new Map<string, number>();

  /** A request that sets a watch at this path was sent. */
  onWatchRequested(path: string): void {
    this.#awaited.set(path, (this.#awaited.get(path) ?? 0) + 1);
  }

  /** A request that sets a watch at this path was answered or has failed. */
  onAnswered(path: string): void {
    const count = this.#awaited.get(path)!;
    if (count === 1) this.#awaited.delete(path);
    else this.#awaited.set(path, count - 1);
  }

  /** Registers a listener. Registering it again for the same watch has no effect. */
  add(kind: WatchKind, path: string, listener: WatchListener): void {
    this.#lists[kind].getOrInsertComputed(path, () => new Set()).add(listener);
  }

  /** @returns The distinct listeners to notify of an event. One-shot watches are removed. */
  take(type: number, path: string): Set<WatchListener> {
    const hearers = new Set<WatchListener>();
    for (const kind of firedKinds[type] ?? []) {
      addAll(hearers, this.#lists[kind].get(path));
      this.#lists[kind].delete(path);
    }
    addAll(hearers, this.#lists.persistent.get(path));
    const recursive = this.#lists.recursive;
    if (recursive.size > 0 && type !== EventType.nodeChildrenChanged) {
      for (let at = path;; at = parentPath(at)) {
        addAll(hearers, recursive.get(at));
        if (at === "/") break;
      }
    }
    return hearers;
  }

  /** @returns True if a watch of this type is set at `path`. With `listener`, only its watches count. */
  has(path: string, type: WatcherType, listener?: WatchListener): boolean {
    return kindsOfType[type].some((kind) => {
      const known = this.#lists[kind].get(path);
      return known !== undefined && (listener === undefined || known.has(listener));
    });
  }

  /**
   * @returns True if other listeners need a watch of this type on the server, or may need it once a request
   *   is answered.
   */
  hasOtherListeners(path: string, type: WatcherType, listener: WatchListener): boolean {
    if (this.#awaited.has(path)) return true;
    return kindsOfType[type].some((kind) => {
      const known = this.#lists[kind].get(path);
      return known !== undefined && known.size > (known.has(listener) ? 1 : 0);
    });
  }

  /** Forgets watches of a type at a path: all, or only those of `listener`. */
  remove(path: string, type: WatcherType, listener?: WatchListener): RemovedWatch[] {
    const removed: RemovedWatch[] = [];
    for (const kind of kindsOfType[type]) {
      const list = this.#lists[kind];
      const known = list.get(path);
      if (known === undefined) continue;
      for (const one of known) {
        if (listener !== undefined && one !== listener) continue;
        known.delete(one);
        const event = removedEvent[kind];
        if (!removed.some((other) => other.listener === one && other.type === event)) {
          removed.push({ listener: one, type: event });
        }
      }
      if (known.size === 0) list.delete(path);
    }
    return removed;
  }

  /** All watches, divided into requests below the size limit. */
  batches(): WatchBatch[] {
    const batches: WatchBatch[] = [];
    let batch: WatchBatch | null = null;
    let units = 0;
    for (const kind of watchKinds) {
      for (const path of this.#lists[kind].keys()) {
        if (batch === null || units + path.length > batchUnitsMax) {
          batch = { data: [], exist: [], child: [], persistent: [], recursive: [] };
          batches.push(batch);
          units = 0;
        }
        batch[kind].push(path);
        units += path.length;
      }
    }
    return batches;
  }

  /** Calls `visit` with the listener and path of every watch of these kinds. */
  forEach(kinds: readonly WatchKind[], visit: (listener: WatchListener, path: string) => void): void {
    for (const kind of kinds) {
      for (const [path, listeners] of this.#lists[kind]) {
        for (const listener of listeners) visit(listener, path);
      }
    }
  }

  /** Removes all watches. */
  clear(): void {
    for (const kind of watchKinds) this.#lists[kind].clear();
  }
}

function addAll<T>(into: Set<T>, from: Set<T> | undefined): void {
  if (from !== undefined) { for (const item of from) into.add(item); }
}
