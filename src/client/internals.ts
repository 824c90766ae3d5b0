/** What recipes and commands use of a client beyond its public interface. */
import {
  type ClientEnvironment,
  closingKey,
  environmentKey,
  forgetKey,
  openedKey,
  warnKey,
  withoutStatKey,
} from "./environment.ts";
import { makeBadArgumentsError } from "./errors.ts";
import type { Created, CreateOptions, DataInput, WatchListener } from "./types.ts";
import type { ZooKeeper } from "./zookeeper.ts";

export interface OptionsWithoutStat extends CreateOptions {
  readonly [withoutStatKey]: true;
}

/** The result of a create with {@link OptionsWithoutStat}. */
export type CreatedWithoutStat = Pick<Created, "path">;

/**
 * For a create whose Stat nobody reads. It is then sent with the opcode `create`, which every server knows.
 * ZooKeeper 3.4 and ClickHouse Keeper lack create2.
 */
export function withoutStat(options?: CreateOptions): OptionsWithoutStat {
  return { ...options, [withoutStatKey]: true };
}

/** Like `zk.create()`, but works with every server: see {@link withoutStat}. */
export function createWithoutStat(
  zk: ZooKeeper,
  path: string,
  data?: DataInput,
  options?: CreateOptions,
): Promise<CreatedWithoutStat> {
  return zk.create(path, data, withoutStat(options));
}

/**
 * Removes a listener from all watches of a path, without a request or a last event. The server keeps its
 * watch until that fires or the connection ends.
 */
export function forgetListener(zk: ZooKeeper, path: string, listener: WatchListener): void {
  (zk as { [forgetKey]?(path: string, listener: WatchListener): void })[forgetKey]?.(path, listener);
}

/**
 * Warns if the client has no session some seconds from now, unless it has `onAttemptFailed`. Only the first
 * call for a client counts.
 *
 * @param start The warning, without the error of each server.
 */
export function warnIfNoServer(zk: ZooKeeper, start: string): void {
  (zk as { [warnKey]?(start: string): void })[warnKey]?.(start);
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
