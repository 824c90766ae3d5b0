import { ifMissing } from "../client/errors.ts";
import type { NodeChildren, NodeContent, WatcherType, WatchEvent, WatchListener } from "../client/types.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { Deadline } from "./_deadline.ts";
import type { RecipeSession } from "./_session.ts";

/** A read that sets a watch. */
export interface WatchedRead<T> {
  readonly path: string;
  readonly type: Extract<WatcherType, "data" | "children">;
  read(watch: WatchListener): Promise<T>;
}

/** What was read, and its watch. To dispose of it removes the watch, unless it has fired. */
export interface Watched<T> extends Disposable {
  readonly value: T;
  /** Waits for the watch's event. @throws The reason of the deadline. */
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
export async function readWatched<T>(
  session: RecipeSession,
  deadline: Deadline,
  { path, type, read }: WatchedRead<T>,
): Promise<Watched<T>> {
  let listener!: WatchListener;
  let isOver = false;
  let lastZxidAtEvent: Zxid = 0;
  const event = new Promise<WatchEvent>((resolve) =>
    listener = (event) => {
      isOver = true;
      lastZxidAtEvent = session.zk.lastZxid;
      resolve(event);
    }
  );
  const forget = () => {
    if (isOver) return;
    isOver = true;
    session.zk.removeWatches(path, type, { listener, local: true }).catch(() => {});
  };
  const reading = session.insist(() => read(listener));
  try {
    const value = await deadline.race(reading);
    return {
      value,
      next: () => deadline.race(event),
      get lastZxidAtEvent() {
        return lastZxidAtEvent;
      },
      [Symbol.dispose]: forget,
    };
  } catch (error) {
    reading.then(forget, () => {});
    throw error;
  }
}

/** {@linkcode readWatched} for a znode's data. @returns Null if it is missing. */
export function watchData(
  session: RecipeSession,
  deadline: Deadline,
  path: string,
): Promise<Watched<NodeContent> | null> {
  const read = (watch: WatchListener) => session.zk.getData(path, { watch });
  return readWatched(session, deadline, { path, type: "data", read }).catch(ifMissing);
}

/** {@linkcode readWatched} for a znode's children. @throws {NoNodeError} */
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
export async function untilChanged(watched: Watched<unknown> | null): Promise<boolean> {
  using watch = watched;
  return watch === null || (await watch.next()).type === "NodeDeleted";
}

/** Waits until a znode is deleted. */
export async function untilGone(session: RecipeSession, deadline: Deadline, path: string): Promise<void> {
  for (let watched; (watched = await watchData(session, deadline, path)) !== null;) {
    await untilChanged(watched);
  }
}
