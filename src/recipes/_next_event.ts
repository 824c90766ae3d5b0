import type { Timer } from "../base/clock.ts";
import { forgetListener } from "../client/internals.ts";
import { ifMissing, NoNodeError } from "../client/errors.ts";
import type { NodeChildren, NodeContent, WatcherType, WatchEvent, WatchListener } from "../client/types.ts";
import type { Stat } from "../protocol/stat.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { Deadline } from "./_deadline.ts";
import type { RecipeSession } from "./_session.ts";

/** The result of any read that returns a Stat. */
interface WithStat {
  /** Null if the znode is missing. */
  readonly stat: Stat | null;
}

/** A read that sets a watch. */
export interface WatchedRead<T> {
  readonly path: string;
  readonly type: Extract<WatcherType, "data" | "children">;
  read(watch: WatchListener): Promise<T>;
  /** True to end the wait when the znode becomes unreadable. Default: print a warning, and keep waiting. */
  readonly endsIfRefused?: boolean;
}

/** The result of a read, and its watch. Disposing of it removes the watch, unless that has fired. */
export interface Watched<T> extends Disposable {
  readonly value: T;
  /**
   * Waits for the watch's event, and checks the znode every few seconds. A change without an event
   * gives one of type `None`.
   *
   * @throws The reason of the deadline.
   */
  next(): Promise<WatchEvent>;
  /**
   * The client's `lastZxid` when the event came; 0 until then. A txn with a higher zxid was answered after
   * the event.
   */
  readonly lastZxidAtEvent: Zxid;
}

/**
 * Reads with a watch. Dispose of the result, or the watch stays in the memory of client and server.
 *
 * @throws {ZkError} The read's error; no watch is set. @throws The reason of the deadline.
 */
export async function readWatched<T extends WithStat>(
  session: RecipeSession,
  deadline: Deadline,
  { path, type, read, endsIfRefused = false }: WatchedRead<T>,
): Promise<Watched<T>> {
  const { zk } = session;
  const { promise: event, resolve: deliver } = Promise.withResolvers<WatchEvent>();
  let isOver = false;
  let lastZxidAtEvent: Zxid = 0;
  let timer: Timer | null = null;
  let hasWarned = false;
  const listener: WatchListener = (fired) => {
    isOver = true;
    timer?.cancel();
    lastZxidAtEvent = zk.lastZxid;
    deliver(fired);
  };
  // A read that consists of several requests may have set watches of both types.
  const forgetOtherWatches = () => forgetListener(zk, path, listener);
  const forget = () => {
    if (isOver) return forgetOtherWatches();
    isOver = true;
    timer?.cancel();
    zk.removeWatches(path, type, { listener, local: true }).then(forgetOtherWatches, forgetOtherWatches);
  };
  const hasChanged = async (seen: Stat | null): Promise<boolean> => {
    const field = type === "data" ? "mzxid" : "pzxid";
    try {
      return (await session.retryUntilAnswered(() => zk.exists(path)))?.[field] !== seen?.[field];
    } catch (error) {
      if (endsIfRefused || !session.isRefusal(error)) return true;
      if (!hasWarned) {
        session.warn(`A recipe keeps waiting for a znode that it cannot read: ${error.message}`);
      }
      hasWarned = true;
      return false;
    }
  };
  const checkLater = (seen: Stat | null) => {
    if (isOver) return;
    timer = session.scheduleCheck(async () => {
      if (await hasChanged(seen)) deliver({ type: "None", path, state: zk.state, zxid: -1 });
      else checkLater(seen);
    });
  };
  const reading = session.retryUntilAnswered(() => read(listener));
  try {
    const value = await deadline.race(reading);
    return {
      value,
      next() {
        if (timer === null) checkLater(value.stat);
        return deadline.race(event);
      },
      get lastZxidAtEvent() {
        return lastZxidAtEvent;
      },
      [Symbol.dispose]: forget,
    };
  } catch (error) {
    // A read that consists of several requests may have set the watch before it failed.
    if (!(error instanceof NoNodeError)) reading.then(forget, forget);
    throw error;
  }
}

/** Reads and watches a znode's data: see {@linkcode readWatched}. @returns Null if the znode is missing. */
export function watchData(
  session: RecipeSession,
  deadline: Deadline,
  path: string,
): Promise<Watched<NodeContent> | null> {
  const read = (watch: WatchListener) => session.zk.getData(path, { watch });
  return readWatched(session, deadline, { path, type: "data", read }).catch(ifMissing);
}

/** Lists and watches a znode's children: see {@linkcode readWatched}. @throws {NoNodeError} */
export function watchChildren(
  session: RecipeSession,
  deadline: Deadline,
  path: string,
): Promise<Watched<NodeChildren>> {
  const read = (watch: WatchListener) => session.zk.getChildren(path, { watch });
  return readWatched(session, deadline, { path, type: "children", read });
}

/**
 * Waits until a znode is changed or deleted.
 * @param watched Null if it is missing.
 * @returns True if it is deleted for certain.
 */
export async function waitForChange(watched: Watched<unknown> | null): Promise<boolean> {
  using watch = watched;
  return watch === null || (await watch.next()).type === "NodeDeleted";
}

/** Waits until a znode is deleted. */
export async function waitUntilDeleted(
  session: RecipeSession,
  deadline: Deadline,
  path: string,
): Promise<void> {
  for (let watched; (watched = await watchData(session, deadline, path)) !== null;) {
    await waitForChange(watched);
  }
}
