import { ConnectionLossError, SessionExpiredError } from "../../mod.ts";
import { until } from "../kit/wait.ts";

/**
 * Calls `run` again and again while it loses its connection or session, for `maxMs` at most: an ensemble may
 * drop connections again while it recovers. `run` must be safe to repeat.
 */
export async function insist<T>(maxMs: number, what: string, run: () => Promise<T>): Promise<T> {
  let lastError = "";
  const { result } = await until(() => what + lastError, async () => {
    try {
      return { result: await run() };
    } catch (error) {
      if (!(error instanceof ConnectionLossError) && !(error instanceof SessionExpiredError)) throw error;
      lastError = `; last error: ${error.message}`;
    }
  }, maxMs);
  return result;
}
