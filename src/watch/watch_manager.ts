import { assert } from "../base/assert.ts";
import { Deque } from "../base/deque.ts";
import type { Summary } from "../metrics/histogram.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import type { Acl } from "../protocol/acl.ts";
import { findLastSlash } from "../protocol/txn_fields.ts";
import { EventType, WatcherType } from "../protocol/watch_event.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { PathMap } from "./path_map.ts";
import type { WatchLimit } from "./watch_limit.ts";
import { type Watcher, WatcherPaths } from "./watcher_paths.ts";
import { type WithheldEvent, WithheldEvents } from "./withheld_events.ts";

export type { Watcher, WatcherPaths };

/** An estimate of the memory that one watch takes, for the limit on watches. */
const watchBytes = 200;

/** Watches that reads set: on the znode (getData, exists) or on its list of children (getChildren). */
export type WatchKind = "data" | "child";

// The modes of a watch, as bits. The first three are in the data table, the others in the child table.
const dataStandard = 1;
const dataPersistent = 2;
const dataRecursive = 4;
const childStandard = 8;
const childPersistent = 16;
const inData = dataStandard | dataPersistent | dataRecursive;
const inChild = childStandard | childPersistent;
const everyMode = inData | inChild;

/** The mode bits for each kind of watch that a request can set. */
const askedModes = {
  data: dataStandard,
  child: childStandard,
  persistent: dataPersistent | childPersistent,
  recursive: dataRecursive,
};
export type AskedWatch = keyof typeof askedModes;

/** The watchers of one path. Most paths have one. */
type Watchers = WatcherPaths | Set<WatcherPaths>;

/**
 * A disconnected watcher with more paths than this is removed from the tables in steps. Thousands may
 * disconnect at once.
 */
const pathsAtOnceMax = 8;
/** Number of events between two calls of `onManyEvents`. */
const manyEvents = 4096;

/**
 * Stores watches, and sends events when a txn changes what is watched (DataTree, WatchManager, WatcherMode of
 * 3.9).
 *
 * There are two tables by path: data, for changes of a znode, and child, for changes of its list of children.
 * At each path a watcher can have several modes at the same time: standard (used up by its first event),
 * persistent, and recursive (the znode and everything below; data table only). A change sends one event to a
 * watcher, however many of its modes match. Paths need not exist and are not checked.
 */
export class WatchManager {
  /** Number of events sent since the start. */
  eventCount = 0;
  /** Approximate memory of the watches of all connected watchers. */
  bytes = 0;
  /** Called after every {@link manyEvents} events, even within a txn: one txn may fire a million watches. */
  readonly #onManyEvents: ((count: number) => void) | undefined;
  readonly #metrics: ServerMetrics;
  readonly #data = new PathMap<Watchers>();
  readonly #child = new PathMap<Watchers>();
  /**
   * The recursive watches of the data table once more, so that a change need not look at other watches of its
   * path's ancestors.
   */
  readonly #recursive = new PathMap<Watchers>();
  /** Number of paths with recursive watches, by length. Ancestors of other lengths need no lookup. */
  readonly #recursiveLengths = new Map<number, number>();
  readonly #watchers = new Set<WatcherPaths>();
  /** Disconnected watchers that are still in the tables, and the paths left to sweep for the first one. */
  readonly #removed = new Deque<WatcherPaths>();
  #sweeping: Iterator<[string, number]> | null = null;
  #dataWatches = 0;
  #childWatches = 0;
  #dataWatchers = 0;
  /** Sequence number of the change being reported, and the value of {@link eventCount} before that change. */
  #change = 1;
  #eventsBefore = 0;

  constructor(metrics: ServerMetrics, onManyEvents?: (count: number) => void) {
    this.#onManyEvents = onManyEvents;
    this.#metrics = metrics;
  }

  /** True if there are no watches. The tree then reports no changes. */
  get idle(): boolean {
    return this.#dataWatches === 0 && this.#childWatches === 0;
  }

  /** Number of watches as `zk_watch_count` reports it: one per watcher, path and table. */
  get watchCount(): number {
    return this.#dataWatches + this.#childWatches;
  }

  /** Number of watches in the data table (`wchs`). */
  get dataWatchCount(): number {
    return this.#dataWatches;
  }

  /** Number of paths in the data table (`wchs`). */
  get dataPathCount(): number {
    return this.#data.size;
  }

  /** Number of watchers in the data table (`wchs`). */
  get dataWatcherCount(): number {
    return this.#dataWatchers;
  }

  /** Sets a watch. @returns False if the memory limit does not allow it. */
  addWithinLimit(limit: WatchLimit, watcher: Watcher, kind: AskedWatch, path: string): boolean {
    return this.#addModes(watcher, path, askedModes[kind], limit);
  }

  /** Sets a standard watch. */
  add(watcher: Watcher, kind: WatchKind, path: string): void {
    this.#addModes(watcher, path, askedModes[kind]);
  }

  /** Sets a persistent watch, on the znode and on its list of children. */
  addPersistent(watcher: Watcher, path: string): void {
    this.#addModes(watcher, path, askedModes.persistent);
  }

  /** Sets a recursive watch, on the znode and everything below. It gets no events for lists of children. */
  addRecursive(watcher: Watcher, path: string): void {
    this.#addModes(watcher, path, askedModes.recursive);
  }

  /** The watcher's client has sent setWatches: from now on {@link withhold} keeps its events. */
  startWithholding(watcher: Watcher): void {
    (watcher.watches ??= new WatcherPaths(watcher)).withheld ??= new WithheldEvents();
  }

  /**
   * Stores an event that the client is not yet allowed to read, provided that the client has sent setWatches.
   * The event counts toward {@link bytes}.
   */
  withhold({ watches: paths }: Watcher, event: WithheldEvent, aclKey: number, acl: readonly Acl[]): void {
    if (!paths?.withheld) return;
    const before = paths.withheld.bytes;
    paths.withheld.add(event, aclKey, acl);
    this.#addBytes(paths, paths.withheld.bytes - before);
  }

  /** Removes and returns the withheld events that the client may get now. */
  takeWithheld({ watches: paths }: Watcher, isReadable: (acl: readonly Acl[]) => boolean): WithheldEvent[] {
    if (!paths?.withheld) return [];
    const before = paths.withheld.bytes;
    const events = paths.withheld.take(isReadable);
    this.#addBytes(paths, paths.withheld.bytes - before);
    return events;
  }

  /**
   * Removes a watcher's watches of one type at exactly this path, without an event.
   * @returns False if it had none.
   */
  remove(watcher: Watcher, path: string, type: WatcherType): boolean {
    const paths = watcher.watches;
    if (paths === null) return false;
    const before = paths.modesAt(path);
    const lost = before & typeToModes(type);
    if (lost === 0) return false;
    this.#removeModes(paths, path, before, lost);
    this.#unlink(paths, path, lost, before & ~lost);
    return true;
  }

  /** @returns True if a watcher has a watch of this type at exactly this path. */
  has(watcher: Watcher, path: string, type: WatcherType): boolean {
    const modes = watcher.watches?.modesAt(path) ?? 0;
    return (modes & typeToModes(type)) !== 0;
  }

  /**
   * Removes all watches of a disconnected watcher. It gets no more events and is no longer counted. If it had
   * many watches, the tables contain it until {@link sweep} has removed it.
   */
  removeAll(watcher: Watcher): void {
    const paths = watcher.watches;
    if (paths === null) return;
    watcher.watches = null;
    paths.isRemoved = true;
    this.bytes -= paths.bytes;
    this.#watchers.delete(paths);
    if (paths.dataPaths > 0) this.#dataWatchers--;
    this.#dataWatches -= paths.dataPaths;
    this.#childWatches -= paths.childPaths;
    if (paths.size > pathsAtOnceMax) this.#removed.push(paths);
    else for (const [path, modes] of paths.entries()) this.#unlink(paths, path, modes);
  }

  /** True if {@link sweep} has something to do. */
  get needsSweep(): boolean {
    return this.#removed.length > 0;
  }

  /** Removes disconnected watchers from the tables. @param countMax Stops after this many paths. */
  sweep(countMax: number): void {
    let count = 0;
    for (let paths = this.#removed.peek(); paths !== undefined; paths = this.#removed.peek()) {
      this.#sweeping ??= paths.entries();
      for (let next = this.#sweeping.next(); !next.done; next = this.#sweeping.next()) {
        this.#unlink(paths, ...next.value);
        if (++count >= countMax) return;
      }
      this.#sweeping = null;
      this.#removed.shift();
    }
  }

  /** @returns False only if no watch covers the data at the path `bytes[start, start + length)`. */
  mayWatchData(bytes: Uint8Array, start: number, length: number): boolean {
    return this.#data.filter?.mayHave(bytes, start, length) === true ||
      this.#recursive.filter?.mayHaveAncestor(bytes, start, length) === true;
  }

  /** @returns False only if no watch would fire when this path is created or deleted. */
  mayWatchExistence(bytes: Uint8Array, start: number, length: number): boolean {
    if (this.mayWatchData(bytes, start, length)) return true;
    const { filter } = this.#child;
    return filter !== null &&
      (filter.mayHave(bytes, start, findLastSlash(bytes, start, length)) ||
        filter.mayHave(bytes, start, length));
  }

  /** A znode was created: NodeCreated for its path, NodeChildrenChanged for the parent. */
  onCreated(path: string, aclKey: number, parentPath: string, parentAclKey: number, zxid: Zxid): void {
    this.#fireData(EventType.nodeCreated, path, aclKey, zxid);
    this.#endChange(this.#metrics.nodeCreatedWatches);
    this.#fireChild(EventType.nodeChildrenChanged, parentPath, parentAclKey, zxid);
    this.#endChange(this.#metrics.nodeChildrenWatches);
  }

  /**
   * A znode was deleted: NodeDeleted for its path, once per watcher of either table; NodeChildrenChanged for
   * the parent.
   */
  onDeleted(path: string, aclKey: number, parentPath: string, parentAclKey: number, zxid: Zxid): void {
    this.#fireData(EventType.nodeDeleted, path, aclKey, zxid);
    this.#fireChild(EventType.nodeDeleted, path, aclKey, zxid);
    this.#endChange(this.#metrics.nodeDeletedWatches);
    this.#fireChild(EventType.nodeChildrenChanged, parentPath, parentAclKey, zxid);
    this.#endChange(this.#metrics.nodeChildrenWatches);
  }

  /** A znode's data was set: NodeDataChanged for its path. */
  onDataChanged(path: string, aclKey: number, zxid: Zxid): void {
    this.#fireData(EventType.nodeDataChanged, path, aclKey, zxid);
    this.#endChange(this.#metrics.nodeChangedWatches);
  }

  /** Watchers and their paths in the data table (`wchc`). */
  *byWatcher(): IterableIterator<[Watcher, string[]]> {
    for (const watches of this.#watchers) {
      const paths: string[] = [];
      for (const [path, modes] of watches.entries()) if ((modes & inData) !== 0) paths.push(path);
      if (paths.length > 0) yield [watches.watcher, paths];
    }
  }

  /** Paths of a table and their watchers (`wchp`, `wchl`). */
  *byPath(kind: WatchKind): IterableIterator<[string, Watcher[]]> {
    for (const [path, watchers] of kind === "data" ? this.#data : this.#child) {
      const here = watchers instanceof Set ? [...watchers] : [watchers];
      const left = here.filter((paths) => !paths.isRemoved).map((paths) => paths.watcher);
      if (left.length > 0) yield [path, left];
    }
  }

  /** @param fired Records how many watches the change has fired (`zk_*_node_watch_count`). */
  #endChange(fired: Summary): void {
    if (this.eventCount > this.#eventsBefore) fired.record(this.eventCount - this.#eventsBefore);
    this.#eventsBefore = this.eventCount;
    this.#change++;
  }

  #fireData(type: EventType, path: string, aclKey: number, zxid: Zxid): void {
    this.#fire(this.#data, dataStandard, type, path, aclKey, zxid);
    if (this.#recursiveLengths.size === 0 || path.length === 1) return;
    for (let slash = path.lastIndexOf("/"); slash >= 0; slash = path.lastIndexOf("/", slash - 1)) {
      const above = this.#recursiveLengths.has(slash)
        ? this.#recursive.get(slash === 0 ? "/" : path.slice(0, slash))
        : undefined;
      if (above !== undefined) {
        if (above instanceof Set) {
          for (const paths of above) this.#notify(paths, type, path, aclKey, zxid);
        } else this.#notify(above, type, path, aclKey, zxid);
      }
      if (slash === 0) return;
    }
  }

  #fireChild(type: EventType, path: string, aclKey: number, zxid: Zxid): void {
    this.#fire(this.#child, childStandard, type, path, aclKey, zxid);
  }

  /**
   * Sends an event to the watchers that a table has at exactly `path`, and removes their standard watches
   * there.
   */
  #fire(
    table: PathMap<Watchers>,
    standard: number,
    type: EventType,
    path: string,
    aclKey: number,
    zxid: Zxid,
  ): void {
    const watchers = table.get(path);
    if (watchers === undefined) return;
    if (!(watchers instanceof Set)) {
      if (!this.#removeFiredWatch(watchers, table, standard, path)) table.delete(path);
      return this.#notify(watchers, type, path, aclKey, zxid);
    }
    let staying = 0;
    for (const paths of watchers) if (this.#removeFiredWatch(paths, table, standard, path)) staying++;
    // Usually either all watchers are removed from the table or none is.
    if (staying === 0) table.delete(path);
    else if (staying < watchers.size) {
      const stays = listRemainingWatchers(watchers, path, table === this.#data ? inData : inChild);
      table.set(path, stays);
    }
    for (const paths of watchers) this.#notify(paths, type, path, aclKey, zxid);
  }

  /**
   * Removes a standard watch.
   * @returns True if the table still has the watcher at that path, for another mode.
   */
  #removeFiredWatch(
    paths: WatcherPaths,
    table: PathMap<Watchers>,
    standard: number,
    path: string,
  ): boolean {
    // A disconnected watcher stays in the table until sweep() removes it.
    if (paths.isRemoved) return true;
    const before = paths.modesAt(path);
    if ((before & standard) !== 0) {
      this.#removeModes(paths, path, before, standard);
      paths.lastUsedUp = this.#change;
    }
    return (before & ~standard & (table === this.#data ? inData : inChild)) !== 0;
  }

  #notify(paths: WatcherPaths, type: EventType, path: string, aclKey: number, zxid: Zxid): void {
    if (paths.lastChange === this.#change || paths.isRemoved) return;
    if (++this.eventCount % manyEvents === 0) this.#onManyEvents?.(manyEvents);
    paths.lastChange = this.#change;
    paths.watcher.onWatch(type, path, aclKey, zxid, paths.lastUsedUp === this.#change);
  }

  #addModes(watcher: Watcher, path: string, modes: number, limit?: WatchLimit): boolean {
    const paths = watcher.watches ??= new WatcherPaths(watcher);
    const before = paths.modesAt(path);
    const after = before | modes;
    if (after === before) return true;
    if (
      limit?.admits(paths, estimateWatchBytes(path, after) - estimateWatchBytes(path, before), this.bytes) ===
      false
    ) {
      return false;
    }
    // Sweep here too, so that a client that reconnects cannot add watches faster than its old ones are
    // removed.
    if (this.needsSweep) this.sweep(2);
    if (paths.size === 0) this.#watchers.add(paths);
    this.#put(paths, path, before, after);
    if ((before & inData) === 0 && (after & inData) !== 0) {
      link(this.#data, path, paths);
      this.#dataWatches++;
      if (paths.dataPaths++ === 0) this.#dataWatchers++;
    }
    if ((before & inChild) === 0 && (after & inChild) !== 0) {
      link(this.#child, path, paths);
      this.#childWatches++;
      paths.childPaths++;
    }
    if ((before & dataRecursive) === 0 && (after & dataRecursive) !== 0) {
      if (this.#recursive.get(path) === undefined) adjustCount(this.#recursiveLengths, prefixLength(path), 1);
      link(this.#recursive, path, paths);
    }
    return true;
  }

  #put(paths: WatcherPaths, path: string, before: number, after: number): void {
    paths.put(path, after);
    this.#addBytes(paths, estimateWatchBytes(path, after) - estimateWatchBytes(path, before));
  }

  #addBytes(paths: WatcherPaths, growth: number): void {
    paths.bytes += growth;
    this.bytes += growth;
  }

  /** Removes modes of a watcher at a path, and lowers the counts. The caller updates the tables. */
  #removeModes(paths: WatcherPaths, path: string, before: number, lost: number): void {
    const after = before & ~lost;
    this.#put(paths, path, before, after);
    if (paths.size === 0) this.#watchers.delete(paths);
    if ((before & inData) !== 0 && (after & inData) === 0) {
      this.#dataWatches--;
      if (--paths.dataPaths === 0) this.#dataWatchers--;
    }
    if ((before & inChild) !== 0 && (after & inChild) === 0) {
      this.#childWatches--;
      paths.childPaths--;
    }
  }

  /**
   * Removes a watcher from the tables in which it has lost all modes.
   * @param left The modes that it still has at the path.
   */
  #unlink(paths: WatcherPaths, path: string, lost: number, left = 0): void {
    if ((lost & inData) !== 0 && (left & inData) === 0) unlink(this.#data, path, paths);
    if ((lost & inChild) !== 0 && (left & inChild) === 0) unlink(this.#child, path, paths);
    if ((lost & dataRecursive) !== 0 && unlink(this.#recursive, path, paths)) {
      adjustCount(this.#recursiveLengths, prefixLength(path), -1);
    }
  }
}

/** @returns Memory for the watches of one watcher at a path. Each table may have its own copy of the path. */
function estimateWatchBytes(path: string, modes: number): number {
  const tables = Math.sign(modes & inData) + Math.sign(modes & inChild) + Math.sign(modes & dataRecursive);
  return tables * (watchBytes + 2 * path.length);
}

/** @returns The mode bits for a watcher type of checkWatches or removeWatches (DataTree.removeWatch). */
function typeToModes(type: WatcherType): number {
  switch (type) {
    case WatcherType.children:
      return childStandard;
    case WatcherType.data:
      return dataStandard;
    case WatcherType.any:
      return everyMode;
    case WatcherType.persistent:
      return dataPersistent | childPersistent;
    case WatcherType.persistentRecursive:
      return dataRecursive;
  }
}

/** @returns The offset of the slash that follows `path` in the paths of its descendants. */
function prefixLength(path: string): number {
  return path.length === 1 ? 0 : path.length;
}

function adjustCount(counts: Map<number, number>, key: number, change: number): void {
  const after = (counts.get(key) ?? 0) + change;
  if (after === 0) counts.delete(key);
  else counts.set(key, after);
}

function listRemainingWatchers(
  watchers: Set<WatcherPaths>,
  path: string,
  inTable: number,
): Set<WatcherPaths> {
  const stays = new Set<WatcherPaths>();
  for (const paths of watchers) {
    if (paths.isRemoved || (paths.modesAt(path) & inTable) !== 0) stays.add(paths);
  }
  return stays;
}

/** Adds a watcher to a path. A reconnected client replaces its old connection if that is not swept yet. */
function link(table: PathMap<Watchers>, path: string, paths: WatcherPaths): void {
  const watchers = table.get(path);
  if (watchers instanceof Set) watchers.add(paths);
  else table.set(path, watchers === undefined || watchers.isRemoved ? paths : new Set([watchers, paths]));
}

/** @returns True if that was the last watcher of the path. */
function unlink(table: PathMap<Watchers>, path: string, paths: WatcherPaths): boolean {
  const watchers = table.get(path);
  const isThere = watchers instanceof Set ? watchers.delete(paths) : watchers === paths;
  assert(isThere || paths.isRemoved, "a watcher's watch is in its table");
  return isThere && (!(watchers instanceof Set) || watchers.size === 0) && table.delete(path);
}
