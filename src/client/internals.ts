/** What recipes and commands use of a client beyond its public interface. */
import { type ClientEnvironment, closingKey, environmentKey, forgetKey, openedKey } from "./environment.ts";
import { makeBadArgumentsError } from "./errors.ts";
import type { WatchListener } from "./types.ts";
import type { ZooKeeper } from "./zookeeper.ts";

/**
 * Removes a listener from all watches of a path, without a request or a last event. The server keeps its
 * watch until that fires or the connection ends.
 */
export function forgetListener(zk: ZooKeeper, path: string, listener: WatchListener): void {
  (zk as { [forgetKey]?(path: string, listener: WatchListener): void })[forgetKey]?.(path, listener);
}

/**
 * When the client asked for its session on the present connection, in monotonic ms; -Infinity if there was
 * none.
 */
export function openedMs(zk: ZooKeeper): number {
  return (zk as { readonly [openedKey]?: number })[openedKey] ?? -Infinity;
}

/**
 * Calls `listener` when `close()` is called, before the request is sent: from then on others may get the
 * locks that the session holds. The client's state changes to `closed` later, when the server has answered.
 *
 * @returns Removes the listener.
 */
export function onClosing(zk: ZooKeeper, listener: () => void): () => void {
  const listeners = (zk as { readonly [closingKey]?: Set<() => void> })[closingKey];
  listeners?.add(listener);
  return () => listeners?.delete(listener);
}

/**
 * The clock and randomness of a client, for the recipes that run on it. In the simulator both are virtual.
 *
 * @throws {BadArgumentsError} `zk` was not made by `connect()` or `openClient()`.
 */
export function environmentOf(zk: ZooKeeper): Pick<ClientEnvironment, "clock" | "random" | "warn"> {
  const environment = (zk as { readonly [environmentKey]?: ClientEnvironment })[environmentKey];
  if (environment !== undefined) return environment;
  throw makeBadArgumentsError(
    null,
    null,
    "this object has no clock: it was not made by connect() or openClient()",
  );
}
