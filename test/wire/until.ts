/** Waits for conditions in tests. */

/**
 * Time limit of a wait in ms, after which the test fails. It is long, since a wait ends with its condition.
 */
export const untilMaxMs = 60_000;

/** Polls until `look` returns something other than undefined. */
export async function until<T>(
  what: string,
  look: () => Promise<T | undefined> | T | undefined,
  waitMaxMs = untilMaxMs,
): Promise<T> {
  const deadlineMs = performance.now() + waitMaxMs;
  for (;;) {
    const found = await look();
    if (found !== undefined) return found;
    if (performance.now() > deadlineMs) throw new Error(`Waited ${waitMaxMs} ms for ${what}`);
    await Bun.sleep(20);
  }
}
