/**
 * The async context in which `run()` of a lock records what it holds, so that a nested call can be found.
 *
 * JavaScript has no threads that could own a lock. The async context takes their place, and only the runtime
 * can follow it. `src/library/recipes.ts` passes it in, since the client and the recipes import nothing of
 * the runtime. Without it nested calls are not found.
 */

/** The part of `AsyncLocalStorage` (`node:async_hooks`) that locks use. */
export interface AsyncContext<T> {
  getStore(): T | undefined;
  run<R>(store: T, callback: () => R): R;
}

/** Null until a context is provided. */
export let lockContext: AsyncContext<unknown> | null = null;

/**
 * Lets locks detect that a caller holds them already. Programs need not call it: `zoon/recipes` does when it
 * loads.
 */
export function provideAsyncContext(storage: AsyncContext<unknown>): void {
  lockContext = storage;
}

/**
 * Calls `callback` as code that holds no lock. All calls of a program's listeners go through this function,
 * also those that abort a signal.
 *
 * A connection, a timer or a recipe that begins within `run()` inherits its context. A listener that they
 * call would count as the lock's holder, and with `reentrant` it would enter while `work` is still inside.
 */
export function runOutsideLocks<T>(callback: () => T): T {
  return lockContext?.getStore() === undefined ? callback() : lockContext.run(undefined, callback);
}
