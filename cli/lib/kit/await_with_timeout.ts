/**
 * Waits for a promise, but at most `ms`.
 * @returns undefined after a timeout. No timer is left that would keep the process alive.
 */
export async function awaitWithTimeout<T>(promise: Promise<T> | T, ms: number): Promise<T | undefined> {
  const late = Promise.withResolvers<undefined>();
  const timer = setTimeout(late.resolve, ms);
  try {
    return await Promise.race([promise, late.promise]);
  } finally {
    clearTimeout(timer);
  }
}
