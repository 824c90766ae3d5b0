/** The client, with the network, clock and randomness of this process. */
import process from "node:process";
import { warnOfUnknownOptions } from "../client/arguments.ts";
import { runOutsideLocks } from "../client/async_context.ts";
import { Client } from "../client/client.ts";
import { connectClient } from "../client/connect.ts";
import type { ClientEnvironment } from "../client/environment.ts";
import type { ClientOptions } from "../client/types.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { nodeDialer } from "../io/network/node_network.ts";
import { SystemClock } from "../io/system_clock.ts";
import { systemHasher } from "../io/system_hasher.ts";
import { systemRandom } from "../io/system_random.ts";

const warn = (message: string) => runOutsideLocks(() => process.emitWarning(message, "ZoonWarning"));
warnOfUnknownOptions(warn);

const environment: ClientEnvironment = {
  network: nodeDialer,
  clock: new SystemClock(),
  random: systemRandom(),
  hasher: systemHasher,
  warn,
};

/**
 * Opens a session with a ZooKeeper ensemble and waits for it.
 *
 * @param connectionString `host:port,host:port…/chroot`; the port is 2181 by default.
 *   `dns-srv://NAME/chroot` takes the servers from the SRV records of NAME.
 * @throws {BadArgumentsError} The connection string or an option is invalid.
 * @throws {ConnectionLossError} No server served a session within `connectTimeoutMs`.
 * @throws {SessionExpiredError} The session to continue (`options.session`) has ended.
 * @throws {AuthFailedError} The server does not accept the credentials.
 */
export function connect(connectionString: string, options?: ClientOptions): Promise<ZooKeeper> {
  return connectClient(environment, connectionString, options);
}

/**
 * Returns a client at once and opens its session in the background. Call `connected()` to wait for the
 * session.
 *
 * @throws {BadArgumentsError} The connection string or an option is invalid.
 */
export function openClient(connectionString: string, options?: ClientOptions): ZooKeeper {
  return new Client(environment, connectionString, options);
}
