import type { EventType } from "../protocol/watch_event.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { WithheldEvents } from "./withheld_events.ts";

/** A client's connection, which gets watch events. */
export interface Watcher {
  /**
   * Something that it watches has changed. This may queue or withhold the event, or remove all watches of
   * this watcher, and do nothing else.
   *
   * @param aclKey ACL of the znode. Without READ permission the client gets no event, but a standard watch is
   *   used up.
   * @param isStandard True if the event has used up a standard watch.
   */
  onWatch(type: EventType, path: string, aclKey: number, zxid: Zxid, isStandard: boolean): void;
  /** The watcher's watches; null if it has none. Set by the WatchManager. */
  watches: WatcherPaths | null;
}

/** A longer path is not kept as a spent one, because the memory of a spent path is not counted. */
const spentLengthMax = 256;

/**
 * All watches of one watcher: the watched paths, and for each path the modes of the watch as bits (see
 * WatchManager).
 *
 * Most watchers have one path. It is kept without a map, which takes 400 bytes.
 *
 * A client with a cache sets a watch again as soon as it has fired. If that deleted the path from the map and
 * added it again, each garbage collection would scan the whole map of each such client. So the path of the
 * last removed watch stays in the map, as _spent_, and setting that watch again changes only a number.
 */
export class WatcherPaths {
  readonly watcher: Watcher;
  /** Number of this watcher's paths in the data table and in the child table. */
  dataPaths = 0;
  childPaths = 0;
  /** Approximate memory of this watcher's watches and withheld events. */
  bytes = 0;
  /** The value of {@link bytes} when the watcher last set a watch within the limit: see `WatchLimit`. */
  bytesWithinLimit = 0;
  /** Number of the last change reported to this watcher. One change sends it at most one event. */
  lastChange = 0;
  /** Number of the last change that triggered one of this watcher's standard watches. */
  lastUsedUp = 0;
  /** Null unless the client has sent setWatches. */
  withheld: WithheldEvents | null = null;
  /** True once the watcher is disconnected. The manager's tables may still list it for a while. */
  isRemoved = false;
  /** The single watched path; used only while {@link #modes} is null. */
  #path: string | null = null;
  #pathModes = 0;
  #modes: Map<string, number> | null = null;
  /** The only path that has the value 0 in {@link #modes}; null if there is none. */
  #spentPath: string | null = null;

  constructor(watcher: Watcher) {
    this.watcher = watcher;
  }

  /** Number of watched paths. */
  get size(): number {
    if (this.#modes === null) return this.#path === null ? 0 : 1;
    return this.#modes.size - (this.#spentPath === null ? 0 : 1);
  }

  /** @returns The modes at a path; 0 if it is not watched. */
  modesAt(path: string): number {
    if (this.#modes !== null) return this.#modes.get(path) ?? 0;
    return this.#path === path ? this.#pathModes : 0;
  }

  /** Sets the modes at a path; 0 removes it. */
  put(path: string, modes: number): void {
    if (this.#modes === null) {
      if (this.#path === null || this.#path === path) {
        this.#path = modes === 0 ? null : path;
        this.#pathModes = modes;
        return;
      }
      if (modes === 0) return;
      this.#modes = new Map([[this.#path, this.#pathModes]]);
      this.#path = null;
    }
    if (path === this.#spentPath) this.#spentPath = null;
    this.#modes.set(path, modes);
    if (modes !== 0) return;
    if (path.length > spentLengthMax) this.#modes.delete(path);
    else {
      if (this.#spentPath !== null) this.#modes.delete(this.#spentPath);
      this.#spentPath = path;
    }
    if (this.size === 0) this.#modes = this.#spentPath = null;
  }

  /** Yields each watched path with its modes. */
  *entries(): IterableIterator<[string, number]> {
    if (this.#path !== null) yield [this.#path, this.#pathModes];
    for (const entry of this.#modes ?? []) if (entry[1] !== 0) yield entry;
  }
}
