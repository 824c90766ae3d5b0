import type { Clock } from "../base/clock.ts";
import { EventType } from "../protocol/watch_event.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { runOutsideLocks } from "./async_context.ts";
import { withChroot, withoutChroot } from "./connection_string.ts";
import type { ClientState, StateChange, WatcherType, WatchEventType, WatchListener } from "./types.ts";
import { type WatchKind, WatchRegistry } from "./watch_registry.ts";

const eventNames: Record<number, WatchEventType | undefined> = {
  [EventType.nodeCreated]: "NodeCreated",
  [EventType.nodeDeleted]: "NodeDeleted",
  [EventType.nodeDataChanged]: "NodeDataChanged",
  [EventType.nodeChildrenChanged]: "NodeChildrenChanged",
};

/** A resolved promise, used to run callbacks as microtasks. */
const settled = Promise.resolve();

/**
 * Calls the program's listeners: for watch events, changes of state and failed attempts.
 *
 * A listener never runs while a frame is read. It runs as a promise job, as the code after an `await` of a
 * reply does, so a program sees replies and events in the order in which the server sent them.
 */
export class EventDelivery {
  readonly watches = new WatchRegistry();
  readonly #chroot: string;
  readonly #clock: Clock;
  readonly #stateListeners = new Set<(change: StateChange) => void>();

  constructor(chroot: string, clock: Clock) {
    this.#chroot = chroot;
    this.#clock = clock;
  }

  /** Adds a listener for changes of state. @returns A function that removes it. */
  onState(listener: (change: StateChange) => void): () => void {
    this.#stateListeners.add(listener);
    return () => this.#stateListeners.delete(listener);
  }

  stateChanged(change: StateChange): void {
    this.deliver(this.#stateListeners, change);
  }

  /** The server sent a watch event. */
  watchFired(type: number, serverPath: string, zxid: Zxid, state: ClientState): void {
    const name = eventNames[type];
    if (name === undefined) return;
    const listeners = this.watches.take(type, serverPath);
    if (listeners.size === 0) return;
    this.deliver(listeners, { type: name, path: withoutChroot(this.#chroot, serverPath), state, zxid });
  }

  /**
   * Forgets watches, whose listeners get a last event.
   * @param listener Only its watches; undefined for all.
   */
  removeWatches(
    path: string,
    type: WatcherType,
    listener: WatchListener | undefined,
    state: ClientState,
  ): void {
    for (const removed of this.watches.remove(withChroot(this.#chroot, path), type, listener)) {
      this.deliver([removed.listener], { type: removed.type, path, state, zxid: -1 });
    }
  }

  /** Sends an event of type `None` with the session's new state to the watches of these kinds. */
  notifyWatches(kinds: readonly WatchKind[], state: ClientState): void {
    this.watches.forEach(kinds, (listener, serverPath) => {
      const path = withoutChroot(this.#chroot, serverPath);
      this.deliver([listener], { type: "None", path, state, zxid: -1 });
    });
  }

  /** An error that a listener throws becomes an uncaught error of the program, not of the client. */
  deliver<T>(listeners: Iterable<(event: T) => void>, event: NoInfer<T>): void {
    void settled.then(() => {
      for (const listener of listeners) {
        try {
          runOutsideLocks(() => listener(event));
        } catch (error) {
          this.#clock.setTimer(0, () => {
            throw error;
          });
        }
      }
    });
  }
}
