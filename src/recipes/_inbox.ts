import { onAbort, type SignalOption } from "./_deadline.ts";

/** The values that one reader has not taken yet. */
interface Inbox<K, T> {
  readonly waiting: Map<K, T>;
  /** Set once the stream has ended. `error` is thrown after the last value, unless it is undefined. */
  end: { readonly error: unknown } | null;
  wake(): void;
}

/**
 * The readers of one stream of values. Each has an inbox. Values with the same key are merged there, so
 * a slow reader does not fill the memory.
 */
export class Readers<K, T> {
  readonly #merge: (older: T, newer: T) => T | null;
  readonly #inboxes = new Set<Inbox<K, T>>();
  #end: { readonly error: unknown } | null = null;

  /** @param merge Merges two values with the same key. Returns null if they cancel each other out. */
  constructor(merge: (older: T, newer: T) => T | null) {
    this.#merge = merge;
  }

  /** True if the stream has at least one reader. */
  get isRead(): boolean {
    return this.#inboxes.size > 0;
  }

  put(key: K, value: T): void {
    for (const { waiting, wake } of this.#inboxes) {
      const older = waiting.get(key);
      const merged = older === undefined ? value : this.#merge(older, value);
      waiting.delete(key);
      if (merged !== null) waiting.set(key, merged);
      wake();
    }
  }

  /** Ends all streams after their last value. @param error Thrown at the end; undefined for none. */
  end(error?: unknown): void {
    this.#end ??= { error };
    for (const inbox of this.#inboxes) close(inbox, error);
  }

  /** Yields every value passed to `put()` from now on. */
  read({ signal }: SignalOption): AsyncGenerator<T, void, void> {
    const end = signal?.aborted === true ? { error: signal.reason } : this.#end;
    const inbox: Inbox<K, T> = { waiting: new Map(), end, wake() {} };
    this.#inboxes.add(inbox);
    return this.#readValues(inbox, signal);
  }

  async *#readValues(inbox: Inbox<K, T>, signal: AbortSignal | undefined): AsyncGenerator<T, void, void> {
    const stopListening = onAbort(signal, () => close(inbox, signal?.reason));
    if (signal?.aborted === true) close(inbox, signal.reason);
    try {
      for (;;) {
        // The loop also visits values that are added while it runs.
        for (const [key, value] of inbox.waiting) {
          inbox.waiting.delete(key);
          yield value;
        }
        if (inbox.end !== null) break;
        await new Promise<void>((resolve) => inbox.wake = resolve);
      }
      if (inbox.end.error !== undefined) throw inbox.end.error;
    } finally {
      stopListening();
      this.#inboxes.delete(inbox);
    }
  }
}

function close(inbox: Inbox<unknown, unknown>, error: unknown): void {
  inbox.end ??= { error };
  inbox.wake();
}
