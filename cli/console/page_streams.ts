/** Streams of events to the open pages (server-sent events). */
import type { PageEvents } from "./messages.ts";

/** Events are delayed by this many ms, so that a later event with the same key can replace an earlier one. */
const sendDelayMs = 80;
/** Interval of keep-alive comments. A closed page leaves them unread, which ends its stream. */
const heartbeatMs = 15_000;
/** How many events a page may leave unread before its stream ends. The browser then opens another one. */
const unreadMax = 200;

const encoder = new TextEncoder();

export class PageStreams {
  readonly #streams = new Set<ReadableStreamDefaultController<Uint8Array>>();
  readonly #pending = new Map<string, () => string>();
  readonly #onCount: (count: number) => void;
  #timer: ReturnType<typeof setTimeout> | null = null;
  readonly #heartbeat: ReturnType<typeof setInterval>;

  /** @param onCount Called with the number of open pages whenever it changes. */
  constructor(onCount: (count: number) => void) {
    this.#onCount = onCount;
    this.#heartbeat = setInterval(() => this.#write(":\n\n"), heartbeatMs);
  }

  get count(): number {
    return this.#streams.size;
  }

  /** @param greeting The first events sent to the page. */
  open(greeting: () => readonly string[]): ReadableStream<Uint8Array> {
    let own: ReadableStreamDefaultController<Uint8Array>;
    return new ReadableStream(
      {
        start: (controller) => {
          own = controller;
          this.#streams.add(controller);
          this.#onCount(this.#streams.size);
          for (const text of greeting()) controller.enqueue(encoder.encode(text));
        },
        cancel: () => this.#drop(own),
      },
      { highWaterMark: unreadMax },
    );
  }

  /** Queues an event, replacing any queued event with the same key. `data` is called at send time. */
  send<Name extends keyof PageEvents>(name: Name, data: () => PageEvents[Name], key: string = name): void {
    if (this.#streams.size === 0) return;
    this.#pending.set(key, () => formatEvent(name, data()));
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      const texts = [...this.#pending.values()].map((make) => make());
      this.#pending.clear();
      this.#write(texts.join(""));
    }, sendDelayMs);
  }

  close(): void {
    clearInterval(this.#heartbeat);
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const stream of this.#streams) stream.close();
    this.#streams.clear();
  }

  #write(text: string): void {
    const bytes = encoder.encode(text);
    for (const stream of this.#streams) {
      if ((stream.desiredSize ?? 0) > 0) stream.enqueue(bytes);
      else {
        this.#drop(stream);
        stream.close();
      }
    }
  }

  #drop(stream: ReadableStreamDefaultController<Uint8Array>): void {
    if (this.#streams.delete(stream)) this.#onCount(this.#streams.size);
  }
}

/**
 * @returns An event in the server-sent events format. The JSON contains no newlines, so one data line is
 * enough.
 */
export function formatEvent<Name extends keyof PageEvents>(name: Name, data: PageEvents[Name]): string {
  return `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
}
