/**
 * Waits with a time limit, and repeats requests after a lost connection: an ensemble may drop connections
 * again while it recovers.
 */
import { ConnectionLossError, SessionExpiredError } from "../../mod.ts";

/**
 * Rejects when `promise` takes longer than `ms`.
 *
 * @param what Waited for, for the message.
 */
export async function within<T>(ms: number, what: string, promise: Promise<T>): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, fail) => {
    timer = setTimeout(() => fail(new Error(`${what}: not within ${ms} ms`)), ms);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Calls `run`, and calls it again if it fails because a connection was lost, for `ms` at most. `run` must be
 * safe to repeat.
 */
export async function insist<T>(ms: number, what: string, run: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + ms;
  for (;;) {
    try {
      return await within(Math.max(1, endMs - performance.now()), what, run());
    } catch (error) {
      if (!(error instanceof ConnectionLossError) && !(error instanceof SessionExpiredError)) throw error;
      if (performance.now() > endMs) {
        throw new Error(`failed for ${ms} ms: ${what}; last: ${error.message}`);
      }
      await Bun.sleep(100);
    }
  }
}
