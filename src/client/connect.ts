import { Client } from "./client.ts";
import type { ClientEnvironment } from "./environment.ts";
import type { ClientOptions } from "./types.ts";
import type { ZooKeeper } from "./zookeeper.ts";

/** Unless `onAttemptFailed` is set, `connect()` prints one warning after waiting this long, in ms. */
const warnAfterMs = 3_000;

/** Opens a session and waits until it is connected. See `connect()` in mod.ts for the errors. */
export async function connectClient(
  environment: ClientEnvironment,
  connectionString: string,
  options: ClientOptions = {},
): Promise<ZooKeeper> {
  const client = new Client(environment, connectionString, options);
  const timeoutMs = options.connectTimeoutMs ?? client.sessionTimeoutMs;
  const warning = environment.clock.setTimer(warnAfterMs, () => {
    if (options.onAttemptFailed !== undefined) return;
    environment.warn?.(
      `connect() is waiting for a ZooKeeper server, for up to ${timeoutMs} ms: ${client.connectionFailures}`,
    );
  });
  try {
    await client.connected(timeoutMs);
    return client;
  } catch (error) {
    await client.close();
    throw error;
  } finally {
    warning.cancel();
  }
}
