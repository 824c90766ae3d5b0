/**
 * Runs a read only while this tab is visible. If the tab is hidden meanwhile, the read is aborted, and
 * repeated when the tab is shown.
 *
 * While no server answers, a read keeps one of the browser's six connections until the console's session
 * expires. The reads of a few hidden tabs would block the visible one.
 *
 * @param signal Aborts the read. If the tab is hidden then, the promise never settles.
 */
export async function readWhileVisible<T>(
  read: (signal: AbortSignal) => Promise<T>,
  signal = new AbortController().signal,
): Promise<T> {
  for (;;) {
    while (document.hidden) {
      await new Promise((done) =>
        document.addEventListener("visibilitychange", done, { once: true, signal })
      );
    }
    const attempt = new AbortController();
    const abort = () => attempt.abort();
    document.addEventListener("visibilitychange", abort);
    try {
      return await read(AbortSignal.any([signal, attempt.signal]));
    } catch (error) {
      if (!attempt.signal.aborted) throw error;
    } finally {
      document.removeEventListener("visibilitychange", abort);
    }
  }
}
