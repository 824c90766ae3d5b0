import type { Clock } from "../base/clock.ts";
import type { Hasher } from "../base/hash.ts";
import type { Socket, SocketEvents } from "../base/network.ts";
import type { Random } from "../base/random.ts";
import type { ServerAddress } from "./connection_string.ts";
import { makeBadArgumentsError } from "./errors.ts";
import type { TlsOptions, WatchListener } from "./types.ts";
import type { ZooKeeper } from "./zookeeper.ts";

/** The network interface through which a client connects to servers. */
export interface ClientNetwork {
  /**
   * Connects to an address. With `tls` it also checks the server's certificate, which must be for
   * `tls.serverName`.
   *
   * @param signal Gives up dialling, so that a server that does not answer cannot keep the program alive.
   */
  dial(
    host: string,
    port: number,
    timeoutMs: number,
    open: (socket: Socket) => SocketEvents,
    tls?: TlsOptions,
    signal?: AbortSignal,
  ): Promise<Socket>;
  /**
   * Looks up all addresses of a host name, at each call; a numeric address is returned as it is. If this is
   * missing, `dial` gets the names.
   *
   * @throws {Error} The name has no address, or no name server answers.
   */
  resolve?(host: string): Promise<readonly string[]>;
  /**
   * Looks up the SRV records of a name. If this is missing, `dns-srv://` finds no server.
   *
   * @returns At least one server.
   * @throws {Error} Its message says why there is none.
   */
  resolveSrv?(name: string, signal?: AbortSignal): Promise<readonly ServerAddress[]>;
}

/** What a client needs from its runtime. */
export interface ClientEnvironment {
  readonly network: ClientNetwork;
  readonly clock: Clock;
  readonly random: Random;
  /** Hash functions for SASL logins. */
  readonly hasher?: Hasher;
  /** Prints a warning for the operator of the application. Without this function, warnings are discarded. */
  warn?(message: string): void;
}

/**
 * Key under which a client keeps its environment. It is the same for all copies of this package in the
 * process, so recipes of one copy work with clients of another.
 */
export const environmentKey: unique symbol = Symbol.for("zoon.clientEnvironment");

/** Key under which a client keeps the listeners of {@linkcode onClosing}. */
export const closingKey: unique symbol = Symbol.for("zoon.clientClosing");

/** Key of the client property that {@linkcode openedMs} reads. */
export const openedKey: unique symbol = Symbol.for("zoon.clientOpened");

/** Key of the client method that {@linkcode forgetListener} calls. */
export const forgetKey: unique symbol = Symbol.for("zoon.clientForget");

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
