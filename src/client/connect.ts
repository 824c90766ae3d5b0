import { Client } from "./client.ts";
import type { ClientEnvironment } from "./environment.ts";
import type { ClientOptions } from "./types.ts";
import type { ZooKeeper } from "./zookeeper.ts";

/** Without `onAttemptFailed`, `connect()` warns once after this time, ms. */
const warnAfterMs = 3_000;

/** Opens a session and waits for it. `connect()` in mod.ts says how it fails. */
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
