import { onAbort } from "./_deadline.ts";
import { Cache } from "./cache.ts";
import type { SessionSource } from "./sessions.ts";

/**
 * Yields what `look` returns for a subtree: now, and again after each change, as soon as all changes are
 * read.
 */
export async function* follow<T>(
  source: SessionSource,
  path: string,
  look: (cache: Cache) => T,
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void, void> {
  const cache = await Cache.open(source, path, { signal });
  const stopListening = onAbort(signal, () => void cache.close());
  try {
    const changes = cache.changes();
    let { revision } = cache;
    yield look(cache);
    for await (const change of changes) {
      if (change.path === path || cache.revision === revision) continue;
      await cache.whenCurrent();
      revision = cache.revision;
      yield look(cache);
    }
    signal?.throwIfAborted();
  } catch (error) {
    signal?.throwIfAborted();
    throw error;
  } finally {
    stopListening();
    await cache.close();
  }
}
