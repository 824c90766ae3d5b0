/**
 * Reports events of long-lived recipes to programs and tracing tools, such as a lost session and the
 * recovery.
 */
import { runOutsideLocks } from "../client/async_context.ts";

/** Something that happened to a recipe, or to a session of `Sessions`. */
export interface RecipeEvent {
  readonly recipe: "session" | "cache" | "config" | "member" | "service" | "election";
  /** The recipe's znode; null for a session. */
  readonly path: string | null;
  /**
   * - `ready`: a server serves the session, the cache or the configuration is up to date, the member has
   *   joined, the candidate leads.
   * - `interrupted`: the connection is lost, and the session may live on. Caches and configurations keep
   *   their last values.
   * - `lost`: the session has expired; or the membership or leadership has ended for another reason, which
   *   `reason` tells.
   * - `refused`: a server has refused a request, or the schema refuses the new configuration. The recipe
   *   continues with what it has, and tries again. `ready` follows when it has recovered.
   * - `stopped`: the recipe has ended for good, although the program did not close it.
   */
  readonly type: "ready" | "interrupted" | "lost" | "refused" | "stopped";
  /** The reason, for people to read; null if nothing failed. */
  readonly reason: string | null;
}

/** What `channel()` of `node:diagnostics_channel` returns. */
export interface EventChannel {
  readonly hasSubscribers: boolean;
  publish(event: unknown): void;
}

type Listener = (event: RecipeEvent) => void;

const listenersOf = new WeakMap<object, Set<Listener>>();
let channel: EventChannel | null = null;

/**
 * Sets the channel that gets all events. Programs need not call it: `zoon/recipes` sets the channel
 * `zoon:recipes` when it loads.
 */
export function provideEventChannel(given: EventChannel): void {
  channel = given;
}

/** Calls `listener` for events of `source`. @returns A function that removes it. */
export function listen(source: object, listener: Listener): () => void {
  const listeners = listenersOf.getOrInsert(source, new Set()).add(listener);
  return () => listeners.delete(listener);
}

/** Sends an event to the listeners of `source`, and to the diagnostics channel. */
export function emitEvent(source: object, event: RecipeEvent): void {
  runOutsideLocks(() => {
    if (channel?.hasSubscribers === true) channel.publish(event);
    for (const listener of listenersOf.get(source) ?? []) {
      // An error that a listener throws becomes an uncaught error of the program. The recipe continues.
      void Promise.resolve(event).then(listener);
    }
  });
}
