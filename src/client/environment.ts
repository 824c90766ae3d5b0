import type { Clock } from "../base/clock.ts";
import type { Hasher } from "../base/hash.ts";
import type { Socket, SocketEvents } from "../base/network.ts";
import type { Random } from "../base/random.ts";
import type { ServerAddress } from "./connection_string.ts";
import type { TlsOptions } from "./types.ts";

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
 * Key under which a client keeps its environment. Recipes need a client from their own copy of the package,
 * although all copies share this key: they recognize errors by class.
 */
export const environmentKey: unique symbol = Symbol.for("zoon.clientEnvironment");

/** Key under which a client keeps the listeners of `onClosing`. */
export const closingKey: unique symbol = Symbol.for("zoon.clientClosing");

/** Key of the client property that `openedMs` reads. */
export const openedKey: unique symbol = Symbol.for("zoon.clientOpened");

/** Key of the client method that `warnIfNoServer` calls. */
export const warnKey: unique symbol = Symbol.for("zoon.clientWarn");

/** Key of the option of a create that `withoutStat` sets. */
export const withoutStatKey: unique symbol = Symbol.for("zoon.createWithoutStat");

/** Key of the client method that `forgetListener` calls. */
export const forgetKey: unique symbol = Symbol.for("zoon.clientForget");
