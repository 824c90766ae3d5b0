/** While the process uses fewer bytes than this, garbage collection is left to the runtime. */
const smallBytes = 150 * 1024 * 1024;

/** Minimum time between two checks of memory use, in ms. */
const lookEveryMs = 50;

let nextLookMs = 0;

/**
 * A pause in a long computation: resolves in the next event-loop turn, so that the session can send its
 * pings.
 */
export function pause(): Promise<void> {
  collectGarbageIfNeeded();
  return new Promise((done) => setImmediate(done));
}

/**
 * Collects garbage if the process is large, using at most a tenth of the elapsed time. The runtime lets
 * garbage grow with all memory in use, and so doubles the size of a process that holds one long reply.
 */
export function collectGarbageIfNeeded(): void {
  const startMs = performance.now();
  if (startMs < nextLookMs) return;
  if (process.memoryUsage.rss() > smallBytes) Bun.gc(true);
  nextLookMs = startMs + Math.max(lookEveryMs, 10 * (performance.now() - startMs));
}
