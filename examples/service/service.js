import { setTimeout as sleep } from "node:timers/promises";
import { openClient, ZkError } from "zoon";
import { Config, LockLostError, Mutex, Sessions } from "zoon/recipes";
import { z } from "zod";

/** The znode /report/config may be missing. Then these values are valid. */
const schema = z.object({
  title: z.string().default("Report"),
  everyMs: z.number().min(10).default(60_000),
}).prefault({});

/**
 * Makes reports until `signal` aborts. Of all programs that call this, one works at a time.
 *
 * @param {string} servers Such as "zk1:2181,zk2:2181,zk3:2181".
 * @param {(config: z.infer<typeof schema>, signal: AbortSignal) => Promise<void>} makeReport Its signal
 *   aborts if the lock is lost: stop then, as another program may begin.
 * @param {AbortSignal} signal
 */
export async function runService(servers, makeReport, signal) {
  // Opens a new session when one has expired, so that the configuration goes on.
  const sessions = new Sessions(() => openClient(servers));
  try {
    const config = await Config.open(sessions, "/report/config", schema, { signal });
    while (!signal.aborted) {
      try {
        const mutex = new Mutex(sessions.client, "/report/lock");
        await mutex.run((lock) => makeReport(config.value, lock.signal), { signal });
      } catch (error) {
        // Without a server, or after the session has expired, try again. Other errors are faults of this
        // program.
        if (!(error instanceof ZkError || error instanceof LockLostError)) throw error;
        console.warn(error.message);
      }
      await sleep(config.value.everyMs, undefined, { signal });
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await sessions.close();
  }
}
